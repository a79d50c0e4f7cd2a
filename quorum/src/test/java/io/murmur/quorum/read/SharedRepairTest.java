package io.murmur.quorum.read;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest.Prepare;
import io.murmur.peer.PeerRequest.ReadDigest;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumCounter;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that concurrent reads of one key share read repairs. The local replica is the first of three and has the newest
 * cell.
 */
class SharedRepairTest {

    private static final Failure REJECTION = new Failure.ClockDrift(1000, Failure.Effect.NONE);

    private static final Cell.Live OLDEST = live(WALL_MILLIS, "oldest");
    private static final Cell.Live OLDER = live(WALL_MILLIS + 1, "older");
    private static final Cell.Live NEWER = live(WALL_MILLIS + 2, "newer");

    private static final Duration PAST_JOIN_WINDOW =
            Duration.ofMillis(500).dividedBy(16).plusMillis(1);

    private final ShardTestBench bench = new ShardTestBench();

    /** Starts a read, and returns its outstanding digest request. */
    private ReadDigest read(int number, Consistency level, Cell localCell) {
        return read(number, level, localCell, SECOND);
    }

    private ReadDigest read(int number, Consistency level, Cell localCell, NodeId other) {
        bench.storage.held.put(KEY, localCell);
        bench.submit(new ClientRequest.Get(number, 1, bench.inFiveSeconds(), KEY, level));
        return bench.lastTo(other, ReadDigest.class);
    }

    private void readWithStalePeer(int number, Cell localCell) {
        bench.respond(SECOND, read(number, Consistency.QUORUM, localCell), OLDEST);
    }

    private ClientReply.@Nullable Result result(int number) {
        List<ClientReply> replies = bench.replies.stream()
                .filter(reply -> ((ClientReply.One) reply).id() == number)
                .toList();
        assertThat(replies).as("replies to %s", number).hasSizeLessThanOrEqualTo(1);
        return replies.isEmpty() ? null : ((ClientReply.One) replies.get(0)).result();
    }

    private static Value value(Cell.Live cell) {
        return new Value(cell, cell.version(), 2);
    }

    private long shared() {
        return bench.shard.statistics().get(QuorumCounter.REPAIRS_SHARED);
    }

    @AfterEach
    void assertNoPendingWork() {
        bench.advance(Duration.ofSeconds(2));
        assertThat(bench.shard.pendingCalls()).isZero();
        assertThat(bench.calls.size()).isZero();
        assertThat(bench.pendingTimers()).isZero();
    }

    @Test
    void readsOfSameCellShareRepair() {
        readWithStalePeer(1, NEWER);
        readWithStalePeer(2, NEWER);
        readWithStalePeer(3, NEWER);

        assertThat(bench.replies).isEmpty();
        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(1);
        bench.acknowledge(SECOND);
        assertThat(List.of(1, 2, 3)).allSatisfy(read -> assertThat(result(read)).isEqualTo(value(NEWER)));
        assertThat(shared()).isEqualTo(2);
        assertThat(bench.shard.statistics().get(QuorumCounter.REPAIRS)).isEqualTo(1);
    }

    @Test
    void readOfOlderCellReturnsRepairedCell() {
        ReadDigest early = read(1, Consistency.QUORUM, OLDER);
        readWithStalePeer(2, NEWER);

        bench.respond(SECOND, early, OLDEST);

        assertThat(bench.replies).isEmpty();
        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(1);
        bench.acknowledge(SECOND);
        assertThat(result(1)).isEqualTo(value(NEWER));
        assertThat(result(2)).isEqualTo(value(NEWER));
    }

    @Test
    void readOfNewerCellWaitsForNextRepair() {
        readWithStalePeer(1, OLDER);
        readWithStalePeer(2, NEWER);
        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(1);

        bench.acknowledge(SECOND);

        assertThat(result(1)).isEqualTo(value(OLDER));
        assertThat(result(2)).isNull();
        assertThat(bench.lastTo(SECOND, Write.class).cell()).isEqualTo(NEWER);
        bench.acknowledge(SECOND);
        assertThat(result(2)).isEqualTo(value(NEWER));
        assertThat(shared()).isZero();
    }

    @Test
    void readsOfNewerCellsShareNextRepair() {
        Cell.Live newest = live(WALL_MILLIS + 3, "newest");
        readWithStalePeer(1, OLDER);
        readWithStalePeer(2, NEWER);
        readWithStalePeer(3, newest);
        readWithStalePeer(4, newest);

        bench.acknowledge(SECOND);

        assertThat(bench.sentTo(SECOND, Write.class)).extracting(Write::cell).containsExactly(OLDER, newest);
        bench.acknowledge(SECOND);
        assertThat(List.of(2, 3, 4)).allSatisfy(read -> assertThat(result(read)).isEqualTo(value(newest)));
        assertThat(shared()).isEqualTo(2);
    }

    @Test
    void eachReadKeepsItsDeadline() {
        long first = bench.nanos() + 10_000_000;
        bench.storage.held.put(KEY, NEWER);
        bench.submit(new ClientRequest.Get(1, 1, first, KEY, Consistency.QUORUM));
        bench.respond(SECOND, OLDEST);
        bench.advance(Duration.ofMillis(5));
        readWithStalePeer(2, NEWER);

        bench.advance(Duration.ofMillis(5));

        assertThat(result(1)).isEqualTo(new Failed(new Failure.Timeout(1, 2, Effect.NONE)));
        assertThat(result(2)).isNull();
        assertThat(bench.lastTo(SECOND, Write.class).deadlineNanos())
                .as("not dropped while the other waits")
                .isGreaterThan(first + 400_000_000);
        bench.acknowledge(SECOND);
        assertThat(result(2)).isEqualTo(value(NEWER));
    }

    @Test
    void deferredReadKeepsItsDeadline() {
        bench.respond(SECOND, read(1, Consistency.QUORUM, OLDER), OLDEST);
        bench.storage.held.put(KEY, NEWER);
        bench.submit(new ClientRequest.Get(2, 1, bench.nanos() + 7_000_000, KEY, Consistency.QUORUM));
        bench.respond(SECOND, OLDEST);

        bench.advance(Duration.ofMillis(7));

        assertThat(result(2)).isInstanceOf(Failed.class);
        bench.acknowledge(SECOND);
        assertThat(result(1)).isEqualTo(value(OLDER));
        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(1);
    }

    @Test
    void failedRepairFailsAllItsReads() {
        readWithStalePeer(1, NEWER);
        readWithStalePeer(2, NEWER);

        bench.reject(SECOND, bench.lastTo(SECOND, Write.class), new Failure.Overloaded("second"));
        assertThat(bench.replies).isEmpty();
        bench.reject(THIRD, REJECTION);

        assertThat(List.of(1, 2)).allSatisfy(read -> assertThat(result(read)).isEqualTo(new Failed(REJECTION)));
    }

    @Test
    void deferredReadIsRepairedAfterFailure() {
        readWithStalePeer(1, OLDER);
        readWithStalePeer(2, NEWER);
        bench.reject(SECOND, bench.lastTo(SECOND, Write.class), new Failure.Overloaded("second"));
        bench.reject(THIRD, REJECTION);
        assertThat(result(1)).isInstanceOf(Failed.class);

        bench.acknowledge(SECOND);

        assertThat(result(2)).isEqualTo(value(NEWER));
    }

    /** Node 2 may never reply, and the joining read would not have depended on it. */
    @Test
    void replicasOfJoiningReadCountForAllReads() {
        readWithStalePeer(1, NEWER);
        bench.dead.add(SECOND);

        bench.respond(THIRD, read(2, Consistency.QUORUM, NEWER, THIRD), OLDEST);

        assertThat(bench.lastTo(THIRD, Write.class).cell()).isEqualTo(NEWER);
        bench.acknowledge(THIRD);
        assertThat(result(1)).isEqualTo(value(NEWER));
        assertThat(result(2)).isEqualTo(value(NEWER));
    }

    @Test
    void readJoiningRepairRevivesReplicaConsideredDead() {
        bench.dead.add(THIRD);
        readWithStalePeer(1, NEWER);
        bench.dead.remove(THIRD);
        bench.dead.add(SECOND);
        bench.respond(THIRD, read(2, Consistency.QUORUM, NEWER, THIRD), OLDEST);

        bench.reject(SECOND, bench.lastTo(SECOND, Write.class), new Failure.Overloaded("second"));

        assertThat(bench.replies).isEmpty();
        bench.acknowledge(THIRD);
        assertThat(result(1)).isEqualTo(value(NEWER));
        assertThat(result(2)).isEqualTo(value(NEWER));
    }

    @Test
    void readDoesNotJoinStuckRepair() {
        readWithStalePeer(1, NEWER);
        bench.advance(PAST_JOIN_WINDOW);

        readWithStalePeer(2, NEWER);

        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(2);
        bench.acknowledge(SECOND);
        assertThat(result(2)).isEqualTo(value(NEWER));
        assertThat(result(1)).isNull();
    }

    @Test
    void deferredReadDoesNotWaitForStuckRepair() {
        readWithStalePeer(1, OLDER);
        readWithStalePeer(2, NEWER);

        bench.advance(PAST_JOIN_WINDOW);

        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(2);
        bench.acknowledge(SECOND);
        assertThat(result(2)).isEqualTo(value(NEWER));
        assertThat(result(1)).isNull();
    }

    @Test
    void differentLevelsDoNotShareRepair() {
        readWithStalePeer(1, NEWER);
        bench.respond(SECOND, read(2, Consistency.TWO, NEWER), OLDEST);

        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(2);
        bench.acknowledge(SECOND);
        assertThat(result(2)).isEqualTo(value(NEWER));
        assertThat(result(1)).isNull();
    }

    @Test
    void preemptedRepairMovesAllReadsToPaxos() {
        readWithStalePeer(1, NEWER);
        readWithStalePeer(2, NEWER);

        bench.advance(Duration.ofMillis(10));
        bench.receive(
                SECOND,
                new PeerReply.BallotRejected(
                        bench.lastTo(SECOND, Write.class).id(), 1, ShardTestBench.version(WALL_MILLIS + 9, THIRD)));
        assertThat(bench.replies).isEmpty();
        // The second read arrived during the first one's prepare phase.
        for (int round = 0; round < 2; round++) {
            bench.respond(SECOND, bench.lastTo(SECOND, Prepare.class), NEWER);
        }

        assertThat(bench.sentTo(SECOND, Prepare.class)).hasSize(2);
        assertThat(List.of(1, 2)).allSatisfy(read -> assertThat(result(read)).isEqualTo(value(NEWER)));
    }

    @Test
    void ringChangeRestartsAllReads() {
        readWithStalePeer(1, OLDER);
        readWithStalePeer(2, OLDER);
        readWithStalePeer(3, NEWER);
        bench.sent.clear();

        bench.adopt(Layouts.atEpoch(2, bench.ring));

        List<ReadDigest> again = bench.sentTo(SECOND, ReadDigest.class);
        assertThat(again).hasSize(3).allSatisfy(read -> assertThat(read.epoch()).isEqualTo(2));
        assertThat(bench.sentTo(SECOND, Write.class)).isEmpty();
        again.forEach(read -> bench.respond(SECOND, read, NEWER));
        assertThat(List.of(1, 2, 3)).allSatisfy(read -> assertThat(result(read)).isEqualTo(value(NEWER)));
    }

    /** The new ring is installed, but the shard has not been notified yet. */
    @Test
    void readDoesNotJoinRepairOfPreviousRing() {
        readWithStalePeer(1, NEWER);
        bench.moveRing(bench.ring);

        readWithStalePeer(2, NEWER);

        assertThat(bench.sentTo(SECOND, Write.class)).extracting(Write::epoch).containsExactly(1L, 2L);
        bench.acknowledge(SECOND);
        assertThat(result(2)).isEqualTo(value(NEWER));
        assertThat(result(1)).isNull();
    }

    @Test
    void deferredReadRestartsAfterRingChange() {
        readWithStalePeer(1, OLDER);
        readWithStalePeer(2, NEWER);
        Write previous = bench.lastTo(SECOND, Write.class);
        bench.moveRing(bench.ring);

        bench.receive(SECOND, new PeerReply.WriteReply(previous.id(), 1, null));

        assertThat(result(1)).isEqualTo(value(OLDER));
        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(1);
        bench.respond(SECOND, NEWER);
        assertThat(result(2)).isEqualTo(value(NEWER));
    }
}
