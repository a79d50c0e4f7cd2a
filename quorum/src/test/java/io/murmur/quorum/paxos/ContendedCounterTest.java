package io.murmur.quorum.paxos;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.RequestBatch;
import io.murmur.protocol.Message;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.simulation.DiscardedHints;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests fairness and batching with many clients on three nodes that increment one counter in a closed loop. */
class ContendedCounterTest {

    private static final int CLIENTS_PER_NODE = 200;
    private static final long RUN_NANOS = 5_000_000_000L;

    private record ScheduledTask(long atNanos, long order, Runnable task) implements Comparable<ScheduledTask> {
        @Override
        public int compareTo(ScheduledTask other) {
            return atNanos != other.atNanos ? Long.compare(atNanos, other.atNanos) : Long.compare(order, other.order);
        }
    }

    private final TreeSet<ScheduledTask> queue = new TreeSet<>();
    private final Map<NodeId, Node> nodes = new LinkedHashMap<>();
    private final Ring ring = Layouts.ring(3);
    private long nanos = 5_000_000_000L;
    private long order;

    private ScheduledTask schedule(long delayNanos, Runnable task) {
        ScheduledTask due = new ScheduledTask(nanos + delayNanos, order++, task);
        queue.add(due);
        return due;
    }

    /** A node with configurable network and fsync latency, and group commit. */
    private final class Node implements Storage {
        final Random random;
        final double slowness;
        final QuorumShard shard;
        PeerCalls calls;
        final Map<Key, Cell> held = new HashMap<>();
        private List<Runnable> log = new ArrayList<>();
        private boolean isSyncing;
        private int pendingWrites;
        private final Map<NodeId, Long> lastArrivals = new HashMap<>();
        long longestNanos;
        long thinkNanos = 200_000;
        int writes;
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
                    return ShardTestBench.WALL_MILLIS + nanos / 1_000_000;
                }
            };
            RingSource rings = new RingSource() {
                @Override
                public Ring current() {
                    return ring;
                }

                @Override
                public void fetchNewerFrom(NodeId node) {}
            };
            calls = new PeerCalls(0, rings, new Random(seed));
            shard = new QuorumShard(
                    new QuorumEnvironment(
                            id,
                            clock,
                            (delay, task) -> {
                                ScheduledTask due = schedule(delay.toNanos() + randomLatency(50_000), task);
                                return () -> queue.remove(due);
                            },
                            (to, message) -> send(to, () -> {
                                Node other = Objects.requireNonNull(nodes.get(to));
                                if (message instanceof PeerRequest request) {
                                    other.shard.receive(id, List.of(request));
                                } else if (message instanceof RequestBatch batch) {
                                    other.shard.receive(id, batch.requests());
                                } else {
                                    other.calls.receive(id, (Message.Reply) message);
                                }
                            }),
                            calls,
                            this,
                            other -> true,
                            new Random(seed),
                            rings,
                            new DiscardedHints()),
                    QuorumSettings.of(Map.of("cache", CacheSettings.named("cache")), 0),
                    0,
                    0);
        }

        /** Returns a random latency near {@code usualNanos}, with occasional tenfold outliers. */
        private long randomLatency(long usualNanos) {
            double factor = random.nextInt(50) == 0 ? 10 : 0.5 + random.nextDouble();
            return (long) (usualNanos * factor * slowness);
        }

        /** Delivers messages in order, like a single connection. */
        private void send(NodeId to, Runnable arrival) {
            long at = Math.max(nanos + randomLatency(300_000), lastArrivals.getOrDefault(to, 0L));
            lastArrivals.put(to, at);
            schedule(at - nanos, arrival);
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
                schedule(randomLatency(1_000_000), () -> {
                    isSyncing = false;
                    batch.forEach(Runnable::run);
                    sync();
                });
            }
        }

        @Override
        public void read(Key key, Consumer<ReadOutcome> callback) {
            Runnable read = () -> callback.accept(new ReadOutcome.Found(held.get(key)));
            if (pendingWrites > 0) {
                log(read);
            } else {
                read.run();
            }
        }

        @Override
        public ReadOutcome.@Nullable Found readFromMemory(Key key) {
            return pendingWrites > 0 ? null : new ReadOutcome.Found(held.get(key));
        }

        @Override
        public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
            pendingWrites++;
            writes++;
            log(() -> {
                pendingWrites--;
                callback.accept(new WriteOutcome.Stored(held.merge(key, cell, Cell::mergePresent)));
            });
        }

        @Override
        public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
            log(() -> callback.accept(new PromiseOutcome.Recorded()));
        }

        @Override
        public void afterPendingWrites(Runnable callback) {
            log(callback);
        }

        @Override
        public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
            throw new AssertionError("unexpected scan");
        }

        void increment() {
            long started = nanos;
            UpdateFunction<Integer> add = (current, now) -> {
                int next =
                        current == null ? 1 : 1 + Integer.parseInt(new String(current.bytes(), StandardCharsets.UTF_8));
                return new UpdateFunction.Update.Put<>(
                        TypedValue.string(ShardTestBench.bytes(Integer.toString(next))), Cell.NEVER, next);
            };
            shard.update(ShardTestBench.KEY, started + 1_000_000_000L, add, outcome -> {
                longestNanos = Math.max(longestNanos, nanos - started);
                if (outcome instanceof CasOutcome.Done<Integer>) {
                    done++;
                } else {
                    failed++;
                }
                schedule(randomLatency(thinkNanos), this::increment);
            });
        }
    }

    private Node startNodes(double... slowness) {
        for (int index = 0; index < slowness.length; index++) {
            NodeId id = ring.members().get(index).id();
            nodes.put(id, new Node(id, index, slowness[index]));
        }
        return nodes.values().iterator().next();
    }

    private void startClients(Node node, int count) {
        for (int client = 0; client < count; client++) {
            schedule(node.random.nextInt(1_000_000), node::increment);
        }
    }

    private void run() {
        for (long end = nanos + RUN_NANOS; nanos < end; ) {
            ScheduledTask due = queue.removeFirst();
            nanos = due.atNanos();
            due.task().run();
        }
    }

    /** Without a delay between the rounds, each would have 16 operations on average. */
    @Test
    void clientsThatWaitForRepliesShareEachRound() {
        Node node = startNodes(1, 1, 1);
        startClients(node, 32);
        run();

        assertThat(node.done / node.writes).isGreaterThan(28);
        assertThat(node.failed).isZero();
    }

    /** A round takes about 2 ms, so a delay before each one would halve their number. */
    @Test
    void fewRoundsWaitForClientsThatReturnLate() {
        Node node = startNodes(1, 1, 1);
        node.thinkNanos = 20_000_000;
        startClients(node, 200);
        run();

        assertThat(node.done / node.writes).isGreaterThan(8);
        assertThat(RUN_NANOS / node.writes).isLessThan(2_400_000);
    }

    /** Holds even if a slow disk or network makes one node's rounds ten times longer. */
    @ParameterizedTest
    @CsvSource({"1, 1, 1", "1, 3, 10", "10, 1, 1"})
    @Tag("slow")
    void noCoordinatorStarves(double first, double second, double third) {
        startNodes(first, second, third);
        nodes.values().forEach(node -> startClients(node, CLIENTS_PER_NODE));
        run();

        assertThat(nodes.values()).isNotEmpty().allSatisfy(node -> {
            assertThat(node.done).isGreaterThan(10 * CLIENTS_PER_NODE);
            assertThat(node.failed).isZero();
            assertThat(Duration.ofNanos(node.longestNanos)).isLessThan(Duration.ofMillis(500));
        });
    }
}
