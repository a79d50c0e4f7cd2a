package io.murmur.quorum.paxos;

import static io.murmur.quorum.Bench.KEY;
import static io.murmur.quorum.Bench.SECOND;
import static io.murmur.quorum.Bench.THIRD;
import static io.murmur.quorum.Bench.WALL_MILLIS;
import static io.murmur.quorum.Bench.bytes;
import static io.murmur.quorum.Bench.live;
import static io.murmur.quorum.Bench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerReply.ReadReply;
import io.murmur.cluster.message.PeerReply.Standing;
import io.murmur.cluster.message.PeerRequest.Accept;
import io.murmur.cluster.message.PeerRequest.Prepare;
import io.murmur.cluster.message.PeerRequest.Read;
import io.murmur.cluster.message.PeerRequest.ReadDigest;
import io.murmur.cluster.message.PeerRequest.Write;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.Limits;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.Bench;
import io.murmur.quorum.Layouts;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a coordinator does about atomic operations; its own copy is the first of three owners. */
class ChangesTest {

    private final List<CasOutcome<String>> outcomes = new ArrayList<>();
    private Bench bench = new Bench();

    /** Adds letters behind what is there, and answers what was. */
    private void add(String letters) {
        change((current, now) ->
                new ChangeFunction.Step.Put<>(bytes(text(current) + letters), Cell.NEVER, text(current)));
    }

    private void look() {
        change((current, now) -> new ChangeFunction.Step.Keep<>(text(current)));
    }

    private void change(ChangeFunction<String> change) {
        bench.shard.change(KEY, bench.inFiveSeconds(), change, outcomes::add);
    }

    private static String text(Cell.@Nullable Live cell) {
        return cell == null ? "" : new String(cell.value(), StandardCharsets.UTF_8);
    }

    private Prepare prepare(NodeId owner) {
        return bench.lastTo(owner, Prepare.class);
    }

    private Accept accept(NodeId owner) {
        return bench.lastTo(owner, Accept.class);
    }

    private void promise(NodeId owner, @Nullable Cell held) {
        bench.receive(owner, new PeerReply.Promised(prepare(owner).id(), 1, held, true, List.of()));
    }

    private void accepts(NodeId owner) {
        bench.receive(owner, new PeerReply.Accepted(accept(owner).id(), 1));
    }

    private void outbid(NodeId owner, long id, Version version) {
        bench.receive(owner, new PeerReply.BallotRejected(id, 1, version));
    }

    private CasOutcome.Done<String> done(int place) {
        assertThat(outcomes.get(place)).isInstanceOf(CasOutcome.Done.class);
        return (CasOutcome.Done<String>) outcomes.get(place);
    }

    private Failure failure() {
        assertThat(outcomes).hasSize(1);
        return ((CasOutcome.Failed<String>) outcomes.get(0)).failure();
    }

    /** Redis' clients do not wait for a deletion, and read over another connection. */
    @Test
    void aReadWaitsForOperationsThatCameBeforeIt() {
        add("x");
        bench.get(Level.ONE);
        promise(SECOND, null);
        assertThat(bench.replies).isEmpty();

        accepts(SECOND);

        assertThat(bench.value()).isEqualTo("x");
    }

    @Test
    void aReadDoesNotWaitForeverForAnOperation() {
        bench.storage.held.put(KEY, live(WALL_MILLIS - 9, "old"));
        add("x");
        bench.get(Level.ONE);

        bench.pass(Duration.ofMillis(400));

        assertThat(bench.value()).isEqualTo("old");
        assertThat(outcomes).isEmpty();
        promise(SECOND, null);
        accepts(SECOND);
        assertThat(bench.replies).hasSize(1);
    }

    @Test
    void aChangeIsMadeOfTheGreatestCellOfAMajorityAndDoneWhenAMajorityHasAcceptedIt() {
        bench.storage.held.put(KEY, live(WALL_MILLIS - 9, "a"));

        add("b");
        promise(SECOND, live(WALL_MILLIS - 5, "x"));
        assertThat(outcomes).isEmpty();
        assertThat(text((Cell.Live) accept(THIRD).cell())).isEqualTo("xb");
        accepts(SECOND);

        assertThat(done(0).answer()).isEqualTo("x");
        assertThat(done(0).version()).isEqualTo(prepare(SECOND).ballot());
        assertThat(text((Cell.Live) bench.storage.held.get(KEY))).isEqualTo("xb");
        assertThat(bench.shard.statistics().changes()).isEqualTo(1);
        assertThat(bench.shard.pendingCalls()).isZero();
    }

    @Test
    void whatOwnersHadPromisedBeforeThisNodeWasFrozenIsNotMadeUseOfBehindIt() {
        add("b");
        bench.freeze(Duration.ofSeconds(15));

        promise(SECOND, null);

        assertThat(failure().effect()).isEqualTo(Effect.NONE);
        assertThat(bench.sentTo(THIRD, Accept.class)).isEmpty();
        assertThat(bench.shard.pendingCalls()).isZero();
        bench.pass(Duration.ZERO);
        assertThat(outcomes).hasSize(1);
    }

    /** A client of Redis, which has no name for its command, and may have sent it again by way of another node. */
    private void addPatiently(String letters) {
        bench = new Bench(Layouts.ring(3), settings -> settings.withTimeouts(Duration.ofSeconds(20)));
        bench.shard.change(
                KEY,
                bench.nanos() + Duration.ofSeconds(20).toNanos(),
                (current, now) ->
                        new ChangeFunction.Step.Put<>(bytes(text(current) + letters), Cell.NEVER, text(current)),
                outcomes::add);
    }

    @Test
    void anOperationWithoutANameIsNotBegunOnceItsClientMayHaveSentItAgain() {
        addPatiently("b");
        bench.freeze(Duration.ofSeconds(2));

        promise(SECOND, null);

        assertThat(failure().effect()).isEqualTo(Effect.NONE);
        assertThat(bench.sentTo(THIRD, Accept.class)).isEmpty();
    }

    @Test
    void whatHasBecomeOfAnOperationIsToldHoweverLate() {
        addPatiently("b");
        promise(SECOND, null);
        Cell written = accept(SECOND).cell();
        bench.freeze(Duration.ofSeconds(15));
        bench.pass(Duration.ZERO);

        promise(SECOND, written);
        accepts(SECOND);

        assertThat(done(0).answer()).isEmpty();
    }

    /** Until then somebody could find it with the one owner that has it, and make something of it. */
    @Test
    void thatAnOperationWasNotDoneIsToldOnceItCannotBeDoneAnyMore() {
        addPatiently("b");
        bench.storage.held.put(KEY, live(WALL_MILLIS - 9, "a"));
        promise(SECOND, live(WALL_MILLIS - 9, "a"));
        bench.freeze(Duration.ofSeconds(15));
        bench.storage.held.put(KEY, live(WALL_MILLIS - 9, "a"));
        bench.pass(Duration.ZERO);

        promise(SECOND, live(WALL_MILLIS - 9, "a"));
        assertThat(outcomes).isEmpty();
        assertThat(text((Cell.Live) accept(THIRD).cell())).isEqualTo("a");
        accepts(SECOND);

        assertThat(failure().effect()).isEqualTo(Effect.NONE);
    }

    @Test
    void anOperationThatNobodyWaitsForAnyLongerDoesNotBegin() {
        bench.shard.change(
                KEY,
                bench.nanos(),
                (current, now) -> new ChangeFunction.Step.Put<>(bytes("b"), Cell.NEVER, ""),
                outcomes::add);

        assertThat(failure().effect()).isEqualTo(Effect.NONE);
        assertThat(bench.sent).isEmpty();
    }

    @Test
    void whoComesWhileOwnersPromiseIsNotAnsweredByWhatTheyHeldBefore() {
        Cell former = live(WALL_MILLIS - 9, "a");
        bench.storage.held.put(KEY, former);
        look();
        long asked = prepare(SECOND).id();
        Cell now = live(WALL_MILLIS - 5, "b");
        bench.storage.held.put(KEY, now);
        look();

        promise(SECOND, former);

        assertThat(outcomes).hasSize(1);
        assertThat(prepare(SECOND).id()).isNotEqualTo(asked);
        promise(SECOND, now);
        assertThat(done(1).answer()).isEqualTo("b");
    }

    @Test
    void theThirdChangeOfAKeyInARowNeedsNoFirstPhase() {
        add("a");
        promise(SECOND, null);
        assertThat(accept(SECOND).next()).isNull();
        accepts(SECOND);
        add("b");
        promise(SECOND, bench.storage.held.get(KEY));
        Version next = accept(SECOND).next();
        assertThat(next).isNotNull();
        accepts(SECOND);
        int prepares = bench.sentTo(SECOND, Prepare.class).size();

        add("c");
        assertThat(accept(SECOND).cell().version()).isEqualTo(next);
        accepts(SECOND);

        assertThat(done(2).answer()).isEqualTo("ab");
        assertThat(bench.sentTo(SECOND, Prepare.class)).hasSize(prepares);
        assertThat(bench.shard.statistics().changesInOneTrip()).isEqualTo(1);
    }

    @Test
    void whenTheNextBallotIsOutbidTheFirstPhaseIsDoneAfterAll() {
        add("a");
        promise(SECOND, null);
        accepts(SECOND);
        add("b");
        promise(SECOND, bench.storage.held.get(KEY));
        accepts(SECOND);
        Cell greater = live(WALL_MILLIS + 50, "other");

        bench.storage.held.put(KEY, greater);
        add("c");
        outbid(SECOND, accept(SECOND).id(), greater.version());
        outbid(THIRD, accept(THIRD).id(), greater.version());
        bench.pass(Duration.ofMillis(100));
        promise(SECOND, greater);
        accepts(SECOND);

        assertThat(done(2).answer()).isEqualTo("other");
    }

    @Test
    void aPlainWriteByWayOfThisNodeTakesTheNextBallotWithIt() {
        add("a");
        promise(SECOND, null);
        accepts(SECOND);
        add("b");
        promise(SECOND, bench.storage.held.get(KEY));
        accepts(SECOND);
        int accepts = bench.sentTo(SECOND, Accept.class).size();

        bench.put("x", Level.QUORUM);
        add("c");

        assertThat(bench.sentTo(SECOND, Accept.class)).hasSize(accepts);
        promise(SECOND, bench.storage.held.get(KEY));
        accepts(SECOND);
        assertThat(done(2).answer()).isEqualTo("x");
    }

    /** Owners would refuse it, and nobody could say any more what has become of the operation. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aClearTakesTheNextBallotsWithIt(boolean isByThisNode) {
        add("a");
        promise(SECOND, null);
        accepts(SECOND);
        add("b");
        promise(SECOND, bench.storage.held.get(KEY));
        accepts(SECOND);
        int accepts = bench.sentTo(SECOND, Accept.class).size();

        if (isByThisNode) {
            bench.call(new ClientRequest.Clear(9, 1, bench.inFiveSeconds(), KEY.cache(), null));
        } else {
            int firstSlot = bench.ring.firstSlot(bench.ring.partitionOf(KEY.slot()));
            Key mark = ClearMark.key(KEY.cache(), firstSlot, firstSlot + bench.ring.slotsPerPartition() - 1);
            Cell cleared = ClearMark.cell(version(WALL_MILLIS + 1, SECOND));
            bench.receive(SECOND, new Write(9, 1, bench.inFiveSeconds(), mark, cleared));
        }
        add("c");

        assertThat(bench.sentTo(SECOND, Accept.class)).hasSize(accepts);
        assertThat(bench.lastTo(SECOND, Prepare.class).key()).isEqualTo(KEY);
    }

    @Test
    void nothingIsWrittenWhenNothingChangesAndWhatIsHeldIsSettled() {
        Cell cell = live(WALL_MILLIS - 9, "a");
        bench.storage.held.put(KEY, cell);

        look();
        promise(SECOND, cell);

        assertThat(done(0)).isEqualTo(new CasOutcome.Done<>("a", cell.version(), 2));
        assertThat(bench.sentTo(SECOND, Accept.class)).isEmpty();
    }

    @Test
    void theBallotOfALookIsForTheNextChange() {
        Cell cell = live(WALL_MILLIS - 9, "a");
        bench.storage.held.put(KEY, cell);
        look();
        promise(SECOND, cell);
        Version ballot = prepare(SECOND).ballot();

        add("b");
        accepts(SECOND);

        assertThat(accept(SECOND).cell().version()).isEqualTo(ballot);
        assertThat(done(1).answer()).isEqualTo("a");
        assertThat(bench.sentTo(SECOND, Prepare.class)).hasSize(1);
    }

    @Test
    void whatAMajorityDoesNotHoldIsAcceptedAnewBeforeItIsAnswered() {
        look();
        promise(SECOND, live(WALL_MILLIS - 9, "a"));
        assertThat(outcomes).isEmpty();
        accepts(SECOND);

        assertThat(done(0).answer()).isEqualTo("a");
        assertThat(text((Cell.Live) accept(SECOND).cell())).isEqualTo("a");
    }

    @Test
    void aValueThatHasExpiredAMomentAgoIsBuriedBeforeItIsToldToBeGone() {
        Cell expired = new Cell.Live(version(WALL_MILLIS - 100, SECOND), WALL_MILLIS - 10, bytes("a"));
        bench.storage.held.put(KEY, expired);

        look();
        promise(SECOND, expired);
        assertThat(accept(SECOND).cell()).isInstanceOf(Cell.Tombstone.class);
        accepts(SECOND);

        assertThat(done(0).answer()).isEmpty();
    }

    @Test
    void aValueThatHasExpiredLongAgoIsGone() {
        Cell expired = new Cell.Live(version(WALL_MILLIS - 9_000, SECOND), WALL_MILLIS - 8_000, bytes("a"));
        bench.storage.held.put(KEY, expired);

        look();
        promise(SECOND, expired);

        assertThat(done(0).answer()).isEmpty();
        assertThat(bench.sentTo(SECOND, Accept.class)).isEmpty();
    }

    @Test
    void aRemovalLeavesATombstone() {
        bench.storage.held.put(KEY, live(WALL_MILLIS - 9, "a"));

        change((current, now) -> new ChangeFunction.Step.Remove<>(text(current)));
        promise(SECOND, null);
        accepts(SECOND);

        assertThat(done(0).answer()).isEqualTo("a");
        assertThat(bench.storage.held.get(KEY)).isInstanceOf(Cell.Tombstone.class);
    }

    @Test
    void thoseThatWaitForAKeyAreDoneTogetherEachAfterTheOther() {
        add("a");
        add("b");
        look();
        promise(SECOND, null);
        accepts(SECOND);

        assertThat(outcomes).hasSize(3);
        assertThat(List.of(done(0).answer(), done(1).answer(), done(2).answer()))
                .containsExactly("", "a", "ab");
        assertThat(bench.sentTo(SECOND, Accept.class)).hasSize(1);
        assertThat(bench.shard.statistics().changesCombined()).isEqualTo(2);
    }

    @Test
    void moreThanMayWaitAreRefused() {
        for (int i = 0; i <= CasQueue.MOST; i++) {
            look();
        }

        assertThat(failure()).isInstanceOf(Failure.Overloaded.class);
    }

    @Test
    void whoeverIsOutbidTriesAgainAboveThat() {
        Version greater = version(WALL_MILLIS + 60, THIRD);
        add("a");
        outbid(SECOND, prepare(SECOND).id(), greater);
        outbid(THIRD, prepare(THIRD).id(), greater);
        bench.pass(Duration.ofMillis(2));

        assertThat(prepare(SECOND).ballot()).isGreaterThan(greater);
        promise(SECOND, null);
        accepts(SECOND);
        assertThat(done(0).answer()).isEmpty();
        assertThat(bench.shard.statistics().changeConflicts()).isEqualTo(1);
    }

    @Test
    void whatNobodyHasAcceptedHasHadNoEffect() {
        add("a");
        bench.pass(Duration.ofSeconds(2));

        assertThat(failure()).isEqualTo(new Failure.Timeout(1, 2, Effect.NONE));
        assertThat(bench.timersWaiting()).isZero();
        assertThat(bench.calls.size()).isZero();
    }

    @Test
    void ofWhatSomeMayHaveAcceptedItIsUnknown() {
        add("a");
        promise(SECOND, null);
        bench.pass(Duration.ofSeconds(2));

        assertThat(failure().effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(bench.shard.statistics().changesUnknown()).isEqualTo(1);
    }

    @Test
    void anOperationWhoseOwnCellIsFoundIsNotDoneTwice() {
        add("a");
        promise(SECOND, null);
        Cell own = accept(SECOND).cell();
        bench.pass(Duration.ofMillis(300));
        promise(SECOND, own);
        accepts(SECOND);

        assertThat(done(0).answer()).isEmpty();
        assertThat(text((Cell.Live) accept(SECOND).cell())).isEqualTo("a");
    }

    @Test
    void anOwnerThatIsAwayIsLeftAHint() {
        bench.dead.add(THIRD);

        add("a");
        promise(SECOND, null);
        accepts(SECOND);

        assertThat(bench.hints.owners()).containsExactly(THIRD);
        assertThat(bench.hints.valuesFor(THIRD)).containsExactly("a");
    }

    @Test
    void withoutAMajorityItIsUnavailable() {
        bench.dead.addAll(List.of(SECOND, THIRD));

        add("a");
        bench.passAnAbsence();

        assertThat(failure()).isEqualTo(new Failure.Unavailable(1, 2));
    }

    @Test
    void aValueThatIsTooLargeIsABadRequest() {
        bench = new Bench(Layouts.ring(3), settings -> Bench.withBounds(settings, new Limits(100, 3, 3), 100, 1_000));
        add("abcd");
        promise(SECOND, null);

        assertThat(failure()).isInstanceOf(Failure.BadRequest.class);
        assertThat(bench.shard.pendingCalls()).isZero();
        assertThat(bench.sentTo(SECOND, Accept.class)).isEmpty();
    }

    @Test
    void anOperationWhoseCallerFailsLeavesTheOthersAlone() {
        add("a");
        ChangeFunction<String> keep = (current, now) -> new ChangeFunction.Step.Keep<>(text(current));
        bench.shard.change(KEY, bench.inFiveSeconds(), keep, outcome -> {
            throw new IllegalStateException("a caller's own");
        });
        look();
        promise(SECOND, null);
        accepts(SECOND);
        promise(SECOND, bench.storage.held.get(KEY));

        assertThat(done(1).answer()).isEqualTo("a");
        look();
        promise(SECOND, bench.storage.held.get(KEY));
        assertThat(done(2).answer()).isEqualTo("a");
    }

    /** The own copy refuses for good; the second owner refuses as well, but turns out to hold the cell. */
    private void isInDoubt(Consumer<Accept> refusal) {
        bench.dead.add(THIRD);
        Version others = version(WALL_MILLIS + 2, THIRD);
        add("a");
        bench.receive(THIRD, new Prepare(7, 1, bench.inFiveSeconds(), KEY, others, null));
        promise(SECOND, null);
        Cell first = accept(SECOND).cell();
        assertThat(bench.storage.held).isEmpty();
        refusal.accept(accept(SECOND));

        bench.pass(Duration.ofMillis(100));
        promise(SECOND, first);
        accepts(SECOND);

        assertThat(done(0).answer()).isEmpty();
        assertThat(text((Cell.Live) bench.storage.held.get(KEY))).isEqualTo("a");
    }

    @Test
    void whatAFloorRefusesMayHaveBeenAcceptedBeforeTheRestart() {
        isInDoubt(accept ->
                outbid(SECOND, accept.id(), new Version(accept.cell().version().timestamp(), NodeId.GREATEST)));
    }

    @Test
    void whatAnotherRingRefusesMayHaveBeenAcceptedByTheFormer() {
        isInDoubt(accept -> bench.refuse(SECOND, accept, new Failure.StaleRing(1, Effect.NONE)));
    }

    // ---- the level SERIAL

    private void answerRead(Cell cell, Standing standing) {
        bench.storage.held.put(KEY, cell);
        bench.get(Level.SERIAL);
        List<Read> reads = bench.sentTo(SECOND, Read.class);
        if (reads.isEmpty()) {
            bench.receive(
                    SECOND,
                    new PeerReply.DigestReply(
                            bench.lastTo(SECOND, ReadDigest.class).id(), 1, Digest.of(cell), standing));
        } else {
            bench.receive(SECOND, new ReadReply(reads.get(0).id(), 1, cell, standing));
        }
    }

    @Test
    void aSerialReadOfWhatIsSettledIsARead() {
        answerRead(live(WALL_MILLIS - 9, "a"), Standing.SETTLED);

        assertThat(bench.value()).isEqualTo("a");
        assertThat(bench.sentTo(SECOND, Prepare.class)).isEmpty();
    }

    @Test
    void aSerialReadOfWhatAnOperationMayMissIsAnOperation() {
        Cell cell = live(WALL_MILLIS - 9, "a");
        answerRead(cell, Standing.FORGOTTEN);
        assertThat(bench.replies).isEmpty();

        bench.receive(SECOND, new PeerReply.Promised(prepare(SECOND).id(), 1, cell, false, List.of()));
        accepts(SECOND);

        assertThat(bench.value()).isEqualTo("a");
        assertThat(bench.result(Value.class).seen()).isEqualTo(prepare(SECOND).ballot());
    }

    /** The second of the three owners holds nothing of what the own copy has. */
    private void readWhatOneOwnerHolds(Cell cell) {
        bench.storage.held.put(KEY, cell);
        bench.get(Level.QUORUM);
        bench.answer(SECOND, null);
    }

    @Test
    void anOwnerWhoseCellAnOperationMayMissDoesNotCountTowardsARepair() {
        bench.receive(THIRD, new Prepare(7, 1, bench.inFiveSeconds(), KEY, version(WALL_MILLIS + 2, THIRD), null));
        Cell cell = live(WALL_MILLIS + 1, "a");
        bench.receive(THIRD, new Write(8, 1, bench.inFiveSeconds(), KEY, cell));

        readWhatOneOwnerHolds(cell);
        assertThat(bench.sentTo(SECOND, Write.class)).isEmpty();
        bench.pass(Duration.ofMillis(10));
        promise(SECOND, null);
        accepts(SECOND);

        assertThat(bench.value()).isEqualTo("a");
    }

    @Test
    void aRepairThatComesAfterABallotIsAnOperation() {
        Cell greater = live(WALL_MILLIS - 1, "b");
        readWhatOneOwnerHolds(live(WALL_MILLIS - 9, "a"));

        outbid(SECOND, bench.lastTo(SECOND, Write.class).id(), greater.version());
        assertThat(bench.replies).isEmpty();
        promise(SECOND, greater);
        accepts(SECOND);

        assertThat(bench.value()).isEqualTo("b");
    }

    @Test
    void aSerialPutIsAnOperation() {
        bench.put("a", Level.SERIAL);
        promise(SECOND, null);
        accepts(SECOND);

        assertThat(bench.result(Written.class).required()).isEqualTo(2);
        assertThat(text((Cell.Live) bench.storage.held.get(KEY))).isEqualTo("a");
    }

    @Test
    void aSerialDeletionOfNothingIsDone() {
        bench.call(new ClientRequest.Delete(7, 1, bench.inFiveSeconds(), KEY, Level.SERIAL));
        promise(SECOND, null);

        assertThat(bench.result(Written.class).required()).isEqualTo(2);
        assertThat(bench.storage.held).isEmpty();
    }
}
