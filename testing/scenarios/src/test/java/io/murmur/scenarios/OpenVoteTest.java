package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.TIMEOUT;
import static io.murmur.scenarios.TransactionCluster.counter;
import static io.murmur.scenarios.TransactionCluster.increment;
import static io.murmur.scenarios.TransactionStage.FORGET;
import static io.murmur.scenarios.TransactionStage.RESOLVE;
import static io.murmur.scenarios.TransactionStage.VOTE;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.EngineShard;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest.VoteWait;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.TransactionMessage.Verdict;
import io.murmur.peer.TransactionMessage.Voted;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.scenarios.TransactionCluster.Sent;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.spi.atomic.CasOutcome;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies which requests wait while a replica has voted for a transaction, and does not know its outcome. */
class OpenVoteTest {

    private static final List<Key> BOTH = List.of(A, B);

    /** Longer than a commit, and much shorter than the lease of a vote. */
    private static final Duration MOMENT = Duration.ofMillis(50);

    /** Commits an increment of A and B, of which no replica learns. */
    private static Hold commitSilently(TransactionCluster cluster) {
        Hold outcome = cluster.hold(sent -> sent.is(RESOLVE));
        cluster.increment(FIRST, BOTH).result();
        return outcome;
    }

    /** Starts a transaction that reads A and writes B. Its votes stay open while their replies are held. */
    private static Hold openVotes(TransactionCluster cluster) {
        Hold votes = cluster.hold(sent -> sent.is(Verdict.YES) && sent.to().equals(FIRST));
        cluster.transact(FIRST, BOTH, view -> increment(view, BOTH, List.of(B)));
        cluster.world.run(MOMENT);
        return votes;
    }

    private static <R> R resultAfter(TransactionCluster cluster, Hold hold, Pending<R> request) {
        cluster.world.run(MOMENT);
        hold.release();
        return request.result();
    }

    @ParameterizedTest
    @CsvSource({"NONE, 1", "READ_PAST_VOTE, 0"})
    void readWaitsForAnAcknowledgedCommit(Mutant mutant, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant, 4, 1);
        Hold outcome = commitSilently(cluster);
        NodeId other = cluster.world.nodes().stream()
                .filter(node -> !cluster.replicasOf(A).contains(node))
                .findFirst()
                .orElseThrow();

        assertThat(resultAfter(cluster, outcome, cluster.get(other, A))).isEqualTo(expected);
    }

    @Test
    void replicaDoesNotReadItsOwnMemoryPastAVote() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.put(SECOND, A, 5).result();
        cluster.world.run(MOMENT);
        Hold outcome = commitSilently(cluster);
        Pending<Integer> read = cluster.get(SECOND, B);
        Pending<Integer> change = cluster.incrementOne(SECOND, A);

        assertThat(resultAfter(cluster, outcome, read)).isOne();
        assertThat(change.result()).isEqualTo(7);
        assertThat(cluster.total(QuorumCounter.TRANSACTION_RECOVERIES)).isZero();
    }

    @ParameterizedTest
    @CsvSource({"NONE, 2", "SCAN_PAST_VOTE, 0"})
    void listingWaitsForAnAcknowledgedCommit(Mutant mutant, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Hold outcome = commitSilently(cluster);
        Pending<Integer> listing = cluster.start(
                SECOND,
                (process, done) -> process.list(
                        A.cache(),
                        TIMEOUT,
                        keys -> done.accept(new CasOutcome.Done<>(
                                Objects.requireNonNull(keys).size(), null, 0))));
        Pending<Long> count = cluster.start(
                SECOND,
                (process, done) -> process.countInCluster(
                        A.cache(), TIMEOUT, keys -> done.accept(new CasOutcome.Done<>(keys, null, 0))));

        assertThat(resultAfter(cluster, outcome, listing)).isEqualTo(expected);
        assertThat(count.result()).isEqualTo(expected);
    }

    @Test
    void clearWaitsForAnAcknowledgedCommitAndRemovesIt() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Hold outcome = commitSilently(cluster);
        Pending<Integer> clear = cluster.change(SECOND, A, new RegisterAction.Clear());

        resultAfter(cluster, outcome, clear);

        assertThat(clear.latency()).isBetween(MOMENT, MOMENT.multipliedBy(2));
        assertThat(cluster.read(BOTH)).containsExactly(0, 0);
    }

    @Test
    void backupWaitsForOpenVotesAndRefusesNewOnes() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Key later = TransactionCluster.key("{a} on the same shard");
        Hold request = cluster.hold(sent -> sent.isFor(later) && sent.is(VOTE));
        Hold outcome = commitSilently(cluster);
        cluster.increment(THIRD, List.of(later));
        request.await();
        EngineShard shard = cluster.engine(SECOND).shardOf(A);
        boolean[] isPaused = {false};
        shard.loop().execute(() -> shard.quorum().backupPause().start(TIMEOUT, () -> isPaused[0] = true));
        cluster.world.run(MOMENT);
        Hold reply = cluster.hold(
                sent -> sent.message() instanceof Voted && sent.from().equals(SECOND));

        request.release();

        assertThat(reply.await().is(Verdict.NO)).isTrue();
        assertThat(isPaused[0]).isFalse();
        outcome.release();
        cluster.await(() -> isPaused[0]);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "HAND_OVER_DURING_VOTE"})
    void copyWaitsUntilAnImplicitCommitIsForgotten(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Hold forget = cluster.hold(sent -> sent.is(FORGET));
        cluster.increment(FIRST, BOTH).result();
        forget.await();

        Hold reply = startCopy(cluster);

        assertThat(reply.size()).isEqualTo(mutant == Mutant.NONE ? 0 : 1);
        forget.release();
        cluster.world.run(MOMENT);
        assertThat(reply.size()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "HAND_OVER_DURING_VOTE"})
    void sourceOfACopyRefusesOlderTransactions(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Hold requests = cluster.hold(sent -> sent.is(VOTE));
        cluster.increment(FIRST, List.of(A));
        Sent request = requests.await();
        cluster.world.run(MOMENT);
        startCopy(cluster);
        Hold reply = cluster.hold(sent -> sent.message() instanceof Voted);

        cluster.deliver(new Sent(FIRST, SECOND, request.message()));

        assertThat(reply.await().is(Verdict.YES)).isEqualTo(mutant != Mutant.NONE);
    }

    /** Asks the second replica for the partition of A, as a new replica does. Returns the hold on its reply. */
    private static Hold startCopy(TransactionCluster cluster) {
        Hold reply = cluster.hold(sent -> sent.message() instanceof SyncReply.SlotDigestsReply);
        cluster.world.runInProcess(SECOND, process -> {
            long deadlineNanos = ((MurmurProcess) process).monotonicNanos() + TIMEOUT.toNanos();
            int partition = cluster.ring.partitionOf(A.slot());
            process.receive(
                    THIRD,
                    new SyncRequest.SlotDigests(
                            1, cluster.ring.epoch(), deadlineNanos, partition, SyncRequest.Selection.all(1)));
        });
        cluster.world.run(MOMENT);
        return reply;
    }

    @Test
    void readOfAKeyThatIsOnlyReadDoesNotWait() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        openVotes(cluster);

        assertThat(cluster.get(SECOND, A).latency()).isLessThan(MOMENT);
    }

    @Test
    void readAtOneDoesNotWait() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        openVotes(cluster);

        assertThat(cluster.call(SECOND, deadline -> new ClientRequest.Get(0, 0, deadline, B, Consistency.ONE)))
                .isInstanceOf(ClientReply.Value.class);
    }

    /** Otherwise a client could see the new A and then the old B, although the transaction has read the old A. */
    @Test
    void cellThatArrivesUnderAVoteStaysHidden() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Hold votes = openVotes(cluster);
        Cell copied = counter(7, Version.before(cluster.engine(FIRST).clock().wallMillis()));
        cluster.repair(A, copied);

        Pending<Integer> read = cluster.get(SECOND, A);
        Pending<List<Integer>> reader =
                cluster.transact(THIRD, List.of(A), view -> increment(view, List.of(A), List.of()));
        cluster.world.run(MOMENT);

        assertThat(List.of(read, reader)).noneMatch(Pending::hasEnded);
        votes.release();
        assertThat(read.result()).isEqualTo(7);
        assertThat(reader.result()).containsExactly(7);
    }

    /** The transaction has not seen the cell, and overwrites it. */
    @Test
    void cellBelowAVoteIsUnsettledAndNotAcknowledged() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Cell older = counter(7, Version.before(cluster.engine(FIRST).clock().wallMillis() - 10));
        openVotes(cluster);

        assertThat(cluster.store(SECOND, B, older, VoteWait.NONE)).isFalse();
        assertThat(Objects.requireNonNull(cluster.stored(SECOND, B)).isUnsettled())
                .isTrue();
    }
}
