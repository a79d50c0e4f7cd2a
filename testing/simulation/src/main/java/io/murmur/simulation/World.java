package io.murmur.simulation;

import io.murmur.model.InvariantError;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.NodeProgress;
import io.murmur.protocol.Message;
import io.murmur.spi.Timers;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a whole cluster deterministically on one thread, in the style of FoundationDB and TigerBeetle. Each node
 * runs in a {@link NodeEnvironment} whose messages, timers, threads and disk operations are events in one queue,
 * ordered by simulated time. All randomness derives from the seed, so a seed always produces the same run, and idle
 * time costs nothing.
 *
 * <p>A kill discards a process's timers and tasks. Messages in flight still arrive, possibly after a restart. A crash
 * also discards unsynced disk data. The simulator restarts a node automatically if it crashes in a disk operation
 * ({@link SimulatedCrash}), calls {@link io.murmur.spi.Fatal#stop}, or fails to start because of a disk fault. Any
 * other exception is a {@link Violation}.
 *
 * <p>Not thread-safe. Never blocks or reads the system clock.
 */
public final class World {

    private final WorldSettings settings;
    private final ProcessFactory factory;
    private final Transcript transcript;
    private final SplittableRandom random;
    private final TraceDigest digest = new TraceDigest();
    private final EventQueue eventQueue = new EventQueue(digest);
    private final TranscriptFormatter formatter = new TranscriptFormatter();
    private final Counts counts = new Counts();
    private final SimulatedNetwork network;
    private final Map<NodeId, Machine> machines = new LinkedHashMap<>();
    private final List<Violation> violations = new ArrayList<>();
    private final TreeMap<Long, Ring> rings = new TreeMap<>();
    private @Nullable Ring ring;

    public World(long seed, WorldSettings settings, ProcessFactory factory, Transcript transcript) {
        this.settings = settings;
        this.factory = factory;
        this.transcript = transcript;
        this.random = new SplittableRandom(seed);
        this.network = new SimulatedNetwork(
                eventQueue, random.split(), digest, transcript, formatter, counts, settings.network());
    }

    // ---- nodes, clients and rings

    /** Adds a machine, not yet started, that {@link #startAll} starts. */
    public void addNode(NodeId id, String name) {
        addSpare(id, name);
        machine(id).install();
    }

    /** Adds a spare machine, which becomes part of the cluster when it is first started. */
    public void addSpare(NodeId id, String name) {
        SplittableRandom machineRandom = random.split();
        SimulatedPort port = network.port(id, name, true);
        machines.put(
                id,
                new Machine(port, new SimulatedDisk(machineRandom.split()), new Oscillator(eventQueue), machineRandom));
    }

    /** Connects a client to the simulated network. {@code receiver} handles the messages sent to it. */
    public ClientEnvironment addClient(NodeId id, String name, BiConsumer<NodeId, Message> receiver) {
        SimulatedPort port = network.port(id, name, false);
        Oscillator oscillator = new Oscillator(eventQueue);
        SimulatedClock clock = new SimulatedClock(eventQueue, oscillator, () -> 0, 0);
        port.open(clock, receiver);
        return new ClientEnvironment(
                id,
                clock,
                new SimulatedTimers(eventQueue, oscillator, Runnable::run),
                (to, message) -> network.send(port, to, message));
    }

    /** Sets the ring that every node's environment provides. */
    public void publish(Ring next) {
        ring = next;
    }

    Ring ring() {
        return Objects.requireNonNull(ring, "no ring has been published");
    }

    /** Returns the epoch of {@link #newestRing}, or 0 if there is no ring. */
    public long ringEpoch() {
        Ring newest = newestRing();
        return newest == null ? 0 : newest.epoch();
    }

    /** Returns the newest ring that is published or used by a running process, or null if there is none. */
    public @Nullable Ring newestRing() {
        Ring newest = ring;
        for (Machine machine : machines.values()) {
            Incarnation incarnation = machine.incarnation();
            Ring known = incarnation == null ? null : incarnation.ring();
            if (known != null) {
                checkUniqueRing(machine, known);
                if (newest == null || known.epoch() > newest.epoch()) {
                    newest = known;
                }
            }
        }
        return newest;
    }

    /** Returns the newest ring observed in any process so far, including dead processes, or null if there is none. */
    @Nullable
    Ring newestRingEver() {
        return rings.isEmpty() ? null : rings.lastEntry().getValue();
    }

    /** Records a violation if two processes have different rings with the same epoch. */
    private void checkUniqueRing(Machine machine, Ring known) {
        if (machine.observe(known)) {
            Ring previous = rings.putIfAbsent(known.epoch(), known);
            if (previous != null && !previous.equals(known)) {
                violation(new Violation(
                        "there is one ring of each epoch (invariant 7)",
                        machine.port().name() + " has " + known + ", another had " + previous));
            }
        }
    }

    /** Returns a node's current ring, or null if it has none or is down. */
    public @Nullable Ring ringOf(NodeId id) {
        Incarnation incarnation = machine(id).incarnation();
        return incarnation == null ? null : incarnation.ring();
    }

    /** Returns a node's progress as {@code observer} has stored it, or none if the observer is down. */
    NodeProgress progress(NodeId observer, NodeId node) {
        Incarnation incarnation = machine(observer).incarnation();
        return incarnation == null ? NodeProgress.NONE : incarnation.progressOf(node);
    }

    /** Runs a task on a node's first event loop. Drops the task if the node is down or exits first. */
    public void runInProcess(NodeId id, Consumer<SimulatedProcess> task) {
        Incarnation incarnation = machine(id).incarnation();
        if (incarnation != null) {
            incarnation.runInProcess(task);
        }
    }

    /** Returns all nodes, up or down, in the order they were added. Excludes spare and permanently lost machines. */
    public List<NodeId> nodes() {
        List<NodeId> nodes = new ArrayList<>();
        machines.forEach((id, machine) -> {
            if (machine.isInService()) {
                nodes.add(id);
            }
        });
        return nodes;
    }

    /** Returns whether a node has failed permanently. */
    public boolean isLost(NodeId id) {
        return machine(id).isLost();
    }

    private Machine machine(NodeId id) {
        return Objects.requireNonNull(machines.get(id), () -> "no node " + id);
    }

    // ---- process lifecycle

    public boolean isUp(NodeId id) {
        return machine(id).incarnation() != null;
    }

    /** Starts a node from its disk. Does nothing if the node is up or permanently lost. */
    public void start(NodeId id) {
        Machine machine = machine(id);
        if (machine.incarnation() == null && !machine.isLost()) {
            log(machine.port().name(), "starts");
            counts.add("starts");
            Incarnation incarnation = new Incarnation(this, machine);
            machine.start(incarnation);
            incarnation.start(factory);
        }
    }

    public void startAll() {
        nodes().forEach(this::start);
    }

    /** Destroys a node and its disk permanently. */
    public void lose(NodeId id) {
        Machine machine = machine(id);
        log(machine.port().name(), "is lost permanently");
        counts.add("losses");
        machine.end(eventQueue.nowNanos());
        machine.lose();
    }

    /** Kills a node's process like {@code kill -9}, if it is running. The node does not restart automatically. */
    public void kill(NodeId id) {
        Machine machine = machine(id);
        if (machine.incarnation() != null) {
            log(machine.port().name(), "is killed");
            counts.add("kills");
            machine.end(eventQueue.nowNanos());
            machine.disk().kill();
        }
    }

    /** Shuts a node down gracefully like SIGTERM, if it is running. The node does not restart automatically. */
    public void stop(NodeId id) {
        Machine machine = machine(id);
        Incarnation incarnation = machine.incarnation();
        if (incarnation != null) {
            log(machine.port().name(), "is shutting down");
            counts.add("graceful shutdowns");
            incarnation.runInProcess(process -> process.stop(() -> {
                if (incarnation.equals(machine.incarnation())) {
                    log(machine.port().name(), "has stopped");
                    machine.end(eventQueue.nowNanos());
                    machine.disk().kill();
                }
            }));
        }
    }

    /**
     * Cuts a machine's power, which discards part of its unsynced data even if no process is running. The node does not
     * restart automatically.
     */
    public void crash(NodeId id) {
        Machine machine = machine(id);
        log(machine.port().name(), "crashes");
        counts.add("crashes");
        machine.end(eventQueue.nowNanos());
        machine.disk().crash();
    }

    /** Handles a machine crash during a disk operation, and schedules a restart. */
    void onDiskCrash(Machine machine) {
        counts.add("crashes inside a disk call");
        crash(machine.port().id());
        startLater(machine);
    }

    /** Handles a fatal error or a failed start, and schedules a restart. */
    void onFatalError(Machine machine, String reason) {
        log(machine.port().name(), "stops: " + reason);
        counts.add("stops");
        machine.end(eventQueue.nowNanos());
        machine.disk().kill();
        startLater(machine);
    }

    private void startLater(Machine machine) {
        long delayNanos =
                machine.random().nextLong(1, settings.maxRestartDelay().toNanos());
        eventQueue.after(delayNanos, () -> start(machine.port().id()));
    }

    /** Records an unexpected exception as a violation, and kills the process because its state is undefined. */
    void onUncaughtException(Machine machine, Throwable thrown) {
        violation("no uncaught exceptions", machine, thrown);
        machine.end(eventQueue.nowNanos());
        machine.disk().kill();
    }

    /** Records a failed check as a violation, even if the process catches the error. */
    void onFailedCheck(Machine machine, InvariantError error) {
        violation("the checks in production code pass", machine, error);
    }

    private void violation(String invariant, Machine machine, Throwable thrown) {
        StringWriter trace = new StringWriter();
        thrown.printStackTrace(new PrintWriter(trace));
        violation(new Violation(invariant, machine.port().name() + " threw " + trace));
    }

    /** Returns whether {@code observer} considers a node alive. Crashes and network cuts are detected after a delay. */
    boolean isBelievedAlive(Machine observer, NodeId other) {
        Machine observed = machines.get(other);
        if (observed == null) {
            return false;
        }
        long detectionCutoff =
                eventQueue.nowNanos() - settings.failureDetectionDelay().toNanos();
        if (observed.isDownSince(detectionCutoff)) {
            return false;
        }
        Long outboundCutNanos = network.cutSinceNanos(observer.port().id(), other);
        Long inboundCutNanos = network.cutSinceNanos(other, observer.port().id());
        return (outboundCutNanos == null || outboundCutNanos > detectionCutoff)
                && (inboundCutNanos == null || inboundCutNanos > detectionCutoff);
    }

    // ---- faults

    SimulatedNetwork network() {
        return network;
    }

    public void conditions(NetworkConditions conditions) {
        log("network", conditions.toString());
        network.conditions(conditions);
    }

    public NetworkConditions conditions() {
        return network.conditions();
    }

    /**
     * Drops all messages from the nodes in {@code from} to the nodes in {@code to}. Returns an action that ends the
     * cut.
     */
    public Runnable cut(Set<NodeId> from, Set<NodeId> to) {
        counts.add("cuts");
        log("network", "cut from " + namesOf(from) + " to " + namesOf(to));
        NetworkCut cut = network.cut(from, to);
        return () -> {
            log("network", "healed from " + namesOf(from) + " to " + namesOf(to));
            network.heal(cut);
        };
    }

    /**
     * Drops only the ring messages to a node, so that it keeps using a stale ring. Returns an action that ends the
     * fault.
     */
    public Runnable blockRingUpdates(NodeId node) {
        log(machine(node).port().name(), "stops receiving ring updates");
        network.setRingUpdatesBlocked(node, true);
        return () -> {
            log(machine(node).port().name(), "receives ring updates again");
            network.setRingUpdatesBlocked(node, false);
        };
    }

    /** Returns whether ring messages to {@code node} are currently dropped. */
    boolean areRingUpdatesBlocked(NodeId node) {
        return network.areRingUpdatesBlocked(node);
    }

    /** Sets the offset of a node's wall clock from the simulated time, with immediate effect. */
    public void skew(NodeId id, long millis) {
        log(machine(id).port().name(), "clock is now " + millis + " ms off");
        machine(id).skew(millis);
    }

    /**
     * Sets the speed of a node's monotonic clock and timers, where 1 is the speed of the simulated time. The wall clock
     * is unaffected.
     */
    public void setClockRate(NodeId id, double rate) {
        log(machine(id).port().name(), "monotonic clock runs at " + Math.round(1000 * rate) / 10.0 + " %");
        machine(id).oscillator().setRate(rate);
    }

    /**
     * Shifts a node's wall clock by {@code millis} until the returned action runs or the process exits. Does nothing if
     * the node is down, is the only node, or started too recently to have compared clocks with its peers.
     */
    Runnable stepClock(NodeId id, long millis) {
        Incarnation incarnation = machine(id).incarnation();
        if (incarnation == null || nodes().size() == 1 || incarnation.uptime().toSeconds() < 10) {
            return () -> {};
        }
        counts.add("clock steps");
        log(machine(id).port().name(), "clock steps by " + millis + " ms");
        incarnation.stepClock(millis);
        return () -> incarnation.stepClock(0);
    }

    /** Multiplies the duration of a node's event-loop tasks by {@code factor}. Pass 1 for normal speed. */
    public void slowDown(NodeId id, int factor) {
        log(machine(id).port().name(), "shard is " + factor + " times as slow");
        machine(id).slowDown(factor);
    }

    /** Multiplies the duration of a node's log and background tasks by {@code factor}. Pass 1 for normal speed. */
    public void slowDisk(NodeId id, int factor) {
        log(machine(id).port().name(), "disk is " + factor + " times as slow");
        machine(id).slowDisk(factor);
    }

    /** Freezes a node, as SIGSTOP does. */
    public void stall(NodeId id, Duration duration) {
        Machine machine = machine(id);
        Incarnation incarnation = machine.incarnation();
        if (incarnation != null) {
            counts.add("stalls");
            log(machine.port().name(), "stalls for " + duration.toMillis() + " ms");
            incarnation.stall(duration.toNanos());
        }
    }

    /** Suspends a machine: its process freezes and its monotonic clock stops, but its wall clock continues. */
    public void suspend(NodeId id, Duration duration) {
        Machine machine = machine(id);
        Incarnation incarnation = machine.incarnation();
        if (incarnation != null) {
            counts.add("suspensions");
            log(machine.port().name(), "is suspended for " + duration.toMillis() + " ms");
            incarnation.stall(duration.toNanos());
            machine.oscillator().stopFor(duration.toNanos());
        }
    }

    /**
     * Limits a node's CPU time as a container's quota does: it runs only for the given share of each period. Returns an
     * action that ends the limit.
     */
    public Runnable throttle(NodeId id, double share, Duration period) {
        Machine machine = machine(id);
        log(machine.port().name(), "runs for " + Math.round(100 * share) + " % of every " + period.toMillis() + " ms");
        machine.throttle(new CpuQuota(
                period.toNanos(),
                (long) (share * period.toNanos()),
                machine.random().nextLong(period.toNanos())));
        return () -> machine.throttle(CpuQuota.UNLIMITED);
    }

    /** Returns a node's disk, for fault injection. */
    public SimulatedDisk disk(NodeId id) {
        return machine(id).disk();
    }

    /**
     * Clears all injected slowdowns, network faults and disk faults, and starts every node that is down. Clocks stay as
     * they are.
     */
    public void heal() {
        log("world", "heals");
        network.healAll();
        network.conditions(settings.network());
        machines.values().forEach(Machine::heal);
        startAll();
    }

    /** Heals the world, and records a violation unless all nodes are up within a minute. */
    void healAndAwaitNodes() {
        heal();
        if (!runUntil(() -> nodes().stream().allMatch(this::isUp), Duration.ofMinutes(1))) {
            violation(new Violation("after faults end, nodes return", "not all nodes could be started"));
        }
    }

    /** Runs until the clients are done, and records a violation if that takes 30 minutes or too many events. */
    void awaitClients(BooleanSupplier isDone, long maxEvents, String phase) {
        long limit = events() + maxEvents;
        if (!runUntil(() -> isDone.getAsBoolean() || events() > limit, Duration.ofMinutes(30)) || events() > limit) {
            violation(new Violation("the run terminates", phase + " did not finish"));
        }
    }

    // ---- time

    /** Returns the simulated time since the start of the run. */
    public long nowNanos() {
        return eventQueue.nowNanos();
    }

    /** Returns the number of events scheduled so far. */
    long events() {
        return eventQueue.events();
    }

    /** Schedules a task that belongs to no node and is therefore unaffected by faults. */
    public Timers.Timer after(Duration delay, Runnable task) {
        return eventQueue.after(delay.toNanos(), task);
    }

    public void run(Duration duration) {
        long end = eventQueue.nowNanos() + duration.toNanos();
        while (eventQueue.step(end)) {
            // Each step is one event.
        }
    }

    /** Runs until the condition holds or the timeout elapses in simulated time. Returns whether the condition holds. */
    public boolean runUntil(BooleanSupplier condition, Duration timeout) {
        long end = eventQueue.nowNanos() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (!eventQueue.step(end)) {
                return condition.getAsBoolean();
            }
        }
        return true;
    }

    EventQueue eventQueue() {
        return eventQueue;
    }

    // ---- randomness and results

    WorldSettings settings() {
        return settings;
    }

    /** Returns a new random generator, determined by the seed and by the order in which generators are created. */
    public RandomGenerator newRandom() {
        return random.split();
    }

    RandomGenerator newRandom(RandomGenerator parent) {
        return new SplittableRandom(parent.nextLong());
    }

    /** Returns a hash of all events and messages so far, which is the same for every run of a seed. */
    public long digest() {
        return digest.value();
    }

    public SortedMap<String, Integer> counts() {
        return counts.all();
    }

    /** Counts an event for the summary of a run. */
    public void count(String name) {
        counts.add(name);
    }

    /** Adds the counters of all running processes to the run's counters. */
    public void collectProcessCounters() {
        nodes().forEach(node -> runInProcess(node, process -> process.counts().forEach(counts::add)));
    }

    TranscriptFormatter formatter() {
        return formatter;
    }

    /** Returns the name of a node in the transcript. */
    public String nameOf(NodeId id) {
        return formatter.of(id);
    }

    /** Writes a line into the transcript. */
    public void log(String source, String text) {
        transcript.write(eventQueue.nowNanos(), source, () -> text);
    }

    public void violation(Violation violation) {
        log("VIOLATION", violation.toString());
        violations.add(violation);
    }

    public List<Violation> violations() {
        return List.copyOf(violations);
    }

    private String namesOf(Set<NodeId> ids) {
        return ids.stream().map(formatter::of).sorted().toList().toString();
    }
}
