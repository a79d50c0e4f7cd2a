package io.murmur.quorum.replica;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply.ReadReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TransactionMessage.Answer;
import io.murmur.peer.TransactionMessage.Forget;
import io.murmur.peer.TransactionMessage.Outcome;
import io.murmur.peer.TransactionMessage.Query;
import io.murmur.peer.TransactionMessage.Resolve;
import io.murmur.peer.TransactionMessage.Resolved;
import io.murmur.peer.TransactionMessage.Verdict;
import io.murmur.peer.TransactionMessage.Vote;
import io.murmur.peer.TransactionMessage.VoteState;
import io.murmur.peer.TransactionMessage.Voted;
import io.murmur.quorum.ShardTestBench;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VoteLog;
import io.murmur.spi.VotedKey;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests a replica's votes on the transactions of node 2, and its answers to node 3. A request for a transaction that it
 * has refused or resolved merely fails, because it may have said yes before.
 */
class VoteHandlerTest {

    private static final Cell FIRST = live(WALL_MILLIS + 1, "first");
    private static final Cell NEXT = live(WALL_MILLIS + 2, "next");
    private static final List<Integer> SLOTS = List.of(KEY.slot());

    private final ShardTestBench bench = new ShardTestBench();

    private void requestVote(Cell cell, @Nullable Cell parent) {
        Version id = cell.version();
        VoteHeader header = new VoteHeader(id, KEY, Consistency.SERIAL, List.of(SELF, SECOND, THIRD), SLOTS);
        VotedKey key = new VotedKey(KEY, 1, parent == null ? null : Digest.of(parent), cell, true);
        bench.receive(
                SECOND, new Vote(1, 1, bench.inFiveSeconds(), 0, id, 0, WALL_MILLIS, false, header, List.of(key)));
    }

    private Verdict vote(Cell cell, @Nullable Cell parent) {
        bench.sent.clear();
        requestVote(cell, parent);
        return bench.lastTo(SECOND, Voted.class).verdict();
    }

    private void resolve(Outcome outcome) {
        bench.receive(SECOND, new Resolve(2, 1, bench.inFiveSeconds(), FIRST.version(), null, outcome, SLOTS));
    }

    private VoteState query() {
        bench.sent.clear();
        bench.receive(THIRD, new Query(3, 1, bench.inFiveSeconds(), FIRST.version(), SLOTS));
        return bench.lastTo(THIRD, Answer.class).state();
    }

    private void finishDiskWork() {
        bench.storage.isSlow = false;
        bench.storage.catchUp();
    }

    @ParameterizedTest
    @EnumSource
    void readWaitsForOutcome(Outcome outcome) {
        assertThat(vote(FIRST, null)).isEqualTo(Verdict.YES);
        bench.receive(THIRD, new PeerRequest.Read(4, 1, bench.inFiveSeconds(), KEY));
        assertThat(bench.sentTo(THIRD, ReadReply.class)).isEmpty();

        resolve(outcome);

        assertThat(bench.lastTo(THIRD, ReadReply.class).cell()).isEqualTo(outcome == Outcome.ABORTED ? null : FIRST);
    }

    @Test
    void duplicateGetsTheSameYes() {
        vote(FIRST, null);

        assertThat(vote(FIRST, null)).isEqualTo(Verdict.YES);
    }

    @Test
    void noIsFinalAfterItsCauseHasGone() {
        vote(FIRST, null);
        assertThat(vote(NEXT, null)).isEqualTo(Verdict.NO);

        resolve(Outcome.ABORTED);

        assertThat(vote(NEXT, null)).isEqualTo(Verdict.FAILED);
    }

    @Test
    void refusesTransactionAboutWhichItWasAsked() {
        assertThat(query()).isEqualTo(VoteState.NONE);

        assertThat(vote(FIRST, null)).isEqualTo(Verdict.FAILED);
    }

    @Test
    void refusesVoteThatItsAbortHasOvertaken() {
        resolve(Outcome.ABORTED);

        assertThat(vote(FIRST, null)).isEqualTo(Verdict.FAILED);
    }

    @Test
    void voteOnCellOfOpenVoteCommitsIt() {
        vote(FIRST, null);

        assertThat(vote(NEXT, FIRST)).isEqualTo(Verdict.YES);

        assertThat(bench.storage.held).containsEntry(KEY, FIRST);
        assertThat(query()).isEqualTo(VoteState.COMMITTED);
    }

    @Test
    void remembersImplicitCommitUntilItMayForget() {
        vote(FIRST, null);
        assertThat(query()).isEqualTo(VoteState.OPEN);
        resolve(Outcome.COMMITTED_IMPLICITLY);
        assertThat(query()).isEqualTo(VoteState.COMMITTED);

        bench.receive(SECOND, new Forget(5, 1, bench.inFiveSeconds(), List.of(FIRST.version())));

        assertThat(query()).isEqualTo(VoteState.NONE);
    }

    @Test
    void acknowledgesOutcomeOnlyAfterFsync() {
        vote(FIRST, null);
        bench.storage.isSlow = true;
        resolve(Outcome.COMMITTED);
        bench.advance(LockLease.SWEEP_INTERVAL);
        assertThat(bench.sentTo(SECOND, Resolved.class)).isEmpty();

        finishDiskWork();

        assertThat(bench.lastTo(SECOND, Resolved.class).transactionIds()).containsExactly(FIRST.version());
    }

    /** The rejected vote may be on the disk until then, so a crash would turn the no into a yes. */
    @Test
    void noAfterFailedLogWriteWaitsForFsync() {
        // The promise bound thus covers the vote.
        bench.receive(THIRD, new PeerRequest.Prepare(6, 1, bench.inFiveSeconds(), KEY, FIRST.version(), null));
        bench.storage.votes = VoteLog.NONE;
        bench.storage.isInMemory = true;
        bench.storage.held.put(KEY, FIRST);
        bench.storage.isSlow = true;
        requestVote(NEXT, FIRST);
        assertThat(bench.sentTo(SECOND, Voted.class)).isEmpty();

        finishDiskWork();

        assertThat(bench.lastTo(SECOND, Voted.class).verdict()).isEqualTo(Verdict.NO);
    }
}
