package io.murmur.antientropy;

import static io.murmur.antientropy.Rings.A;
import static io.murmur.antientropy.Rings.B;
import static io.murmur.antientropy.Rings.C;
import static io.murmur.antientropy.Rings.D;
import static io.murmur.antientropy.Rings.D_JOINS;
import static io.murmur.antientropy.Rings.THREE;
import static io.murmur.antientropy.Rings.key;
import static io.murmur.antientropy.SyncWorld.SETTINGS;
import static io.murmur.antientropy.SyncWorld.any;
import static io.murmur.antientropy.SyncWorld.live;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.murmur.antientropy.SyncWorld.SyncMutant;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.Message;
import io.murmur.spi.PurgeBoundaries;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class RepairSessionTest {

    private static final Duration PURGE_AFTER = Duration.ofSeconds(10);

    /** Settings for a node with a single shard. */
    private static final SyncSettings ONE_SHARD = settings(0, 1, Map.of("cache", 3));

    private static SyncSettings settings(int shard, int shards, Map<String, Integer> replicas) {
        return new SyncSettings(
                shard,
                shards,
                SETTINGS.bytesPerSecond(),
                SETTINGS.pageBytes(),
                SETTINGS.requestTimeout(),
                SETTINGS.minBackoff(),
                SETTINGS.maxBackoff(),
                SETTINGS.maxServed(),
                SETTINGS.maxParked(),
                Duration.ofHours(1),
                PURGE_AFTER,
                () -> replicas);
    }

    private final int partition = Rings.partition(D_JOINS, D, 3);
    private SyncWorld sync = new SyncWorld(1, THREE, ONE_SHARD, SyncMutant.NONE);

    private RepairOutcome repair(NodeId leader, List<Integer> partitions) {
        List<RepairOutcome> outcomes = new ArrayList<>();
        sync.shard(leader).repair(partitions, false, outcomes::add);
        sync.await(() -> !outcomes.isEmpty(), Duration.ofMinutes(5));
        return outcomes.get(0);
    }

    private RepairOutcome repair(NodeId leader) {
        return repair(leader, List.of(partition));
    }

    private long nowMillis() {
        return Objects.requireNonNull(sync.environment.get(A)).clock().wallMillis();
    }

    private Version writtenAt(long wallMillis) {
        return new Version(wallMillis << 16, A);
    }

    /** Returns a copy of the cell with a current timestamp. */
    private Cell recent(Cell cell) {
        Version version = new Version((nowMillis() << 16) + cell.version().timestamp(), A);
        return switch (cell) {
            case Cell.Live live -> new Cell.Live(version, live.expiresAtMillis(), live.value());
            case Cell.Tombstone ignored -> new Cell.Tombstone(version);
        };
    }

    private Key threeReplicaKey(int number) {
        return key(partition, 1 + number * 5);
    }

    private void writeToAll(Key key, Cell cell) {
        THREE.owners(partition).forEach(owner -> sync.write(owner, key, cell));
    }

    private void writeRandomly(int keys, long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < keys * 2; i++) {
            NodeId owner = THREE.owners(partition).get(random.nextInt(3));
            sync.write(owner, threeReplicaKey(random.nextInt(keys)), recent(any(random, 200)));
        }
        sync.awaitWrites();
    }

    private <M extends Message> long sent(Class<M> kind) {
        return sync.sent.stream().filter(one -> kind.isInstance(one.message())).count();
    }

    // ---- incremental and full rounds

    /** Lets all replicas have a cell that is older than their watermarks. */
    private void writeRepaired(Key key) {
        writeToAll(key, recent(SyncWorld.live(1, 10)));
        sync.awaitWrites();
        sync.world.run(Duration.ofSeconds(2));
        assertThat(repair(A).completed()).containsExactly(partition);
        sync.sent.clear();
    }

    @Test
    void comparesOnlyCellsSinceTheLastCompleteRound() {
        writeRepaired(threeReplicaKey(1));
        writeToAll(threeReplicaKey(2), recent(SyncWorld.live(1, 10)));
        sync.awaitWrites();

        assertThat(repair(A).differing()).isZero();

        assertThat(sync.sent.stream().map(SyncWorld.Sent::message).filter(SyncRequest.Roots.class::isInstance))
                .extracting(
                        roots -> ((SyncRequest.Roots) roots).roots().getFirst().entries())
                .containsExactly(1L, 1L);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void spreadsCellThatArrivesAfterTheRoundOfItsVersion(int holder) {
        Cell late = recent(SyncWorld.tombstone(5));
        writeRepaired(threeReplicaKey(1));
        sync.write(THREE.owners(partition).get(holder), threeReplicaKey(2), late);
        sync.awaitWrites();

        repair(A);

        for (NodeId owner : THREE.owners(partition)) {
            assertThat(sync.storedCells(owner, partition)).containsEntry(threeReplicaKey(2), late);
        }
    }

    @Test
    void spreadsOldCellThatArrivesDuringARound() {
        Cell late = recent(SyncWorld.tombstone(5));
        sync.world.run(Duration.ofSeconds(2));
        List<RepairOutcome> outcomes = new ArrayList<>();
        sync.shard(A).repair(List.of(partition), false, outcomes::add);
        sync.await(() -> sent(SyncReply.RootsReply.class) == 1, Duration.ofMinutes(1));
        sync.write(B, threeReplicaKey(2), late);
        sync.await(() -> !outcomes.isEmpty(), Duration.ofMinutes(1));
        assertThat(sync.storedCells(C, partition)).isEmpty();

        repair(A);

        assertThat(sync.storedCells(C, partition)).containsEntry(threeReplicaKey(2), late);
    }

    @Test
    void comparesAllCellsAfterACatchUp() {
        writeRepaired(threeReplicaKey(1));
        sync.catchUp(A, partition);
        sync.sent.clear();

        repair(A);

        assertThat(sync.sent(A, B, SyncRequest.Roots.class))
                .singleElement()
                .satisfies(
                        roots -> assertThat(roots.roots().getFirst().entries()).isOne());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void fullComparisonFindsSilentlyLostCell(boolean isRequested) {
        Set<NodeId> losing = new HashSet<>();
        sync = new SyncWorld(1, THREE, ONE_SHARD, SyncMutant.NONE);
        sync.storageWrapper = (id, storage) -> SyncMutants.hiding(storage, entry -> losing.contains(id));
        sync.world.kill(C);
        sync.world.start(C);
        writeRepaired(threeReplicaKey(1));
        losing.add(C);
        assertThat(repair(A).differing()).isZero();

        if (isRequested) {
            List<RepairOutcome> outcomes = new ArrayList<>();
            sync.shard(A).repair(List.of(partition), true, outcomes::add);
            sync.await(() -> !outcomes.isEmpty(), Duration.ofMinutes(1));
            assertThat(outcomes.getFirst().differing()).isOne();
        } else {
            sync.world.run(Duration.ofMillis(RepairSession.FULL_INTERVAL_MILLIS));
            assertThat(repair(A).differing()).isOne();
            assertThat(repair(A).differing()).isZero();
        }
    }

    // ---- resulting data

    @ParameterizedTest
    @ValueSource(ints = {1, 20, 400})
    void allReplicasConvergeOnMergedData(int keys) {
        writeRandomly(keys, 3);
        var merged = sync.mergeOf(partition, A, B, C);

        RepairOutcome outcome = repair(THREE.owners(partition).get(0));

        assertThat(outcome.completed()).containsExactly(partition);
        for (NodeId owner : THREE.owners(partition)) {
            assertThat(sync.storedCells(owner, partition)).isEqualTo(merged);
        }
        assertThat(outcome.keysPulled() + outcome.keysPushed()).isPositive();
    }

    /** Returns keys that share a slot and sort by their numbers. */
    private Key inOneSlot(String cache, int number) {
        return Key.of(cache, new String(threeReplicaKey(0).bytes(), UTF_8) + (1_000_000 + number));
    }

    @Test
    void repairsLongRunOfKeysThatOnlyTheLeaderHas() {
        for (int i = 0; i < MerkleDiff.MAX_COMPARED_KEYS + 10; i++) {
            sync.write(A, inOneSlot("cache", 1 + i), recent(live(1, 1)));
        }
        sync.write(B, inOneSlot("cache", 0), recent(live(1, 1)));
        sync.write(B, inOneSlot("cache", 100_000), recent(live(1, 1)));
        sync.awaitWrites();
        var merged = sync.mergeOf(partition, A, B);

        assertThat(repair(A).completed()).containsExactly(partition);

        assertThat(merged).hasSize(MerkleDiff.MAX_COMPARED_KEYS + 12);
        assertThat(List.of(A, B, C))
                .allMatch(node -> sync.storedCells(node, partition).equals(merged));
    }

    @Test
    void timeoutGrowsWithSizeOfPartition() {
        for (int i = 0; i < 9; i++) {
            writeToAll(inOneSlot("cache", i), recent(live(1, 1 << 20)));
        }
        sync.write(B, inOneSlot("cache", 9), recent(live(1, 1)));
        sync.awaitWrites();
        List<Duration> timeouts = new ArrayList<>();
        sync.messageFilter = sent -> {
            if (sent.message() instanceof SyncRequest request && !(request instanceof SyncRequest.Purge)) {
                long now =
                        Objects.requireNonNull(sync.environment.get(A)).clock().monotonicNanos();
                timeouts.add(Duration.ofNanos(request.deadlineNanos() - now));
            }
            return true;
        };

        assertThat(repair(A).completed()).containsExactly(partition);

        assertThat(timeouts).containsOnly(SETTINGS.requestTimeout().plusSeconds(36));
    }

    @Test
    void secondPassUpdatesReplicasVisitedEarlier() {
        List<NodeId> owners = THREE.owners(partition).stream().sorted().toList();
        sync.write(owners.get(2), threeReplicaKey(1), recent(live(5, 10)));
        sync.awaitWrites();

        // The leader visits the second replica before it pulls the key from the third.
        assertThat(repair(owners.get(0)).completed()).containsExactly(partition);

        assertThat(sync.storedCells(owners.get(1), partition)).containsKey(threeReplicaKey(1));
    }

    @Test
    void singleDifferenceTransfersFewDigests() {
        for (int i = 0; i < 2_000; i++) {
            writeToAll(threeReplicaKey(i), live(100 + i, 20));
        }
        NodeId leader = THREE.owners(partition).get(0);
        sync.write(THREE.owners(partition).get(1), threeReplicaKey(7), live(100_000, 20));
        sync.awaitWrites();

        RepairOutcome outcome = repair(leader);

        assertThat(outcome.completed()).containsExactly(partition);
        assertThat(outcome.keysPulled()).isEqualTo(1);
        assertThat(outcome.keysPushed()).isEqualTo(1);
        assertThat(sync.shard(leader).statistics().get(SyncCounter.KEYS_REPAIRED_BY_ROUNDS))
                .isEqualTo(2);
        long keys = sync.sent.stream()
                .map(one -> one.message())
                .filter(SyncReply.SlotVersionsReply.class::isInstance)
                .mapToLong(m -> ((SyncReply.SlotVersionsReply) m).keys().size())
                .sum();
        assertThat(keys).isBetween(2L, 200L);
    }

    @Test
    void equalReplicasCompareOnlyRoots() {
        for (int i = 0; i < 100; i++) {
            writeToAll(threeReplicaKey(i), live(100 + i, 20));
        }
        sync.awaitWrites();
        List<Integer> all = IntStream.range(0, THREE.partitions()).boxed().toList();

        RepairOutcome outcome = repair(A, all);

        assertThat(outcome.completed()).hasSameElementsAs(all);
        assertThat(outcome.differing()).isZero();
        assertThat(sent(SyncRequest.Roots.class)).isEqualTo(8);
        assertThat(sent(SyncRequest.Purge.class)).isEqualTo(8);
        assertThat(sync.sent).hasSize(32);
    }

    @Test
    void respectsReplicationFactorOfEachCache() {
        sync = new SyncWorld(1, THREE, settings(0, 1, Map.of("cache", 3, "other", 2)), SyncMutant.NONE);
        List<NodeId> owners = THREE.owners(partition);
        Key twoReplicaKey = key(partition, 5);
        sync.write(owners.get(1), twoReplicaKey, recent(live(7, 10)));
        sync.write(owners.get(2), threeReplicaKey(1), recent(live(8, 10)));
        sync.awaitWrites();

        assertThat(repair(owners.get(0)).completed()).containsExactly(partition);

        assertThat(sync.storedCells(owners.get(0), partition)).containsKeys(twoReplicaKey, threeReplicaKey(1));
        assertThat(sync.storedCells(owners.get(2), partition))
                .doesNotContainKey(twoReplicaKey)
                .containsKey(threeReplicaKey(1));
    }

    @Test
    void repairsReplicasWithDifferentShardCount() {
        SyncSettings third = settings(2, 3, Map.of("cache", 3));
        sync = new SyncWorld(1, THREE, id -> id.equals(A) ? ONE_SHARD : third, SyncMutant.NONE);
        sync.write(B, key(5, 1), recent(live(7, 10)));
        sync.awaitWrites();

        // Partitions 2 and 5 both belong to shard 2 of 3 on the other nodes.
        RepairOutcome outcome = repair(A, List.of(2, 5));

        assertThat(outcome.completed()).containsExactly(2, 5);
        assertThat(sync.storedCells(A, 5)).containsKey(key(5, 1));
    }

    // ---- incomplete repairs

    @Test
    void repairsWithoutPurgingWhenReplicaIsDown() {
        writeRandomly(50, 4);
        List<NodeId> owners = THREE.owners(partition);
        sync.world.kill(owners.get(2));
        sync.world.run(Duration.ofSeconds(30));

        RepairOutcome outcome = repair(owners.get(0));

        assertThat(outcome.incomplete()).containsExactly(partition);
        assertThat(sync.storedCells(owners.get(0), partition)).isEqualTo(sync.storedCells(owners.get(1), partition));
        assertThat(sync.storage(owners.get(0)).of(THREE.firstSlot(partition))).isEqualTo(PurgeBoundaries.NONE);
    }

    @Test
    void repairOfMovingPartitionRaisesNeitherPurgeBoundaryNorWatermark() {
        sync = new SyncWorld(1, D_JOINS, ONE_SHARD, SyncMutant.NONE);
        Key deleted = threeReplicaKey(1);
        Cell tombstone = new Cell.Tombstone(writtenAt(nowMillis() - 60_000));
        sync.write(B, deleted, tombstone);
        sync.awaitWrites();

        assertThat(repair(A).completed()).containsExactly(partition);

        for (NodeId owner : List.of(A, B, C)) {
            assertThat(sync.storedCells(owner, partition)).isEqualTo(Map.of(deleted, tombstone));
            assertThat(sync.storage(owner).of(deleted.slot())).isEqualTo(PurgeBoundaries.NONE);
        }
        List<Long> comparedSince = new ArrayList<>();
        sync.messageFilter = one -> {
            if (one.message() instanceof SyncRequest.Roots roots) {
                comparedSince.add(roots.roots().getFirst().selection().sinceMillis());
            }
            return true;
        };
        repair(A);
        repair(B);
        assertThat(comparedSince).containsExactly(0L, 0L, 0L, 0L);
    }

    /** The round has not compared the new owner, so it cannot replace the repair that follows the move. */
    @Test
    void roundThatEndsAfterMoveDoesNotCount() throws RingSteps.Refused {
        sync = new SyncWorld(1, D_JOINS, ONE_SHARD, SyncMutant.NONE);
        List.of(A, B).forEach(node -> sync.shard(node).start());
        Ring moved = completed(D_JOINS);
        sync.messageFilter = one -> {
            if (one.message() instanceof SyncReply.Purged) {
                sync.adopt(A, moved);
            }
            return true;
        };

        assertThat(repair(A).completed()).containsExactly(partition);

        assertThat(sync.shard(A).millisSinceCompleted(partition)).isEmpty();
        assertThat(sync.shard(B).millisSinceCompleted(partition)).isPresent();
    }

    @Test
    void replicaDoesNotPurgeIfMoveEndsWhileRequestWaits() throws RingSteps.Refused {
        sync = new SyncWorld(1, D_JOINS, ONE_SHARD, SyncMutant.NONE);
        long deadlineNanos =
                Objects.requireNonNull(sync.environment.get(B)).clock().monotonicNanos()
                        + Duration.ofMinutes(1).toNanos();
        sync.write(B, threeReplicaKey(1), recent(live(50, 10)));

        sync.shard(B)
                .receive(
                        A,
                        new SyncRequest.Purge(
                                1,
                                D_JOINS.epoch(),
                                deadlineNanos,
                                nowMillis(),
                                nowMillis() - 60_000,
                                List.of(partition)));
        sync.adopt(B, completed(D_JOINS));
        sync.world.run(Duration.ofSeconds(5));

        assertThat(sync.storage(B).of(THREE.firstSlot(partition))).isEqualTo(PurgeBoundaries.NONE);
    }

    private static Ring completed(Ring joint) throws RingSteps.Refused {
        Ring next = joint;
        while (next.transition() != null) {
            next = RingSteps.synced(
                    next, RingSteps.pendingNodes(next).iterator().next());
        }
        return next;
    }

    @Test
    void repairByNonOwnerIsIncomplete() {
        assertThat(repair(D).incomplete()).containsExactly(partition);
    }

    @Test
    void ringChangeMakesRepairIncomplete() {
        writeRandomly(50, 4);
        List<RepairOutcome> outcomes = new ArrayList<>();
        NodeId leader = THREE.owners(partition).get(0);
        sync.messageFilter = one -> {
            if (one.message() instanceof SyncRequest.SlotVersions) {
                sync.adopt(leader, D_JOINS);
            }
            return true;
        };
        sync.shard(leader).repair(List.of(partition), false, outcomes::add);
        sync.await(() -> !outcomes.isEmpty(), Duration.ofMinutes(5));

        assertThat(outcomes.get(0).incomplete()).containsExactly(partition);
    }

    // ---- purging

    @Test
    void purgesTombstonesOlderThanHintWindow() {
        Key old = threeReplicaKey(1);
        Key recent = threeReplicaKey(2);
        Key alive = threeReplicaKey(3);
        long now = nowMillis();
        sync.write(B, old, new Cell.Tombstone(writtenAt(now - 60_000)));
        sync.write(C, recent, new Cell.Tombstone(writtenAt(now - 1_000)));
        sync.write(A, alive, new Cell.Live(writtenAt(now - 60_000), Cell.NEVER, TypedValue.string(new byte[1])));
        sync.awaitWrites();

        assertThat(repair(A).completed()).containsExactly(partition);

        for (NodeId owner : List.of(A, B, C)) {
            assertThat(sync.storedCells(owner, partition)).containsOnlyKeys(recent, alive);
            assertThat(sync.storage(owner).of(old.slot()))
                    .isBetween(now - PURGE_AFTER.toMillis(), now - PURGE_AFTER.toMillis() + 5_000);
        }
        assertThat(repair(A).differing()).isZero();
    }

    @Test
    void lateWriteDoesNotResurrectPurgedKey() {
        Key key = threeReplicaKey(1);
        long now = nowMillis();
        writeToAll(key, new Cell.Tombstone(writtenAt(now - 50_000)));
        sync.awaitWrites();
        assertThat(repair(A).completed()).containsExactly(partition);

        sync.write(B, key, new Cell.Live(writtenAt(now - 60_000), Cell.NEVER, TypedValue.string(new byte[1])));
        sync.awaitWrites();

        assertThat(repair(A).completed()).containsExactly(partition);
        assertThat(sync.mergeOf(partition, A, B, C)).isEmpty();
    }

    /**
     * The leader retries its last request until the replica is back, which has missed writes in the meantime. The
     * replica's clock may be behind, so that the round seems to have just started.
     */
    @ParameterizedTest
    @ValueSource(longs = {0, 2_000})
    void restartedReplicaIgnoresEndOfRoundThatStartedBeforeItsRestart(long leaderAheadMillis) {
        long roundMillis = nowMillis() + leaderAheadMillis;
        sync.world.run(Duration.ofSeconds(1));
        sync.shard(B).start();
        sync.shard(B).onRestart();
        int unverified = sync.shard(B).unverifiedPartitions();

        endRound(A, B, roundMillis);

        assertThat(sync.sent(B, A, SyncReply.Purged.class)).hasSize(1);
        assertThat(sync.shard(B).millisSinceCompleted(partition)).isEmpty();
        assertThat(sync.shard(B).unverifiedPartitions()).isEqualTo(unverified);

        assertThat(repair(A).completed()).containsExactly(partition);
        assertThat(sync.shard(B).millisSinceCompleted(partition)).isPresent();
        assertThat(sync.shard(B).unverifiedPartitions()).isEqualTo(unverified - 1);
    }

    /** The leader may have compared the replica that lacks the write before it reaches the node that dropped the hint. */
    @Test
    void hintDroppedAfterStartOfAnotherNodesRoundNeedsAnotherRound() {
        NodeId last = followRound(shard -> shard.markForRepair(partition));

        assertThat(sync.shard(last).unverifiedPartitions()).isOne();
        sync.world.run(Duration.ofSeconds(15));
        assertThat(sync.shard(last).unverifiedPartitions()).isZero();
    }

    @Test
    void restartedFollowerLeadsRoundAfterOneThatStartedBeforeItsRestart() {
        NodeId last = followRound(SyncShard::onRestart);

        assertThat(sync.shard(last).millisSinceCompleted(partition)).isEmpty();
        sync.world.run(Duration.ofSeconds(15));
        assertThat(sync.shard(last).millisSinceCompleted(partition)).isPresent();
    }

    @Test
    void followerReportsWhenLeaderStartedRound() {
        long roundMillis = nowMillis();
        long startNanos =
                Objects.requireNonNull(sync.environment.get(B)).clock().monotonicNanos();
        sync.world.run(Duration.ofSeconds(1));

        startRound(A, B, roundMillis);
        endRound(A, B, roundMillis);

        assertThat(sync.reportedStartNanos.get(B))
                .isCloseTo(startNanos, within(Duration.ofMillis(100).toNanos()));
    }

    /** Lets the last owner follow a round, and returns it. The event occurs before the first request arrives. */
    private NodeId followRound(Consumer<SyncShard> event) {
        NodeId last = THREE.owners(partition).get(2);
        NodeId first = THREE.owners(partition).getFirst();
        long roundMillis = nowMillis();
        sync.world.run(Duration.ofSeconds(1));
        sync.shard(last).start();
        event.accept(sync.shard(last));

        startRound(first, last, roundMillis);
        endRound(first, last, roundMillis);

        assertThat(sync.sent(last, first, SyncReply.Purged.class)).hasSize(1);
        return last;
    }

    /** Delivers the first request of a round to a follower. */
    private void startRound(NodeId leader, NodeId follower, long roundMillis) {
        SyncRequest.Root root = new SyncRequest.Root(partition, new SyncRequest.Selection(3, 0), 0, 0);
        sync.shard(follower)
                .receive(leader, new SyncRequest.Roots(4, THREE.epoch(), Long.MAX_VALUE, roundMillis, List.of(root)));
        sync.world.run(Duration.ofSeconds(1));
    }

    /** Delivers the last request of a round to a follower. */
    private void endRound(NodeId leader, NodeId follower, long roundMillis) {
        SyncRequest.Purge purge = new SyncRequest.Purge(
                5, THREE.epoch(), Long.MAX_VALUE, roundMillis, roundMillis - 60_000, List.of(partition));
        sync.shard(follower).receive(leader, purge);
        sync.world.run(Duration.ofSeconds(1));
    }

    @Test
    void rejectsTooRecentPurgeBoundary() {
        long now = nowMillis();
        sync.shard(B).receive(A, new SyncRequest.Purge(5, THREE.epoch(), Long.MAX_VALUE, 0, now, List.of(partition)));
        sync.world.run(Duration.ofSeconds(1));

        assertThat(sync.sent(B, A, SyncReply.Refused.class)).hasSize(1);
        assertThat(sync.storage(B).of(THREE.firstSlot(partition))).isEqualTo(PurgeBoundaries.NONE);
    }

    @Test
    void rejectsPurgeBoundaryFromStaleRing() {
        Ring ring = D_JOINS;
        sync.adopt(B, ring);
        long purgeBoundary = nowMillis() - 60_000;
        sync.shard(B)
                .receive(
                        A,
                        new SyncRequest.Purge(5, THREE.epoch(), Long.MAX_VALUE, 0, purgeBoundary, List.of(partition)));
        sync.world.run(Duration.ofSeconds(1));

        assertThat(sync.sent(B, A, SyncReply.Refused.class)).hasSize(1);
        assertThat(sync.storage(B).of(THREE.firstSlot(partition))).isEqualTo(PurgeBoundaries.NONE);
    }

    // ---- previous owners

    @Test
    void previousOwnerDeletesPurgedKeysAndAdoptsBoundary() {
        Key gone = threeReplicaKey(1);
        Key kept = threeReplicaKey(2);
        long now = nowMillis();
        sync.write(D, gone, new Cell.Live(writtenAt(now - 60_000), Cell.NEVER, TypedValue.string(new byte[1])));
        sync.write(D, kept, new Cell.Live(writtenAt(now - 60_000), Cell.NEVER, TypedValue.string(new byte[1])));
        writeToAll(gone, new Cell.Tombstone(writtenAt(now - 50_000)));
        writeToAll(kept, new Cell.Live(writtenAt(now - 60_000), Cell.NEVER, TypedValue.string(new byte[1])));
        sync.awaitWrites();
        assertThat(repair(A).completed()).containsExactly(partition);
        assertThat(sync.storedCells(A, partition)).containsOnlyKeys(kept);

        sync.adoptAll(D_JOINS);
        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition)).containsOnlyKeys(kept);
        assertThat(sync.storage(D).of(gone.slot())).isEqualTo(sync.storage(A).of(gone.slot()));
    }

    /** Returns a partition in which the node will be the only replica of single-replica caches. */
    private static int partitionWithSoleNextOwner(NodeId node) {
        return IntStream.range(0, D_JOINS.partitions())
                .filter(some -> D_JOINS.nextOwners(some, D_JOINS.replication(1)).equals(List.of(node)))
                .findFirst()
                .orElseThrow();
    }

    private void addSingleReplicaCache() {
        sync = new SyncWorld(1, THREE, settings(0, 1, Map.of("cache", 3, "other", 1)), SyncMutant.NONE);
    }

    private void writeMinuteOldCell(NodeId owner, Key key) {
        sync.write(
                owner, key, new Cell.Live(writtenAt(nowMillis() - 60_000), Cell.NEVER, TypedValue.string(new byte[1])));
    }

    @Test
    void keepsSingleReplicaKeysThatOtherOwnersLack() {
        addSingleReplicaCache();
        int moving = partitionWithSoleNextOwner(D);
        Key single = key(moving, 5);
        NodeId only = THREE.owners(moving).get(0);
        writeMinuteOldCell(only, single);
        sync.awaitWrites();
        assertThat(repair(only, List.of(moving)).completed()).containsExactly(moving);

        sync.adoptAll(D_JOINS);
        sync.catchUp(D, moving);

        assertThat(sync.storedCells(D, moving)).containsOnlyKeys(single);
    }

    @Test
    void catchUpAcceptsCellsOlderThanLocalPurgeBoundary() {
        addSingleReplicaCache();
        int moving = partitionWithSoleNextOwner(D);
        Key single = key(moving, 5);
        writeMinuteOldCell(THREE.owners(moving).get(0), single);
        int first = THREE.firstSlot(moving);
        sync.storage(D).raise(first, first + THREE.slotsPerPartition() - 1, nowMillis() - 30_000, () -> {});
        sync.awaitWrites();

        sync.adoptAll(D_JOINS);
        sync.catchUp(D, moving);

        assertThat(sync.storedCells(D, moving)).containsOnlyKeys(single);
    }

    @Test
    void catchUpIgnoresLeftoverDataOnNonReplica() {
        addSingleReplicaCache();
        int moving = partitionWithSoleNextOwner(D);
        Key leftOver = key(moving, 5);
        writeMinuteOldCell(THREE.owners(moving).get(2), leftOver);
        sync.awaitWrites();

        sync.adoptAll(D_JOINS);
        sync.catchUp(D, moving);

        assertThat(sync.storedCells(D, moving)).isEmpty();
    }

    // ---- damage

    @Test
    void damageDuringCatchUpStillRequiresRebuild() {
        writeRandomly(50, 6);
        sync.messageFilter = one -> {
            if (one.message() instanceof SyncReply.SlotDigestsReply && one.to().equals(B)) {
                sync.storage(B).damage(THREE.firstSlot(partition), THREE.firstSlot(partition), true);
                sync.messageFilter = any -> true;
            }
            return true;
        };

        assertThat(sync.failureOf(sync.startCatchUp(B, partition))).contains("damaged during catch-up");
        assertThat(sync.storage(B).rebuild().needsRebuild(THREE.firstSlot(partition)))
                .isTrue();
    }

    @Test
    void damageDuringRebuildRestartsRebuild() {
        writeRandomly(100, 6);
        assertThat(repair(A).completed()).containsExactly(partition);
        var before = sync.storedCells(A, partition);
        int first = THREE.firstSlot(partition);
        sync.shard(B).start();
        boolean[] again = {false};
        sync.messageFilter = one -> {
            if (one.message() instanceof SyncReply.Entries && one.to().equals(B) && !again[0]) {
                again[0] = true;
                sync.storage(B).damage(first, first + 15, true);
            }
            return true;
        };

        sync.storage(B).damage(first, first + 15, true);
        sync.await(
                () -> again[0]
                        && IntStream.range(first, first + 16)
                                .noneMatch(sync.storage(B).rebuild()::needsRebuild),
                Duration.ofMinutes(5));
        sync.world.run(Duration.ofMinutes(1));

        assertThat(sync.storedCells(B, partition)).isEqualTo(before);
    }

    @Test
    void rebuildsDamagedSlotsFromOtherReplicas() {
        long now = nowMillis();
        Key gone = threeReplicaKey(0);
        writeRandomly(300, 6);
        writeToAll(gone, new Cell.Live(writtenAt(now - 60_000), Cell.NEVER, TypedValue.string(new byte[1])));
        sync.awaitWrites();
        assertThat(repair(A).completed()).containsExactly(partition);
        var before = sync.storedCells(A, partition);
        sync.shard(B).start();

        int first = THREE.firstSlot(partition);
        sync.storage(B).damage(first + 3, first + 9, true);
        assertThat(sync.storage(B).rebuild().needsRebuild(first + 3)).isTrue();
        sync.await(() -> !sync.storage(B).rebuild().needsRebuild(first + 3), Duration.ofMinutes(1));
        sync.await(() -> sync.storage(B).of(first + 3) > PurgeBoundaries.NONE, Duration.ofMinutes(1));

        assertThat(sync.storedCells(B, partition)).isEqualTo(before);
    }

    @Test
    void repairIsIncompleteWhileReplicaIsDamaged() {
        sync.storage(B).damage(THREE.firstSlot(partition), THREE.firstSlot(partition), false);

        assertThat(repair(A).incomplete()).containsExactly(partition);
        assertThat(repair(B).incomplete()).containsExactly(partition);
    }

    // ---- scheduling

    @Test
    void repairsEveryPartitionWithinInterval() {
        Duration interval = Duration.ofMinutes(5);
        sync = new SyncWorld(
                1, THREE, SyncWorld.withSchedule(ONE_SHARD, ONE_SHARD.bytesPerSecond(), interval), SyncMutant.NONE);
        List<NodeId> nodes = List.of(A, B, C);
        Random random = new Random(5);
        for (int i = 0; i < 100; i++) {
            int any = random.nextInt(THREE.partitions());
            sync.write(nodes.get(random.nextInt(3)), key(any, 1), recent(live(random.nextInt(100), 10)));
        }
        sync.awaitWrites();
        nodes.forEach(node -> sync.shard(node).start());

        sync.world.run(interval);

        for (int any = 0; any < THREE.partitions(); any++) {
            assertThat(sync.storedCells(A, any))
                    .isEqualTo(sync.storedCells(B, any))
                    .isEqualTo(sync.storedCells(C, any));
            for (NodeId node : nodes) {
                assertThat(sync.shard(node).millisSinceCompleted(any)).isPresent();
            }
        }
        assertThat(sync.shard(A).statistics().get(SyncCounter.LONGEST_UNSYNCED_MILLIS))
                .isLessThan(interval.toMillis());
    }

    @Test
    void repairsRecoveredReplicaEarly() {
        List<NodeId> nodes = List.of(A, B, C);
        nodes.forEach(node -> sync.shard(node).start());
        sync.world.run(Duration.ofMinutes(10));
        sync.world.kill(C);
        sync.world.run(Duration.ofMinutes(1));
        sync.write(A, threeReplicaKey(1), recent(live(50, 10)));
        sync.world.run(Duration.ofSeconds(1));
        sync.world.start(C);
        sync.shard(C).start();

        sync.world.run(Duration.ofMinutes(1));

        assertThat(sync.storedCells(C, partition)).containsKey(threeReplicaKey(1));
        assertThat(sync.storedCells(B, partition)).containsKey(threeReplicaKey(1));
    }

    @Test
    @Tag("slow")
    void downOwnerDoesNotMakeRepairsMoreFrequent() {
        List.of(A, B, C).forEach(node -> sync.shard(node).start());
        sync.world.run(Duration.ofMinutes(10));
        sync.world.kill(C);
        sync.world.run(Duration.ofMinutes(1));
        sync.sent.clear();

        for (int minute = 0; minute < 120; minute++) {
            sync.shard(A).markForRepair(partition);
            sync.world.run(Duration.ofMinutes(1));
        }

        // The delay between two rounds is between half an hour and an hour.
        assertThat(sync.sent.stream().map(SyncWorld.Sent::message))
                .filteredOn(message -> message instanceof SyncRequest.Roots roots
                        && roots.roots().stream().anyMatch(root -> root.partition() == partition))
                .hasSizeBetween(2, 4);
    }

    /** The reasons why a replica may lack writes without a hint for them. */
    enum Doubt {
        DROPPED_HINT,
        DROPPED_HINT_OF_UNOWNED_PARTITION,
        RESTART,
        OUTAGE
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void partitionsAreUnverifiedUntilTheyAreRepaired(Doubt doubt) {
        // The first of two shards owns the even partitions.
        sync = new SyncWorld(1, THREE, settings(0, 2, Map.of("cache", 3)), SyncMutant.NONE);
        List.of(A, B, C).forEach(node -> sync.shard(node).start());
        sync.world.run(Duration.ofMinutes(1));
        assertThat(sync.shard(A).unverifiedPartitions()).isZero();

        switch (doubt) {
            case DROPPED_HINT -> sync.shard(A).markForRepair(0);
            case DROPPED_HINT_OF_UNOWNED_PARTITION -> sync.shard(A).markForRepair(1);
            case RESTART -> sync.shard(A).onRestart();
            case OUTAGE -> {
                Runnable heal = sync.world.cut(Set.of(C), Set.of(A, B));
                sync.world.run(Duration.ofMinutes(1));
                heal.run();
            }
        }
        sync.world.run(Duration.ofSeconds(2));
        assertThat(sync.shard(A).unverifiedPartitions()).isPositive();

        sync.world.run(ONE_SHARD.roundInterval().plusMinutes(1));
        assertThat(sync.shard(A).unverifiedPartitions()).isZero();
    }

    /** After an aborted join, the owners are the same as before, so none of them repairs the partition as a new owner. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void repairsPartitionEarlyAfterRingChange(boolean isAborted) throws RingSteps.Refused {
        Ring next = isAborted ? RingSteps.start(D_JOINS, new RingChange.Abort(D)) : completed(D_JOINS);
        List.of(A, B, C).forEach(node -> sync.shard(node).start());
        sync.world.run(Duration.ofMinutes(1));
        sync.adoptAll(D_JOINS);
        sync.write(A, threeReplicaKey(1), recent(live(50, 10)));
        sync.awaitWrites();
        sync.shard(C).markForRepair(partition);

        sync.adoptAll(next);
        assertThat(sync.shard(B).unverifiedPartitions()).isPositive();
        sync.shard(D).start();
        sync.world.run(Duration.ofSeconds(30));

        assertThat(next.owners(partition))
                .allMatch(owner -> sync.storedCells(owner, partition).containsKey(threeReplicaKey(1)));
        assertThat(List.of(A, B, C, D)).allMatch(node -> sync.shard(node).unverifiedPartitions() == 0);
    }

    @Test
    void nodeThatRequestsRepairLeadsIt() {
        List<NodeId> owners = THREE.owners(partition);
        NodeId last = owners.get(2);
        sync.shard(last).start();
        sync.world.run(Duration.ofMinutes(2));
        sync.write(last, threeReplicaKey(1), recent(live(50, 10)));

        sync.shard(last).markForRepair(partition);
        sync.world.run(Duration.ofMinutes(1));

        assertThat(sync.storedCells(owners.get(0), partition)).containsKey(threeReplicaKey(1));
    }
}
