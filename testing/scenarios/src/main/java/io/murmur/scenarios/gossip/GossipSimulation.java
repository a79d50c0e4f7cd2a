package io.murmur.scenarios.gossip;

import io.murmur.gossip.GossipEnvironment;
import io.murmur.gossip.GossipListener;
import io.murmur.gossip.Gossiper;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.EndpointFaults;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointState;
import io.murmur.peer.EndpointStatus;
import io.murmur.peer.GossipMessage;
import io.murmur.protocol.Message;
import io.murmur.simulation.Frames;
import io.murmur.spi.Network;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Simulates many gossiping nodes deterministically on one event queue. Messages are immutable, so they are passed
 * without serialization, but their encoded size is counted.
 *
 * <p>A node that learns of a newer ring fetches it in one round trip. If the request or the reply is lost, the next
 * gossip message triggers a retry.
 */
final class GossipSimulation {

    private static final long SECOND = 1_000_000_000L;
    private static final long GENESIS_MILLIS = 1_700_000_000_000L;
    private static final int SEEDS = 3;

    private final GossipConditions conditions;
    private final SplittableRandom random;
    private final PriorityQueue<Event> eventQueue = new PriorityQueue<>(1 << 16);
    private final List<Machine> machines = new ArrayList<>();
    private final Map<NodeId, Machine> byId = new HashMap<>();
    private final List<NodeId> seeds = new ArrayList<>();
    private final Set<Long> cuts = new HashSet<>();
    private long nowNanos;
    private long sequence;
    private long bytes;
    private long messages;
    private long falseConvictions;

    GossipSimulation(long seed, GossipConditions conditions) {
        this.conditions = conditions;
        this.random = new SplittableRandom(seed);
        for (int i = 0; i < conditions.nodes(); i++) {
            NodeId id = new NodeId(random.nextLong(), random.nextLong());
            Machine machine = new Machine(id, i);
            machines.add(machine);
            byId.put(id, machine);
            if (i < SEEDS) {
                seeds.add(id);
            }
        }
    }

    // ---- control and fault injection

    void startAll() {
        machines.forEach(Machine::start);
    }

    void start(int node) {
        machines.get(node).start();
    }

    /** Kills the node's process and discards its in-memory state. */
    void crash(int node) {
        machines.get(node).process = null;
    }

    /** Pauses the node's process, as a long garbage collection would. */
    void pause(int node, Duration length) {
        NodeProcess process = machines.get(node).process;
        if (process != null) {
            process.pause(length.toNanos());
        }
    }

    /** Drops all further messages in one direction between two nodes. */
    void cut(int from, int to) {
        cuts.add((long) from << 32 | to);
    }

    void heal(int from, int to) {
        cuts.remove((long) from << 32 | to);
    }

    void run(Duration length) {
        runUntil(nowNanos + length.toNanos());
    }

    /** Runs until the condition holds, polling it every 50 ms. Returns the elapsed seconds, or NaN on timeout. */
    double secondsUntil(BooleanSupplier condition, Duration timeout) {
        long startNanos = nowNanos;
        long until = nowNanos + timeout.toNanos();
        while (nowNanos < until) {
            if (condition.getAsBoolean()) {
                return (nowNanos - startNanos) / (double) SECOND;
            }
            runUntil(Math.min(until, nowNanos + SECOND / 20));
        }
        return condition.getAsBoolean() ? (nowNanos - startNanos) / (double) SECOND : Double.NaN;
    }

    private void runUntil(long until) {
        while (true) {
            Event next = eventQueue.peek();
            if (next == null || next.atNanos > until) {
                nowNanos = until;
                return;
            }
            eventQueue.remove();
            if (!next.cancelled) {
                nowNanos = next.atNanos;
                next.process.handle(next);
            }
        }
    }

    // ---- queries

    int nodes() {
        return machines.size();
    }

    NodeId id(int node) {
        return machines.get(node).id;
    }

    Gossiper gossiper(int node) {
        return Objects.requireNonNull(machines.get(node).process, "the node is down").gossiper;
    }

    /** Returns whether every other running node sees the liveness of {@code node} as {@code alive}. */
    boolean allSeeLiveness(int node, boolean alive) {
        NodeId id = machines.get(node).id;
        for (Machine machine : machines) {
            if (machine.process != null && machine.number != node && machine.process.gossiper.isAlive(id) != alive) {
                return false;
            }
        }
        return true;
    }

    boolean allSeeEachOtherAlive() {
        for (int i = 0; i < machines.size(); i++) {
            if (machines.get(i).process != null && !allSeeLiveness(i, true)) {
                return false;
            }
        }
        return true;
    }

    boolean allHaveRing(long epoch) {
        for (Machine machine : machines) {
            if (machine.process != null
                    && machine.process.gossiper.localState().digest().ringEpoch() < epoch) {
                return false;
            }
        }
        return true;
    }

    /** Returns how often a running node was wrongly marked dead by a peer. */
    long falseConvictions() {
        return falseConvictions;
    }

    long falseConvictionsBy(int node) {
        return machines.get(node).falseConvictions;
    }

    long suspicions() {
        long sum = 0;
        for (Machine machine : machines) {
            sum += machine.process == null ? 0 : machine.process.gossiper.suspicions();
        }
        return sum;
    }

    long bytes() {
        return bytes;
    }

    long messages() {
        return messages;
    }

    // ---- internals

    /** A message that arrives, or a task that is due. */
    private static final class Event implements Comparable<Event>, Timers.Timer {
        private final long atNanos;
        private final long sequence;
        private final NodeProcess process;
        private final Runnable task;
        /** Whether the simulator itself scheduled the event, in which case it also runs during a pause. */
        private final boolean isExternal;

        private final boolean isMessage;
        private boolean cancelled;

        Event(long atNanos, long sequence, NodeProcess process, Runnable task, boolean isExternal, boolean isMessage) {
            this.atNanos = atNanos;
            this.sequence = sequence;
            this.process = process;
            this.task = task;
            this.isExternal = isExternal;
            this.isMessage = isMessage;
        }

        @Override
        public void cancel() {
            cancelled = true;
        }

        @Override
        public int compareTo(Event other) {
            int byTime = Long.compare(atNanos, other.atNanos);
            return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
        }
    }

    private Event add(long delayNanos, NodeProcess process, Runnable task, boolean isExternal, boolean isMessage) {
        Event event = new Event(nowNanos + delayNanos, sequence++, process, task, isExternal, isMessage);
        eventQueue.add(event);
        return event;
    }

    private long delayNanos() {
        long maxMicros = random.nextInt(500) == 0 ? 200_000 : 2_000;
        return 1_000 * random.nextLong(200, maxMicros + 1);
    }

    private boolean isLost(int from, int to) {
        return (!cuts.isEmpty() && cuts.contains((long) from << 32 | to)) || random.nextDouble() < conditions.loss();
    }

    /** The state of a node that survives a crash. */
    private final class Machine {
        private final NodeId id;
        private final int number;
        private final long skewMillis;
        private long generation;
        private long falseConvictions;
        private @Nullable NodeProcess process;

        Machine(NodeId id, int number) {
            this.id = id;
            this.number = number;
            this.skewMillis = random.nextLong(-1000, 1001);
        }

        void start() {
            generation = Math.max(generation + 1, wallMillis());
            NodeProcess started = new NodeProcess(this);
            process = started;
            started.gossiper.start();
            started.scheduleNextPause();
        }

        long wallMillis() {
            return GENESIS_MILLIS + nowNanos / 1_000_000 + skewMillis;
        }

        EndpointState localState() {
            Member member =
                    new Member(id, "node-" + number, "10.0.0." + number, 7000, "east", "zone-" + number % 3, 100);
            return new EndpointState(
                    new EndpointDigest(id, generation, 0, 1, 1),
                    new EndpointAttributes(
                            member,
                            8000,
                            6379,
                            EndpointStatus.UP,
                            EndpointLoad.NONE,
                            "0.1.0-SNAPSHOT",
                            ClusterVersion.SUPPORTED,
                            null,
                            null,
                            null,
                            EndpointFaults.NONE));
        }
    }

    /** One run of a node's process, from start to crash. */
    private final class NodeProcess implements GossipListener, Clock, Timers, Network {
        private final Machine machine;
        private final Gossiper gossiper;
        private final Queue<Event> dueTasks = new ArrayDeque<>();
        private final Queue<Event> dueMessages = new ArrayDeque<>();
        private boolean paused;

        NodeProcess(Machine machine) {
            this.machine = machine;
            this.gossiper = new Gossiper(
                    new GossipEnvironment(this, this, this, random.split(), () -> seeds),
                    conditions.settings(),
                    machine.localState(),
                    this);
        }

        // Event handling.

        void handle(Event event) {
            if (machine.process != this) {
                return;
            }
            if (event.isExternal || !paused) {
                event.task.run();
            } else if (event.isMessage) {
                dueMessages.add(event);
            } else {
                dueTasks.add(event);
            }
        }

        void scheduleNextPause() {
            if (conditions.secondsBetweenPauses() > 0) {
                double seconds = -Math.log(1 - random.nextDouble()) * conditions.secondsBetweenPauses();
                add((long) (seconds * SECOND), this, this::pauseAndReschedule, true, false);
            }
        }

        private void pauseAndReschedule() {
            pause(conditions.pauseMillis() * 1_000_000);
            scheduleNextPause();
        }

        void pause(long nanos) {
            if (!paused) {
                paused = true;
                add(nanos, this, this::resume, true, false);
            }
        }

        /** Ends a pause. Runs overdue timers before queued messages, which is the worst order for failure detection. */
        private void resume() {
            paused = false;
            runAll(dueTasks);
            runAll(dueMessages);
        }

        private void runAll(Queue<Event> events) {
            for (Event due = events.poll(); due != null; due = events.poll()) {
                if (!due.cancelled) {
                    due.task.run();
                }
            }
        }

        // Clock, Timers and Network.

        @Override
        public long monotonicNanos() {
            return nowNanos;
        }

        @Override
        public long wallMillis() {
            return machine.wallMillis();
        }

        @Override
        public Timer after(Duration delay, Runnable task) {
            return add(delay.toNanos(), this, task, false, false);
        }

        @Override
        public void send(NodeId to, Message message) {
            GossipMessage gossip = (GossipMessage) message;
            bytes += Frames.frameBytes(gossip);
            messages++;
            Machine receiver = Objects.requireNonNull(byId.get(to));
            NodeProcess process = receiver.process;
            if (process != null && !isLost(machine.number, receiver.number)) {
                add(delayNanos(), process, () -> process.gossiper.receive(machine.id, gossip), false, true);
            }
        }

        // GossipListener.

        @Override
        public void learned(NodeId node, EndpointAttributes attributes) {}

        @Override
        public void alive(NodeId node) {}

        @Override
        public void dead(NodeId node) {
            if (Objects.requireNonNull(byId.get(node)).process != null) {
                falseConvictions++;
                machine.falseConvictions++;
            }
        }

        @Override
        public void restarted(NodeId node, long generation) {}

        @Override
        public void newerRing(NodeId holder, long epoch) {
            Machine source = Objects.requireNonNull(byId.get(holder));
            if (source.process != null
                    && !isLost(machine.number, source.number)
                    && !isLost(source.number, machine.number)) {
                add(delayNanos() + delayNanos(), this, () -> gossiper.ringEpoch(epoch), false, true);
            }
        }

        @Override
        public void generationRaised(long generation) {
            machine.generation = generation;
        }
    }
}
