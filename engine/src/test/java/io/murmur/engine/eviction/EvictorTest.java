package io.murmur.engine.eviction;

import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.simulation.BoundedCaches.withSizeLimit;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.CacheBench;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientRequest;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.AccessCounters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests eviction on node 1, which stores twice the size limit of a cache replicated on nodes 1, 2 and 3. */
class EvictorTest {

    private static final Duration SEVERAL_CHECKS = Duration.ofMillis(2_500);
    private static final Duration FIRST_CHECK = Duration.ofMillis(51);
    private static final int VALUES = 4;

    private final CacheBench bench = new CacheBench(
            Layouts.ring(3),
            settings -> ShardTestBench.withBackgroundRepairShare(QuorumSettings.of(Map.of("small", small()), 0), 0));

    private static CacheSettings small() {
        return withSizeLimit(
                CacheSettings.named("small"),
                new CacheSizeLimit(Long.MAX_VALUE, VALUES / 2, CacheSizeLimit.Eviction.LRU));
    }

    /** Stores values in partitions with the given first owner, and returns their keys, oldest first. */
    private List<Key> storeValues(NodeId firstOwner) {
        List<Key> keys = new ArrayList<>();
        for (int number = 0; keys.size() < VALUES; number++) {
            Key key = Key.of("small", "key-" + number);
            if (bench.ring.owners(bench.ring.partitionOf(key.slot())).get(0).equals(firstOwner)) {
                Version version = Version.before(ShardTestBench.WALL_MILLIS - 10_000 + keys.size());
                bench.storage.held.put(
                        key,
                        new Cell.Live(
                                new Version(version.timestamp(), SELF), Cell.NEVER, TypedValue.string(new byte[9])));
                keys.add(key);
            }
        }
        return keys;
    }

    private long timestampOf(Key key) {
        return Objects.requireNonNull(bench.storage.held.get(key)).version().timestamp();
    }

    private void runEviction() {
        bench.storage.isInMemory = true;
        bench.adopt(bench.ring);
        bench.sent.clear();
        bench.advance(SEVERAL_CHECKS);
    }

    private List<PeerRequest.Write> marksTo(NodeId node) {
        return bench.sentTo(node, PeerRequest.Write.class).stream()
                .filter(write -> RangeTombstone.isKey(write.key()))
                .toList();
    }

    @Test
    void evictsOldestValuesFromAllReplicas() {
        List<Key> keys = storeValues(SELF);

        runEviction();

        long youngest = timestampOf(keys.get(VALUES - 1));
        assertThat(marksTo(SECOND)).isNotEmpty().allSatisfy(rangeTombstone -> {
            assertThat(rangeTombstone.cell().version().timestamp()).isLessThan(youngest);
            assertThat(rangeTombstone.cell().version().timestamp()).isGreaterThanOrEqualTo(timestampOf(keys.get(0)));
            assertThat(bench.storage.held).containsEntry(rangeTombstone.key(), rangeTombstone.cell());
        });
        assertThat(marksTo(THIRD)).hasSameSizeAs(marksTo(SECOND));
    }

    @Test
    void enforcesSizeLimitAddedLater() {
        Caches caches = Caches.of(Map.of("small", CacheSettings.named("small")));
        CacheBench later = new CacheBench(Layouts.ring(3), settings -> QuorumSettings.of(caches, 0));
        later.storage.held.putAll(storedCells(storeValues(SELF)));
        later.storage.isInMemory = true;
        later.adopt(later.ring);
        later.advance(SEVERAL_CHECKS);
        assertThat(later.sentTo(SECOND, PeerRequest.Write.class)).isEmpty();

        caches.adopt(later.ring.withCaches(List.of(small()), List.of()));
        later.adopt(later.ring);
        later.advance(SEVERAL_CHECKS);

        assertThat(later.sentTo(SECOND, PeerRequest.Write.class))
                .isNotEmpty()
                .allMatch(rangeTombstone -> RangeTombstone.isKey(rangeTombstone.key()));
    }

    @Test
    void nodeLimitEvictsFromUnlimitedCachesIfPolicyAllows() {
        storeValues(SELF);
        long half = bench.storage.held.entrySet().stream()
                        .mapToLong(held -> CacheSizeLimit.bytesOf(held.getKey(), (Cell.Live) held.getValue()))
                        .sum()
                / 2;
        for (CacheSizeLimit.Eviction eviction : CacheSizeLimit.Eviction.values()) {
            CacheSettings cache = withSizeLimit(
                    CacheSettings.named("small"), new CacheSizeLimit(Long.MAX_VALUE, Long.MAX_VALUE, eviction));
            CacheBench other = new CacheBench(
                    Layouts.ring(3), settings -> QuorumSettings.of(Caches.of(Map.of("small", cache), half), 0));
            other.storage.held.putAll(bench.storage.held);
            other.storage.isInMemory = true;
            other.adopt(other.ring);

            other.advance(SEVERAL_CHECKS);

            assertThat(other.sentTo(SECOND, PeerRequest.Write.class).isEmpty()).isEqualTo(!eviction.isForAllKeys());
        }
    }

    private Map<Key, Cell> storedCells(List<Key> keys) {
        return keys.stream()
                .collect(Collectors.toMap(key -> key, key -> Objects.requireNonNull(bench.storage.held.get(key))));
    }

    @Test
    void firstLiveReplicaEvicts() {
        CacheBench other = slightlyOverLimit();
        other.advance(Duration.ofSeconds(1));
        assertThat(other.storage.held.keySet()).noneMatch(RangeTombstone::isKey);

        int slot = other.storage.held.keySet().iterator().next().slot();
        other.dead.add(other.ring.owners(other.ring.partitionOf(slot)).getFirst());
        other.advance(Duration.ofSeconds(1));
        assertThat(other.storage.held.keySet()).anyMatch(RangeTombstone::isKey);
    }

    @Test
    void takesOverFromFirstReplicaThatDoesNotEvict() {
        CacheBench other = slightlyOverLimit();
        other.advance(Duration.ofSeconds(4));
        assertThat(other.storage.held.keySet()).anyMatch(RangeTombstone::isKey);
    }

    /** Returns a node that is the second replica of its values. */
    private CacheBench slightlyOverLimit() {
        CacheSettings cache =
                withSizeLimit(small(), new CacheSizeLimit(Long.MAX_VALUE, 20, CacheSizeLimit.Eviction.LRU));
        CacheBench other = new CacheBench(Layouts.ring(3), settings -> QuorumSettings.of(Map.of("small", cache), 0));
        int partition = IntStream.range(0, other.ring.partitions())
                .filter(one -> other.ring.owners(one).get(1).equals(SELF))
                .findFirst()
                .orElseThrow();
        for (int number = 1; number <= 21; number++) {
            other.storage.held.put(
                    Key.inSlot("small", KeyKind.ENTRY, other.ring.firstSlot(partition), "key-" + number),
                    ShardTestBench.live(number, "value"));
        }
        other.adopt(other.ring);
        return other;
    }

    @Test
    void rejectsWritesInsteadOfEvictingByAgeWithoutMajority() {
        storeValues(SELF);
        bench.dead.addAll(List.of(SECOND, THIRD));

        runEviction();
        bench.storage.merge(Key.of("small", "more"), ShardTestBench.live(ShardTestBench.WALL_MILLIS, "value"));
        bench.advance(Duration.ofSeconds(25));
        assertThat(bench.shard.isFull(Key.of("small", "key"))).isFalse();
        bench.advance(Duration.ofSeconds(10));

        assertThat(bench.shard.isFull(Key.of("small", "key"))).isTrue();
        assertThat(bench.storage.held.keySet()).noneMatch(RangeTombstone::isKey);

        bench.dead.clear();
        bench.advance(SEVERAL_CHECKS);
        assertThat(bench.shard.isFull(Key.of("small", "key"))).isFalse();
    }

    @Test
    void renewsUsedValuesBeforeEvicting() {
        Key used = storeValues(SELF).get(0);
        bench.storage.used.add(new AccessCounters.AccessCount(used, 1, false));
        bench.storage.isInMemory = true;
        bench.adopt(bench.ring);

        bench.advance(Duration.ofMillis(1_100));

        assertThat(bench.lastTo(SECOND, PeerRequest.Accept.class).key()).isEqualTo(used);
        assertThat(marksTo(SECOND)).isEmpty();
    }

    @Test
    void skipsPartitionWithFailedRenewalUntilEvictionStalls() {
        Key used = storeValues(SELF).get(0);
        int firstSlot = bench.ring.firstSlot(bench.ring.partitionOf(used.slot()));
        Key rangeTombstone = RangeTombstone.key("small", firstSlot, firstSlot + bench.ring.slotsPerPartition() - 1);
        bench.storage.used.add(new AccessCounters.AccessCount(used, 1, true));
        runEviction();

        // The other replicas never answer, so each renewal times out.
        bench.advance(Duration.ofSeconds(25));
        assertThat(bench.storage.held).doesNotContainKey(rangeTombstone);

        bench.advance(Duration.ofSeconds(10));
        assertThat(bench.storage.held).containsKey(rangeTombstone);
    }

    @Test
    void urgentEvictionRenewsOnlyTheMostUsedValues() {
        List<Key> keys = storeValues(SELF);
        runEviction();
        bench.advance(SEVERAL_CHECKS);

        bench.storage.used.add(new AccessCounters.AccessCount(keys.get(0), 1, true));
        bench.storage.used.add(new AccessCounters.AccessCount(keys.get(1), AccessCounters.MAX_USES, true));
        bench.advance(Duration.ofMillis(1_100));

        assertThat(bench.sentTo(SECOND, PeerRequest.Accept.class))
                .extracting(PeerRequest.Accept::key)
                .containsOnly(keys.get(1));
    }

    @Test
    void reportsHotValueToAllReplicasOncePerSecond() {
        Key key = storeValues(SECOND).get(0);
        bench.storage.isInMemory = true;
        bench.storage.used.add(new AccessCounters.AccessCount(key, AccessCounters.MAX_USES, true));

        for (int read = 1; read <= 25; read++) {
            bench.submit(new ClientRequest.Get(read, 1, bench.inFiveSeconds(), key, Consistency.ONE));
            bench.advance(Duration.ofMillis(100));
        }

        assertThat(bench.sentTo(THIRD, PeerRequest.ReadDigest.class)).hasSize(3);
    }

    @Test
    void reportsFirstReadsToUnqueriedReplicas() {
        Key key = storeValues(SECOND).get(0);
        bench.storage.isInMemory = true;

        bench.submit(new ClientRequest.Get(1, 1, bench.inFiveSeconds(), key, Consistency.ONE));
        bench.storage.used.add(new AccessCounters.AccessCount(key, AccessCounters.MAX_USES, true));
        bench.submit(new ClientRequest.Get(2, 1, bench.inFiveSeconds(), key, Consistency.ONE));

        assertThat(bench.replies).hasSize(2);
        assertThat(bench.sent).extracting(ShardTestBench.Sent::to).containsExactlyInAnyOrder(SECOND, THIRD);
        assertThat(bench.lastTo(SECOND, PeerRequest.ReadDigest.class).key()).isEqualTo(key);
    }

    /**
     * Evicts a value with a TTL while the second replica stores the given cell, and returns the cell that Paxos
     * proposes.
     */
    private Cell proposedEvictionCell(boolean usesNearReplica, UnaryOperator<Cell.Live> held) {
        CacheSettings cache =
                withSizeLimit(small(), new CacheSizeLimit(1, Long.MAX_VALUE, CacheSizeLimit.Eviction.TTL));
        CacheBench other = new CacheBench(Layouts.ring(3), settings -> QuorumSettings.of(Map.of("small", cache), 0));
        Key key = storeValues(SELF).get(0);
        Cell.Live expiring = new Cell.Live(
                new Version(timestampOf(key), SELF),
                ShardTestBench.WALL_MILLIS + 60_000,
                TypedValue.string(new byte[9]));
        other.storage.held.put(key, expiring);
        other.withNearReplica(usesNearReplica);
        other.adopt(other.ring);
        other.advance(FIRST_CHECK);
        other.promise(SECOND, held.apply(expiring));
        return other.lastTo(SECOND, PeerRequest.Accept.class).cell();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void singleEvictionLeavesEvictionTombstoneUnlessKeyWasOverwritten(boolean usesNearReplica) {
        assertThat(proposedEvictionCell(usesNearReplica, same -> same)).matches(Cell::isEvictionTombstone);
        assertThat(proposedEvictionCell(
                        usesNearReplica,
                        old -> new Cell.Live(old.version().later(1), Cell.NEVER, TypedValue.string(new byte[5]))))
                .isInstanceOfSatisfying(
                        Cell.Live.class, kept -> assertThat(kept.bytes()).hasSize(5));
    }

    @Test
    void renewalUpdatesUseCountAfterLocalWrite() {
        Key used = storeValues(SELF).get(0);
        bench.storage.used.add(new AccessCounters.AccessCount(used, 3, true));
        bench.storage.isInMemory = true;
        bench.adopt(bench.ring);
        bench.advance(FIRST_CHECK);
        bench.storage.isSlow = true;

        for (NodeId other : List.of(SECOND, THIRD)) {
            long id = bench.lastTo(other, PeerRequest.Accept.class).id();
            bench.receive(other, new PeerReply.Accepted(id, 1));
        }
        assertThat(bench.storage.used).containsExactly(new AccessCounters.AccessCount(used, 3, true));

        bench.storage.catchUp();
        assertThat(bench.storage.used).containsExactly(new AccessCounters.AccessCount(used, 2, true));
    }

    /**
     * From a key's third atomic operation on, a ballot prepared during the previous one would be available. A renewal
     * with that version would immediately be the oldest value again.
     */
    @Test
    void everyRenewalUsesFreshVersion() {
        CacheSettings cache =
                withSizeLimit(small(), new CacheSizeLimit(Long.MAX_VALUE, VALUES - 1, CacheSizeLimit.Eviction.LRU));
        CacheBench alone = new CacheBench(Layouts.ring(1), settings -> QuorumSettings.of(Map.of("small", cache), 0));
        List<Key> keys = storeValues(SELF);
        alone.storage.held.putAll(storedCells(keys));

        alone.adopt(alone.ring);
        Key watched = keys.get(0);
        int rounds = 0;

        for (int second = 0; second < 12; second++) {
            alone.storage.used.clear();
            alone.storage.used.add(new AccessCounters.AccessCount(watched, AccessCounters.MAX_USES, true));
            // The watched value becomes the oldest again.
            keys.subList(1, VALUES)
                    .forEach(key -> alone.storage.merge(
                            key, ShardTestBench.live(alone.clock().wallMillis(), "new")));
            Cell before = alone.storage.held.get(watched);
            long beforeMillis = alone.clock().wallMillis();
            alone.advance(Duration.ofSeconds(1));
            Cell after = Objects.requireNonNull(alone.storage.held.get(watched));
            if (!after.equals(before)) {
                rounds++;
                assertThat(after.version().wallMillis()).isGreaterThanOrEqualTo(beforeMillis);
            }
        }

        assertThat(rounds).isGreaterThanOrEqualTo(3);
    }

    @Test
    void droppingCacheResetsItsStatistics() {
        Caches caches = Caches.of(Map.of());
        CacheBench other = new CacheBench(Layouts.ring(3), settings -> QuorumSettings.of(caches, 0));
        other.storage.isInMemory = true;
        caches.adopt(other.ring.withCaches(List.of(CacheSettings.named("small")), List.of()));
        other.submit(new ClientRequest.Get(1, 1, other.inFiveSeconds(), Key.of("small", "key"), Consistency.ONE));
        other.adopt(other.ring);
        assertThat(other.cache.usageByCache().values())
                .extracting(CacheUsage::misses)
                .containsExactly(1L);

        caches.adopt(other.ring);
        other.adopt(other.ring);

        assertThat(other.cache.usageByCache()).isEmpty();
    }
}
