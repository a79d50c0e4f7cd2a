package io.murmur.quorum.read;

import static io.murmur.quorum.Bench.KEY;
import static io.murmur.quorum.Bench.SECOND;
import static io.murmur.quorum.Bench.SELF;
import static io.murmur.quorum.Bench.THIRD;
import static io.murmur.quorum.Bench.WALL_MILLIS;
import static io.murmur.quorum.Bench.live;
import static io.murmur.quorum.Bench.version;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.DigestsCompared;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace;
import io.murmur.quorum.Bench;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Reads at QUORUM of cells that the coordinator has in memory, and what the other owner does with them. */
class ReadBatchTest {

    private static final Cell.Live HELD = live(WALL_MILLIS, "held");
    private static final Cell.Live NEWER = live(WALL_MILLIS + 1, "newer");
    private static final Duration UNTIL_HEDGED = Duration.ofMillis(50);

    private final Bench bench = new Bench();

    @BeforeEach
    void hold() {
        bench.storage.isInMemory = true;
        bench.storage.held.put(KEY, HELD);
    }

    private CompareDigests read(int times) {
        IntStream.range(0, times).forEach(ignored -> bench.get(Level.QUORUM));
        bench.pass(Duration.ZERO);
        return bench.lastTo(SECOND, CompareDigests.class);
    }

    private void compared(CompareDigests asked, long same, long others) {
        bench.receive(SECOND, new DigestsCompared(asked.id(), 1, same, others));
    }

    @Test
    void theReadsOfOneTurnAreOneMessageAndAreAnsweredByOne() {
        CompareDigests asked = read(3);
        assertThat(bench.sent).hasSize(1);
        assertThat(asked.reads()).extracting(CompareDigests.Read::expected).containsOnly(Digest.of(HELD));
        assertThat(bench.shard.pendingCalls()).isEqualTo(3);

        compared(asked, 0b111, 0);

        assertThat(bench.replies).hasSize(3);
        assertThat(bench.shard.statistics().reads()).isEqualTo(3);
        assertThat(bench.shard.pendingCalls()).isZero();
        assertThat(bench.calls.size()).isZero();
    }

    @Test
    void moreReadsThanAReplyHasBitsAreSeveralMessages() {
        read(CompareDigests.MAX_READS + 1);

        List<CompareDigests> asked = bench.sentTo(SECOND, CompareDigests.class);
        assertThat(asked).extracting(one -> one.reads().size()).containsExactly(CompareDigests.MAX_READS, 1);
        asked.forEach(one -> compared(one, -1, 0));
        assertThat(bench.replies).hasSize(CompareDigests.MAX_READS + 1);
    }

    @Test
    void eachShardOfTheOwnerAnswersItsOwnReadsAndWhatComesTwiceCountsOnce() {
        CompareDigests asked = read(2);

        compared(asked, 0b10, 0);
        compared(asked, 0b10, 0);
        assertThat(bench.replies).hasSize(1);

        compared(asked, 0b01, 0);
        assertThat(bench.replies).hasSize(2);
    }

    @Test
    void aReadThatFindsSomethingElseGoesOnWithTheOwnersOwnReply() {
        CompareDigests asked = read(1);

        compared(asked, 0, 1);
        assertThat(bench.replies).isEmpty();
        bench.answer(SECOND, asked.request(asked.reads().get(0)), NEWER);
        bench.answer(SECOND, NEWER);

        assertThat(bench.value()).isEqualTo("newer");
        assertThat(bench.storage.held).containsEntry(KEY, NEWER);
        assertThat(bench.shard.pendingCalls()).isZero();
    }

    @Test
    void aSilentOwnerIsHedgedAsSoonAsForAReadThatGoesAlone() {
        read(1);

        bench.pass(UNTIL_HEDGED);
        bench.answer(THIRD, HELD);

        assertThat(bench.value()).isEqualTo("held");
        assertThat(bench.shard.statistics().hedges()).isEqualTo(1);
        bench.pass(Duration.ofSeconds(1));
        assertThat(bench.calls.size()).as("nobody waits for the silent one").isZero();
    }

    @Test
    void aLateAnswerStillCountsAndTheSlowCallHasItsTrack() {
        CompareDigests asked = read(1);
        bench.pass(UNTIL_HEDGED.plusMillis(1));

        compared(asked, 1, 0);

        assertThat(bench.value()).isEqualTo("held");
        assertThat(bench.shard.slow().get(0).steps())
                .extracting(Trace.Step::node, Trace.Step::answeredMicros)
                .contains(tuple(SELF, 0), tuple(SECOND, 51_000));
    }

    @Test
    void aCallThatWasSlowWhileThisNodeStoodStillHasItsTrackToo() {
        CompareDigests asked = read(1);
        bench.freeze(Duration.ofMillis(60));

        compared(asked, 1, 0);

        assertThat(bench.value()).isEqualTo("held");
        assertThat(bench.shard.slow()).hasSize(1);
    }

    @Test
    void whenTheMessageCannotBeSentAnotherOwnerIsAskedAtOnce() {
        CompareDigests asked = read(1);

        bench.receive(SECOND, new PeerReply.Refused(asked.id(), 1, new Failure.Overloaded("too much waits")));
        bench.answer(THIRD, HELD);

        assertThat(bench.value()).isEqualTo("held");
    }

    @Test
    void aReadThatNobodyAnswersEndsAtItsOwnDeadline() {
        bench.call(new ClientRequest.Get(1, 1, bench.nanos() + 5_000_000, KEY, Level.QUORUM));

        bench.pass(Duration.ofMillis(5));

        assertThat(bench.failure(Failure.Timeout.class).acknowledged()).isEqualTo(1);
    }

    @Test
    void aReadWhoseTimeIsOverHasNoOtherOneHedged() {
        bench.call(new ClientRequest.Get(100, 1, bench.nanos(), KEY, Level.QUORUM));

        CompareDigests asked = read(1);
        bench.pass(Duration.ofMillis(1));
        compared(asked, 0b11, 0);

        assertThat(bench.replies).hasSize(2);
        assertThat(bench.sentTo(THIRD, PeerRequest.class)).isEmpty();
    }

    @Test
    void aCallerThatThrowsCostsTheOthersNothing() {
        bench.shard.coordinate(new ClientRequest.Get(100, 1, bench.inFiveSeconds(), KEY, Level.QUORUM), reply -> {
            throw new IllegalStateException("told so");
        });

        compared(read(1), 0b11, 0);

        assertThat(bench.value()).isEqualTo("held");
        assertThat(bench.shard.pendingCalls()).isZero();
    }

    @Test
    void aWriteDoesNotOvertakeTheReadsBeforeIt() {
        bench.get(Level.QUORUM);
        bench.put("later", Level.QUORUM);

        assertThat(bench.sentTo(SECOND, Object.class))
                .hasExactlyElementsOfTypes(CompareDigests.class, PeerRequest.Write.class);
    }

    @Test
    void aProbeOfAnotherOwnerIsOneRead() {
        for (int turn = 0; turn < 300; turn++) {
            compared(read(3), 0b111, 0);
        }

        assertThat(bench.sentTo(THIRD, CompareDigests.class))
                .isNotEmpty()
                .allSatisfy(probe -> assertThat(probe.reads()).hasSize(1));
    }

    @Test
    void anOwnerSaysWhichDigestsAreTheSameBeforeItAnswersTheOtherReads() {
        Key absent = Key.of("cache", "absent");

        compare(expecting(11, KEY, HELD), expecting(12, KEY, NEWER), expecting(13, absent, HELD));

        assertThat(bench.sent)
                .extracting(Bench.Sent::message)
                .containsExactly(
                        new DigestsCompared(10, 1, 0b001, 0b110),
                        new PeerReply.DigestReply(12, 1, Digest.of(HELD)),
                        new PeerReply.DigestReply(13, 1, null));
    }

    @Test
    void aReadThatHasToWaitAtTheOwnerHoldsUpNoOtherAndIsAnsweredLater() {
        bench.storage.isSlow = true;

        compare(expecting(11, KEY, HELD));
        assertThat(bench.lastTo(SECOND, DigestsCompared.class).others()).isEqualTo(1);
        bench.storage.catchUp();

        assertThat(bench.lastTo(SECOND, PeerReply.DigestReply.class).id()).isEqualTo(11);
    }

    @Test
    void aCellThatAnAtomicOperationMayMissIsTheSameAtNeitherSide() {
        bench.storage.held.clear();
        bench.receive(
                THIRD,
                new PeerRequest.Prepare(1, 1, bench.inFiveSeconds(), KEY, version(WALL_MILLIS + 5, THIRD), null));
        bench.receive(THIRD, new PeerRequest.Write(2, 1, bench.inFiveSeconds(), KEY, HELD));

        compare(expecting(11, KEY, HELD));
        bench.get(Level.QUORUM);
        bench.pass(Duration.ZERO);

        assertThat(bench.lastTo(SECOND, DigestsCompared.class).same()).isZero();
        assertThat(bench.lastTo(SECOND, PeerReply.DigestReply.class).standing())
                .isEqualTo(PeerReply.Standing.UNSETTLED);
        assertThat(bench.sentTo(SECOND, CompareDigests.class)).isEmpty();
        assertThat(bench.sentTo(SECOND, PeerRequest.ReadDigest.class)).hasSize(1);
    }

    private static CompareDigests.Read expecting(long id, Key key, Cell cell) {
        return new CompareDigests.Read(id, 1, key, true, Digest.of(cell));
    }

    private void compare(CompareDigests.Read... reads) {
        bench.receive(SECOND, new CompareDigests(10, 1, bench.inFiveSeconds(), List.of(reads)));
    }
}
