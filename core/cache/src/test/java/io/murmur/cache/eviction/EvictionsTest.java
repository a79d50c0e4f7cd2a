package io.murmur.cache.eviction;

import static io.murmur.quorum.Bench.SECOND;
import static io.murmur.quorum.Bench.SELF;
import static io.murmur.quorum.Bench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cache.CacheBench;
import io.murmur.cluster.Uses;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.CacheBudget;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.ClientRequest;
import io.murmur.quorum.Bench;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.common.QuorumSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Node 1 holds twice the budget of a cache that nodes 1, 2 and 3 own. */
class EvictionsTest {

    private static final Duration TWO_LOOKS = Duration.ofMillis(2_500);
    private static final int VALUES = 4;

    private final CacheBench bench = new CacheBench(
            Layouts.ring(3),
            settings -> Bench.withBackgroundRepairShare(QuorumSettings.of(Map.of("small", small()), Bench.SHARD), 0));

    private static CacheSettings small() {
        return CacheSettings.named("small")
                .within(new CacheBudget(Long.MAX_VALUE, VALUES / 2, CacheBudget.Eviction.LRU));
    }

    /** The oldest first; all in partitions whose first owner is this node. */
    private List<Key> hold(NodeId firstOwner) {
        List<Key> keys = new ArrayList<>();
        for (int number = 0; keys.size() < VALUES; number++) {
            Key key = Key.of("small", "key-" + number);
            if (bench.ring.owners(bench.ring.partitionOf(key.slot())).get(0).equals(firstOwner)) {
                Version version = Version.before(Bench.WALL_MILLIS - 10_000 + keys.size());
                bench.storage.held.put(
                        key, new Cell.Live(new Version(version.timestamp(), SELF), Cell.NEVER, new byte[9]));
                keys.add(key);
            }
        }
        return keys;
    }

    private long timestampOf(Key key) {
        return Objects.requireNonNull(bench.storage.held.get(key)).version().timestamp();
    }

    private void look() {
        bench.storage.isInMemory = true;
        bench.adopt(bench.ring);
        bench.sent.clear();
        bench.pass(TWO_LOOKS);
    }

    private List<PeerRequest.Write> marksTo(NodeId node) {
        return bench.sentTo(node, PeerRequest.Write.class).stream()
                .filter(write -> ClearMark.isKey(write.key()))
                .toList();
    }

    @Test
    void theOldestGoOnAllOwnersAndTheYoungestStays() {
        List<Key> keys = hold(SELF);

        look();

        long youngest = timestampOf(keys.get(VALUES - 1));
        assertThat(marksTo(SECOND)).isNotEmpty().allSatisfy(mark -> {
            assertThat(mark.cell().version().timestamp()).isLessThan(youngest);
            assertThat(mark.cell().version().timestamp()).isGreaterThanOrEqualTo(timestampOf(keys.get(0)));
            assertThat(bench.storage.held).containsEntry(mark.key(), mark.cell());
        });
        assertThat(marksTo(THIRD)).hasSameSizeAs(marksTo(SECOND));
    }

    @Test
    void aBudgetThatIsGivenLaterCountsFromThenOn() {
        Caches caches = Caches.of(Map.of("small", CacheSettings.named("small")));
        CacheBench later = new CacheBench(Layouts.ring(3), settings -> QuorumSettings.of(caches, Bench.SHARD));
        later.storage.held.putAll(heldBy(hold(SELF)));
        later.storage.isInMemory = true;
        later.adopt(later.ring);
        later.pass(TWO_LOOKS);
        assertThat(later.sentTo(SECOND, PeerRequest.Write.class)).isEmpty();

        caches.adopt(later.ring.with(List.of(small()), List.of()));
        later.adopt(later.ring);
        later.pass(TWO_LOOKS);

        assertThat(later.sentTo(SECOND, PeerRequest.Write.class))
                .isNotEmpty()
                .allMatch(mark -> ClearMark.isKey(mark.key()));
    }

    @Test
    void pastTheBudgetOfTheNodeValuesGoOfCachesWithoutOneButForThoseThatKeepAll() {
        hold(SELF);
        long half = bench.storage.held.entrySet().stream()
                        .mapToLong(held -> CacheBudget.bytesOf(held.getKey(), (Cell.Live) held.getValue()))
                        .sum()
                / 2;
        for (CacheBudget.Eviction eviction : CacheBudget.Eviction.values()) {
            CacheSettings cache =
                    CacheSettings.named("small").within(new CacheBudget(Long.MAX_VALUE, Long.MAX_VALUE, eviction));
            CacheBench other = new CacheBench(
                    Layouts.ring(3),
                    settings -> QuorumSettings.of(Caches.of(Map.of("small", cache), half), Bench.SHARD));
            other.storage.held.putAll(bench.storage.held);
            other.storage.isInMemory = true;
            other.adopt(other.ring);

            other.pass(TWO_LOOKS);

            assertThat(other.sentTo(SECOND, PeerRequest.Write.class).isEmpty()).isEqualTo(!eviction.isByUse());
        }
    }

    private Map<Key, Cell> heldBy(List<Key> keys) {
        return keys.stream()
                .collect(Collectors.toMap(key -> key, key -> Objects.requireNonNull(bench.storage.held.get(key))));
    }

    @Test
    void theFirstLivingOwnerOfAPartitionEvicts() {
        hold(SECOND);

        look();
        assertThat(marksTo(THIRD)).isEmpty();

        bench.dead.add(SECOND);
        bench.dead.add(THIRD);
        bench.pass(TWO_LOOKS);
        assertThat(bench.storage.held.keySet()).anyMatch(ClearMark::isKey);
    }

    @Test
    void whatHasBeenUsedIsWrittenAnewBeforeTheRestGoes() {
        Key used = hold(SELF).get(0);
        bench.storage.used.add(new Uses.Used(used, 1, false));
        bench.storage.isInMemory = true;
        bench.adopt(bench.ring);

        bench.pass(Duration.ofMillis(1_100));

        assertThat(bench.lastTo(SECOND, PeerRequest.Prepare.class).key()).isEqualTo(used);
        assertThat(marksTo(SECOND)).isEmpty();
    }

    @Test
    void failedRenewalProtectsItsPartitionUntilEvictionIsStuck() {
        Key used = hold(SELF).get(0);
        int firstSlot = bench.ring.firstSlot(bench.ring.partitionOf(used.slot()));
        Key mark = ClearMark.key("small", firstSlot, firstSlot + bench.ring.slotsPerPartition() - 1);
        bench.storage.used.add(new Uses.Used(used, 1, true));
        look();

        // The other replicas never answer, so each renewal times out.
        bench.pass(Duration.ofSeconds(25));
        assertThat(bench.storage.held).doesNotContainKey(mark);

        bench.pass(Duration.ofSeconds(10));
        assertThat(bench.storage.held).containsKey(mark);
    }

    @Test
    void urgentEvictionRenewsOnlyTheMostUsedValues() {
        List<Key> keys = hold(SELF);
        look();
        bench.pass(TWO_LOOKS);

        bench.storage.used.add(new Uses.Used(keys.get(0), 1, true));
        bench.storage.used.add(new Uses.Used(keys.get(1), Uses.MAX_USES, true));
        bench.pass(Duration.ofMillis(1_100));

        assertThat(bench.sentTo(SECOND, PeerRequest.Prepare.class))
                .extracting(PeerRequest.Prepare::key)
                .containsOnly(keys.get(1));
    }

    @Test
    void remindsReplicasOfHotValueOncePerSecond() {
        Key key = hold(SECOND).get(0);
        bench.storage.isInMemory = true;
        bench.storage.used.add(new Uses.Used(key, Uses.MAX_USES, true));

        for (int read = 1; read <= 25; read++) {
            bench.call(new ClientRequest.Get(read, 1, bench.inFiveSeconds(), key, Level.ONE));
            bench.pass(Duration.ofMillis(100));
        }

        assertThat(bench.sentTo(THIRD, PeerRequest.ReadDigest.class)).hasSize(3);
    }

    @Test
    void ownersHearOfTheFirstReadsThatTheyWereNotAskedFor() {
        Key key = hold(SECOND).get(0);
        bench.storage.isInMemory = true;

        bench.call(new ClientRequest.Get(1, 1, bench.inFiveSeconds(), key, Level.ONE));
        bench.storage.used.add(new Uses.Used(key, Uses.MAX_USES, true));
        bench.call(new ClientRequest.Get(2, 1, bench.inFiveSeconds(), key, Level.ONE));

        assertThat(bench.replies).hasSize(2);
        assertThat(bench.sent).extracting(Bench.Sent::to).containsExactlyInAnyOrder(SECOND, THIRD);
        assertThat(bench.lastTo(SECOND, PeerRequest.ReadDigest.class).key()).isEqualTo(key);
    }

    /** Returns what is to be accepted for a value with a time to live that is too much, when the second owner holds this for its key. */
    private Cell evictedWhereAnotherHolds(UnaryOperator<Cell.Live> held) {
        CacheSettings cache = small().within(new CacheBudget(Long.MAX_VALUE, 1, CacheBudget.Eviction.TTL));
        CacheBench other =
                new CacheBench(Layouts.ring(3), settings -> QuorumSettings.of(Map.of("small", cache), Bench.SHARD));
        Key key = hold(SELF).get(0);
        Cell.Live expiring =
                new Cell.Live(new Version(timestampOf(key), SELF), Bench.WALL_MILLIS + 60_000, new byte[9]);
        other.storage.held.put(key, expiring);
        other.adopt(other.ring);
        other.pass(Duration.ofMillis(1_001));
        other.answer(SECOND, held.apply(expiring));
        return other.lastTo(SECOND, PeerRequest.Accept.class).cell();
    }

    @Test
    void aValueThatGoesByItselfLeavesAGhostUnlessItsKeyHasGotAnother() {
        assertThat(evictedWhereAnotherHolds(same -> same)).matches(Cell::isGhost);
        assertThat(evictedWhereAnotherHolds(old -> new Cell.Live(old.version().later(1), Cell.NEVER, new byte[5])))
                .isInstanceOfSatisfying(
                        Cell.Live.class, kept -> assertThat(kept.value()).hasSize(5));
    }

    @Test
    void theRoundsThatAValueHasLeftAreNotedOnceItsOwnCopyIsWritten() {
        Key used = hold(SELF).get(0);
        Cell held = bench.storage.held.get(used);
        bench.storage.used.add(new Uses.Used(used, 3, true));
        bench.storage.isInMemory = true;
        bench.adopt(bench.ring);
        bench.pass(Duration.ofMillis(1_001));
        bench.storage.isSlow = true;

        bench.answer(SECOND, held);
        for (NodeId other : List.of(SECOND, THIRD)) {
            long id = bench.lastTo(other, PeerRequest.Accept.class).id();
            bench.receive(other, new PeerReply.Accepted(id, 1));
        }
        assertThat(bench.storage.used).containsExactly(new Uses.Used(used, 3, true));

        bench.storage.catchUp();
        assertThat(bench.storage.used).containsExactly(new Uses.Used(used, 2, true));
    }

    /** From the third atomic operation of a key on, a ballot would be ready that is as old as the second. A value of that version would be the oldest again at once. */
    @Test
    void aValueThatGetsRoundAfterRoundIsTheYoungestEachTime() {
        CacheSettings cache = small().within(new CacheBudget(Long.MAX_VALUE, VALUES - 1, CacheBudget.Eviction.LRU));
        CacheBench alone =
                new CacheBench(Layouts.ring(1), settings -> QuorumSettings.of(Map.of("small", cache), Bench.SHARD));
        List<Key> keys = hold(SELF);
        alone.storage.held.putAll(heldBy(keys));
        keys.forEach(key -> alone.storage.used.add(new Uses.Used(key, Uses.MAX_USES, true)));
        alone.adopt(alone.ring);
        Key watched = keys.get(0);
        int rounds = 0;

        for (int second = 0; second < 12; second++) {
            Cell before = alone.storage.held.get(watched);
            long beforeMillis = alone.clock().wallMillis();
            alone.pass(Duration.ofSeconds(1));
            Cell after = Objects.requireNonNull(alone.storage.held.get(watched));
            if (!after.equals(before)) {
                rounds++;
                assertThat(after.version().wallMillis()).isGreaterThanOrEqualTo(beforeMillis);
            }
        }

        assertThat(rounds).isGreaterThanOrEqualTo(3);
    }

    @Test
    void aCacheThatIsMadeAnewHasNoHitsOfTheFormerOne() {
        Caches caches = Caches.of(Map.of());
        CacheBench other = new CacheBench(Layouts.ring(3), settings -> QuorumSettings.of(caches, Bench.SHARD));
        other.storage.isInMemory = true;
        caches.adopt(other.ring.with(List.of(CacheSettings.named("small")), List.of()));
        other.call(new ClientRequest.Get(1, 1, other.inFiveSeconds(), Key.of("small", "key"), Level.ONE));
        other.adopt(other.ring);
        assertThat(other.cache.uses().values()).extracting(CacheUse::misses).containsExactly(1L);

        caches.adopt(other.ring);
        other.adopt(other.ring);

        assertThat(other.cache.uses()).isEmpty();
    }
}
