package io.murmur.antientropy;

import static io.murmur.antientropy.Rings.A;
import static io.murmur.antientropy.Rings.B;
import static io.murmur.antientropy.Rings.C;
import static io.murmur.antientropy.Rings.C_LEAVES;
import static io.murmur.antientropy.Rings.D;
import static io.murmur.antientropy.Rings.D_JOINS;
import static io.murmur.antientropy.Rings.D_REPLACES_C;
import static io.murmur.antientropy.Rings.THREE;
import static io.murmur.antientropy.Rings.key;
import static io.murmur.antientropy.SyncWorld.SETTINGS;
import static io.murmur.antientropy.SyncWorld.any;
import static io.murmur.antientropy.SyncWorld.bytesOf;
import static io.murmur.antientropy.SyncWorld.live;
import static io.murmur.antientropy.SyncWorld.tombstone;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.antientropy.SyncWorld.Running;
import io.murmur.antientropy.SyncWorld.Sent;
import io.murmur.antientropy.SyncWorld.SyncMutant;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.Failure;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.StorageFault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class BootstrapTaskTest {

    /** A partition that node d must fetch both when it joins and when it replaces node c. */
    private final int partition = Rings.partition(D_JOINS, D, 3);

    private SyncWorld sync = new SyncWorld(1, D_JOINS);

    /** Writes the same cells to nodes a, b and c. */
    private void fill(int keys, int valueBytes) {
        for (int i = 0; i < keys; i++) {
            for (NodeId owner : List.of(A, B, C)) {
                sync.write(owner, key(partition, i), live(100 + i, valueBytes));
            }
        }
        sync.awaitWrites();
    }

    // ---- resulting data

    @Test
    void newOwnerGetsMergedDataOfAllSources() {
        Random random = new Random(11);
        for (int i = 0; i < 600; i++) {
            NodeId owner = List.of(A, B, C).get(random.nextInt(3));
            sync.write(owner, key(partition, random.nextInt(300)), any(random, 300));
        }
        sync.awaitWrites();

        BootstrapTask.CaughtUp caughtUp = sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition)).isEqualTo(sync.mergeOf(partition, A, B, C));
        assertThat(caughtUp.sources()).containsExactlyInAnyOrder(A, B, C);
        assertThat(sync.storedCells(D, partition).values())
                .anyMatch(cell -> cell instanceof Cell.Tombstone)
                .anyMatch(cell -> cell instanceof Cell.Live value && value.expiresAtMillis() == 1);
    }

    @Test
    void promiseFloorCoversLocalPromises() {
        fill(5, 10);
        sync.promises(D).timestamp = 80;
        sync.promises(A).timestamp = 70;

        sync.catchUp(D, partition);

        assertThat(sync.promises(D).floors).isNotEmpty().allMatch(floor -> floor.timestamp() >= 80);
    }

    @Test
    void inheritsSourcePromisesBeforeCompleting() {
        fill(5, 10);
        FakePromises own = sync.promises(D);
        sync.promises(A).timestamp = 70;
        sync.promises(B).timestamp = 90;
        own.failures = 1;

        sync.catchUp(D, partition);

        int first = D_JOINS.firstSlot(partition);
        int last = first + D_JOINS.slotsPerPartition() - 1;
        assertThat(own.floors)
                .contains(new FakePromises.Floor(first, last, 70), new FakePromises.Floor(first, last, 90))
                .allMatch(floor -> floor.firstSlot() == first && floor.lastSlot() == last && floor.timestamp() > 0);
    }

    @Test
    void reportsPulledCellsToPaxosAcceptor() {
        fill(5, 10);

        sync.catchUp(D, partition);

        assertThat(sync.promises(D).writing).hasSize(5).isEqualTo(sync.promises(D).written);
    }

    @Test
    void doesNotFetchOtherPartitions() {
        int other = Rings.partition(D_JOINS, D, 4);
        sync.write(A, key(other, 1), live(1, 10));
        fill(5, 10);

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, other)).isEmpty();
    }

    @Test
    void pullsKeysUniqueToEachSource() {
        fill(50, 50);
        sync.write(A, key(partition, 1000), live(1, 10));
        sync.write(B, key(partition, 1001), tombstone(2));
        sync.write(C, key(partition, 7), live(9_999, 10));
        sync.awaitWrites();

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition))
                .isEqualTo(sync.mergeOf(partition, A, B, C))
                .containsEntry(key(partition, 1000), live(1, 10))
                .containsEntry(key(partition, 1001), tombstone(2))
                .containsEntry(key(partition, 7), live(9_999, 10));
    }

    @Test
    void findsTombstonePresentOnOnlyOneSource() {
        fill(50, 50);
        sync.write(B, key(partition, 1001), tombstone(2));
        sync.awaitWrites();

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition)).containsEntry(key(partition, 1001), tombstone(2));
    }

    @Test
    void valuesFarLargerThanAPageArePulledOneByOne() {
        for (int i = 0; i < 6; i++) {
            sync.write(A, key(partition, i), live(10 + i, 5 << 20));
            sync.write(B, key(partition, i), i == 3 ? live(9, 100) : live(10 + i, 5 << 20));
            sync.write(C, key(partition, i + 1), live(10 + i + 1, 5 << 20));
        }
        sync.awaitWrites();

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition)).isEqualTo(sync.mergeOf(partition, A, B, C));
    }

    @Test
    void neitherOverwritesNorPushesNewerLocalCells() {
        fill(20, 20);
        sync.write(D, key(partition, 3), live(50_000, 5));
        sync.write(D, key(partition, 2000), live(50_001, 5));
        sync.awaitWrites();

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition))
                .containsEntry(key(partition, 3), live(50_000, 5))
                .containsEntry(key(partition, 2000), live(50_001, 5));
        assertThat(sync.storedCells(A, partition)).containsEntry(key(partition, 3), live(103, 20));
        assertThat(sync.storedCells(A, partition)).doesNotContainKey(key(partition, 2000));
    }

    @Test
    void completedCatchUpSurvivesPowerLoss() {
        fill(200, 50);
        Running running = sync.startCatchUp(D, partition);
        sync.await(() -> running.outcome != null, Duration.ofMinutes(1));
        sync.world.crash(D);
        sync.world.start(D);

        assertThat(sync.storedCells(D, partition)).isEqualTo(sync.mergeOf(partition, A, B, C));
    }

    // ---- transfer volume

    @Test
    void transfersDataOnceFromThreeIdenticalSources() {
        fill(800, 100);
        long copy = bytesOf(sync.storedCells(A, partition));

        BootstrapTask.CaughtUp caughtUp = sync.catchUp(D, partition);

        assertThat(caughtUp.bytesReceived()).isBetween(copy, copy + copy / 10);
        assertThat(caughtUp.entriesReceived()).isEqualTo(800);
        assertThat(caughtUp.keysRepaired()).isEqualTo(800);
        assertThat(sync.shard(D).statistics().get(SyncCounter.BYTES_RECEIVED)).isEqualTo(caughtUp.bytesReceived());
        assertThat(sync.shard(A).statistics().get(SyncCounter.BYTES_SENT)
                        + sync.shard(B).statistics().get(SyncCounter.BYTES_SENT)
                        + sync.shard(C).statistics().get(SyncCounter.BYTES_SENT))
                .isEqualTo(caughtUp.bytesReceived());
    }

    @Test
    void transfersOnlyDifferencesAfterFirstSource() {
        fill(800, 1000);
        long copy = bytesOf(sync.storedCells(A, partition));
        sync.write(A, key(partition, 1), live(70_000, 1000));
        sync.write(B, key(partition, 2), live(70_000, 1000));
        sync.awaitWrites();

        BootstrapTask.CaughtUp caughtUp = sync.catchUp(D, partition);

        assertThat(caughtUp.bytesReceived()).isBetween(copy, copy + copy / 10);
        assertThat(sync.storedCells(D, partition)).isEqualTo(sync.mergeOf(partition, A, B, C));
    }

    @Test
    void copiesSlotsThatHoldOnlyRecentWrites() {
        fill(800, 100);
        long copy = bytesOf(sync.storedCells(A, partition));
        for (int i = 0; i < 40; i++) {
            for (NodeId owner : List.of(A, B, C, D)) {
                sync.write(owner, key(partition, i), live(80_000, 100));
            }
        }
        sync.awaitWrites();

        BootstrapTask.CaughtUp caughtUp = sync.catchUp(D, partition);

        assertThat(caughtUp.bytesReceived()).isBetween(copy / 2, copy + copy / 10);
        assertThat(sync.sent(D, C, SyncRequest.SlotVersions.class)).isEmpty();
    }

    @Test
    void repeatedCatchUpTransfersNoCells() {
        fill(800, 100);
        sync.catchUp(D, partition);

        BootstrapTask.CaughtUp again = sync.catchUp(D, partition);

        assertThat(again.entriesReceived()).isZero();
        assertThat(again.bytesReceived()).isLessThan(2_000);
    }

    @Test
    void resumesAfterBothSidesCrash() {
        sync = new SyncWorld(3, D_JOINS, throttled(100_000), SyncMutant.NONE);
        fill(800, 100);
        long copy = bytesOf(sync.storedCells(A, partition));
        sync.startCatchUp(D, partition);
        sync.await(() -> sync.storedCells(D, partition).size() > 400, Duration.ofMinutes(1));
        sync.world.crash(D);
        sync.world.crash(C);
        sync.world.start(D);
        sync.world.start(C);
        int had = sync.storedCells(D, partition).size();

        BootstrapTask.CaughtUp caughtUp = sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition)).isEqualTo(sync.mergeOf(partition, A, B, C));
        // One slot may have been partially copied.
        assertThat(caughtUp.entriesReceived()).isBetween(800L - had, 800L - had + 100);
        assertThat(caughtUp.bytesReceived()).isLessThan(copy * 3 / 4);
    }

    @Test
    void manySmallSlotsShareAPage() {
        fill(120, 1);

        sync.catchUp(D, partition);

        long bytes = bytesOf(sync.storedCells(D, partition));
        int pages = (int) (bytes / SETTINGS.pageBytes()) + 1;
        assertThat(sync.sent(D, C, SyncRequest.NextEntries.class)).hasSize(pages);
    }

    @Test
    void existingOwnerPullsOnlyDifferences() {
        Ring ring = C_LEAVES;
        sync = new SyncWorld(1, ring);
        fill(400, 500);
        sync.write(A, key(partition, 5), live(60_000, 500));
        sync.write(C, key(partition, 6), tombstone(60_001));
        sync.awaitWrites();

        BootstrapTask.CaughtUp caughtUp = sync.catchUp(B, partition);

        assertThat(caughtUp.entriesReceived()).isEqualTo(2);
        assertThat(sync.storedCells(B, partition)).isEqualTo(sync.mergeOf(partition, A, C));
    }

    private static SyncSettings throttled(long bytesPerSecond) {
        return SyncWorld.withSchedule(SETTINGS, bytesPerSecond, SETTINGS.roundInterval());
    }

    @Test
    void rateLimitAppliesAcrossPartitions() {
        int bytesPerSecond = 50_000;
        sync = new SyncWorld(2, D_JOINS, throttled(bytesPerSecond), SyncMutant.NONE);
        List<Running> all = new ArrayList<>();
        for (int which = 0; which < 3; which++) {
            int other = Rings.partition(D_JOINS, D, which);
            for (int i = 0; i < 400; i++) {
                sync.write(A, key(other, i), live(100 + i, 200));
            }
        }
        sync.awaitWrites();
        long begun = sync.world.nowNanos();
        for (int which = 0; which < 3; which++) {
            all.add(sync.startCatchUp(D, Rings.partition(D_JOINS, D, which)));
        }

        while (all.stream().anyMatch(one -> one.outcome == null)) {
            sync.world.run(Duration.ofMillis(100));
            double seconds = (sync.world.nowNanos() - begun) / 1e9;
            assertThat(sync.shard(D).statistics().get(SyncCounter.BYTES_RECEIVED))
                    .isLessThanOrEqualTo((long) (bytesPerSecond * seconds) + SETTINGS.pageBytes());
        }

        double seconds = (sync.world.nowNanos() - begun) / 1e9;
        long bytes = sync.shard(D).statistics().get(SyncCounter.BYTES_RECEIVED);
        assertThat(bytes).isGreaterThan(300_000);
        // The throughput is also close to the limit.
        assertThat(bytes / seconds).isGreaterThan(bytesPerSecond * 0.8);
    }

    @Test
    void smallPartitionsDoNotReserveFullPages() {
        int bytesPerSecond = 50_000;
        SyncSettings settings = SyncSettings.of(
                0, 1, bytesPerSecond, SETTINGS.roundInterval(), SETTINGS.purgeAfter(), SETTINGS.replicas());
        sync = new SyncWorld(2, D_JOINS, settings, SyncMutant.NONE);
        List<Integer> partitions = IntStream.range(0, 3)
                .mapToObj(which -> Rings.partition(D_JOINS, D, which))
                .toList();
        partitions.forEach(small -> sync.write(A, key(small, 0), live(100, 200)));
        sync.awaitWrites();
        long begun = sync.world.nowNanos();

        List<Running> all =
                partitions.stream().map(small -> sync.startCatchUp(D, small)).toList();
        all.forEach(running -> sync.caughtUp(running, Duration.ofMinutes(1)));

        double seconds = (sync.world.nowNanos() - begun) / 1e9;
        long bytes = sync.shard(D).statistics().get(SyncCounter.BYTES_RECEIVED);
        assertThat(seconds).isLessThan((double) bytes / bytesPerSecond + 1);
    }

    // ---- source failures

    @Test
    void readsNearestSourceFirst() {
        fill(10, 10);

        sync.catchUp(D, partition);

        Sent first = sync.sent.stream()
                .filter(one -> one.message() instanceof SyncRequest)
                .findFirst()
                .orElseThrow();
        // Node c is in the same zone as node d.
        assertThat(first.to()).isEqualTo(C);
    }

    @Test
    void skipsCrashedSourceWhenOthersSuffice() {
        sync = new SyncWorld(4, D_JOINS, throttled(200_000), SyncMutant.NONE);
        fill(500, 100);
        sync.write(A, key(partition, 1000), live(3, 3));
        sync.awaitWrites();
        Running running = sync.startCatchUp(D, partition);
        sync.await(() -> sync.storedCells(D, partition).size() > 100, Duration.ofMinutes(1));

        sync.world.kill(C);

        assertThat(sync.caughtUp(running, Duration.ofMinutes(2)).sources()).containsExactlyInAnyOrder(A, B);
        assertThat(sync.storedCells(D, partition)).isEqualTo(sync.mergeOf(partition, A, B));
        assertThat(sync.calls(D).size()).isZero();
    }

    @Test
    void readsSourceThatRecoversDuringCatchUp() {
        sync = new SyncWorld(5, D_JOINS, throttled(100_000), SyncMutant.NONE);
        fill(500, 100);
        sync.write(C, key(partition, 1000), live(3, 3));
        sync.awaitWrites();
        sync.world.kill(C);
        sync.world.run(Duration.ofSeconds(1));
        Running running = sync.startCatchUp(D, partition);
        sync.await(() -> sync.storedCells(D, partition).size() > 100, Duration.ofMinutes(1));
        assertThat(sync.sent(D, C, SyncRequest.class)).isEmpty();

        sync.world.start(C);

        assertThat(sync.caughtUp(running, Duration.ofMinutes(2)).sources()).containsExactlyInAnyOrder(A, B, C);
        assertThat(sync.storedCells(D, partition)).containsEntry(key(partition, 1000), live(3, 3));
    }

    @Test
    void waitsIndefinitelyForEnoughSources() {
        sync = new SyncWorld(6, D_REPLACES_C);
        fill(50, 50);
        sync.write(B, key(partition, 1000), live(3, 3));
        sync.awaitWrites();
        sync.world.kill(C);
        sync.world.kill(B);
        sync.world.run(Duration.ofSeconds(1));
        Running running = sync.startCatchUp(D, partition);

        sync.world.run(Duration.ofMinutes(30));
        assertThat(running.outcome).isNull();
        sync.world.start(B);

        assertThat(sync.caughtUp(running, Duration.ofSeconds(10)).sources()).containsExactlyInAnyOrder(A, B);
        assertThat(sync.storedCells(D, partition)).containsEntry(key(partition, 1000), live(3, 3));
    }

    @Test
    void skipsUnresponsiveSourceAfterRetries() {
        fill(20, 20);
        sync.messageFilter = one -> !one.to().equals(C);

        BootstrapTask.CaughtUp caughtUp = sync.catchUp(D, partition);

        assertThat(caughtUp.sources()).containsExactlyInAnyOrder(A, B);
        assertThat(sync.sent(D, C, SyncRequest.class)).hasSize(9);
    }

    @Test
    void skipsSourceWithDamagedFiles() {
        sync.storageWrapper = (id, storage) -> id.equals(B) ? rejectingScans(storage) : storage;
        sync.world.kill(B);
        sync.world.start(B);
        fill(20, 20);

        assertThat(sync.catchUp(D, partition).sources()).containsExactlyInAnyOrder(A, C);
    }

    private static Storage rejectingScans(Storage storage) {
        return new SyncMutants.Forwarding(storage) {
            @Override
            public void scan(
                    int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
                callback.accept(new ScanOutcome.Refused(StorageFault.DAMAGED, "injected"));
            }
        };
    }

    // ---- writes in flight

    /**
     * Creates a write that was accepted under the old ring but is not applied yet; see
     * {@link io.murmur.model.ring.RingSteps}.
     */
    private Key createPendingWriteUnderOldRing() {
        sync.adoptAll(THREE);
        fill(20, 20);
        Key key = key(partition, 1000);
        sync.world.slowDisk(A, 500);
        sync.world.slowDisk(B, 500);
        sync.write(A, key, live(77, 7));
        sync.write(B, key, live(77, 7));
        sync.adoptAll(D_JOINS);
        return key;
    }

    @Test
    void waitsForPendingWritesOnSource() {
        Key key = createPendingWriteUnderOldRing();

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition)).containsEntry(key, live(77, 7));
    }

    @Test
    void mutantThatIgnoresPendingWritesLosesData() {
        sync = new SyncWorld(1, D_JOINS, SETTINGS, SyncMutant.DOES_NOT_WAIT_FOR_JOINS_UNDER_WAY);
        Key key = createPendingWriteUnderOldRing();

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition)).doesNotContainKey(key);
    }

    @Test
    void existingOwnerWaitsForLocalPendingWrites() {
        sync = new SyncWorld(1, C_LEAVES);
        sync.world.kill(C);
        sync.world.run(Duration.ofSeconds(1));
        sync.world.slowDisk(B, 500);
        Key key = key(partition, 1);
        sync.write(B, key, live(77, 7));

        // Nodes a and b form a majority without c.
        assertThat(sync.catchUp(B, partition).sources()).containsExactly(A);
        assertThat(sync.storedCells(B, partition)).containsEntry(key, live(77, 7));
    }

    // ---- ring mismatches

    @Test
    void sourceRepliesAfterAdoptingNewRing() {
        fill(20, 20);
        for (NodeId owner : List.of(A, B, C)) {
            sync.adopt(owner, THREE);
        }
        Running running = sync.startCatchUp(D, partition);
        sync.world.run(Duration.ofMillis(500));
        assertThat(running.outcome).isNull();
        assertThat(sync.askedForNewerRing).contains(C);
        assertThat(sync.shard(C).statistics().get(SyncCounter.SERVING)).isEqualTo(1);

        sync.adoptAll(D_JOINS);

        sync.caughtUp(running, Duration.ofSeconds(5));
        // The source parked the first request, so no retry was needed.
        assertThat(sync.sent(D, C, SyncRequest.NextEntries.class)).hasSize(1);
        assertThat(sync.storedCells(D, partition)).isEqualTo(sync.mergeOf(partition, A, B, C));
    }

    @Test
    void fetchesNewRingAfterStaleRingRejection() {
        fill(20, 20);
        Ring aborted = Rings.start(D_JOINS, new RingChange.Abort(D));
        for (NodeId owner : List.of(A, B, C)) {
            sync.adopt(owner, aborted);
        }

        Running running = sync.startCatchUp(D, partition);
        sync.await(() -> sync.askedForNewerRing.contains(D), Duration.ofSeconds(5));
        assertThat(sync.sent(C, D, SyncReply.Refused.class).get(0).failure()).isInstanceOf(Failure.StaleRing.class);

        sync.adopt(D, aborted);
        assertThat(sync.failureOf(running)).contains("changed owners");
        assertThat(sync.storedCells(D, partition)).isEmpty();
        assertThat(sync.calls(D).size()).isZero();
    }

    @Test
    void failsWhenRingChangeIsAborted() {
        sync = new SyncWorld(1, D_JOINS, throttled(50_000), SyncMutant.NONE);
        fill(500, 100);
        Running running = sync.startCatchUp(D, partition);
        sync.await(() -> sync.storedCells(D, partition).size() > 50, Duration.ofMinutes(1));

        sync.adopt(D, Rings.start(D_JOINS, new RingChange.Abort(D)));

        assertThat(sync.failureOf(running)).contains("changed owners");
        assertThat(sync.shard(D).statistics().get(SyncCounter.CATCH_UPS)).isZero();
    }

    @Test
    void continuesAfterUnrelatedRingChange() {
        sync = new SyncWorld(1, D_JOINS, throttled(50_000), SyncMutant.NONE);
        fill(100, 100);
        Running running = sync.startCatchUp(D, partition);
        sync.await(() -> sync.storedCells(D, partition).size() > 20, Duration.ofMinutes(1));

        sync.adoptAll(Rings.start(D_JOINS, new RingChange.Relocate(A, "elsewhere", 7001)));

        sync.caughtUp(running, Duration.ofMinutes(1));
        assertThat(sync.storedCells(D, partition)).isEqualTo(sync.mergeOf(partition, A, B, C));
    }

    @Test
    void failsForUnownedPartition() {
        sync = new SyncWorld(1, THREE);

        assertThat(sync.failureOf(sync.startCatchUp(D, partition))).contains("is not owned by this node");
    }

    // ---- network faults

    @Test
    void toleratesLostDuplicatedAndDelayedMessages() {
        for (int seed = 1; seed <= 20; seed++) {
            sync = new SyncWorld(seed, D_JOINS);
            sync.world.conditions(
                    sync.world.conditions().withLoss(0.15).withDuplication(0.2).withDelays(20_000, 0.05, 1_500_000));
            Random random = new Random(seed);
            for (int i = 0; i < 300; i++) {
                NodeId owner = List.of(A, B, C).get(random.nextInt(3));
                sync.write(owner, key(partition, random.nextInt(150)), any(random, 300));
            }
            sync.awaitWrites();

            Running running = sync.startCatchUp(D, partition);
            BootstrapTask.CaughtUp caughtUp = sync.caughtUp(running, Duration.ofMinutes(30));

            NodeId[] sources = caughtUp.sources().toArray(NodeId[]::new);
            assertThat(sync.mergeOf(partition, D, sources[0], sources[1]))
                    .as("seed %d", seed)
                    .isEqualTo(sync.storedCells(D, partition));
            sync.world.run(Duration.ofMinutes(1));
            assertThat(running.outcomes).as("seed %d", seed).isEqualTo(1);
            assertThat(sync.calls(D).size()).as("seed %d", seed).isZero();
        }
    }

    @Test
    void ignoresLateReply() {
        fill(200, 100);
        List<Sent> late = new ArrayList<>();
        AtomicInteger pages = new AtomicInteger();
        sync.messageFilter = one -> {
            boolean holdsBack = one.message() instanceof SyncReply.Entries && pages.incrementAndGet() == 2;
            if (holdsBack) {
                late.add(one);
            }
            return !holdsBack;
        };
        Running running = sync.startCatchUp(D, partition);
        // Wait until the request has been retried and further pages have arrived.
        sync.await(() -> pages.get() == 4, Duration.ofSeconds(10));
        long received = sync.shard(D).statistics().get(SyncCounter.ENTRIES_RECEIVED);

        sync.release(late.get(0));
        sync.release(late.get(0));
        sync.world.run(Duration.ofMillis(100));

        assertThat(received).isLessThan(200);
        BootstrapTask.CaughtUp caughtUp = sync.caughtUp(running, Duration.ofMinutes(1));
        assertThat(caughtUp.entriesReceived()).isEqualTo(200);
        assertThat(sync.storedCells(D, partition)).isEqualTo(sync.mergeOf(partition, A, B, C));
    }

    @Test
    void ignoresReplyFromWrongNode() {
        fill(20, 20);
        List<Sent> held = new ArrayList<>();
        sync.messageFilter = one -> {
            boolean holdsBack = held.isEmpty() && one.message() instanceof SyncReply;
            if (holdsBack) {
                held.add(one);
            }
            return !holdsBack;
        };
        sync.startCatchUp(D, partition);
        sync.await(() -> !held.isEmpty(), Duration.ofSeconds(1));

        sync.release(new Sent(B, D, held.get(0).message()));
        sync.world.run(Duration.ofMillis(100));

        assertThat(sync.storedCells(D, partition)).isEmpty();
    }

    @Test
    void rejectsCellsOutsideRequestedSlots() {
        Key stray = key(Rings.partition(D_JOINS, D, 9), 1);
        sync.messageFilter = one -> {
            if (one.message() instanceof SyncReply.Entries entries && one.from().equals(C)) {
                sync.release(new Sent(
                        C,
                        D,
                        new SyncReply.Entries(
                                entries.id(),
                                entries.epoch(),
                                List.of(new Storage.KeyedCell(stray, live(1, 1))),
                                false)));
                return false;
            }
            return true;
        };
        fill(20, 20);

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, Rings.partition(D_JOINS, D, 9))).isEmpty();
        assertThat(sync.sent(D, C, SyncRequest.NextEntries.class)).hasSize(1);
        assertThat(sync.storedCells(D, partition)).isEqualTo(sync.mergeOf(partition, A, B, C));
    }

    @Test
    void stopsPagingWhenReplyMakesNoProgress() {
        sync.messageFilter = one -> {
            if (one.message() instanceof SyncReply.Entries entries
                    && entries.entries().size() > 0
                    && one.from().equals(C)) {
                sync.release(new Sent(C, D, new SyncReply.Entries(entries.id(), entries.epoch(), List.of(), true)));
                return false;
            }
            return true;
        };
        fill(20, 20);

        sync.catchUp(D, partition);

        assertThat(sync.sent(D, C, SyncRequest.NextEntries.class)).hasSize(1);
        assertThat(sync.storedCells(D, partition)).isEqualTo(sync.mergeOf(partition, A, B, C));
    }

    @Test
    void retriesOverloadedSource() {
        fill(20, 20);
        AtomicInteger rejections = new AtomicInteger();
        sync.messageFilter = one -> {
            if (one.message() instanceof SyncReply.Entries entries && rejections.incrementAndGet() <= 8) {
                sync.release(new Sent(
                        one.from(),
                        D,
                        new SyncReply.Refused(entries.id(), entries.epoch(), new Failure.Overloaded("by chance"))));
                return false;
            }
            return true;
        };

        assertThat(sync.catchUp(D, partition).sources()).containsExactlyInAnyOrder(A, B, C);
        assertThat(sync.storedCells(D, partition)).hasSize(20);
    }

    // ---- local storage failures

    @Test
    void failsWhenDiskIsFull() {
        fill(20, 20);
        sync.world.disk(D).setFull(true);

        assertThat(sync.failureOf(sync.startCatchUp(D, partition))).contains("DISK_FULL");
        assertThat(sync.calls(D).size()).isZero();
    }

    @Test
    void retriesWritesToOverloadedStorage() {
        AtomicInteger writes = new AtomicInteger();
        sync.storageWrapper = (id, storage) -> id.equals(D) ? rejectingWrites(storage, writes) : storage;
        sync.world.kill(D);
        sync.world.start(D);
        fill(100, 50);

        sync.catchUp(D, partition);

        assertThat(sync.storedCells(D, partition)).isEqualTo(sync.mergeOf(partition, A, B, C));
        assertThat(writes.get()).isGreaterThan(120);
    }

    private static Storage rejectingWrites(Storage storage, AtomicInteger writes) {
        return new SyncMutants.Forwarding(storage) {
            @Override
            public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                if (writes.incrementAndGet() % 3 == 0) {
                    callback.accept(SyncWorld.refused(StorageFault.OVERLOADED));
                } else {
                    super.write(key, cell, durability, callback);
                }
            }
        };
    }

    // ---- cancellation

    @Test
    void cancelStopsRequestsAndReportsNoOutcome() {
        for (int millis = 0; millis < 400; millis += 7) {
            sync = new SyncWorld(millis, D_JOINS, throttled(200_000), SyncMutant.NONE);
            fill(200, 100);
            Running running = sync.startCatchUp(D, partition);
            sync.world.run(Duration.ofMillis(millis));
            boolean hasEnded = running.outcome != null;
            running.handle().cancel();
            running.handle().cancel();
            int sent = sync.sent(D, C, SyncRequest.class).size();

            sync.world.run(Duration.ofSeconds(20));

            assertThat(running.outcomes).isEqualTo(hasEnded ? 1 : 0);
            assertThat(sync.sent(D, C, SyncRequest.class)).hasSize(sent);
            assertThat(sync.calls(D).size()).isZero();
            assertThat(sync.shard(D).statistics().get(SyncCounter.CATCH_UPS)).isZero();
            assertThat(sync.world.violations()).isEmpty();
        }
    }

    @Test
    void cancelKeepsCellsAlreadyWritten() {
        sync = new SyncWorld(1, D_JOINS, throttled(100_000), SyncMutant.NONE);
        fill(200, 100);
        Running running = sync.startCatchUp(D, partition);
        sync.await(() -> sync.storedCells(D, partition).size() > 100, Duration.ofMinutes(1));
        running.handle().cancel();

        assertThat(sync.catchUp(D, partition).entriesReceived()).isLessThan(150);
        assertThat(sync.storedCells(D, partition)).isEqualTo(sync.mergeOf(partition, A, B, C));
    }

    @Test
    void nodesCatchUpFromEachOtherConcurrently() {
        // Nodes a and b catch up on the same partition while serving as each other's source.
        sync = new SyncWorld(9, C_LEAVES);
        fill(300, 50);
        sync.write(C, key(partition, 1000), live(5, 5));
        sync.awaitWrites();

        List<Running> both = Arrays.asList(
                sync.startCatchUp(A, partition), sync.startCatchUp(B, partition), sync.startCatchUp(B, partition));

        both.forEach(one -> sync.caughtUp(one, Duration.ofMinutes(1)));
        assertThat(sync.storedCells(A, partition))
                .isEqualTo(sync.storedCells(B, partition))
                .hasSize(301);
        assertThat(Set.copyOf(both)).hasSize(3);
    }
}
