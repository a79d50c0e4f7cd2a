package io.murmur.quorum.replica;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SystemCache;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.CellId;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.Accepted;
import io.murmur.peer.PeerReply.AcknowledgedCells;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.peer.PeerReply.BallotRejected;
import io.murmur.peer.PeerReply.Promised;
import io.murmur.peer.PeerReply.ReadReply;
import io.murmur.peer.PeerReply.Refused;
import io.murmur.peer.PeerReply.SettledState;
import io.murmur.peer.PeerReply.WriteReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.ShardTestBench;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.StorageFault;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a replica's handling of Paxos prepare and accept requests. */
class AcceptorTest {

    private static final Version EARLIER = version(WALL_MILLIS + 1, THIRD);
    private static final Version BALLOT = version(WALL_MILLIS + 2, SECOND);
    private static final Version LATER = version(WALL_MILLIS + 3, THIRD);

    private final ShardTestBench bench = new ShardTestBench();
    private long lastId = 256;

    private long prepare(Version ballot) {
        return prepare(ballot, null);
    }

    private long prepare(Version ballot, @Nullable Version since) {
        lastId += 256;
        bench.receive(SECOND, new PeerRequest.Prepare(lastId, 1, bench.inFiveSeconds(), KEY, ballot, since));
        return lastId;
    }

    private static Cell.Live cell(Version version) {
        return new Cell.Live(version, Cell.NEVER, TypedValue.string(ShardTestBench.bytes(version.toString())));
    }

    private PeerRequest.Accept acceptOf(Version version, @Nullable Version condition, @Nullable Version next) {
        lastId += 256;
        return new PeerRequest.Accept(
                lastId,
                1,
                bench.inFiveSeconds(),
                KEY,
                cell(version),
                List.of(new AncestryLink(version, condition)),
                next,
                null);
    }

    private long accept(Version version, @Nullable Version next) {
        bench.receive(SECOND, acceptOf(version, null, next));
        return lastId;
    }

    private long write(Cell cell) {
        lastId += 256;
        bench.receive(THIRD, new PeerRequest.Write(lastId, 1, bench.inFiveSeconds(), KEY, cell));
        return lastId;
    }

    private ReadReply read() {
        bench.receive(THIRD, new PeerRequest.Read(++lastId, 1, bench.inFiveSeconds(), KEY));
        return (ReadReply) reply();
    }

    private PeerReply reply() {
        return (PeerReply) bench.sent.get(bench.sent.size() - 1).message();
    }

    @Test
    void promiseWaitsForDurabilityAndEarlierWrites() {
        bench.storage.isSlow = true;
        write(cell(EARLIER));

        long id = prepare(BALLOT);

        assertThat(bench.sent).isEmpty();
        bench.storage.catchUp();
        assertThat(bench.storage.promises).singleElement().matches(bound -> bound >= BALLOT.timestamp());
        assertThat(reply()).isEqualTo(new Promised(id, 1, cell(EARLIER), true, List.of()));
    }

    @Test
    void raisesPromiseBoundAheadOfTheBallots() {
        prepare(BALLOT);
        for (int millis = 1; millis < 300; millis++) {
            assertThat(bench.storage.promises.getLast())
                    .isGreaterThan(BALLOT.later(millis).timestamp());
            prepare(BALLOT.later(millis));
        }
        assertThat(bench.storage.promises).hasSize(5);
    }

    @Test
    void failedRaiseDoesNotCoverLaterBallots() {
        bench.storage.fault = Storage.StorageFault.DISK_FULL;
        prepare(BALLOT);
        bench.storage.fault = null;

        prepare(LATER);

        assertThat(bench.storage.promises).hasSize(2);
    }

    private PeerRequest.Accept conditional(Version ballot, Cell condition, PeerReply.AppliedOperation... operations) {
        lastId += 256;
        List<AncestryLink> links = List.of(new AncestryLink(ballot, condition.version(), List.of(operations)));
        return new PeerRequest.Accept(
                lastId, 1, bench.inFiveSeconds(), KEY, cell(ballot), links, null, Digest.of(condition));
    }

    @Test
    void acceptsConditionallyIfItsCellIsOlder() {
        write(cell(EARLIER));
        bench.receive(SECOND, conditional(LATER, cell(BALLOT)));
        assertThat(reply()).isEqualTo(new Accepted(lastId, 1));
    }

    @Test
    void rejectsConditionalAcceptIfItsCellIsNewerOrDiffers() {
        write(cell(BALLOT));
        bench.receive(SECOND, conditional(LATER, cell(EARLIER)));
        assertThat(reply()).isEqualTo(new BallotRejected(lastId, 1, BALLOT));

        bench.receive(SECOND, conditional(LATER.later(1), new Cell.Tombstone(BALLOT)));
        assertThat(reply()).isEqualTo(new BallotRejected(lastId, 1, BALLOT));
    }

    @Test
    void neverRejectsDuplicateOfConditionalAccept() {
        PeerRequest.Accept accept = conditional(BALLOT, cell(EARLIER));
        bench.receive(SECOND, accept);
        bench.receive(SECOND, accept);
        assertThat(reply()).isEqualTo(new Accepted(lastId, 1));
    }

    @Test
    void rejectsConditionalAcceptThatIsPreemptedDuringItsRead() {
        bench.storage.isSlow = true;
        PeerRequest.Accept accept = conditional(BALLOT, cell(EARLIER));
        bench.receive(SECOND, accept);
        prepare(LATER);

        bench.storage.catchUp();

        assertThat(bench.lastTo(SECOND, BallotRejected.class).isBelow(accept.cell()))
                .as("needs a hint, because the later ballot may write nothing")
                .isTrue();
        assertThat(bench.storage.writes).isZero();
    }

    /** A repair has delivered the cell, or the ancestry that recorded its acceptance has been discarded. */
    @Test
    void acceptsConditionallyIfItAlreadyHasTheProposedCell() {
        write(cell(BALLOT));
        bench.receive(SECOND, conditional(BALLOT, cell(EARLIER)));
        assertThat(reply()).isEqualTo(new Accepted(lastId, 1));
    }

    @Test
    void rejectsAcceptWhoseAncestryDoesNotStartWithItsCell() {
        for (List<AncestryLink> links :
                List.of(List.of(new AncestryLink(BALLOT.later(3_600_000), null)), List.<AncestryLink>of())) {
            bench.receive(
                    SECOND,
                    new PeerRequest.Accept(1, 1, bench.inFiveSeconds(), KEY, cell(BALLOT), links, null, Digest.ABSENT));
            assertThat(reply())
                    .isInstanceOfSatisfying(
                            PeerReply.Refused.class,
                            refused -> assertThat(refused.failure()).isInstanceOf(Failure.BadRequest.class));
        }

        prepare(LATER);
        assertThat(reply()).isInstanceOf(Promised.class);
    }

    @Test
    void rejectsBallotBelowPromise() {
        prepare(BALLOT);

        assertThat(prepare(EARLIER)).isEqualTo(reply().id());
        assertThat(reply()).isEqualTo(new BallotRejected(lastId, 1, BALLOT));
        accept(EARLIER, null);
        assertThat(reply()).isEqualTo(new BallotRejected(lastId, 1, BALLOT));

        assertThat(bench.storage.held).isEmpty();
        assertThat(bench.storage.promises).hasSize(1);
    }

    @Test
    void promisesBallotToOneRequestIdempotently() {
        PeerRequest.Prepare prepare = new PeerRequest.Prepare(256, 1, bench.inFiveSeconds(), KEY, BALLOT, null);
        bench.receive(SECOND, prepare);
        bench.receive(SECOND, prepare);

        assertThat(bench.sent)
                .extracting(ShardTestBench.Sent::message)
                .containsOnly(new Promised(256, 1, null, true, List.of()));
        prepare(BALLOT);
        assertThat(reply()).isEqualTo(new BallotRejected(lastId, 1, BALLOT));
    }

    @Test
    void writeBelowPromiseIsStoredButUnsettled() {
        prepare(BALLOT);

        long id = write(cell(EARLIER));

        assertThat(reply()).isEqualTo(new BallotRejected(id, 1, BALLOT));
        assertThat(bench.storage.held).containsEntry(KEY, cell(EARLIER));
        assertThat(read().settledState()).isEqualTo(SettledState.UNSETTLED);
        prepare(LATER);
        assertThat(reply()).isEqualTo(new Promised(lastId, 1, cell(EARLIER), false, List.of()));
    }

    @Test
    void writeAbovePromiseIsAcknowledgedAndSettled() {
        prepare(BALLOT);

        long id = write(cell(LATER));

        assertThat(reply()).isEqualTo(new WriteReply(id, 1, null));
        assertThat(read().settledState()).isEqualTo(SettledState.SETTLED);
        accept(BALLOT, null);
        assertThat(reply()).isEqualTo(new BallotRejected(lastId, 1, LATER));
    }

    @Test
    void acceptedCellIsSettled() {
        prepare(BALLOT);
        write(cell(EARLIER));

        assertThat(accept(BALLOT, null)).isEqualTo(reply().id());

        assertThat(reply()).isEqualTo(new Accepted(lastId, 1));
        assertThat(read()).isEqualTo(new ReadReply(lastId, 1, cell(BALLOT), SettledState.SETTLED));
    }

    @Test
    void writeBelowRetiredPromiseIsPreempted() {
        prepare(BALLOT);
        accept(BALLOT, null);
        write(cell(LATER));

        long late = write(cell(EARLIER));
        assertThat(reply()).isEqualTo(new BallotRejected(late, 1, LATER));
        late = write(cell(BALLOT));
        assertThat(reply()).as("a write at the retired ballot's version").isEqualTo(new BallotRejected(late, 1, LATER));
    }

    @Test
    void writeAboveRetiredPromiseIsOnlySuperseded() {
        prepare(EARLIER);
        accept(EARLIER, null);
        write(cell(LATER));

        long late = write(cell(BALLOT));

        assertThat(reply()).isEqualTo(new WriteReply(late, 1, LATER));
    }

    @Test
    void acceptPromisesNextBallot() {
        prepare(EARLIER);
        PeerRequest.Accept accept = acceptOf(EARLIER, null, LATER);
        bench.receive(SECOND, accept);
        assertThat(reply()).isEqualTo(new Accepted(accept.id(), 1));
        assertThat(bench.storage.promises).anyMatch(bound -> bound >= LATER.timestamp());

        bench.receive(SECOND, accept);
        assertThat(reply()).as("reply to the duplicate").isEqualTo(new Accepted(accept.id(), 1));
        prepare(BALLOT);
        assertThat(reply()).isEqualTo(new BallotRejected(lastId, 1, LATER));
        assertThat(read().settledState()).isEqualTo(SettledState.SETTLED);
        accept(LATER, null);
        assertThat(reply()).isEqualTo(new Accepted(lastId, 1));
    }

    @Test
    void acceptWaitsForDurabilityOfNextBallot() {
        bench.storage.isSlow = true;
        accept(EARLIER, LATER);
        assertThat(bench.sent).isEmpty();

        bench.storage.fault = StorageFault.DISK_FULL;
        bench.storage.catchUp();

        assertThat(reply()).isInstanceOf(Refused.class);
        assertThat(((Refused) reply()).failure().effect()).isEqualTo(Failure.Effect.UNKNOWN);
    }

    @Test
    void neverRejectsDuplicateOfAcceptedRequest() {
        bench.storage.isSlow = true;
        PeerRequest.Accept accept = acceptOf(EARLIER, null, null);
        bench.receive(SECOND, accept);
        prepare(BALLOT);

        bench.receive(SECOND, accept);
        assertThat(bench.sent).isEmpty();
        bench.storage.catchUp();
        assertThat(bench.sent.get(0).message()).isEqualTo(new Accepted(accept.id(), 1));

        write(cell(LATER));
        bench.storage.catchUp();
        int answers = bench.sent.size();
        bench.receive(SECOND, accept);
        bench.storage.catchUp();
        assertThat(bench.sent).hasSize(answers);
    }

    @Test
    void sendsNoReplyIfNewerCellMayDeriveFromProposal() {
        bench.storage.isLate = true;
        accept(BALLOT, null);
        assertThat(reply()).isEqualTo(new Accepted(lastId, 1));
        int answers = bench.sent.size();

        accept(EARLIER, null);

        assertThat(bench.sent).hasSize(answers);
    }

    private @Nullable AcknowledgedCells acknowledgedSince(Version since) {
        prepare(version(WALL_MILLIS + 9, SECOND), since);
        return ((Promised) reply()).history().acknowledged();
    }

    @Test
    void promiseReportsSettledCellsButNotPreemptedOnes() {
        accept(EARLIER, LATER);
        write(cell(BALLOT));

        assertThat(acknowledgedSince(EARLIER))
                .isEqualTo(new AcknowledgedCells(List.of(CellId.of(EARLIER)), List.of(), List.of()));
    }

    @Test
    void promiseReportsAcknowledgedRepairThatMetNewerCell() {
        write(cell(LATER));
        write(cell(BALLOT));

        assertThat(acknowledgedSince(EARLIER))
                .isEqualTo(new AcknowledgedCells(List.of(CellId.of(LATER)), List.of(CellId.of(BALLOT)), List.of()));
    }

    @Test
    void promiseReportsProposalThatMayHaveBeenVisible() {
        write(cell(LATER));
        accept(EARLIER, null);
        bench.storage.isLate = true;
        accept(BALLOT, null);

        assertThat(acknowledgedSince(EARLIER))
                .isEqualTo(new AcknowledgedCells(List.of(CellId.of(LATER)), List.of(CellId.of(BALLOT)), List.of()));
    }

    @Test
    void promiseOmitsRepairThatArrivesWhileItReadsTheKey() {
        prepare(BALLOT);
        bench.storage.isSlow = true;
        prepare(LATER, EARLIER);
        write(cell(EARLIER));

        bench.storage.catchUp();

        assertThat(reply()).isInstanceOf(BallotRejected.class);
        assertThat(((Promised) bench.sent.get(1).message()).history().acknowledged())
                .isEqualTo(new AcknowledgedCells(List.of(), List.of(), List.of()));
    }

    @Test
    void promiseReturnsRequestedAncestry() {
        bench.receive(SECOND, acceptOf(EARLIER, null, null));
        bench.receive(SECOND, acceptOf(BALLOT, EARLIER, null));

        prepare(LATER, EARLIER);

        assertThat(((Promised) reply()).links()).containsExactly(new AncestryLink(BALLOT, EARLIER));
    }

    @Test
    void rejectsBallotWithStaleRingOrClockDrift() {
        bench.receive(SECOND, new PeerRequest.Prepare(256, 0, bench.inFiveSeconds(), KEY, BALLOT, null));
        assertThat(((Refused) reply()).failure()).isInstanceOf(Failure.StaleRing.class);

        prepare(version(WALL_MILLIS + 10_000, SECOND));
        assertThat(((Refused) reply()).failure()).isInstanceOf(Failure.ClockDrift.class);
        accept(BALLOT, version(WALL_MILLIS + 10_000, SECOND));
        assertThat(((Refused) reply()).failure()).isInstanceOf(Failure.ClockDrift.class);

        assertThat(bench.storage.promises).isEmpty();
        assertThat(bench.storage.held).isEmpty();
    }

    @Test
    void floorCoversForgottenPromises() {
        bench.shard.promises().raiseFloor(0, KEY.slot(), BALLOT.timestamp(), kept -> {});
        // This tombstone may stand for a range tombstone, which has no flag.
        Cell cleared = new Cell.Tombstone(EARLIER);
        bench.storage.held.put(KEY, cleared);

        assertThat(bench.storage.promises).containsExactly(BALLOT.timestamp());
        assertThat(bench.shard.promises().timestamp()).isEqualTo(BALLOT.timestamp());
        assertThat(read().settledState()).isEqualTo(SettledState.FORGOTTEN);
        prepare(BALLOT);
        assertThat(reply()).isInstanceOf(BallotRejected.class);
        write(live(WALL_MILLIS, "old"));
        assertThat(reply()).isInstanceOf(BallotRejected.class);
        prepare(LATER);
        assertThat(reply()).isEqualTo(new Promised(lastId, 1, cleared, false, List.of()));
        accept(LATER, null);
        assertThat(read().settledState()).isEqualTo(SettledState.SETTLED);
    }

    @Test
    void onlyCellsThatArriveBelowTheFloorAreUnsettled() {
        write(cell(EARLIER));
        bench.shard.promises().raiseFloor(0, KEY.slot(), LATER.timestamp(), kept -> {});

        write(cell(EARLIER));
        assertThat(read().settledState()).isEqualTo(SettledState.SETTLED);
        write(cell(BALLOT));
        assertThat(read().settledState()).isEqualTo(SettledState.UNSETTLED);
    }

    @Test
    void tombstoneBelowTheFloorMayStandForUnsettledClear() {
        bench.shard.promises().raiseFloor(0, KEY.slot(), LATER.timestamp(), kept -> {});

        evictByAge();

        assertThat(read().settledState()).isEqualTo(SettledState.FORGOTTEN);
    }

    @Test
    void flagsNoPages() {
        PaxosPromises promises = bench.shard.promises();
        promises.raiseFloor(0, KEY.slot(), BALLOT.timestamp(), kept -> {});
        Key page = Key.inSlot(SystemCache.of(KEY.cache()), KeyKind.ENTRY, KEY.slot(), "p".repeat(32));

        assertThat(promises.beforeWrite(KEY, cell(EARLIER)).isUnsettled()).isTrue();
        assertThat(promises.beforeWrite(page, cell(EARLIER)).isUnsettled()).isFalse();
    }

    @Test
    void newOwnersInheritFenceButOtherCellsStaySettled() {
        bench.shard.promises().fence(KEY.cache(), BALLOT.timestamp(), kept -> {});
        bench.storage.held.put(KEY, cell(EARLIER));

        assertThat(bench.shard.promises().timestamp()).isEqualTo(BALLOT.timestamp());
        assertThat(read().settledState()).isEqualTo(SettledState.SETTLED);
    }

    @Test
    void directWriteBelowPromiseIsUnsettled() {
        prepare(BALLOT);

        bench.storage.held.put(KEY, bench.shard.promises().beforeWrite(KEY, cell(EARLIER)));

        assertThat(read().settledState()).isEqualTo(SettledState.UNSETTLED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void copyOfStreamIsSettledOnlyAboveEvictionFence(boolean isFenced) {
        PaxosPromises promises = bench.shard.promises();
        Cell stream = new Cell.Live(BALLOT, Cell.NEVER, new TypedValue(TypedValue.Kind.STREAM, new byte[1]));
        promises.fence(KEY.cache(), (isFenced ? BALLOT : EARLIER).timestamp(), kept -> {});

        Cell copy = promises.beforeWrite(KEY, stream);
        promises.afterWrite(KEY, copy, new Storage.WriteOutcome.Stored(copy));
        prepare(LATER, EARLIER);

        CellId id = CellId.of(BALLOT);
        assertThat(((Promised) reply()).history().acknowledged())
                .isEqualTo(new PeerReply.AcknowledgedCells(
                        isFenced ? List.of() : List.of(id), isFenced ? List.of(id) : List.of(), List.of()));
    }

    /**
     * Writes an evicting range tombstone and, like real storage, shows the key as a tombstone with the range
     * tombstone's version.
     */
    private void evictByAge() {
        Cell rangeTombstone = RangeTombstone.evicting(EARLIER.timestamp());
        bench.receive(
                THIRD,
                new PeerRequest.Write(
                        ++lastId,
                        1,
                        bench.inFiveSeconds(),
                        RangeTombstone.key(KEY.cache(), KEY.slot(), KEY.slot()),
                        rangeTombstone));
        bench.storage.held.put(KEY, new Cell.Tombstone(rangeTombstone.version()));
    }

    /** Otherwise a client could see the key as absent, and later see a value derived from the evicted one. */
    @Test
    void evictionAfterPromiseIsUnsettled() {
        write(cell(EARLIER));
        prepare(BALLOT);

        evictByAge();

        assertThat(read().settledState()).isEqualTo(PeerReply.SettledState.UNSETTLED);
        prepare(LATER);
        assertThat(((Promised) reply()).settled()).isFalse();
    }

    @Test
    void evictionBeforePromiseIsSettled() {
        evictByAge();

        prepare(BALLOT);

        assertThat(((Promised) reply()).settled()).isTrue();
    }

    @Test
    void rejectsNextBallotThatWouldLowerThePromise() {
        prepare(BALLOT);

        accept(BALLOT, EARLIER);

        assertThat(reply())
                .isInstanceOfSatisfying(
                        PeerReply.Refused.class, it -> assertThat(it.failure()).isInstanceOf(Failure.BadRequest.class));
    }
}
