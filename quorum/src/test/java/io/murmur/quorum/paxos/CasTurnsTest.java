package io.murmur.quorum.paxos;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.Hints;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Storage;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.Bench;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Many clients of three nodes increase one counter, each again as soon as it has its answer. */
class CasTurnsTest {

    private static final int CLIENTS_OF_EACH = 200;
    private static final long RUN_NANOS = 5_000_000_000L;

    private record Due(long atNanos, long order, Runnable task) {}

    private final TreeSet<Due> queue =
            new TreeSet<>(Comparator.comparingLong(Due::atNanos).thenComparingLong(Due::order));
    private final Map<NodeId, Node> nodes = new LinkedHashMap<>();
    private final Ring ring = Layouts.ring(3);
    private long nanos = 5_000_000_000L;
    private long order;

    private Due in(long delayNanos, Runnable task) {
        Due due = new Due(nanos + delayNanos, order++, task);
        queue.add(due);
        return due;
    }

    /** A node whose messages and syncs take as long as they do on it; one at a time goes into the log. */
    private final class Node implements Storage {
        final Random random;
        final double slowness;
        final QuorumShard shard;
        PeerCalls calls;
        final Map<Key, Cell> held = new HashMap<>();
        private List<Runnable> log = new ArrayList<>();
        private boolean isSyncing;
        private final Map<NodeId, Long> lastArrivals = new HashMap<>();
        long longestNanos;
        int done;
        int failed;

        Node(NodeId id, long seed, double slowness) {
            this.random = new Random(seed);
            this.slowness = slowness;
            Clock clock = new Clock() {
                @Override
                public long monotonicNanos() {
                    return nanos;
                }

                @Override
                public long wallMillis() {
                    return Bench.WALL_MILLIS + nanos / 1_000_000;
                }
            };
            RingSource rings = new RingSource() {
                @Override
                public Ring current() {
                    return ring;
                }

                @Override
                public void newerAt(NodeId node) {}
            };
            calls = new PeerCalls(0, rings, new Random(seed));
            shard = new QuorumShard(
                    new QuorumEnvironment(
                            id,
                            clock,
                            (delay, task) -> {
                                Due due = in(delay.toNanos() + some(50_000), task);
                                return () -> queue.remove(due);
                            },
                            (to, message) -> send(to, () -> {
                                Node other = Objects.requireNonNull(nodes.get(to));
                                if (message instanceof PeerRequest request) {
                                    other.shard.receive(id, request);
                                } else {
                                    other.calls.receive(id, (PeerReply) message);
                                }
                            }),
                            calls,
                            this,
                            other -> true,
                            new Random(seed),
                            rings,
                            Hints.NONE),
                    QuorumSettings.of(Map.of("cache", CacheSettings.named("cache")), 0),
                    0,
                    0);
        }

        /** Mostly about so long, and now and then much longer. */
        private long some(long usualNanos) {
            double factor = random.nextInt(50) == 0 ? 10 : 0.5 + random.nextDouble();
            return (long) (usualNanos * factor * slowness);
        }

        /** In order, as over one connection. */
        private void send(NodeId to, Runnable arrival) {
            long at = Math.max(nanos + some(300_000), lastArrivals.getOrDefault(to, 0L));
            lastArrivals.put(to, at);
            in(at - nanos, arrival);
        }

        private void log(Runnable task) {
            log.add(task);
            sync();
        }

        private void sync() {
            if (!isSyncing && !log.isEmpty()) {
                isSyncing = true;
                List<Runnable> batch = log;
                log = new ArrayList<>();
                in(some(1_000_000), () -> {
                    isSyncing = false;
                    batch.forEach(Runnable::run);
                    sync();
                });
            }
        }

        @Override
        public void read(Key key, Consumer<ReadOutcome> then) {
            then.accept(new ReadOutcome.Found(held.get(key)));
        }

        @Override
        public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
            log(() -> then.accept(new WriteOutcome.Held(held.merge(key, cell, Cell::mergePresent))));
        }

        @Override
        public void promise(long timestamp, Consumer<PromiseOutcome> then) {
            log(() -> then.accept(new PromiseOutcome.Kept()));
        }

        @Override
        public void settled(Runnable then) {
            log(then);
        }

        @Override
        public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> then) {
            throw new AssertionError("nobody scans here");
        }

        void increase() {
            long began = nanos;
            ChangeFunction<Integer> add = (current, now) -> {
                int next =
                        current == null ? 1 : 1 + Integer.parseInt(new String(current.value(), StandardCharsets.UTF_8));
                return new ChangeFunction.Step.Put<>(Bench.bytes(Integer.toString(next)), Cell.NEVER, next);
            };
            shard.change(Bench.KEY, began + 1_000_000_000L, add, outcome -> {
                longestNanos = Math.max(longestNanos, nanos - began);
                if (outcome instanceof CasOutcome.Done<Integer>) {
                    done++;
                } else {
                    failed++;
                }
                in(some(200_000), this::increase);
            });
        }
    }

    /** Also when the rounds of one take ten times as long, as where its disk or its network is slow. */
    @ParameterizedTest
    @CsvSource({"1, 1, 1", "1, 3, 10", "10, 1, 1"})
    void nobodyStarves(double first, double second, double third) {
        double[] slowness = {first, second, third};
        for (int place = 0; place < slowness.length; place++) {
            NodeId id = ring.members().get(place).id();
            nodes.put(id, new Node(id, place, slowness[place]));
        }
        for (Node node : nodes.values()) {
            for (int client = 0; client < CLIENTS_OF_EACH; client++) {
                in(node.random.nextInt(1_000_000), node::increase);
            }
        }
        for (long end = nanos + RUN_NANOS; nanos < end; ) {
            Due due = queue.removeFirst();
            nanos = due.atNanos();
            due.task().run();
        }

        assertThat(nodes.values()).allSatisfy(node -> {
            assertThat(node.done).isGreaterThan(10 * CLIENTS_OF_EACH);
            assertThat(node.failed).isZero();
            assertThat(Duration.ofNanos(node.longestNanos)).isLessThan(Duration.ofMillis(500));
        });
    }
}
