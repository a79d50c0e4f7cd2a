package io.murmur.quorum.replica;

import static io.murmur.quorum.Bench.KEY;
import static io.murmur.quorum.Bench.SECOND;
import static io.murmur.quorum.Bench.THIRD;
import static io.murmur.quorum.Bench.WALL_MILLIS;
import static io.murmur.quorum.Bench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerReply.Done;
import io.murmur.cluster.message.PeerReply.History;
import io.murmur.cluster.message.PeerReply.Link;
import io.murmur.cluster.message.PeerReply.NotApplied;
import io.murmur.cluster.message.PeerReply.Promised;
import io.murmur.cluster.message.PeerReply.Recalled;
import io.murmur.cluster.message.PeerReply.WriteReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.PeerRequest.Accept;
import io.murmur.cluster.message.PeerRequest.Prepare;
import io.murmur.cluster.message.PeerRequest.Write;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.Version;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply.Changed;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Origin;
import io.murmur.quorum.Bench;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A write or an operation that a client sends again takes effect once: as an owner, and as a coordinator. */
class SentTwiceTest {

    /** So long after the start that a node remembers all that may matter. */
    private static final long NOW = WALL_MILLIS + 2_000;

    private final Bench bench = new Bench();
    private long lastId = 256;

    SentTwiceTest() {
        bench.pass(Duration.ofSeconds(2));
    }

    private static Cell.Live cell(Version version) {
        return new Cell.Live(version, Cell.NEVER, Bench.bytes(version.toString()));
    }

    private Origin origin(Version version, boolean again) {
        return new Origin(version, bench.nanos(), again);
    }

    private PeerReply write(Cell cell, @Nullable Origin origin) {
        lastId += 256;
        bench.receive(SECOND, new Write(lastId, 1, bench.inFiveSeconds(), KEY, cell, origin));
        return (PeerReply) bench.sent.get(bench.sent.size() - 1).message();
    }

    // Owners.

    @Test
    void aWriteThatWasHeldIsHeldStillThoughItHasBeenOverwritten() {
        Version first = version(NOW, SECOND);
        Version second = version(NOW + 1, THIRD);
        write(cell(first), origin(first, false));
        write(cell(second), origin(second, false));

        assertThat(write(cell(first), origin(first, true))).isEqualTo(new WriteReply(lastId, 1, null));
        assertThat(bench.storage.held.get(KEY)).isEqualTo(cell(second));
    }

    @Test
    void aWriteThatHadLostHasLostStill() {
        Version greater = version(NOW + 1, THIRD);
        Version lesser = version(NOW, SECOND);
        write(cell(greater), origin(greater, false));
        bench.pass(Duration.ofMillis(5));

        assertThat(write(cell(lesser), origin(lesser, false))).isEqualTo(new WriteReply(lastId, 1, greater));
        assertThat(write(cell(lesser), origin(lesser, true))).isEqualTo(new WriteReply(lastId, 1, greater));
    }

    @Test
    void twoWritesOfOneVersionAreNotTakenForOne() {
        Version same = version(NOW, SECOND);
        Cell.Live greater = new Cell.Live(same, Cell.NEVER, Bench.bytes("b"));
        Cell.Live lesser = new Cell.Live(same, Cell.NEVER, Bench.bytes("a"));
        write(greater, origin(same, true));
        bench.pass(Duration.ofMillis(5));

        assertThat(write(lesser, origin(same, false))).isEqualTo(new WriteReply(lastId, 1, same));
    }

    @Test
    void aWriteThatBeganBeforeTheGreaterOneCameMayHaveBeenOverwrittenAtOnce() {
        Version lesser = version(NOW, SECOND);
        Version greater = version(NOW + 1, THIRD);
        Origin early = origin(lesser, true);
        bench.pass(Duration.ofMillis(5));
        write(cell(greater), origin(greater, false));

        assertThat(write(cell(lesser), early)).isEqualTo(new WriteReply(lastId, 1, null));
    }

    /** It has been on its way for longer than the second, and does not know of that one: {@code ./murmur simulate 109 109}. */
    @Test
    void theFirstAttemptThatComesAfterTheSecondIsTheSameWrite() {
        Version write = version(NOW, SECOND);
        Version greater = version(NOW + 1, THIRD);
        write(cell(write), origin(write, true));
        write(cell(greater), origin(greater, false));
        bench.pass(Duration.ofMillis(5));

        assertThat(write(cell(write), origin(write, false))).isEqualTo(new WriteReply(lastId, 1, null));

        Version overtaken = new Version(write.timestamp() + 1, SECOND);
        Origin early = new Origin(overtaken, bench.nanos() - 10_000_000, true);
        write(cell(overtaken), early);

        assertThat(write(cell(overtaken), origin(overtaken, false))).isEqualTo(new WriteReply(lastId, 1, null));
    }

    @Test
    void butNotByAnOperationThatWasMadeOfWhatWasThereBefore() {
        Version lesser = version(NOW, SECOND);
        Version ballot = version(NOW + 1, THIRD);
        Origin early = origin(lesser, true);
        bench.pass(Duration.ofMillis(5));
        bench.receive(
                THIRD,
                new Accept(7, 1, bench.inFiveSeconds(), KEY, cell(ballot), List.of(new Link(ballot, null)), null));

        assertThat(write(cell(lesser), early)).isEqualTo(new WriteReply(lastId, 1, ballot));
    }

    @Test
    void aWriteThatWasStampedAnewIsKnownByItsFirstVersion() {
        Version first = version(NOW, SECOND);
        Version anew = version(NOW + 2, THIRD);
        write(cell(anew), origin(first, false));

        assertThat(write(cell(first), origin(first, true))).isEqualTo(new Recalled(lastId, 1, anew));
    }

    @Test
    void whoHasJustStartedDoesNotKnowWhatItHeldBefore() {
        Bench young = new Bench();
        Version greater = version(WALL_MILLIS + 1, THIRD);
        Version lesser = version(WALL_MILLIS, SECOND);
        young.storage.held.put(KEY, cell(greater));

        young.receive(
                SECOND,
                new Write(512, 1, young.inFiveSeconds(), KEY, cell(lesser), new Origin(lesser, young.nanos(), true)));

        assertThat(young.sent).extracting(Bench.Sent::message).containsExactly(new Recalled(512, 1, null));
    }

    @Test
    void manyArrivalsAreRememberedAndTheOldestAreForgotten() {
        RecentWrites writes = new RecentWrites(bench.clock(), Duration.ofMillis(500), 0);
        Version first = version(NOW, SECOND);
        writes.won(KEY, first, origin(first, false), true, bench.nanos());
        for (int i = 1; i < RecentWrites.MOST; i++) {
            writes.won(KEY, version(NOW + i, SECOND), null, true, bench.nanos());
        }

        assertThat(writes.past(KEY, first, origin(first, true))).isEqualTo(new RecentWrites.Past.Counted(false));
        writes.won(KEY, version(NOW + RecentWrites.MOST, SECOND), null, true, bench.nanos());

        assertThat(writes.size()).isEqualTo(RecentWrites.MOST);
        assertThat(writes.past(KEY, first, origin(first, true))).isEqualTo(new RecentWrites.Past.Forgotten());
    }

    /** The memory grows and turns over meanwhile. */
    @Test
    void arrivalsAreFoundWhetherSearchesComeOftenOrSeldom() {
        for (int every : new int[] {1, 700, RecentWrites.MOST + 1}) {
            RecentWrites writes = new RecentWrites(bench.clock(), Duration.ofMillis(500), 0);
            for (int i = 1; i <= 2 * RecentWrites.MOST + 2; i++) {
                writes.won(Key.of("cache", "key-" + i % 5000), version(NOW + i, SECOND), null, true, bench.nanos());
                int earlier = Math.max(1, i - 6000);
                if (i % every == 0) {
                    Key key = Key.of("cache", "key-" + earlier % 5000);
                    assertThat(writes.hasCounted(key, version(NOW + earlier, SECOND)))
                            .isTrue();
                    assertThat(writes.hasCounted(KEY, version(NOW + earlier, SECOND)))
                            .isFalse();
                }
            }
        }
    }

    // Coordinators of writes.

    private void put(Version version, boolean again) {
        bench.call(new ClientRequest.Put(
                ++lastId,
                1,
                bench.inFiveSeconds(),
                KEY,
                Bench.bytes("value"),
                1_000,
                Level.QUORUM,
                false,
                false,
                origin(version, again)));
    }

    @Test
    void aWriteIsSentWithTheVersionAndTheExpiryThatItHasFromItsBeginning() {
        Version version = version(NOW - 7, SECOND);

        put(version, false);

        Cell sent = bench.lastTo(THIRD, Write.class).cell();
        assertThat(sent).isEqualTo(new Cell.Live(version, NOW - 7 + 1_000, Bench.bytes("value")));
    }

    @Test
    void aWriteThatHadBeenStampedAnewGoesOnWithThatVersion() {
        Version first = version(NOW, SECOND);
        Version anew = version(NOW + 1, THIRD);
        bench.storage.isSlow = true;
        put(first, true);

        bench.receive(SECOND, new Recalled(bench.lastTo(SECOND, Write.class).id(), 1, anew));
        bench.receive(THIRD, new Recalled(bench.lastTo(THIRD, Write.class).id(), 1, anew));
        assertThat(bench.lastTo(SECOND, Write.class).cell().version()).isEqualTo(anew);
        bench.acknowledge(SECOND);
        bench.acknowledge(THIRD);

        assertThat(bench.result(Written.class).version()).isEqualTo(anew);
    }

    @Test
    void whenItIsUpToOwnersThatHaveForgottenItTheOutcomeIsUnknown() {
        Version first = version(NOW, SECOND);
        bench.storage.isSlow = true;
        put(first, true);

        bench.receive(SECOND, new Recalled(bench.lastTo(SECOND, Write.class).id(), 1, null));
        bench.receive(THIRD, new Recalled(bench.lastTo(THIRD, Write.class).id(), 1, null));

        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Effect.UNKNOWN);
    }

    /** It had been done by way of another node, and overwritten: stamped anew it would come back. */
    @Test
    void whileAnOwnerMayYetSayThatAWriteWasDoneItIsNotStampedAnew() {
        bench.storage.isSlow = true;
        put(version(NOW, SECOND), false);

        bench.receive(SECOND, new Recalled(bench.lastTo(SECOND, Write.class).id(), 1, null));
        bench.supersede(THIRD, version(NOW + 1, THIRD));
        assertThat(bench.replies).isEmpty();
        bench.storage.catchUp();

        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(1);
    }

    @Test
    void whenTheLastOwnerHoldsSomethingNewerAsWellItIsStampedAnew() {
        bench.storage.isSlow = true;
        bench.storage.held.put(KEY, cell(version(NOW + 1, THIRD)));
        put(version(NOW, SECOND), false);

        bench.receive(SECOND, new Recalled(bench.lastTo(SECOND, Write.class).id(), 1, null));
        bench.supersede(THIRD, version(NOW + 1, THIRD));
        bench.storage.catchUp();

        assertThat(bench.lastTo(SECOND, Write.class).cell().version()).isGreaterThan(version(NOW + 1, THIRD));
    }

    @Test
    void aNodeThatHasHadAClientsWriteForAWhileDoesNotStampItAnew() {
        Version first = version(NOW, SECOND);
        bench.storage.isSlow = true;
        put(first, false);
        bench.pass(Duration.ofMillis(41));
        int sent = bench.sent.size();

        bench.supersede(SECOND, version(NOW + 1, THIRD));
        bench.supersede(THIRD, version(NOW + 1, THIRD));

        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(1);
        assertThat(sent).isPositive();
    }

    /** The client had five seconds left when it sent them, and has had its answers from other nodes. */
    @Test
    void whatLayInTheSocketOfAFrozenNodeForLongerThanItsClientWaitsIsNotSentToOwners() {
        bench.pass(Duration.ofSeconds(15));
        put(version(NOW + 9_900, SECOND), false);
        increment(version(NOW + 9_900, SECOND), false);

        assertThat(bench.replies)
                .hasSize(2)
                .allSatisfy(reply -> assertThat(reply.toString()).contains("Timeout", "NONE"));
        assertThat(bench.sent).isEmpty();
        assertThat(bench.storage.writes).isZero();
    }

    @Test
    void clocksMayDifferByAsMuchAsIsAllowed() {
        bench.pass(Duration.ofSeconds(15));
        put(version(NOW + 14_000, SECOND), false);

        assertThat(bench.sentTo(THIRD, Write.class)).hasSize(1);
    }

    @Test
    void aVersionTooFarAheadIsRefusedBeforeAnythingIsSent() {
        put(version(NOW + 501, SECOND), false);

        assertThat(bench.failure(Failure.ClockDrift.class).effect()).isEqualTo(Effect.NONE);
        assertThat(bench.sent).isEmpty();
    }

    // Coordinators and owners of operations.

    private void increment(Version name, boolean again) {
        bench.call(new ClientRequest.Change(
                ++lastId,
                1,
                bench.inFiveSeconds(),
                KEY,
                new AtomicOperation.Increment(1, ClientRequest.TTL_NONE),
                false,
                origin(name, again)));
    }

    @Test
    void anOperationThatWasDoneIsAnsweredAsThenAndNotDoneAgain() {
        Version name = version(NOW, SECOND);
        Cell.Live sum = new Cell.Live(version(NOW - 1, THIRD), Cell.NEVER, Bench.bytes("5"));
        bench.storage.held.put(KEY, sum);
        increment(name, true);
        Prepare prepare = bench.lastTo(SECOND, Prepare.class);
        assertThat(prepare.operations()).extracting(Origin::version).containsExactly(name);

        bench.receive(
                SECOND,
                new Promised(
                        prepare.id(),
                        1,
                        sum,
                        true,
                        List.of(),
                        List.of(new Done(name, true, Bench.bytes("\u00015"))),
                        List.of(),
                        History.NONE));
        Accept accept = bench.lastTo(SECOND, Accept.class);
        bench.receive(SECOND, new PeerReply.Accepted(accept.id(), 1));

        assertThat(((Cell.Live) accept.cell()).value()).isEqualTo(Bench.bytes("5"));
        assertThat(bench.result(Changed.class).value()).isEqualTo(Bench.bytes("5"));
    }

    @Test
    void anOperationOfWhichNobodyKnowsIsUnknownAndNotDoneAgain() {
        Version name = version(NOW, SECOND);
        Cell.Live plain = new Cell.Live(version(NOW - 1, THIRD), Cell.NEVER, Bench.bytes("5"));
        bench.storage.held.put(KEY, plain);
        increment(name, true);

        bench.receive(
                SECOND,
                new Promised(
                        bench.lastTo(SECOND, Prepare.class).id(),
                        1,
                        plain,
                        true,
                        List.of(),
                        List.of(),
                        List.of(name),
                        History.NONE));

        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Effect.UNKNOWN);
    }

    @Test
    void aBallotPromisedAheadIsForOperationsThatBeginSoon() {
        incrementInTwoPhases(version(NOW, SECOND));
        incrementInTwoPhases(version(NOW + 1, SECOND));
        increment(version(NOW + 2, SECOND), false);
        Accept ahead = bench.lastTo(SECOND, Accept.class);
        assertThat(ahead.cell()).extracting(cell -> ((Cell.Live) cell).value()).isEqualTo(Bench.bytes("3"));
        bench.receive(SECOND, new PeerReply.Accepted(ahead.id(), 1));

        Version late = version(NOW + 100, SECOND);
        increment(late, false);

        assertThat(bench.lastTo(SECOND, Prepare.class).ballot().isAfter(late)).isTrue();
        assertThat(bench.lastTo(SECOND, Accept.class)).isEqualTo(ahead);
    }

    /** Owners refuse only those promised with a cell for what they know. */
    @Test
    void theBallotOfALookIsForOperationsWithoutAName() {
        Cell.Live held = new Cell.Live(version(NOW - 1, THIRD), Cell.NEVER, Bench.bytes("5"));
        bench.storage.held.put(KEY, held);
        bench.shard.change(
                KEY, bench.inFiveSeconds(), (current, now) -> new ChangeFunction.Step.Keep<>(1), ignored -> {});
        Prepare look = bench.lastTo(SECOND, Prepare.class);
        bench.receive(SECOND, new Promised(look.id(), 1, held, true, List.of()));

        Version name = version(NOW, SECOND);
        increment(name, false);

        assertThat(bench.lastTo(SECOND, Prepare.class).operations())
                .extracting(Origin::version)
                .containsExactly(name);
        assertThat(bench.sentTo(SECOND, Accept.class)).isEmpty();
    }

    private void incrementInTwoPhases(Version name) {
        increment(name, false);
        Prepare prepare = bench.lastTo(SECOND, Prepare.class);
        Cell held = bench.storage.held.get(KEY);
        bench.receive(SECOND, new Promised(prepare.id(), 1, held, true, List.of()));
        bench.receive(
                SECOND,
                new PeerReply.Accepted(bench.lastTo(SECOND, Accept.class).id(), 1));
    }

    /** Its first attempt comes late, after the second was done, and by another's clock it is new. */
    @Test
    void allOwnersAreAskedOnceMoreAboutAnOperationThatOneKnows() {
        Version name = version(NOW, SECOND);
        Cell.Live plain = new Cell.Live(version(NOW - 1, THIRD), Cell.NEVER, Bench.bytes("5"));
        bench.storage.held.put(KEY, plain);
        increment(name, false);
        Prepare first = bench.lastTo(SECOND, Prepare.class);

        bench.receive(
                SECOND, new Promised(first.id(), 1, plain, true, List.of(), List.of(), List.of(name), History.NONE));

        Prepare second = bench.lastTo(SECOND, Prepare.class);
        assertThat(second.id()).isNotEqualTo(first.id());
        assertThat(second.operations()).extracting(Origin::again).containsExactly(true);
        bench.receive(
                SECOND, new Promised(second.id(), 1, plain, true, List.of(), List.of(), List.of(name), History.NONE));
        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Effect.UNKNOWN);
    }

    @Test
    void ownersKnowWhichOperationsACellIsTheResultOfThroughAllThatItWasMadeOf() {
        Version name = version(NOW, SECOND);
        Version first = version(NOW + 1, SECOND);
        Version second = version(NOW + 2, SECOND);
        Done done = new Done(name, true, Bench.bytes("1"));
        accept(first, new Link(first, null, List.of(done)));
        accept(second, new Link(second, first));

        bench.receive(
                THIRD,
                new Prepare(
                        9,
                        1,
                        bench.inFiveSeconds(),
                        KEY,
                        version(NOW + 3, THIRD),
                        null,
                        List.of(origin(name, true), origin(version(NOW, THIRD), true))));

        Promised promised = (Promised) bench.sent.get(bench.sent.size() - 1).message();
        assertThat(promised.done()).containsExactly(done);
        assertThat(promised.forgotten()).isEmpty();
    }

    @Test
    void aPlainWriteCanHaveHiddenAnOperationOnlyWhenItCameHardlyBefore() {
        Version name = version(NOW, SECOND);
        long oldest = NOW - CasAcceptor.MOST_BEHIND_MILLIS;

        write(cell(version(oldest - 1, THIRD)), null);
        assertThat(forgotten(name)).isEmpty();
        write(cell(version(oldest, THIRD)), null);
        assertThat(forgotten(name)).containsExactly(name);
    }

    @Test
    void historyReportsSupersededCopyBecauseAReadMayReturnIt() {
        Version name = version(NOW - 30, SECOND);
        Version copy = version(NOW - 20, SECOND);
        Version put = version(NOW - 10, THIRD);
        write(cell(put), origin(put, false));
        assertThat(notAppliedBelow(name)).isGreaterThan(put);

        write(cell(copy), null);

        assertThat(notAppliedBelow(name)).isLessThanOrEqualTo(copy);
    }

    @Test
    void historyReportsUnknownAncestorOfOverwrittenCell() {
        Version missed = version(NOW - 20, SECOND);
        Version accepted = version(NOW - 15, SECOND);
        Version put = version(NOW - 10, THIRD);
        accept(accepted, new Link(accepted, missed));
        write(cell(put), origin(put, false));

        assertThat(notAppliedBelow(version(NOW - 30, SECOND))).isEqualTo(missed);
    }

    @Test
    void historyIgnoresRejectedProposal() {
        Version name = version(NOW - 5, SECOND);
        Version staleBallot = version(NOW - 20, SECOND);
        Version put = version(NOW - 10, THIRD);
        write(cell(put), origin(put, false));
        accept(staleBallot, new Link(staleBallot, null, List.of(new Done(name, true, null))));

        assertThat(notAppliedBelow(name)).isGreaterThan(put);
    }

    @Test
    void historyIsWithheldOnceArrivalsAreForgotten() {
        write(cell(version(NOW - 20, SECOND)), null);
        bench.pass(Duration.ofSeconds(5));
        Version put = version(NOW - 10, THIRD);
        for (int i = 0; i < RecentWrites.LEAST; i++) {
            write(cell(put), origin(put, false));
        }

        assertThat(prepareRetry(version(NOW - 30, SECOND)).history()).isEqualTo(History.NONE);
    }

    @Test
    void outcomeIsUnknownIfOneReplicaMayHaveReceivedTheOverwrittenResult() {
        Version name = version(NOW - 30, SECOND);
        Version put = version(NOW - 10, THIRD);
        write(cell(put), origin(put, false));
        increment(name, true);
        History history = new History(put, List.of(new NotApplied(name, version(NOW - 20, SECOND))));

        long id = bench.lastTo(SECOND, Prepare.class).id();
        bench.receive(SECOND, new Promised(id, 1, cell(put), true, List.of(), List.of(), List.of(name), history));

        assertThat(bench.failure(Failure.Timeout.class).message()).contains("could not determine whether");
    }

    private Version notAppliedBelow(Version name) {
        return prepareRetry(name).history().notApplied().getFirst().below();
    }

    private List<Version> forgotten(Version name) {
        return prepareRetry(name).forgotten();
    }

    private Promised prepareRetry(Version name) {
        lastId += 256;
        Version ballot = version(NOW + lastId / 256, THIRD);
        List<Origin> asked = List.of(origin(name, true));
        bench.receive(THIRD, new Prepare(lastId, 1, bench.inFiveSeconds(), KEY, ballot, null, asked));
        return (Promised) bench.sent.getLast().message();
    }

    /** Its name is by another's clock. */
    @Test
    void aBallotIsGreaterThanTheNamesOfItsOperations() {
        Version name = version(NOW + 400, SECOND);
        increment(name, false);

        assertThat(bench.lastTo(SECOND, Prepare.class).ballot().isAfter(name)).isTrue();
    }

    /** Owners have not been asked about it, and would not find it again in so old a cell. */
    @Test
    void anOperationThatCameAfterOwnersWereAskedWaitsForTheNextBallot() {
        increment(version(NOW, SECOND), false);
        Prepare first = bench.lastTo(SECOND, Prepare.class);
        Version late = version(NOW + 1, THIRD);
        increment(late, false);
        bench.receive(SECOND, new Promised(first.id(), 1, null, true, List.of()));
        Accept accept = bench.lastTo(SECOND, Accept.class);

        assertThat(((Cell.Live) accept.cell()).value()).isEqualTo(Bench.bytes("1"));
        bench.receive(SECOND, new PeerReply.Accepted(accept.id(), 1));

        assertThat(bench.lastTo(SECOND, Prepare.class).ballot().isAfter(late)).isTrue();
    }

    @Test
    void aBallotPromisedAheadDoesNotBringInWhatWasDoneElsewhereBefore() {
        Version name = version(NOW, SECOND);
        Version first = version(NOW + 1, SECOND);
        Version ahead = version(NOW + 2, SECOND);
        Link done = new Link(first, null, List.of(new Done(name, true, null)));
        bench.receive(SECOND, new Accept(7, 1, bench.inFiveSeconds(), KEY, cell(first), List.of(done), ahead));

        accept(ahead, new Link(ahead, first, List.of(new Done(name, true, null))));

        assertThat(bench.sent.get(bench.sent.size() - 1).message()).isInstanceOf(PeerReply.BallotRejected.class);
        assertThat(bench.storage.held.get(KEY)).isEqualTo(cell(first));
    }

    private void accept(Version version, Link link) {
        lastId += 256;
        PeerRequest accept = new Accept(lastId, 1, bench.inFiveSeconds(), KEY, cell(version), List.of(link), null);
        bench.receive(SECOND, accept);
    }
}
