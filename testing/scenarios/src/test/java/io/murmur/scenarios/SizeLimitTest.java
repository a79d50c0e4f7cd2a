package io.murmur.scenarios;

import static io.murmur.simulation.BoundedCaches.withSizeLimit;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.murmur.fixtures.Seeds;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.CacheSizeLimit.Eviction;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.RingSteps;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.Storage;
import io.murmur.spi.scan.SteppedScan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares size limits with the exact sizes that a scan finds, in caches with more values than a sample has. */
class SizeLimitTest {

    private static final String CACHE = "cache";
    private static final Duration TICK = Duration.ofMillis(20);
    private static final int WRITES_PER_TICK = 40;
    private static final long MAX_BYTES = 2 << 20;
    private static final long HOUR_MILLIS = 3_600_000;

    @Tag("slow")
    @ParameterizedTest
    @EnumSource(names = {"LFU", "NONE"})
    void halfFullCacheWithOneLargeValueKeepsAllKeys(Eviction policy) {
        Cluster cluster = new Cluster(2, policy, 16 << 20, 1, 1);
        cluster.put("large", 4_000_000, ClientRequest.TTL_NONE);
        cluster.write(20_000, number -> cluster.put("key-" + number, 100, ClientRequest.TTL_NONE));
        for (int second = 0; second < 30; second++) {
            cluster.put("key-0", 100, ClientRequest.TTL_NONE);
            cluster.world.run(Duration.ofSeconds(1));
        }

        assertThat(cluster.failures).isEmpty();
        assertThat(cluster.valuesOn(cluster.nodes.getFirst())).hasSize(20_001);
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"1, LFU, 1", "2, VOLATILE_LRU, 1", "3, NONE, 1"})
    void cacheStaysNearItsLimit(long seed, Eviction policy, int nodes) {
        Cluster cluster = new Cluster(seed, policy, MAX_BYTES, nodes, 1);
        RandomWrites writes = new RandomWrites(cluster, new Random(seed));
        while (cluster.acceptedBytes() < 0.86 * MAX_BYTES) {
            cluster.write(10, writes);
        }
        cluster.world.run(Duration.ofSeconds(2));
        assertThat(cluster.failures).as("%s below 90 %%", policy).isEmpty();
        assertThat(cluster.lost(ttl -> true)).as("%s below 90 %%", policy).isEmpty();

        List<Double> usages = cluster.usagesDuring(14, 600, writes);

        assertThat(usages)
                .as("%s on %d nodes", policy, nodes)
                .isNotEmpty()
                .allMatch(usage -> usage >= 0.85 && usage <= 1.15);
        if (policy == Eviction.NONE) {
            assertThat(cluster.failures).containsOnly(new Failure.CacheFull(CACHE));
        } else {
            assertThat(cluster.failures).isEmpty();
        }
        assertThat(cluster.lost(ttl -> !policy.mayEvict(ttl == ClientRequest.TTL_NONE ? Cell.NEVER : ttl)))
                .isEmpty();
        assertThat(cluster.world.violations()).isEmpty();
    }

    @Test
    @Tag("random")
    void cacheStaysNearItsLimitWithNewSeeds() {
        Eviction[] policies = Eviction.values();
        Seeds.runFor(
                Duration.ofSeconds(20),
                seed -> cacheStaysNearItsLimit(seed, policies[(int) (seed % policies.length)], seed % 3 == 0 ? 4 : 3));
    }

    /** The ring changes that move partitions. */
    enum Change {
        JOIN,
        REPLACE,
        LEAVE,
        REMOVE,
        MOVE;

        /** Starts the change. Nothing completes it, as if its streaming were slow. */
        Ring start(Ring ring) throws RingSteps.Refused {
            Member added = new Member(new NodeId(8, 8), "added", "host8", 7000, "region0", "zone", 1);
            NodeId last = ring.members().getLast().id();
            return RingSteps.start(
                    ring,
                    switch (this) {
                        case JOIN -> new RingChange.Join(added);
                        case REPLACE -> new RingChange.Replace(last, added);
                        case LEAVE -> new RingChange.Leave(last);
                        case REMOVE -> new RingChange.Remove(last);
                        case MOVE -> new RingChange.Move(last, "zone", 10);
                    });
        }
    }

    @ParameterizedTest
    @CsvSource({
        "JOIN, 3, VOLATILE_LRU",
        "JOIN, 3, LRU",
        "REPLACE, 3, VOLATILE_LRU",
        "REPLACE, 3, LFU",
        "LEAVE, 4, TTL",
        "REMOVE, 4, LRU",
        "MOVE, 4, LFU"
    })
    @Tag("slow")
    void evictsWhilePartitionsMove(Change change, int nodes, Eviction policy) throws RingSteps.Refused {
        Cluster cluster = new Cluster(1, policy, 500_000, change.start(ring(nodes, 1)), Mutant.NONE);
        IntConsumer writes = number -> {
            cluster.put("key-" + number, 2_000, HOUR_MILLIS);
            cluster.world.run(Duration.ofMillis(10));
        };
        cluster.write(400, writes);

        assertThat(cluster.usagesDuring(5, 100, writes)).isNotEmpty().allMatch(usage -> usage >= 0.75 && usage <= 1.3);
        assertThat(cluster.failures).isEmpty();
        assertThat(cluster.world.violations()).isEmpty();
    }

    private static Ring ring(int nodesPerRegion, int regions) {
        List<Member> members = IntStream.rangeClosed(1, nodesPerRegion * regions)
                .mapToObj(
                        n -> new Member(new NodeId(n, n), "n" + n, "host" + n, 7000, "region" + n % regions, "zone", 1))
                .toList();
        return RingPlanner.first(16, Math.min(3, nodesPerRegion), members);
    }

    @Test
    @Tag("soak")
    void regionKeepsWritingWithinTheLimitWhileTheOtherIsLost() {
        Cluster cluster = new Cluster(1, Eviction.LRU, 1 << 20, 1, 2);
        IntConsumer writes = number -> cluster.put("key-" + number, 100, ClientRequest.TTL_NONE);
        cluster.write(10_000, writes);
        cluster.world.kill(cluster.nodes.removeLast());

        // The first round includes the detection of the failure. By the end, there are about ten eviction tombstones
        // for each value.
        assertThat(cluster.usagesDuring(20, 3_500, writes))
                .isNotEmpty()
                .allMatch(usage -> usage >= 0.85 && usage <= 1.15);
        assertThat(cluster.failures).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "HIDE_FULL_CACHES"})
    void coordinatorRejectsWritesForFullReplicas(Mutant mutant) {
        Cluster cluster = new Cluster(1, Eviction.NONE, 10_000, ring(4, 1), mutant);
        String tag = IntStream.range(0, 100)
                .mapToObj(number -> "{" + number + "}")
                .filter(key -> !cluster.ring.isOwner(
                        cluster.nodes.getFirst(),
                        cluster.ring.partitionOf(Key.of(CACHE, key).slot()),
                        3))
                .findFirst()
                .orElseThrow();
        for (int count = 0; count < 150; count++) {
            cluster.write(1, number -> cluster.put(tag + number, 50, ClientRequest.TTL_NONE));
        }

        assertThat(cluster.usage()).matches(usage -> mutant == Mutant.NONE ? usage >= 1 && usage <= 1.15 : usage > 1.5);
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource(names = {"LRU", "VOLATILE_LRU"})
    void evictsAlthoughAllValuesAreReadAllTheTime(Eviction policy) {
        Cluster cluster = new Cluster(1, policy, 6_000, 1, 1);
        for (int count = 0; count < 120; count++) {
            cluster.put("key-" + count, 50, HOUR_MILLIS);
            IntStream.rangeClosed(0, count).forEach(number -> cluster.get("key-" + number));
            cluster.world.run(Duration.ofMillis(100));
            assertThat(cluster.usage()).isLessThanOrEqualTo(1.15);
        }
        assertThat(cluster.failures).isEmpty();
    }

    /** Writes values with heavy-tailed sizes. The shares of hash tags and reads are random. */
    private static final class RandomWrites implements IntConsumer {
        private final Cluster cluster;
        private final Random random;
        private final double paretoShape;
        private final int taggedTenths;
        private final double readShare;

        RandomWrites(Cluster cluster, Random random) {
            this.cluster = cluster;
            this.random = random;
            this.taggedTenths = random.nextInt(11);
            this.paretoShape = random.nextDouble(1, 1.5);
            this.readShare = random.nextDouble(0.5);
        }

        private String key(int number) {
            return (number % 10 < taggedTenths ? "{" + number % 2 + "}" : "") + number;
        }

        @Override
        public void accept(int number) {
            int written = random.nextInt(5) == 0 ? random.nextInt(number + 1) : number;
            double bytes = Math.min(0.03 * MAX_BYTES, 40 * Math.pow(random.nextDouble(), -1 / paretoShape));
            cluster.put(
                    key(written),
                    (int) bytes,
                    written % 13 == 0 ? ClientRequest.TTL_NONE : random.nextLong(HOUR_MILLIS, 2 * HOUR_MILLIS));
            if (random.nextDouble() < readShare) {
                cluster.get(key(random.nextInt(number + 1)));
            }
        }
    }

    /** Nodes with one to three shards each, and a client that sends each request to the first node. */
    private static final class Cluster {
        private final Map<Long, ClientRequest.Put> pending = new HashMap<>();
        private final Map<Key, ClientRequest.Put> accepted = new HashMap<>();
        private final Set<Failure> failures = new HashSet<>();
        private final List<NodeId> nodes = new ArrayList<>();
        private final long maxBytes;
        private final Ring ring;
        private final World world;
        private final ClientEnvironment client;
        private final Map<NodeId, Long> acceptedBytes = new HashMap<>();
        private long lastId;
        private int writeCount;

        Cluster(long seed, Eviction policy, long maxBytes, int nodesPerRegion, int regions) {
            this(seed, policy, maxBytes, ring(nodesPerRegion, regions), Mutant.NONE);
        }

        Cluster(long seed, Eviction policy, long maxBytes, Ring ring, Mutant mutant) {
            this.maxBytes = maxBytes;
            this.ring = ring;
            int replicas = ring.replicas();
            CacheSettings cache = withSizeLimit(
                    new CacheSettings(
                            CACHE,
                            replicas,
                            Consistency.LOCAL_QUORUM,
                            Consistency.LOCAL_QUORUM,
                            Durability.FSYNC,
                            null),
                    new CacheSizeLimit(maxBytes, Long.MAX_VALUE, policy));
            world = new World(
                    seed,
                    WorldSettings.DEFAULT,
                    node -> new MurmurProcess(node, mutant, SimulationProfile.BULK, null, Map.of(CACHE, cache)),
                    Transcript.NONE);
            for (Member member : ring.participants()) {
                nodes.add(member.id());
                world.addNode(member.id(), member.name());
            }

            world.publish(ring);
            client = world.addClient(new NodeId(9, 9), "client", (from, reply) -> onReply((ClientReply.One) reply));
            world.startAll();
            NodeId dead = ring.transition() == null
                    ? null
                    : RingSteps.deadMember(ring.transition().change());
            if (dead != null) {
                world.kill(dead);
                nodes.remove(dead);
            }
            world.run(Duration.ofSeconds(3));
        }

        private void onReply(ClientReply.One reply) {
            ClientRequest.Put put = pending.remove(reply.id());
            if (reply.result() instanceof ClientReply.Failed failed) {
                failures.add(failed.failure());
            } else if (put != null) {
                long added = bytesOf(put) - bytesOf(accepted.put(put.key(), put));
                ring.owners(ring.partitionOf(put.key().slot()))
                        .forEach(node -> acceptedBytes.merge(node, added, Long::sum));
            }
        }

        private static long bytesOf(ClientRequest.@Nullable Put put) {
            return put == null
                    ? 0
                    : CacheSizeLimit.bytesOf(put.key(), new Cell.Live(Version.ZERO, Cell.NEVER, put.value()));
        }

        /** Returns the size that the fullest node would have without eviction. */
        long acceptedBytes() {
            return acceptedBytes.values().stream().max(Long::compare).orElse(0L);
        }

        /** Calls {@code writes} with consecutive numbers, at a steady rate. */
        void write(int count, IntConsumer writes) {
            for (int left = count - 1; left >= 0; left--) {
                writes.accept(writeCount++);
                if (left % WRITES_PER_TICK == 0) {
                    world.run(TICK);
                }
            }
        }

        List<Double> usagesDuring(int rounds, int writesPerRound, IntConsumer writes) {
            List<Double> usages = new ArrayList<>();
            while (usages.size() < rounds) {
                write(writesPerRound, writes);
                usages.add(usage());
            }
            return usages;
        }

        /** Returns the fraction of the limit that the fullest node uses. */
        double usage() {
            return nodes.stream()
                            .mapToDouble(node -> valuesOn(node).values().stream()
                                    .mapToLong(Long::longValue)
                                    .sum())
                            .max()
                            .orElseThrow()
                    / maxBytes;
        }

        /** Returns the acknowledged keys with a matching TTL that no node has. */
        Set<Key> lost(LongPredicate ttlMillis) {
            Set<Key> keys = new HashSet<>(Maps.filterValues(accepted, put -> ttlMillis.test(put.timeToLiveMillis()))
                    .keySet());
            nodes.forEach(node -> keys.removeAll(valuesOn(node).keySet()));
            return keys;
        }

        /** Returns the size of each value that a node stores. */
        Map<Key, Long> valuesOn(NodeId node) {
            Map<Key, Long> values = new HashMap<>();
            List<SteppedScan.Result> results = new ArrayList<>();
            List<Storage> shards = new ArrayList<>();
            Predicate<Storage.KeyedCell> visitor = entry -> {
                Cell.Live live = Cell.visible(entry.cell(), client.clock().wallMillis());
                if (live != null && entry.key().isEntryOf(CACHE)) {
                    values.put(entry.key(), CacheSizeLimit.bytesOf(entry.key(), live));
                }
                return true;
            };
            world.runInProcess(node, process -> {
                shards.addAll(((MurmurProcess) process).replica().storages());
                shards.forEach(shard -> new SteppedScan(
                                (first, last, after, limit, onPage) ->
                                        shard.scan(first, last, after, Integer.MAX_VALUE, onPage),
                                Runnable::run)
                        .runForUserCaches(0, Slots.COUNT - 1, visitor, results::add));
            });
            world.runUntil(() -> !shards.isEmpty() && results.size() == shards.size(), Duration.ofSeconds(10));
            assertThat(results).hasSameSizeAs(shards).containsOnly(new SteppedScan.Result.Completed());
            return values;
        }

        void put(String key, int bytes, long ttlMillis) {
            ClientRequest.Put put = new ClientRequest.Put(
                    ++lastId, 1, deadline(), Key.of(CACHE, key), TypedValue.string(new byte[bytes]), ttlMillis, null);
            pending.put(lastId, put);
            client.network().send(nodes.getFirst(), put);
        }

        void get(String key) {
            client.network()
                    .send(nodes.getFirst(), new ClientRequest.Get(++lastId, 1, deadline(), Key.of(CACHE, key), null));
        }

        private long deadline() {
            return client.clock().monotonicNanos() + Duration.ofSeconds(20).toNanos();
        }
    }
}
