package io.murmur.membership;

import io.murmur.model.NodeId;
import io.murmur.peer.RingMessage;
import io.murmur.spi.Network;
import io.murmur.spi.Timers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the ring consensus of one node with a fake disk, network and clock. Messages to the node itself are delivered
 * automatically, and writes complete automatically unless the store is paused.
 */
final class ConsensusFixture {

    static final MembershipSettings SETTINGS = new MembershipSettings(300, 20, 1_000, 3_000, 1_000, 300);

    /** A recorded outgoing message. */
    record Sent(NodeId to, RingMessage message) {}

    final NodeId self;
    final Store store = new Store();
    final ManualTimers timers = new ManualTimers();
    final List<Sent> sent = new ArrayList<>();
    RingConsensus consensus;
    private final RandomGenerator random = new java.util.SplittableRandom(1);
    private final Deque<Runnable> loopback = new ArrayDeque<>();

    ConsensusFixture(NodeId self) {
        this.self = self;
        this.consensus = open();
    }

    /** Restarts the node from its persisted state. */
    void restart() {
        timers.clear();
        loopback.clear();
        sent.clear();
        store.waiting.clear();
        consensus = open();
    }

    private RingConsensus open() {
        try {
            Network network = (to, message) -> send(to, (RingMessage) message);
            return RingConsensus.open(self, SETTINGS, store, network, timers, random);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private void send(NodeId to, RingMessage message) {
        if (to.equals(self)) {
            loopback.add(() -> consensus.receive(self, message));
        } else {
            sent.add(new Sent(to, message));
        }
    }

    RandomGenerator random() {
        return random;
    }

    /** Delivers a message and runs all resulting tasks. */
    void receive(NodeId from, RingMessage message) {
        consensus.receive(from, message);
        runPending();
    }

    void runPending() {
        for (Runnable next = next(); next != null; next = next()) {
            next.run();
        }
    }

    private @Nullable Runnable next() {
        Runnable saved = store.isPaused ? null : store.waiting.poll();
        return saved != null ? saved : loopback.poll();
    }

    /** Advances the clock and runs the timers that become due. */
    void advance(long millis) {
        runPending();
        timers.advance(millis, this::runPending);
    }

    /** Removes and returns the sent messages of the given type. */
    <T extends RingMessage> List<T> take(Class<T> kind) {
        List<T> taken = sent.stream()
                .map(Sent::message)
                .filter(kind::isInstance)
                .map(kind::cast)
                .toList();
        sent.removeIf(entry -> kind.isInstance(entry.message()));
        return taken;
    }

    /** Returns the recipients of the sent messages of the given type. */
    List<NodeId> receivers(Class<? extends RingMessage> kind) {
        return sent.stream()
                .filter(entry -> kind.isInstance(entry.message()))
                .map(Sent::to)
                .sorted()
                .toList();
    }

    /** An in-memory store that completes writes in order and can be paused. */
    static final class Store implements RingStore {
        final Map<String, byte[]> saved = new TreeMap<>();
        final Deque<Runnable> waiting = new ArrayDeque<>();
        boolean isPaused;

        @Override
        public void save(String name, byte[] content, Runnable callback) {
            waiting.add(() -> {
                saved.put(name, content);
                callback.run();
            });
        }

        @Override
        public byte @Nullable [] load(String name) {
            return saved.get(name);
        }
    }

    /** Timers driven by a manually advanced clock. */
    static final class ManualTimers implements Timers {
        private final PriorityQueue<Due> due =
                new PriorityQueue<>(Comparator.comparingLong(Due::atMillis).thenComparingLong(Due::number));
        private long nowMillis;
        private long number;

        private record Due(long atMillis, long number, Runnable task) {}

        @Override
        public Timer after(Duration delay, Runnable task) {
            Due entry = new Due(nowMillis + Math.max(0, delay.toMillis()), ++number, task);
            due.add(entry);
            return () -> due.remove(entry);
        }

        void advance(long millis, Runnable between) {
            long end = nowMillis + millis;
            for (Due entry = due.peek(); entry != null && entry.atMillis() <= end; entry = due.peek()) {
                due.remove(entry);
                nowMillis = entry.atMillis();
                entry.task().run();
                between.run();
            }
            nowMillis = end;
        }

        void clear() {
            due.clear();
        }

        long nowMillis() {
            return nowMillis;
        }
    }
}
