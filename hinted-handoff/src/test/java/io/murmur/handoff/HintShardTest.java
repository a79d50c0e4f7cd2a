package io.murmur.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.handoff.HintWorld.Said;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.Failure;
import io.murmur.simulation.NetworkConditions;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HintShardTest {

    private static final Failure BUSY = new Failure.Overloaded("told so");
    private static final Failure BAD = new Failure.BadRequest("told so");

    private final HintWorld cluster = new HintWorld(1);

    // ---- keeping and handing over

    @Test
    void aHintIsHandedOverWhenItsNodeIsBack() {
        cluster.takeDown(Rings.D);
        Cell cell = cluster.written();

        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cell)).isTrue();
        cluster.world.run(Duration.ofSeconds(20));
        assertThat(cluster.heldBy(Rings.D)).isEmpty();
        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.D)).containsOnly(entry(Rings.key(1), cell));
        assertThat(cluster.shard().statistics().delivered()).isEqualTo(1);
        assertThat(cluster.owed).isEmpty();
    }

    @Test
    void itsNodeTakesItByTheEpochSinceWhichItsPartitionIsAsItIs() {
        cluster.takeDown(Rings.D);
        cluster.adoptAll(Rings.ring(9, List.of(Rings.A, Rings.B, Rings.C, Rings.D), Rings.B, Rings.C, Rings.D));
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isTrue();

        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.arrivedAt(Rings.D))
                .extracting(PeerRequest.Write::epoch)
                .containsExactly(9L);
    }

    @Test
    void filesGoWhenAllTheirHintsHaveBeenHandedOver() {
        cluster.takeDown(Rings.D);
        for (int i = 0; i < 100; i += 10) {
            keepMany(Rings.D, i, 10);
        }
        assertThat(cluster.files()).hasSizeGreaterThan(2);

        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();
        cluster.world.run(Duration.ofSeconds(3));

        assertThat(cluster.heldBy(Rings.D)).hasSize(100);
        assertThat(cluster.files()).isEmpty();
        assertThat(cluster.shard().statistics().diskBytes()).isZero();
        assertThat(cluster.shard().targets()).isEmpty();
    }

    @Test
    void noTwoFilesAreOfOneNumber() {
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isTrue();
        List<String> first = cluster.files();
        cluster.awaitNothingHeld();
        cluster.world.run(Duration.ofSeconds(3));
        assertThat(cluster.targets()).as("all of it is forgotten").isEmpty();

        assertThat(cluster.keepNow(Rings.D, Rings.key(2), cluster.written())).isTrue();
        List<String> second = cluster.files();
        restart();
        assertThat(cluster.keepNow(Rings.C, Rings.key(3), cluster.written())).isTrue();

        assertThat(first).extracting(HintShardTest::number).containsExactly(1L);
        assertThat(second).extracting(HintShardTest::number).containsExactly(2L);
        assertThat(cluster.files()).extracting(HintShardTest::number).contains(3L);
    }

    private static long number(String file) {
        return Objects.requireNonNull(HintFormat.Name.parse(file)).number();
    }

    @Test
    void aFileWhoseHeaderDoesNotFitIsDeleted() {
        cluster.takeDown(Rings.D);
        cluster.diskSeenAs = disk -> new LimitedDisk(disk, 0);
        restart();

        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isFalse();

        assertThat(cluster.files()).isEmpty();
    }

    @Test
    void requestIdsTellTheShard() {
        cluster.takeDown(Rings.D);
        keepMany(Rings.D, 0, 10);
        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.arrivedAt(Rings.D))
                .hasSize(10)
                .allSatisfy(write -> assertThat(write.id() & 0xFF).isEqualTo(7));
    }

    @Test
    void theReplyOfAnotherNodeIsNone() {
        cluster.manner(Rings.D, write -> HintWorld.SILENCE);
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isTrue();
        cluster.await(() -> !cluster.arrived.isEmpty());
        long id = cluster.arrived.get(0).write().id();

        cluster.calls().receive(Rings.C, new PeerReply.WriteReply(id, 1, null));

        assertThat(cluster.shard().statistics().held()).isEqualTo(1);
    }

    @Test
    void theNewestOfAKeyIsHandedOverAndNoOther() {
        cluster.takeDown(Rings.D);
        Cell first = cluster.written();
        Cell second = cluster.written();
        Cell third = cluster.written();

        assertThat(cluster.keepNow(Rings.D, Rings.key(1), second)).isTrue();
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), first)).isTrue();
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), third)).isTrue();
        assertThat(cluster.shard().statistics().held()).isEqualTo(1);
        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.arrivedAt(Rings.D))
                .extracting(PeerRequest.Write::cell)
                .containsExactly(third);
    }

    @Test
    void ofHintsForOneKeyKeptTogetherTheNewestStays() {
        cluster.takeDown(Rings.D);
        Cell older = cluster.written();
        Cell newer = cluster.written();

        List<Said> said = List.of(
                cluster.keep(Rings.D, Rings.key(1), cluster.written()),
                cluster.keep(Rings.D, Rings.key(2), newer),
                cluster.keep(Rings.D, Rings.key(2), older));
        cluster.await(() -> said.stream().allMatch(one -> one.isKept != null));
        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(said).allMatch(one -> Objects.requireNonNull(one.isKept) && one.times == 1);
        assertThat(cluster.heldBy(Rings.D)).containsEntry(Rings.key(2), newer);
    }

    @Test
    void theNewestOfAKeyIsTheNewestAfterARestartToo() {
        cluster.takeDown(Rings.D);
        Cell older = cluster.written();
        Cell newer = cluster.written();
        List<Said> said =
                List.of(cluster.keep(Rings.D, Rings.key(2), newer), cluster.keep(Rings.D, Rings.key(2), older));
        cluster.await(() -> said.stream().allMatch(one -> one.isKept != null));

        cluster.world.kill(Rings.A);
        cluster.world.start(Rings.A);
        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.arrivedAt(Rings.D))
                .extracting(PeerRequest.Write::cell)
                .containsExactly(newer);
    }

    @Test
    void anotherCellOfTheSameVersionIsNotKept() {
        cluster.takeDown(Rings.D);
        Cell cell = cluster.written();
        Cell another = new Cell.Live(cell.version(), Cell.NEVER, new byte[3]);

        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cell)).isTrue();
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cell)).isTrue();
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), another)).isFalse();

        assertThat(cluster.owed).containsExactly(Rings.partition(Rings.key(1)));
        assertThat(cluster.shard().statistics().lost(DropReason.AMBIGUOUS)).isEqualTo(1);
    }

    // ---- what is kept survives

    @Test
    void whatWasKeptSurvivesAPowerCut() {
        cluster.takeDown(Rings.D);
        keepMany(Rings.D, 0, 60);

        cluster.world.crash(Rings.A);
        cluster.world.start(Rings.A);
        assertThat(cluster.shard().statistics().held()).isEqualTo(60);
        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.D)).hasSize(60);
    }

    @Test
    void nothingIsSaidBeforeTheSync() {
        cluster.takeDown(Rings.D);
        assertThat(cluster.keepNow(Rings.D, Rings.key(0), cluster.written())).isTrue();
        int said = 0;
        for (int i = 1; i <= 120; i++) {
            Cell cell = cluster.written();
            Said one = cluster.keep(Rings.D, Rings.key(i), cell);
            // A new file takes six calls: it is created, its header appended and synced, its name synced, then the
            // hint.
            cluster.disk().crashInside(i % 8 + 1);
            cluster.world.run(Duration.ofSeconds(4));
            cluster.disk().heal();
            if (one.isKept != null) {
                said++;
                assertThat(one.isKept).isTrue();
                assertThat(cluster.shard().statistics().held()).isGreaterThanOrEqualTo(said);
            }
        }

        assertThat(said).isBetween(1, 119);
        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();
        assertThat(cluster.heldBy(Rings.D)).hasSizeGreaterThan(said);
    }

    @Test
    void hintsThatAreReadyTogetherShareAnFsync() {
        cluster.takeDown(Rings.D);
        CountingDisk counting = new CountingDisk(cluster.disk());
        cluster.diskSeenAs = disk -> counting;
        cluster.world.kill(Rings.A);
        cluster.world.start(Rings.A);
        assertThat(cluster.keepNow(Rings.D, Rings.key(0), cluster.written(Duration.ZERO, 10)))
                .isTrue();
        int before = counting.syncs;

        keepMany(Rings.D, 1, 20, 10);

        assertThat(counting.syncs - before).isLessThanOrEqualTo(3);
    }

    @Test
    void aFailedFsyncStopsTheNodeAndNothingIsSaid() {
        cluster.takeDown(Rings.D);
        assertThat(cluster.keepNow(Rings.D, Rings.key(0), cluster.written())).isTrue();
        cluster.disk().failNextSync();

        Said said = cluster.keep(Rings.D, Rings.key(1), cluster.written());
        cluster.await(() -> !cluster.world.isUp(Rings.A));
        cluster.await(() -> cluster.world.isUp(Rings.A));

        assertThat(said.times).isZero();
        assertThat(cluster.shard().statistics().held()).isGreaterThanOrEqualTo(1);
    }

    @Test
    void whatWasWrittenWithoutASyncIsWrittenAnewBeforeItCounts() {
        cluster.takeDown(Rings.D);
        assertThat(cluster.keepNow(Rings.D, Rings.key(0), cluster.written())).isTrue();
        Cell cell = cluster.written();
        cluster.disk().failNextSync();
        cluster.keep(Rings.D, Rings.key(1), cell);
        cluster.await(() -> !cluster.world.isUp(Rings.A));
        cluster.await(() -> cluster.world.isUp(Rings.A));
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cell)).isTrue();

        cluster.world.crash(Rings.A);
        cluster.world.start(Rings.A);
        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.D)).containsEntry(Rings.key(1), cell);
    }

    @Test
    void whatMayBeLostYetReplacesNothingThatIsSure() {
        cluster.takeDown(Rings.D);
        Cell sure = cluster.written();
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), sure)).isTrue();
        // So that the next goes into another file.
        restart();
        assertThat(cluster.keepNow(Rings.D, Rings.key(2), cluster.written())).isTrue();
        cluster.disk().failNextSync();
        Cell unsure = cluster.written();
        cluster.keep(Rings.D, Rings.key(1), unsure);
        cluster.await(() -> !cluster.world.isUp(Rings.A));
        cluster.disk().fill(true);
        cluster.await(() -> cluster.world.isUp(Rings.A));
        cluster.world.run(Duration.ofSeconds(5));

        cluster.world.crash(Rings.A);
        cluster.disk().heal();
        cluster.world.start(Rings.A);
        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.D)).containsEntry(Rings.key(1), sure);
    }

    @Test
    void aHintThatGivesWayToAnOlderOneThatIsSureIsOwed() {
        Cell older = cluster.written();
        leaveUnsure(Rings.key(1), older, cluster.written());

        assertThat(cluster.shard().owedPartitions()).containsExactly(Rings.partition(Rings.key(1)));
        assertThat(cluster.owed).as("once").containsExactly(Rings.partition(Rings.key(1)));
    }

    @Test
    void aHintThatGivesWayToANewerOneIsNotOwed() {
        leaveUnsure(Rings.key(1), null, cluster.written());
        cluster.disk().fill(false);

        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isTrue();

        assertThat(cluster.owed).isEmpty();
    }

    @Test
    void whatMayBeLostYetGivesWayToWhatIsKeptLaterAndIsOwedWhenThatIsOlder() {
        Cell older = cluster.written();
        leaveUnsure(Rings.key(1), null, cluster.written());
        assertThat(cluster.owed).isEmpty();
        cluster.disk().fill(false);

        assertThat(cluster.keepNow(Rings.D, Rings.key(1), older)).isTrue();

        assertThat(cluster.owed).containsExactly(Rings.partition(Rings.key(1)));
    }

    /** After a restart on a full disk one cell may be lost yet, and another, of an earlier file, is sure. */
    private void leaveUnsure(Key key, @Nullable Cell sure, Cell unsure) {
        cluster.takeDown(Rings.D);
        if (sure != null) {
            assertThat(cluster.keepNow(Rings.D, key, sure)).isTrue();
            // So that the next goes into another file.
            restart();
        }
        assertThat(cluster.keepNow(Rings.D, Rings.key(2), cluster.written())).isTrue();
        cluster.disk().failNextSync();
        cluster.keep(Rings.D, key, unsure);
        cluster.await(() -> !cluster.world.isUp(Rings.A));
        cluster.disk().fill(true);
        cluster.await(() -> cluster.world.isUp(Rings.A));
    }

    @Test
    void whatIsBeingWrittenWhenTheShardStopsIsTold() {
        cluster.takeDown(Rings.D);
        Said before = cluster.keep(Rings.D, Rings.key(0), cluster.written());
        List<String> ended = new ArrayList<>();

        cluster.shard().stop(() -> ended.add("ended"));
        Said after = cluster.keep(Rings.D, Rings.key(1), cluster.written());
        cluster.await(() -> !ended.isEmpty());

        assertThat(before.isKept).isTrue();
        assertThat(after.isKept).isFalse();
        cluster.world.start(Rings.D);
        cluster.world.run(Duration.ofSeconds(20));
        assertThat(cluster.arrived).isEmpty();
    }

    @Test
    void aShardThatStopsHandsNothingOverAnyMore() {
        cluster.settings = with(handover(20_000, 20_000, Duration.ofMillis(100)));
        restart();
        cluster.takeDown(Rings.D);
        keepMany(Rings.D, 0, 100, 1_000);
        cluster.world.start(Rings.D);
        cluster.await(() -> cluster.arrived.size() > 10);

        cluster.shard().stop(() -> {});
        int arrived = cluster.arrived.size();
        cluster.world.run(Duration.ofSeconds(30));

        assertThat(cluster.arrived).hasSizeLessThanOrEqualTo(arrived + HintWorld.HANDOVER.hintsAtOnce());
        assertThat(cluster.shard().statistics().held()).isGreaterThan(50);
    }

    @Test
    void filesOfAnotherNumberOfShardsAreTakenOver() {
        cluster.takeDown(Rings.D);
        keepMany(Rings.D, 0, 30);
        cluster.world.kill(Rings.A);

        cluster.settings = with(2, 4, HintWorld.BOUNDS);
        cluster.world.start(Rings.A);
        assertThat(cluster.shard().statistics().held()).isZero();
        cluster.world.kill(Rings.A);
        cluster.settings = with(3, 4, HintWorld.BOUNDS);
        cluster.world.start(Rings.A);
        keepMany(Rings.D, 30, 10);
        assertThat(cluster.shard().statistics().held()).isEqualTo(40);
        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.D)).hasSize(40);
        assertThat(cluster.arrivedAt(Rings.D)).allMatch(write -> (write.id() & 0xFF) == 3);
    }

    @Test
    void whileFilesAreReadBackNothingIsBegunAndNobodyIsAsked() {
        cluster.takeDown(Rings.D);
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isTrue();
        restart();
        Cell newest = cluster.written();
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), newest)).isTrue();
        cluster.disk().crashInside(1);
        cluster.world.run(Duration.ofSeconds(5));
        cluster.disk().heal();

        // Of the first of the two files nothing is needed.
        restart();
        cluster.world.run(Duration.ofSeconds(5));

        assertThat(cluster.files()).hasSize(1);
        assertThat(cluster.shard().statistics().held()).isEqualTo(1);
    }

    // ---- nothing is forgotten too early

    @Test
    void aHintThatIsNotAnsweredIsKeptAndTriedAgain() {
        cluster.manner(Rings.D, write -> HintWorld.SILENCE);
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isTrue();

        cluster.await(() -> cluster.shard().statistics().timeouts() >= 3);
        assertThat(cluster.shard().statistics().held()).isEqualTo(1);
        cluster.manner(Rings.D, HintWorld.Manner.TAKES_IT);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.D)).containsKey(Rings.key(1));
    }

    @Test
    void aBusyNodeIsGivenTimeAndThenAll() {
        cluster.takeDown(Rings.D);
        keepMany(Rings.D, 0, 50);
        int[] asked = {0};
        cluster.manner(Rings.D, write -> ++asked[0] % 4 != 0 ? BUSY : null);

        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.D)).hasSize(50);
        assertThat(cluster.shard().statistics().refusals()).isGreaterThan(50);
        assertThat(cluster.owed).isEmpty();
    }

    @Test
    void aNodeThatStaysBusyIsAskedLessAndLess() {
        cluster.takeDown(Rings.D);
        keepMany(Rings.D, 0, 50);
        cluster.manner(Rings.D, write -> BUSY);

        cluster.world.start(Rings.D);
        cluster.world.run(Duration.ofMinutes(1));

        assertThat(cluster.arrivedAt(Rings.D).size()).isLessThan(30 * HintWorld.HANDOVER.hintsAtOnce());
        assertThat(cluster.shard().statistics().held()).isEqualTo(50);
        assertThat(cluster.targets().get(Rings.D)).matches(target -> target.bytesPerSecond() == 16 << 10);
    }

    @Test
    void aHintThatIsRefusedForGoodHoldsUpNoOther() {
        cluster.takeDown(Rings.D);
        keepMany(Rings.D, 0, 40);
        Set<Key> refused = Set.of(Rings.key(0), Rings.key(1), Rings.key(20));
        cluster.manner(Rings.D, write -> refused.contains(write.key()) ? BAD : null);

        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.D)).hasSize(37);
        assertThat(cluster.shard().statistics().lost(DropReason.REFUSED)).isEqualTo(3);
        assertThat(cluster.arrivedAt(Rings.D)).hasSize(37 + 3 * HintWorld.HANDOVER.tries());
        assertThat(cluster.shard().owedPartitions()).isEqualTo(partitionsOf(refused));
    }

    @Test
    void hintsThatCannotBeStoredJustNowHoldUpNoOtherAndAreKept() {
        cluster.takeDown(Rings.D);
        keepMany(Rings.D, 0, 40);
        // More than are on the way at a time.
        Set<Key> refused = new HashSet<>();
        for (int i = 0; i < 2 * HintWorld.HANDOVER.hintsAtOnce(); i++) {
            refused.add(Rings.key(i));
        }
        Failure failed = new Failure.StorageFailed("told so", Failure.Effect.UNKNOWN);
        cluster.manner(Rings.D, write -> refused.contains(write.key()) ? failed : null);

        cluster.world.start(Rings.D);
        cluster.await(() -> cluster.shard().statistics().held() == refused.size());
        cluster.world.run(Duration.ofMinutes(1));
        cluster.manner(Rings.D, HintWorld.Manner.TAKES_IT);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.D)).hasSize(40);
        assertThat(cluster.owed).isEmpty();
    }

    // ---- the window

    @Test
    void aHintOlderThanTheWindowIsNotHandedOverAndItsPartitionIsOwed() {
        cluster.takeDown(Rings.D);
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isTrue();
        cluster.world.run(HintWorld.WINDOW.minusSeconds(30));
        assertThat(cluster.keepNow(Rings.D, Rings.key(2), cluster.written())).isTrue();
        cluster.world.run(Duration.ofSeconds(40));

        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.D)).containsOnlyKeys(Rings.key(2));
        assertThat(cluster.owed).containsExactly(Rings.partition(Rings.key(1)));
        assertThat(cluster.shard().statistics().lost(DropReason.EXPIRED)).isEqualTo(1);
    }

    @Test
    void howeverManyHintsAreTooOldTheyGoAtOnce() {
        cluster.takeDown(Rings.D);
        for (int i = 0; i < 5_000; i += 500) {
            keepMany(Rings.D, i, 500);
        }
        cluster.await(() -> cluster.shard().statistics().lost(DropReason.EXPIRED) >= 1_000, HintWorld.WINDOW);
        // The next look at what is old is a second away.
        cluster.world.run(Duration.ofMillis(300));

        assertThat(cluster.shard().statistics().lost(DropReason.EXPIRED)).isEqualTo(5_000);
        assertThat(cluster.shard().statistics().held()).isZero();
    }

    @Test
    void ofAHintThatHasBecomeTooOldWhileThisNodeWasDownNothingArrives() {
        cluster.takeDown(Rings.D);
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isTrue();
        cluster.world.kill(Rings.A);
        cluster.world.run(HintWorld.WINDOW);

        cluster.world.start(Rings.D);
        cluster.world.run(Duration.ofSeconds(1));
        cluster.world.start(Rings.A);
        cluster.awaitNothingHeld();

        assertThat(cluster.arrived).isEmpty();
        assertThat(cluster.owed).containsExactly(Rings.partition(Rings.key(1)));
    }

    @Test
    void noHintIsOnItsWayWhenTheWindowEnds() {
        cluster.settings = with(handover(1 << 20, 1 << 20, Duration.ofMillis(20)));
        restart();
        cluster.world.conditions(NetworkConditions.CALM.withDelays(450_000, 0, 500_000));
        cluster.manner(Rings.D, write -> HintWorld.SILENCE);
        for (int i = 0; i < 60; i++) {
            Cell cell = cluster.written(HintWorld.WINDOW.minusSeconds(20), 10);
            assertThat(cluster.keepNow(Rings.D, Rings.key(i), cell)).isTrue();
            cluster.world.run(Duration.ofMillis(900));
        }

        cluster.await(() -> cluster.shard().statistics().held() == 0);

        assertThat(cluster.arrived)
                .hasSizeGreaterThan(100)
                .allSatisfy(one -> assertThat(one.wallMillis())
                        .isLessThan(one.write().cell().version().wallMillis() + HintWorld.WINDOW.toMillis()));
        assertThat(cluster.shard().statistics().lost(DropReason.EXPIRED)).isEqualTo(60);
    }

    @Test
    void aCellOlderThanTheWindowIsNotKept() {
        cluster.takeDown(Rings.D);

        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written(HintWorld.WINDOW, 10)))
                .isFalse();

        assertThat(cluster.owed).containsExactly(Rings.partition(Rings.key(1)));
    }

    @Test
    void forANodeThatIsAwayForLongerThanTheWindowNothingIsKept() {
        cluster.takeDown(Rings.D);
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isTrue();

        cluster.world.run(HintWorld.WINDOW);
        assertThat(cluster.keepNow(Rings.D, Rings.key(2), cluster.written())).isFalse();
        assertThat(cluster.shard().statistics().lost(DropReason.AWAY_TOO_LONG)).isEqualTo(1);
        cluster.world.start(Rings.D);
        cluster.world.run(Duration.ofSeconds(2));
        cluster.takeDown(Rings.D);

        assertThat(cluster.keepNow(Rings.D, Rings.key(3), cluster.written())).isTrue();
    }

    // ---- bounds

    @Test
    void pastTheBoundOfANodeNothingIsKeptAndEachPartitionIsOwedOnce() {
        cluster.settings = with(7, 8, new HintBounds(10_000, 30_000, 8 << 20, 1 << 20, 0.1));
        restart();
        cluster.takeDown(Rings.D);
        cluster.takeDown(Rings.C);

        List<Key> refused = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            if (!cluster.keepNow(Rings.D, Rings.key(i), cluster.written())) {
                refused.add(Rings.key(i));
            }
        }

        assertThat(refused).hasSizeBetween(150, 280);
        assertThat(cluster.owed).doesNotHaveDuplicates();
        assertThat(cluster.shard().owedPartitions()).isEqualTo(partitionsOf(refused));
        assertThat(new HashSet<>(cluster.owed)).isEqualTo(partitionsOf(refused));
        assertThat(cluster.shard().statistics().diskBytes()).isLessThanOrEqualTo(10_000);
        assertThat(cluster.shard().statistics().lost(DropReason.TARGET_IS_FULL)).isEqualTo(refused.size());
        assertThat(cluster.keepNow(Rings.C, Rings.key(1), cluster.written())).isTrue();
    }

    @Test
    void pastTheBoundInAllNothingIsKept() {
        cluster.settings = with(7, 8, new HintBounds(10_000, 15_000, 8 << 20, 1 << 20, 0.1));
        restart();
        cluster.takeDown(Rings.D);
        cluster.takeDown(Rings.C);

        for (int i = 0; i < 300; i++) {
            cluster.keepNow(i % 2 == 0 ? Rings.D : Rings.C, Rings.key(i), cluster.written());
        }

        assertThat(cluster.shard().statistics().lost(DropReason.ALL_IS_FULL)).isPositive();
        assertThat(cluster.shard().statistics().diskBytes()).isBetween(14_000L, 15_000L);
    }

    @Test
    void theIndexAndWhatWaitsAreBounded() {
        cluster.settings = with(7, 8, new HintBounds(1 << 20, 1 << 20, 5_000, 1_000, 0.1));
        restart();
        cluster.takeDown(Rings.D);

        List<Said> said = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            said.add(cluster.keep(Rings.D, Rings.key(i), cluster.written()));
        }
        cluster.await(() -> said.stream().allMatch(one -> one.isKept != null));
        assertThat(cluster.shard().statistics().lost(DropReason.OVERLOADED)).isGreaterThan(50);
        for (int i = 100; i < 200; i++) {
            cluster.keepNow(Rings.D, Rings.key(i), cluster.written());
        }

        assertThat(cluster.shard().statistics().held()).isLessThan(30);
        assertThat(cluster.shard().statistics().lost(DropReason.ALL_IS_FULL)).isGreaterThan(50);
    }

    /** It has too much to do, and would have it again and again. */
    @Test
    void aLongCellThatALivingNodeHasNotTakenIsOwedToAntiEntropy() {
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written(Duration.ZERO, 100_000)))
                .isFalse();

        assertThat(cluster.shard().statistics().lost(DropReason.TARGET_IS_ALIVE))
                .isEqualTo(1);
        assertThat(cluster.shard().owedPartitions()).hasSize(1);
    }

    @Test
    void aNodeThatIsAliveIsGivenLittle() {
        int kept = 0;
        for (int i = 0; i < 200; i++) {
            kept += cluster.keepNow(Rings.D, Rings.key(i), cluster.written()) ? 1 : 0;
        }

        assertThat(kept).isBetween(20, 60);
        assertThat(cluster.shard().statistics().lost(DropReason.TARGET_IS_ALIVE))
                .isEqualTo(200 - kept);
    }

    @Test
    void whatIsSettledMayBeOwedAgain() {
        cluster.takeDown(Rings.D);
        Key key = Rings.key(1);
        int partition = Rings.partition(key);
        Cell old = cluster.written(HintWorld.WINDOW, 1);

        cluster.keepNow(Rings.D, key, old);
        long mark = cluster.shard().owedMark();
        cluster.keepNow(Rings.D, key, old);
        assertThat(cluster.owed).containsExactly(partition);
        cluster.shard().settled(partition, mark);
        assertThat(cluster.owed).containsExactly(partition, partition);
        assertThat(cluster.shard().owedPartitions()).containsExactly(partition);
        cluster.shard().settled(partition);

        assertThat(cluster.shard().owedPartitions()).isEmpty();
        cluster.keepNow(Rings.D, key, old);
        assertThat(cluster.owed).hasSize(3);
    }

    // ---- a bad disk

    @Test
    void aFullDiskKeepsNothingAndLosesNothing() {
        cluster.takeDown(Rings.D);
        keepMany(Rings.D, 0, 10);

        cluster.disk().fill(true);
        assertThat(cluster.keepNow(Rings.D, Rings.key(10), cluster.written())).isFalse();
        cluster.disk().fill(false);
        assertThat(cluster.keepNow(Rings.D, Rings.key(11), cluster.written())).isTrue();
        restart();
        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.D)).hasSize(11).doesNotContainKey(Rings.key(10));
        assertThat(cluster.owed).containsExactly(Rings.partition(Rings.key(10)));
    }

    @Test
    void hintsLeaveTheLastOfTheDiskToOthers() {
        cluster.takeDown(Rings.D);
        cluster.diskSeenAs = disk -> new StatedRoom(disk, cluster.disk().totalBytes() / 10);
        restart();
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isFalse();

        cluster.diskSeenAs = disk -> new StatedRoom(disk, cluster.disk().totalBytes() / 9);
        restart();
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isTrue();
    }

    @Test
    void anAppendThatFailsHalfwayKeepsNothingAndLosesNothing() {
        cluster.takeDown(Rings.D);
        cluster.diskSeenAs = disk -> new StatedRoom(disk, 1L << 30);
        restart();
        int kept = 0;
        for (int i = 0; i < 60; i++) {
            cluster.disk().fill(i % 3 == 1);
            boolean isKept = cluster.keepNow(Rings.D, Rings.key(i), cluster.written());
            assertThat(isKept).isEqualTo(i % 3 != 1);
            kept += isKept ? 1 : 0;
        }
        cluster.disk().fill(false);
        cluster.world.crash(Rings.A);
        cluster.world.start(Rings.A);
        assertThat(cluster.shard().statistics().damagedFiles()).isZero();
        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(kept).isEqualTo(40);
        assertThat(cluster.heldBy(Rings.D)).hasSizeGreaterThanOrEqualTo(40);
    }

    @Test
    void aFileThatWasBegunAndTookNoHintIsDeleted() {
        cluster.takeDown(Rings.D);
        // The header fits in.
        cluster.diskSeenAs = disk -> new LimitedDisk(disk, 1);
        restart();

        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isFalse();
        cluster.world.run(Duration.ofSeconds(1));

        assertThat(cluster.files()).isEmpty();
        assertThat(cluster.shard().statistics().diskBytes()).isZero();
    }

    @Test
    void aDamagedFileIsNoReasonNotToStart() throws IOException {
        for (int position = 0; position < 1_000; position += 37) {
            HintWorld one = new HintWorld(position);
            one.takeDown(Rings.D);
            for (int i = 0; i < 10; i++) {
                assertThat(one.keepNow(Rings.D, Rings.key(i), one.written())).isTrue();
            }
            one.world.kill(Rings.A);
            one.disk().flipBit(one.files().get(0), position, position % 8);

            one.world.start(Rings.A);
            one.world.start(Rings.D);
            one.await(() -> one.shard().statistics().held() == 0);

            assertThat(one.heldBy(Rings.D)).as("bit at " + position).hasSizeGreaterThanOrEqualTo(9);
            assertThat(one.shard().statistics().damagedFiles()).isEqualTo(1);
            assertThat(one.owed).hasSize(Rings.PARTITIONS);
        }
    }

    @Test
    void aHintThatCannotBeReadBackIsOwedAndHoldsUpNoOther() throws IOException {
        cluster.takeDown(Rings.D);
        keepMany(Rings.D, 0, 10);
        String first = cluster.files().get(0);
        cluster.disk().flipBit(first, HintFormat.HEADER_BYTES + HintFormat.RECORD_HEADER_BYTES + 5, 1);

        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.D)).hasSize(9);
        assertThat(cluster.shard().statistics().lost(DropReason.DAMAGED)).isEqualTo(1);
        assertThat(cluster.owed).hasSize(1);
    }

    // ---- rings

    @Test
    void hintsForANodeThatWasReplacedGoToAllOwners() {
        cluster.takeDown(Rings.D);
        keepMany(Rings.D, 0, 30);
        cluster.takeDown(Rings.C);

        cluster.adoptAll(Rings.WITHOUT_D);
        cluster.await(() ->
                cluster.heldBy(Rings.B).size() == 30 && cluster.heldBy(Rings.E).size() == 30);
        restart();
        cluster.world.start(Rings.C);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.C)).hasSize(30);
        assertThat(cluster.owed).isEmpty();
        assertThat(cluster.targets()).doesNotContainKey(Rings.D);
    }

    @Test
    void hintsForANodeThatWasReplacedWhileThisOneWasDownGoToAllOwners() {
        cluster.takeDown(Rings.D);
        keepMany(Rings.D, 0, 30);
        cluster.world.kill(Rings.A);
        cluster.adoptAll(Rings.WITHOUT_D);
        cluster.world.start(Rings.A);

        cluster.awaitNothingHeld();

        for (NodeId owner : List.of(Rings.B, Rings.C, Rings.E)) {
            assertThat(cluster.heldBy(owner)).hasSize(30);
        }
    }

    @Test
    void thatThereIsNoRoomForMoreDoesNotKeepHintsFromGoingToAllOwners() {
        cluster.settings = with(7, 8, new HintBounds(5_000, 5_000, 8 << 20, 1 << 20, 0.1));
        restart();
        cluster.takeDown(Rings.D);
        int kept = 0;
        while (cluster.keepNow(Rings.D, Rings.key(kept), cluster.written())) {
            kept++;
        }

        cluster.adoptAll(Rings.WITHOUT_D);
        cluster.awaitNothingHeld();

        assertThat(kept).isGreaterThan(20);
        assertThat(cluster.heldBy(Rings.E)).hasSize(kept);
    }

    @Test
    void aHintLargerThanWhatMayWaitIsKept() {
        cluster.settings = with(7, 8, new HintBounds(1 << 20, 1 << 20, 8 << 20, 1_000, 0.1));
        restart();
        cluster.takeDown(Rings.D);

        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written(Duration.ZERO, 100_000)))
                .isTrue();
        cluster.world.start(Rings.D);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.D)).containsKey(Rings.key(1));
    }

    @Test
    void hintsForANodeThatIsThereAndOwnsNothingAnyMoreGoToAllOwners() {
        cluster.takeDown(Rings.D);
        keepMany(Rings.D, 0, 10);
        cluster.world.start(Rings.D);
        cluster.rings.put(
                Rings.A,
                Rings.ring(2, List.of(Rings.A, Rings.B, Rings.C, Rings.D, Rings.E), Rings.B, Rings.C, Rings.E));
        for (NodeId id : Rings.ALL) {
            cluster.adopt(id, cluster.ringOf(Rings.A));
        }

        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.D)).isEmpty();
        assertThat(cluster.heldBy(Rings.E)).hasSize(10);
    }

    @Test
    void aNodeThatGoesByANewerRingIsAskedForItAndTheHintWaits() {
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isTrue();
        for (NodeId id : List.of(Rings.B, Rings.C, Rings.D, Rings.E)) {
            cluster.adopt(id, Rings.WITHOUT_D);
        }

        cluster.await(() -> cluster.askedForNewerRing.contains(Rings.D));
        cluster.world.run(Duration.ofSeconds(30));
        assertThat(cluster.shard().statistics().held()).isEqualTo(1);
        cluster.adopt(Rings.A, Rings.WITHOUT_D);
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.E)).containsKey(Rings.key(1));
    }

    @Test
    void aHintForAnOwnerByARingThisNodeHasYetToHearOfIsNotGivenToOthers() {
        cluster.takeDown(Rings.E);
        assertThat(cluster.keepNow(Rings.E, Rings.key(1), cluster.written())).isTrue();
        cluster.world.run(Duration.ofSeconds(30));

        cluster.adoptAll(Rings.WITHOUT_D);
        cluster.world.start(Rings.E);
        cluster.awaitNothingHeld();

        assertThat(cluster.arrived).extracting(HintWorld.Arrived::at).containsExactly(Rings.E);
    }

    @Test
    void anOwnerThatTheKeysCacheDoesNotHaveIsToldNoMoreThanTwice() {
        Failure noOwner = new Failure.StaleRing(1, Failure.Effect.NONE);
        cluster.manner(Rings.D, write -> noOwner);
        cluster.manner(Rings.C, write -> noOwner);

        assertThat(cluster.keepNow(Rings.D, Rings.key(1), cluster.written())).isTrue();
        cluster.awaitNothingHeld();

        assertThat(cluster.heldBy(Rings.B)).hasSize(1);
        assertThat(cluster.arrivedAt(Rings.C)).hasSize(1);
        assertThat(cluster.arrivedAt(Rings.D)).hasSize(1);
    }

    // ---- how fast

    @Test
    void handingOverKeepsToItsRateAndGetsFasterAsItGoesWell() {
        cluster.settings = with(handover(20_000, 80_000, Duration.ofMillis(100)));
        restart();
        cluster.takeDown(Rings.D);
        keepMany(Rings.D, 0, 300, 1_000);

        cluster.world.start(Rings.D);
        cluster.await(() -> !cluster.arrived.isEmpty());
        long begun = cluster.world.nowNanos();
        cluster.world.run(Duration.ofMillis(900));
        assertThat(cluster.arrived).hasSizeBetween(25, 60);
        cluster.awaitNothingHeld();

        double seconds = (cluster.world.nowNanos() - begun) / 1e9;
        assertThat(seconds).isBetween(3.75, 8.0);
    }

    @Test
    void thePageTellsOfEachNode() {
        cluster.takeDown(Rings.D);
        Cell oldest = cluster.written(Duration.ofSeconds(9), 10);
        assertThat(cluster.keepNow(Rings.D, Rings.key(1), oldest)).isTrue();
        keepMany(Rings.D, 2, 3);

        HintedNode away = Objects.requireNonNull(cluster.targets().get(Rings.D));

        assertThat(away.hints()).isEqualTo(4);
        assertThat(away.isAlive()).isFalse();
        assertThat(away.oldestMillis()).isEqualTo(oldest.version().wallMillis());
        assertThat(away.bytes()).isEqualTo(cluster.shard().statistics().heldBytes());
    }

    // ---- in short

    private void restart() {
        cluster.world.kill(Rings.A);
        cluster.world.start(Rings.A);
    }

    private static HintSettings with(int shard, int shards, HintBounds bounds) {
        return new HintSettings(shard, shards, HintWorld.WINDOW, 2 << 10, 20, 16 << 10, bounds, HintWorld.HANDOVER);
    }

    private static HintSettings with(HintDeliverySettings handover) {
        return new HintSettings(7, 8, HintWorld.WINDOW, 64 << 10, 20, 16 << 10, HintWorld.BOUNDS, handover);
    }

    private static HintDeliverySettings handover(long firstBytesPerSecond, long mostBytesPerSecond, Duration retry) {
        return new HintDeliverySettings(
                firstBytesPerSecond,
                5_000,
                mostBytesPerSecond,
                8,
                4 << 10,
                Duration.ofMillis(500),
                Duration.ZERO,
                retry,
                retry,
                3);
    }

    private void keepMany(NodeId target, int first, int many) {
        keepMany(target, first, many, 50);
    }

    private void keepMany(NodeId target, int first, int many, int bytes) {
        List<Said> said = new ArrayList<>();
        for (int i = first; i < first + many; i++) {
            said.add(cluster.keep(target, Rings.key(i), cluster.written(Duration.ZERO, bytes)));
        }
        cluster.await(() -> said.stream().allMatch(one -> one.isKept != null));
        assertThat(said).allMatch(one -> Objects.requireNonNull(one.isKept) && one.times == 1);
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
