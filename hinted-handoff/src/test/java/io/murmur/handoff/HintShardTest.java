package io.murmur.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.handoff.HintWorld.StoreResult;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Failure;
import io.murmur.simulation.ForwardingDisk;
import io.murmur.simulation.NetworkConditions;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HintShardTest {

    private static final Failure BUSY = new Failure.Overloaded("injected");
    private static final Failure BAD = new Failure.BadRequest("injected");

    private final HintWorld cluster = new HintWorld(1);

    // ---- storing and delivering

    @Test
    void deliversHintWhenTargetRecovers() {
        cluster.takeDown(Rings.D);
        Cell cell = cluster.newCell();

        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cell)).isTrue();
        cluster.world.run(Duration.ofSeconds(20));
        assertThat(cluster.cellsOn(Rings.D)).isEmpty();
        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.D)).containsOnly(entry(Rings.key(1), cell));
        assertThat(cluster.shard().statistics().get(HintCounter.DELIVERED)).isEqualTo(1);
        assertThat(cluster.repairRequests).isEmpty();
    }

    @Test
    void sendsHintWithPartitionEpoch() {
        cluster.takeDown(Rings.D);
        cluster.adoptAll(Rings.ring(9, List.of(Rings.A, Rings.B, Rings.C, Rings.D), Rings.B, Rings.C, Rings.D));
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isTrue();

        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.arrivedAt(Rings.D))
                .extracting(PeerRequest.Write::epoch)
                .containsExactly(9L);
    }

    @Test
    void deletesFilesAfterDelivery() {
        cluster.takeDown(Rings.D);
        for (int i = 0; i < 100; i += 10) {
            storeMany(Rings.D, i, 10);
        }
        assertThat(cluster.files()).hasSizeGreaterThan(2);

        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();
        cluster.world.run(Duration.ofSeconds(3));

        assertThat(cluster.cellsOn(Rings.D)).hasSize(100);
        assertThat(cluster.files()).isEmpty();
        assertThat(cluster.shard().statistics().get(HintCounter.DISK_BYTES)).isZero();
        assertThat(cluster.shard().targets()).isEmpty();
    }

    @Test
    void fileNumbersAreUnique() {
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isTrue();
        List<String> first = cluster.files();
        cluster.awaitEmptyQueue();
        cluster.world.run(Duration.ofSeconds(3));
        assertThat(cluster.targets()).as("targets after delivery").isEmpty();

        assertThat(cluster.storeAndWait(Rings.D, Rings.key(2), cluster.newCell()))
                .isTrue();
        List<String> second = cluster.files();
        restart();
        assertThat(cluster.storeAndWait(Rings.C, Rings.key(3), cluster.newCell()))
                .isTrue();

        assertThat(first).extracting(HintShardTest::number).containsExactly(1L);
        assertThat(second).extracting(HintShardTest::number).containsExactly(2L);
        assertThat(cluster.files()).extracting(HintShardTest::number).contains(3L);
    }

    private static long number(String file) {
        return Objects.requireNonNull(HintFormat.Name.parse(file)).number();
    }

    @Test
    void deletesNewFileWhenHeaderWriteFails() {
        cluster.takeDown(Rings.D);
        cluster.diskWrapper = disk -> new LimitedDisk(disk, 0);
        restart();

        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isFalse();

        assertThat(cluster.files()).isEmpty();
    }

    @Test
    void requestIdsContainShardIndex() {
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 10);
        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.arrivedAt(Rings.D))
                .hasSize(10)
                .allSatisfy(write -> assertThat(write.id() & 0xFF).isEqualTo(7));
    }

    @Test
    void ignoresReplyFromWrongNode() {
        cluster.behaviour(Rings.D, write -> HintWorld.SILENCE);
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isTrue();
        cluster.await(() -> !cluster.arrived.isEmpty());
        long id = cluster.arrived.get(0).write().id();

        cluster.calls().receive(Rings.C, new PeerReply.WriteReply(id, 1, null));

        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isEqualTo(1);
    }

    @Test
    void deliversOnlyNewestHintPerKey() {
        cluster.takeDown(Rings.D);
        Cell first = cluster.newCell();
        Cell second = cluster.newCell();
        Cell third = cluster.newCell();

        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), second)).isTrue();
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), first)).isTrue();
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), third)).isTrue();
        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isEqualTo(1);
        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.arrivedAt(Rings.D))
                .extracting(PeerRequest.Write::cell)
                .containsExactly(third);
    }

    @Test
    void newestHintWinsWithinBatch() {
        cluster.takeDown(Rings.D);
        Cell older = cluster.newCell();
        Cell newer = cluster.newCell();

        List<StoreResult> acks = List.of(
                cluster.store(Rings.D, Rings.key(1), cluster.newCell()),
                cluster.store(Rings.D, Rings.key(2), newer),
                cluster.store(Rings.D, Rings.key(2), older));
        cluster.await(() -> acks.stream().allMatch(one -> one.isStored != null));
        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(acks).isNotEmpty().allMatch(one -> Objects.requireNonNull(one.isStored) && one.times == 1);
        assertThat(cluster.cellsOn(Rings.D)).containsEntry(Rings.key(2), newer);
    }

    @Test
    void newestHintWinsAfterRestart() {
        cluster.takeDown(Rings.D);
        Cell older = cluster.newCell();
        Cell newer = cluster.newCell();
        List<StoreResult> acks =
                List.of(cluster.store(Rings.D, Rings.key(2), newer), cluster.store(Rings.D, Rings.key(2), older));
        cluster.await(() -> acks.stream().allMatch(one -> one.isStored != null));

        cluster.world.kill(Rings.A);
        cluster.world.start(Rings.A);
        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.arrivedAt(Rings.D))
                .extracting(PeerRequest.Write::cell)
                .containsExactly(newer);
    }

    @Test
    void dropsDifferentCellWithSameVersion() {
        cluster.takeDown(Rings.D);
        Cell cell = cluster.newCell();
        Cell another = new Cell.Live(cell.version(), Cell.NEVER, TypedValue.string(new byte[3]));

        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cell)).isTrue();
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cell)).isTrue();
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), another)).isFalse();

        assertThat(cluster.repairRequests).containsExactly(Rings.partition(Rings.key(1)));
        assertThat(cluster.shard().statistics().drops().get(DropReason.AMBIGUOUS))
                .isEqualTo(1);
    }

    // ---- durability

    @Test
    void storedHintsSurvivePowerLoss() {
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 60);

        cluster.world.crash(Rings.A);
        cluster.world.start(Rings.A);
        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isEqualTo(60);
        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.D)).hasSize(60);
    }

    @Test
    void acknowledgesOnlyAfterFsync() {
        cluster.takeDown(Rings.D);
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(0), cluster.newCell()))
                .isTrue();
        int acks = 0;
        for (int i = 1; i <= 120; i++) {
            Cell cell = cluster.newCell();
            StoreResult one = cluster.store(Rings.D, Rings.key(i), cell);
            // A new file takes six disk calls: create, append header, fsync, fsync directory, append hint, fsync.
            cluster.disk().crashInside(i % 8 + 1);
            cluster.world.run(Duration.ofSeconds(4));
            cluster.disk().heal();
            if (one.isStored != null) {
                acks++;
                assertThat(one.isStored).isTrue();
                assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isGreaterThanOrEqualTo(acks);
            }
        }

        assertThat(acks).isBetween(1, 119);
        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();
        assertThat(cluster.cellsOn(Rings.D)).hasSizeGreaterThan(acks);
    }

    @Test
    void concurrentHintsShareFsync() {
        cluster.takeDown(Rings.D);
        CountingDisk counting = new CountingDisk(cluster.disk());
        cluster.diskWrapper = disk -> counting;
        cluster.world.kill(Rings.A);
        cluster.world.start(Rings.A);
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(0), cluster.newCell(Duration.ZERO, 10)))
                .isTrue();
        int before = counting.syncs;

        storeMany(Rings.D, 1, 20, 10);

        assertThat(counting.syncs - before).isLessThanOrEqualTo(3);
    }

    @Test
    void failedFsyncStopsNodeWithoutAcknowledging() {
        cluster.takeDown(Rings.D);
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(0), cluster.newCell()))
                .isTrue();
        cluster.disk().failNextSync();

        StoreResult acks = cluster.store(Rings.D, Rings.key(1), cluster.newCell());
        cluster.await(() -> !cluster.world.isUp(Rings.A));
        cluster.await(() -> cluster.world.isUp(Rings.A));

        assertThat(acks.times).isZero();
        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isGreaterThanOrEqualTo(1);
    }

    @Test
    void rewritesUnsyncedHintsOnReplay() {
        cluster.takeDown(Rings.D);
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(0), cluster.newCell()))
                .isTrue();
        Cell cell = cluster.newCell();
        cluster.disk().failNextSync();
        cluster.store(Rings.D, Rings.key(1), cell);
        cluster.await(() -> !cluster.world.isUp(Rings.A));
        cluster.await(() -> cluster.world.isUp(Rings.A));
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cell)).isTrue();

        cluster.world.crash(Rings.A);
        cluster.world.start(Rings.A);
        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.D)).containsEntry(Rings.key(1), cell);
    }

    @Test
    void unsyncedHintDoesNotReplaceDurableHint() {
        cluster.takeDown(Rings.D);
        Cell durable = cluster.newCell();
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), durable)).isTrue();
        // Restart, so that the next hint goes into a new file.
        restart();
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(2), cluster.newCell()))
                .isTrue();
        cluster.disk().failNextSync();
        Cell unsynced = cluster.newCell();
        cluster.store(Rings.D, Rings.key(1), unsynced);
        cluster.await(() -> !cluster.world.isUp(Rings.A));
        cluster.disk().setFull(true);
        cluster.await(() -> cluster.world.isUp(Rings.A));
        cluster.world.run(Duration.ofSeconds(5));

        cluster.world.crash(Rings.A);
        cluster.disk().heal();
        cluster.world.start(Rings.A);
        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.D)).containsEntry(Rings.key(1), durable);
    }

    @Test
    void requestsRepairWhenOlderDurableHintWins() {
        Cell older = cluster.newCell();
        restartWithUnsyncedHint(Rings.key(1), older, cluster.newCell());

        assertThat(cluster.shard().partitionsToRepair()).containsExactly(Rings.partition(Rings.key(1)));
        assertThat(cluster.repairRequests).as("once").containsExactly(Rings.partition(Rings.key(1)));
    }

    @Test
    void supersededHintNeedsNoRepair() {
        restartWithUnsyncedHint(Rings.key(1), null, cluster.newCell());
        cluster.disk().setFull(false);

        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isTrue();

        assertThat(cluster.repairRequests).isEmpty();
    }

    @Test
    void requestsRepairWhenOlderCellReplacesUnsyncedHint() {
        Cell older = cluster.newCell();
        restartWithUnsyncedHint(Rings.key(1), null, cluster.newCell());
        assertThat(cluster.repairRequests).isEmpty();
        cluster.disk().setFull(false);

        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), older)).isTrue();

        assertThat(cluster.repairRequests).containsExactly(Rings.partition(Rings.key(1)));
    }

    /**
     * Restarts on a full disk with one hint that was never fsynced and, optionally, a durable hint in an earlier file.
     */
    private void restartWithUnsyncedHint(Key key, @Nullable Cell durable, Cell unsynced) {
        cluster.takeDown(Rings.D);
        if (durable != null) {
            assertThat(cluster.storeAndWait(Rings.D, key, durable)).isTrue();
            // Restart, so that the next hint goes into a new file.
            restart();
        }
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(2), cluster.newCell()))
                .isTrue();
        cluster.disk().failNextSync();
        cluster.store(Rings.D, key, unsynced);
        cluster.await(() -> !cluster.world.isUp(Rings.A));
        cluster.disk().setFull(true);
        cluster.await(() -> cluster.world.isUp(Rings.A));
    }

    @Test
    void stopCompletesPendingWrites() {
        cluster.takeDown(Rings.D);
        StoreResult before = cluster.store(Rings.D, Rings.key(0), cluster.newCell());
        List<String> ended = new ArrayList<>();

        cluster.shard().stop(() -> ended.add("ended"));
        StoreResult after = cluster.store(Rings.D, Rings.key(1), cluster.newCell());
        cluster.await(() -> !ended.isEmpty());

        assertThat(before.isStored).isTrue();
        assertThat(after.isStored).isFalse();
        cluster.world.start(Rings.D);
        cluster.world.run(Duration.ofSeconds(20));
        assertThat(cluster.arrived).isEmpty();
    }

    @Test
    void stopEndsDelivery() {
        cluster.settings = with(delivery(20_000, 20_000, Duration.ofMillis(100)));
        restart();
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 100, 1_000);
        cluster.world.start(Rings.D);
        cluster.await(() -> cluster.arrived.size() > 10);

        cluster.shard().stop(() -> {});
        int arrived = cluster.arrived.size();
        cluster.world.run(Duration.ofSeconds(30));

        assertThat(cluster.arrived).hasSizeLessThanOrEqualTo(arrived + HintWorld.DELIVERY.maxBatchHints());
        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isGreaterThan(50);
    }

    @Test
    void replaysFilesAfterShardCountChanges() {
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 30);
        cluster.world.kill(Rings.A);

        cluster.settings = with(2, 4, HintWorld.BOUNDS);
        cluster.world.start(Rings.A);
        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isZero();
        cluster.world.kill(Rings.A);
        cluster.settings = with(3, 4, HintWorld.BOUNDS);
        cluster.world.start(Rings.A);
        storeMany(Rings.D, 30, 10);
        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isEqualTo(40);
        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.D)).hasSize(40);
        assertThat(cluster.arrivedAt(Rings.D)).isNotEmpty().allMatch(write -> (write.id() & 0xFF) == 3);
    }

    @Test
    void replayStartsNoTasksOrLivenessChecks() {
        cluster.takeDown(Rings.D);
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isTrue();
        restart();
        Cell newest = cluster.newCell();
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), newest)).isTrue();
        cluster.disk().crashInside(1);
        cluster.world.run(Duration.ofSeconds(5));
        cluster.disk().heal();

        // The first of the two files holds only a superseded hint.
        restart();
        cluster.world.run(Duration.ofSeconds(5));

        assertThat(cluster.files()).hasSize(1);
        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isEqualTo(1);
    }

    // ---- retries

    @Test
    void retriesAfterTimeout() {
        cluster.behaviour(Rings.D, write -> HintWorld.SILENCE);
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isTrue();

        cluster.await(() -> cluster.shard().statistics().get(HintCounter.TIMEOUTS) >= 3);
        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isEqualTo(1);
        cluster.behaviour(Rings.D, HintWorld.Behaviour.ACCEPT);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.D)).containsKey(Rings.key(1));
    }

    @Test
    void eventuallyDeliversAllHintsToOverloadedTarget() {
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 50);
        int[] attempts = {0};
        cluster.behaviour(Rings.D, write -> ++attempts[0] % 4 != 0 ? BUSY : null);

        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.D)).hasSize(50);
        assertThat(cluster.shard().statistics().get(HintCounter.REJECTIONS)).isGreaterThan(50);
        assertThat(cluster.repairRequests).isEmpty();
    }

    @Test
    void backsOffFromOverloadedTarget() {
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 50);
        cluster.behaviour(Rings.D, write -> BUSY);

        cluster.world.start(Rings.D);
        cluster.world.run(Duration.ofMinutes(1));

        assertThat(cluster.arrivedAt(Rings.D).size()).isLessThan(30 * HintWorld.DELIVERY.maxBatchHints());
        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isEqualTo(50);
        assertThat(cluster.targets().get(Rings.D)).matches(target -> target.bytesPerSecond() == 16 << 10);
    }

    @Test
    void permanentlyRejectedHintDoesNotBlockOthers() {
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 40);
        Set<Key> rejected = Set.of(Rings.key(0), Rings.key(1), Rings.key(20));
        cluster.behaviour(Rings.D, write -> rejected.contains(write.key()) ? BAD : null);

        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.D)).hasSize(37);
        assertThat(cluster.shard().statistics().drops().get(DropReason.REFUSED)).isEqualTo(3);
        assertThat(cluster.arrivedAt(Rings.D)).hasSize(37 + 3 * HintWorld.DELIVERY.maxAttempts());
        assertThat(cluster.shard().partitionsToRepair()).isEqualTo(partitionsOf(rejected));
    }

    @Test
    void retriesStorageFailuresWithoutBlockingOtherHints() {
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 40);
        // Reject more hints than fit in one batch.
        Set<Key> rejected = new HashSet<>();
        for (int i = 0; i < 2 * HintWorld.DELIVERY.maxBatchHints(); i++) {
            rejected.add(Rings.key(i));
        }
        Failure failed = new Failure.StorageFailed("injected", Failure.Effect.UNKNOWN);
        cluster.behaviour(Rings.D, write -> rejected.contains(write.key()) ? failed : null);

        cluster.world.start(Rings.D);
        cluster.await(() -> cluster.shard().statistics().get(HintCounter.QUEUED) == rejected.size());
        cluster.world.run(Duration.ofMinutes(1));
        cluster.behaviour(Rings.D, HintWorld.Behaviour.ACCEPT);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.D)).hasSize(40);
        assertThat(cluster.repairRequests).isEmpty();
    }

    // ---- hint window

    @Test
    void dropsExpiredHintAndRequestsRepair() {
        cluster.takeDown(Rings.D);
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isTrue();
        cluster.world.run(HintWorld.WINDOW.minusSeconds(30));
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(2), cluster.newCell()))
                .isTrue();
        cluster.world.run(Duration.ofSeconds(40));

        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.D)).containsOnlyKeys(Rings.key(2));
        assertThat(cluster.repairRequests).containsExactly(Rings.partition(Rings.key(1)));
        assertThat(cluster.shard().statistics().drops().get(DropReason.EXPIRED)).isEqualTo(1);
    }

    @Test
    void dropsIntentOfFormat7AndRequestsRepair() {
        cluster.takeDown(Rings.D);
        TypedValue intent = new TypedValue(TypedValue.Kind.LOCK, new byte[3]);
        assertThat(cluster.storeAndWait(
                        Rings.D, Rings.key(1), new Cell.Live(cluster.newCell().version(), Cell.NEVER, intent)))
                .isTrue();

        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.arrived).isEmpty();
        assertThat(cluster.repairRequests).containsExactly(Rings.partition(Rings.key(1)));
    }

    @Test
    void dropsAllExpiredHintsWithinOneTick() {
        cluster.takeDown(Rings.D);
        for (int i = 0; i < 5_000; i += 500) {
            storeMany(Rings.D, i, 500);
        }
        cluster.await(() -> cluster.shard().statistics().drops().get(DropReason.EXPIRED) >= 1_000, HintWorld.WINDOW);
        // Stop before the next expiry check, which is one second later.
        cluster.world.run(Duration.ofMillis(300));

        assertThat(cluster.shard().statistics().drops().get(DropReason.EXPIRED)).isEqualTo(5_000);
        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isZero();
    }

    @Test
    void dropsHintThatExpiredDuringDowntime() {
        cluster.takeDown(Rings.D);
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isTrue();
        cluster.world.kill(Rings.A);
        cluster.world.run(HintWorld.WINDOW);

        cluster.world.start(Rings.D);
        cluster.world.run(Duration.ofSeconds(1));
        cluster.world.start(Rings.A);
        cluster.awaitEmptyQueue();

        assertThat(cluster.arrived).isEmpty();
        assertThat(cluster.repairRequests).containsExactly(Rings.partition(Rings.key(1)));
    }

    @Test
    void noHintArrivesAfterWindowEnds() {
        cluster.settings = with(delivery(1 << 20, 1 << 20, Duration.ofMillis(20)));
        restart();
        cluster.world.conditions(NetworkConditions.HEALTHY.withDelays(450_000, 0, 500_000));
        cluster.behaviour(Rings.D, write -> HintWorld.SILENCE);
        for (int i = 0; i < 60; i++) {
            Cell cell = cluster.newCell(HintWorld.WINDOW.minusSeconds(20), 10);
            assertThat(cluster.storeAndWait(Rings.D, Rings.key(i), cell)).isTrue();
            cluster.world.run(Duration.ofMillis(900));
        }

        cluster.await(() -> cluster.shard().statistics().get(HintCounter.QUEUED) == 0);

        assertThat(cluster.arrived)
                .hasSizeGreaterThan(100)
                .allSatisfy(one -> assertThat(one.wallMillis())
                        .isLessThan(one.write().cell().version().wallMillis() + HintWorld.WINDOW.toMillis()));
        assertThat(cluster.shard().statistics().drops().get(DropReason.EXPIRED)).isEqualTo(60);
    }

    @Test
    void rejectsCellOlderThanWindow() {
        cluster.takeDown(Rings.D);

        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell(HintWorld.WINDOW, 10)))
                .isFalse();

        assertThat(cluster.repairRequests).containsExactly(Rings.partition(Rings.key(1)));
    }

    @Test
    void rejectsHintsForTargetDownLongerThanWindow() {
        cluster.takeDown(Rings.D);
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isTrue();

        cluster.world.run(HintWorld.WINDOW);
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(2), cluster.newCell()))
                .isFalse();
        assertThat(cluster.shard().statistics().drops().get(DropReason.AWAY_TOO_LONG))
                .isEqualTo(1);
        cluster.world.start(Rings.D);
        cluster.world.run(Duration.ofSeconds(2));
        cluster.takeDown(Rings.D);

        assertThat(cluster.storeAndWait(Rings.D, Rings.key(3), cluster.newCell()))
                .isTrue();
    }

    // ---- limits

    @Test
    void enforcesTargetLimitAndRequestsEachRepairOnce() {
        cluster.settings = with(7, 8, new HintLimits(10_000, 30_000, 8 << 20, 1 << 20, 0.1));
        restart();
        cluster.takeDown(Rings.D);
        cluster.takeDown(Rings.C);

        List<Key> rejected = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            if (!cluster.storeAndWait(Rings.D, Rings.key(i), cluster.newCell())) {
                rejected.add(Rings.key(i));
            }
        }

        assertThat(rejected).hasSizeBetween(150, 280);
        assertThat(cluster.repairRequests).doesNotHaveDuplicates();
        assertThat(cluster.shard().partitionsToRepair()).isEqualTo(partitionsOf(rejected));
        assertThat(new HashSet<>(cluster.repairRequests)).isEqualTo(partitionsOf(rejected));
        assertThat(cluster.shard().statistics().get(HintCounter.DISK_BYTES)).isLessThanOrEqualTo(10_000);
        assertThat(cluster.shard().statistics().drops().get(DropReason.TARGET_IS_FULL))
                .isEqualTo(rejected.size());
        assertThat(cluster.storeAndWait(Rings.C, Rings.key(1), cluster.newCell()))
                .isTrue();
    }

    @Test
    void enforcesTotalSizeLimit() {
        cluster.settings = with(7, 8, new HintLimits(10_000, 15_000, 8 << 20, 1 << 20, 0.1));
        restart();
        cluster.takeDown(Rings.D);
        cluster.takeDown(Rings.C);

        for (int i = 0; i < 300; i++) {
            cluster.storeAndWait(i % 2 == 0 ? Rings.D : Rings.C, Rings.key(i), cluster.newCell());
        }

        assertThat(cluster.shard().statistics().drops().get(DropReason.ALL_IS_FULL))
                .isPositive();
        assertThat(cluster.shard().statistics().get(HintCounter.DISK_BYTES)).isBetween(14_000L, 15_000L);
    }

    @Test
    void limitsIndexSizeAndPendingBytes() {
        cluster.settings = with(7, 8, new HintLimits(1 << 20, 1 << 20, 5_000, 1_000, 0.1));
        restart();
        cluster.takeDown(Rings.D);

        List<StoreResult> acks = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            acks.add(cluster.store(Rings.D, Rings.key(i), cluster.newCell()));
        }
        cluster.await(() -> acks.stream().allMatch(one -> one.isStored != null));
        assertThat(cluster.shard().statistics().drops().get(DropReason.OVERLOADED))
                .isGreaterThan(50);
        for (int i = 100; i < 200; i++) {
            cluster.storeAndWait(Rings.D, Rings.key(i), cluster.newCell());
        }

        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isLessThan(30);
        assertThat(cluster.shard().statistics().drops().get(DropReason.ALL_IS_FULL))
                .isGreaterThan(50);
    }

    @Test
    void deliversAllHintsAfterRestartWithSmallerIndex() {
        cluster.takeDown(Rings.D);
        Map<Key, Cell> stored = new HashMap<>();
        for (int i = 0; i < 300; i++) {
            Cell cell = cluster.newCell();
            stored.put(Rings.key(i), cell);
            cluster.storeAndWait(Rings.D, Rings.key(i), cell);
        }
        long allBytes = cluster.shard().statistics().get(HintCounter.QUEUED_BYTES);

        cluster.settings = with(7, 8, new HintLimits(1 << 20, 1 << 20, 10_000, 1 << 20, 0.1));
        restart();
        cluster.world.run(Duration.ofSeconds(30));

        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isEqualTo(300);
        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED_BYTES)).isLessThan(allBytes / 5);
        cluster.world.start(Rings.D);
        cluster.await(() -> cluster.files().isEmpty());
        assertThat(cluster.cellsOn(Rings.D)).isEqualTo(stored);
        assertThat(cluster.repairRequests).isEmpty();
    }

    /** The target is probably overloaded, and redelivering large cells would make that worse. */
    @Test
    void leavesLargeCellForLiveTargetToRepair() {
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell(Duration.ZERO, 100_000)))
                .isFalse();

        assertThat(cluster.shard().statistics().drops().get(DropReason.TARGET_IS_ALIVE))
                .isEqualTo(1);
        assertThat(cluster.shard().partitionsToRepair()).hasSize(1);
    }

    @Test
    void rateLimitsHintsForLiveTarget() {
        int stored = 0;
        for (int i = 0; i < 200; i++) {
            stored += cluster.storeAndWait(Rings.D, Rings.key(i), cluster.newCell()) ? 1 : 0;
        }

        assertThat(stored).isBetween(20, 60);
        assertThat(cluster.shard().statistics().drops().get(DropReason.TARGET_IS_ALIVE))
                .isEqualTo(200 - stored);
    }

    @Test
    void requestsRepairAgainAfterLaterDrop() {
        cluster.takeDown(Rings.D);
        Key key = Rings.key(1);
        int partition = Rings.partition(key);
        Cell old = cluster.newCell(HintWorld.WINDOW, 1);

        cluster.storeAndWait(Rings.D, key, old);
        long startNanos = cluster.monotonicNanos();
        cluster.world.run(Duration.ofMillis(1));
        cluster.storeAndWait(Rings.D, key, old);
        assertThat(cluster.repairRequests).containsExactly(partition);
        cluster.shard().markRepaired(partition, startNanos);
        assertThat(cluster.repairRequests).containsExactly(partition, partition);
        assertThat(cluster.shard().partitionsToRepair()).containsExactly(partition);
        cluster.shard().markRepaired(partition);

        assertThat(cluster.shard().partitionsToRepair()).isEmpty();
        cluster.storeAndWait(Rings.D, key, old);
        assertThat(cluster.repairRequests).hasSize(3);
    }

    // ---- disk faults

    @Test
    void fullDiskDropsOnlyNewHints() {
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 10);

        cluster.disk().setFull(true);
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(10), cluster.newCell()))
                .isFalse();
        cluster.disk().setFull(false);
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(11), cluster.newCell()))
                .isTrue();
        restart();
        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.D)).hasSize(11).doesNotContainKey(Rings.key(10));
        assertThat(cluster.repairRequests).containsExactly(Rings.partition(Rings.key(10)));
    }

    @Test
    void respectsFreeDiskReserve() {
        cluster.takeDown(Rings.D);
        cluster.diskWrapper =
                disk -> new FixedFreeSpaceDisk(disk, cluster.disk().totalBytes() / 10);
        restart();
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isFalse();

        cluster.diskWrapper =
                disk -> new FixedFreeSpaceDisk(disk, cluster.disk().totalBytes() / 9);
        restart();
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isTrue();
    }

    @Test
    void partialAppendPreservesEarlierHints() {
        cluster.takeDown(Rings.D);
        cluster.diskWrapper = disk -> new FixedFreeSpaceDisk(disk, 1L << 30);
        restart();
        int stored = 0;
        for (int i = 0; i < 60; i++) {
            cluster.disk().setFull(i % 3 == 1);
            boolean isStored = cluster.storeAndWait(Rings.D, Rings.key(i), cluster.newCell());
            assertThat(isStored).isEqualTo(i % 3 != 1);
            stored += isStored ? 1 : 0;
        }
        cluster.disk().setFull(false);
        cluster.world.crash(Rings.A);
        cluster.world.start(Rings.A);
        assertThat(cluster.shard().statistics().get(HintCounter.DAMAGED_FILES)).isZero();
        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(stored).isEqualTo(40);
        assertThat(cluster.cellsOn(Rings.D)).hasSizeGreaterThanOrEqualTo(40);
    }

    @Test
    void deletesNewFileWhenFirstAppendFails() {
        cluster.takeDown(Rings.D);
        // Only the header can be written.
        cluster.diskWrapper = disk -> new LimitedDisk(disk, 1);
        restart();

        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isFalse();
        cluster.world.run(Duration.ofSeconds(1));

        assertThat(cluster.files()).isEmpty();
        assertThat(cluster.shard().statistics().get(HintCounter.DISK_BYTES)).isZero();
    }

    @Test
    void startsDespiteDamagedFile() throws IOException {
        for (int position = 0; position < 1_000; position += 37) {
            HintWorld one = new HintWorld(position);
            one.takeDown(Rings.D);
            for (int i = 0; i < 10; i++) {
                assertThat(one.storeAndWait(Rings.D, Rings.key(i), one.newCell()))
                        .isTrue();
            }
            one.world.kill(Rings.A);
            one.disk().flipBit(one.files().get(0), position, position % 8);

            one.world.start(Rings.A);
            one.world.start(Rings.D);
            one.await(() -> one.shard().statistics().get(HintCounter.QUEUED) == 0);

            assertThat(one.cellsOn(Rings.D)).as("bit at " + position).hasSizeGreaterThanOrEqualTo(9);
            assertThat(one.shard().statistics().get(HintCounter.DAMAGED_FILES)).isEqualTo(1);
            assertThat(one.repairRequests).hasSize(Rings.PARTITIONS);
            one.await(() -> one.files().isEmpty());
        }
    }

    @Test
    void deletesUnreadableFileAndRequestsRepair() {
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 3);
        assertThat(cluster.files()).isNotEmpty();
        cluster.diskWrapper = disk -> new ForwardingDisk(disk) {
            @Override
            public Source open(String name) throws IOException {
                throw new IOException("Input/output error: " + name);
            }
        };

        restart();

        cluster.await(() -> cluster.files().isEmpty());
        assertThat(cluster.repairRequests).hasSize(Rings.PARTITIONS);
    }

    @Test
    void keepsFileThatCannotBeOpened() {
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 3);
        cluster.diskWrapper = disk -> new ForwardingDisk(disk) {
            @Override
            public Source open(String name) throws IOException {
                throw new AccessDeniedException(name);
            }
        };

        restart();
        cluster.world.run(Duration.ofSeconds(3));

        assertThat(cluster.files()).isNotEmpty();
    }

    @Test
    void skipsUnreadableHintAndRequestsRepair() throws IOException {
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 10);
        String first = cluster.files().get(0);
        cluster.disk().flipBit(first, HintFormat.HEADER_BYTES + HintFormat.RECORD_HEADER_BYTES + 5, 1);

        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.D)).hasSize(9);
        assertThat(cluster.shard().statistics().drops().get(DropReason.DAMAGED)).isEqualTo(1);
        assertThat(cluster.repairRequests).hasSize(1);
    }

    // ---- ring changes

    @Test
    void redirectsHintsWhenTargetIsReplaced() {
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 30);
        cluster.takeDown(Rings.C);

        cluster.adoptAll(Rings.WITHOUT_D);
        cluster.await(() -> cluster.cellsOn(Rings.B).size() == 30
                && cluster.cellsOn(Rings.E).size() == 30);
        restart();
        cluster.world.start(Rings.C);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.C)).hasSize(30);
        assertThat(cluster.repairRequests).isEmpty();
        assertThat(cluster.targets()).doesNotContainKey(Rings.D);
    }

    @Test
    void redirectsHintsForTargetReplacedDuringDowntime() {
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 30);
        cluster.world.kill(Rings.A);
        cluster.adoptAll(Rings.WITHOUT_D);
        cluster.world.start(Rings.A);

        cluster.awaitEmptyQueue();

        for (NodeId owner : List.of(Rings.B, Rings.C, Rings.E)) {
            assertThat(cluster.cellsOn(owner)).hasSize(30);
        }
    }

    @Test
    void redirectionIgnoresSizeLimits() {
        cluster.settings = with(7, 8, new HintLimits(5_000, 5_000, 8 << 20, 1 << 20, 0.1));
        restart();
        cluster.takeDown(Rings.D);
        int stored = 0;
        while (cluster.storeAndWait(Rings.D, Rings.key(stored), cluster.newCell())) {
            stored++;
        }

        cluster.adoptAll(Rings.WITHOUT_D);
        cluster.awaitEmptyQueue();

        assertThat(stored).isGreaterThan(20);
        assertThat(cluster.cellsOn(Rings.E)).hasSize(stored);
    }

    @Test
    void storesSingleHintLargerThanPendingLimit() {
        cluster.settings = with(7, 8, new HintLimits(1 << 20, 1 << 20, 8 << 20, 1_000, 0.1));
        restart();
        cluster.takeDown(Rings.D);

        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell(Duration.ZERO, 100_000)))
                .isTrue();
        cluster.world.start(Rings.D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.D)).containsKey(Rings.key(1));
    }

    @Test
    void redirectsHintsWhenLiveTargetLosesOwnership() {
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 10);
        cluster.world.start(Rings.D);
        cluster.rings.put(
                Rings.A,
                Rings.ring(2, List.of(Rings.A, Rings.B, Rings.C, Rings.D, Rings.E), Rings.B, Rings.C, Rings.E));
        for (NodeId id : Rings.ALL) {
            cluster.adopt(id, cluster.ringOf(Rings.A));
        }

        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.D)).isEmpty();
        assertThat(cluster.cellsOn(Rings.E)).hasSize(10);
    }

    @Test
    void keepsHintWhileFetchingNewerRing() {
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isTrue();
        for (NodeId id : List.of(Rings.B, Rings.C, Rings.D, Rings.E)) {
            cluster.adopt(id, Rings.WITHOUT_D);
        }

        cluster.await(() -> cluster.askedForNewerRing.contains(Rings.D));
        cluster.world.run(Duration.ofSeconds(30));
        assertThat(cluster.shard().statistics().get(HintCounter.QUEUED)).isEqualTo(1);
        cluster.adopt(Rings.A, Rings.WITHOUT_D);
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.E)).containsKey(Rings.key(1));
    }

    @Test
    void doesNotRedirectHintForOwnerInNewerRing() {
        cluster.takeDown(Rings.E);
        assertThat(cluster.storeAndWait(Rings.E, Rings.key(1), cluster.newCell()))
                .isTrue();
        cluster.world.run(Duration.ofSeconds(30));

        cluster.adoptAll(Rings.WITHOUT_D);
        cluster.world.start(Rings.E);
        cluster.awaitEmptyQueue();

        assertThat(cluster.arrived).extracting(HintWorld.Arrived::at).containsExactly(Rings.E);
    }

    @Test
    void redirectsOnlyOnceWhenTargetIsNotAReplica() {
        Failure noOwner = new Failure.StaleRing(1, Failure.Effect.NONE);
        cluster.behaviour(Rings.D, write -> noOwner);
        cluster.behaviour(Rings.C, write -> noOwner);

        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), cluster.newCell()))
                .isTrue();
        cluster.awaitEmptyQueue();

        assertThat(cluster.cellsOn(Rings.B)).hasSize(1);
        assertThat(cluster.arrivedAt(Rings.C)).hasSize(1);
        assertThat(cluster.arrivedAt(Rings.D)).hasSize(1);
    }

    // ---- send rate

    @Test
    void deliveryRespectsRateLimitAndRampsUp() {
        cluster.settings = with(delivery(20_000, 80_000, Duration.ofMillis(100)));
        restart();
        cluster.takeDown(Rings.D);
        storeMany(Rings.D, 0, 300, 1_000);

        cluster.world.start(Rings.D);
        cluster.await(() -> !cluster.arrived.isEmpty());
        long begun = cluster.world.nowNanos();
        cluster.world.run(Duration.ofMillis(900));
        assertThat(cluster.arrived).hasSizeBetween(25, 60);
        cluster.awaitEmptyQueue();

        double seconds = (cluster.world.nowNanos() - begun) / 1e9;
        assertThat(seconds).isBetween(3.75, 8.0);
    }

    @Test
    void reportsStatusPerTarget() {
        cluster.takeDown(Rings.D);
        Cell oldest = cluster.newCell(Duration.ofSeconds(9), 10);
        assertThat(cluster.storeAndWait(Rings.D, Rings.key(1), oldest)).isTrue();
        storeMany(Rings.D, 2, 3);

        HintedNode status = Objects.requireNonNull(cluster.targets().get(Rings.D));

        assertThat(status.hints()).isEqualTo(4);
        assertThat(status.isAlive()).isFalse();
        assertThat(status.oldestMillis()).isEqualTo(oldest.version().wallMillis());
        assertThat(status.bytes()).isEqualTo(cluster.shard().statistics().get(HintCounter.QUEUED_BYTES));
    }

    // ---- helpers

    private void restart() {
        cluster.world.kill(Rings.A);
        cluster.world.start(Rings.A);
    }

    private static HintSettings with(int shard, int shards, HintLimits bounds) {
        return new HintSettings(shard, shards, HintWorld.WINDOW, 2 << 10, 20, 16 << 10, bounds, HintWorld.DELIVERY);
    }

    private static HintSettings with(HintDeliverySettings delivery) {
        return new HintSettings(7, 8, HintWorld.WINDOW, 64 << 10, 20, 16 << 10, HintWorld.BOUNDS, delivery);
    }

    private static HintDeliverySettings delivery(long initialBytesPerSecond, long maxBytesPerSecond, Duration retry) {
        return new HintDeliverySettings(
                initialBytesPerSecond,
                5_000,
                maxBytesPerSecond,
                8,
                4 << 10,
                Duration.ofMillis(500),
                Duration.ZERO,
                retry,
                retry,
                3);
    }

    private void storeMany(NodeId target, int first, int count) {
        storeMany(target, first, count, 50);
    }

    private void storeMany(NodeId target, int first, int count, int bytes) {
        List<StoreResult> acks = new ArrayList<>();
        for (int i = first; i < first + count; i++) {
            acks.add(cluster.store(target, Rings.key(i), cluster.newCell(Duration.ZERO, bytes)));
        }
        cluster.await(() -> acks.stream().allMatch(one -> one.isStored != null));
        assertThat(acks).isNotEmpty().allMatch(one -> Objects.requireNonNull(one.isStored) && one.times == 1);
    }

    private static Set<Integer> partitionsOf(Iterable<Key> keys) {
        Set<Integer> partitions = new HashSet<>();
        keys.forEach(key -> partitions.add(Rings.partition(key)));
        return partitions;
    }

    private static Map.Entry<Key, Cell> entry(Key key, Cell cell) {
        return Map.entry(key, cell);
    }
}
