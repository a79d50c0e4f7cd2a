package io.murmur.quorum.replica;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.bytes;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.MessageStamps;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TransactionMessage.Outcome;
import io.murmur.peer.TransactionMessage.Resolve;
import io.murmur.peer.TransactionMessage.Verdict;
import io.murmur.peer.TransactionMessage.Vote;
import io.murmur.peer.TransactionMessage.Voted;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.ParentBound;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VotedKey;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which cells a replica lets a transaction overwrite without reading them. */
class BlindVotesTest {

    private static final NodeId TRANSACTIONS = NodeId.ofTransactions(1);
    private static final List<Integer> SLOTS = List.of(KEY.slot());

    private final ShardTestBench bench = new ShardTestBench();
    private long nowMillis = WALL_MILLIS;

    @BeforeEach
    void startWithAnOldRing() {
        bench.adopt(bench.ring);
        waitUntilAllIsOld();
    }

    private void waitUntilAllIsOld() {
        bench.advance(Duration.ofMillis(2 * ParentBound.MAX_NAMED_AGE_MILLIS));
        nowMillis += 2 * ParentBound.MAX_NAMED_AGE_MILLIS;
    }

    private Cell.Live cell(long ageMillis, NodeId writer) {
        return new Cell.Live(version(nowMillis - ageMillis, writer), Cell.NEVER, TypedValue.string(bytes("value")));
    }

    private void store(Cell cell) {
        bench.receive(THIRD, new PeerRequest.Write(1, bench.ring.epoch(), bench.inFiveSeconds(), KEY, cell));
        assertThat(bench.storage.held).containsEntry(KEY, cell);
    }

    private Verdict vote(Cell cell, @Nullable Cell parent, boolean isBlind) {
        Version id = cell.version();
        long epoch = bench.ring.epoch();
        VoteHeader header = new VoteHeader(id, KEY, Consistency.SERIAL, List.of(SELF, SECOND, THIRD), SLOTS);
        VotedKey key = new VotedKey(KEY, epoch, parent == null ? null : Digest.of(parent), cell, true, isBlind);
        bench.sent.clear();
        bench.receive(
                SECOND, new Vote(2, epoch, bench.inFiveSeconds(), 0, id, 0, nowMillis, false, header, List.of(key)));
        return bench.lastTo(SECOND, Voted.class).verdict();
    }

    private void commit(Cell cell, @Nullable Cell parent) {
        assertThat(vote(cell, parent, false)).isEqualTo(Verdict.YES);
        bench.receive(SECOND, new Resolve(3, 1, bench.inFiveSeconds(), cell.version(), null, Outcome.COMMITTED, SLOTS));
        assertThat(bench.storage.held).containsEntry(KEY, cell);
    }

    private Verdict voteBlindly() {
        return vote(cell(0, TRANSACTIONS), null, true);
    }

    @Test
    void allowsRecentTransactionWithoutReadingIt() {
        commit(cell(5, TRANSACTIONS), null);
        bench.storage.reads = 0;

        assertThat(voteBlindly()).isEqualTo(Verdict.YES);
        assertThat(bench.storage.reads).isZero();
    }

    @Test
    void allowsOldOperation() {
        store(cell(5, THIRD));
        waitUntilAllIsOld();

        assertThat(voteBlindly()).isEqualTo(Verdict.YES);
    }

    @Test
    void refusesRecentOperation() {
        store(cell(5, THIRD));

        assertThat(voteBlindly()).isEqualTo(Verdict.NO);
    }

    @Test
    void refusesNewerTransaction() {
        store(cell(-5, TRANSACTIONS));

        assertThat(voteBlindly()).isEqualTo(Verdict.NO);
    }

    @Test
    void refusesTransactionWhoseParentIsARecentOperation() {
        commit(cell(5, TRANSACTIONS), cell(9, THIRD));

        assertThat(voteBlindly()).isEqualTo(Verdict.NO);
    }

    @Test
    void refusesTransactionWithAMessageStamp() {
        commit(cell(5, TRANSACTIONS).withMessageStamp(MessageStamps.first(nowMillis, 0)), null);

        assertThat(voteBlindly()).isEqualTo(Verdict.NO);
    }

    @Test
    void refusesRecentTransactionAfterRingChange() {
        commit(cell(5, TRANSACTIONS), null);
        bench.moveRing(bench.ring);

        assertThat(voteBlindly()).isEqualTo(Verdict.NO);
    }
}
