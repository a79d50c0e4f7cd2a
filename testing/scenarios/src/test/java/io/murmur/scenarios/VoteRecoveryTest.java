package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.LEASE;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.count;
import static io.murmur.scenarios.TransactionStage.DECIDE;
import static io.murmur.scenarios.TransactionStage.QUERY;
import static io.murmur.scenarios.TransactionStage.RESOLVE;
import static io.murmur.scenarios.TransactionStage.VOTE;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.TransactionMessage.Answer;
import io.murmur.peer.TransactionMessage.Query;
import io.murmur.peer.TransactionMessage.Resolve;
import io.murmur.peer.TransactionMessage.Resolved;
import io.murmur.peer.TransactionMessage.Verdict;
import io.murmur.peer.TransactionMessage.Vote;
import io.murmur.peer.TransactionMessage.VoteState;
import io.murmur.peer.TransactionMessage.Voted;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.scenarios.TransactionCluster.Sent;
import io.murmur.simulation.ClusterScenario;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VotedKey;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that a transaction has one outcome, even without its coordinator. Each rule of the recovery has its own test. */
class VoteRecoveryTest {

    private static final List<Key> BOTH = List.of(A, B);
    private static final List<NodeId> ALL = List.of(FIRST, SECOND, THIRD);
    private static final Duration MOMENT = Duration.ofMillis(30);
    private static final Duration RECOVERY = Duration.ofSeconds(2);

    /** Has only two replicas. */
    private static final Key SMALL = Key.of(ClusterScenario.SMALL.name(), "small");

    /** Returns the growing set of the answers that recoveries get. */
    private static Set<VoteState> answers(TransactionCluster cluster) {
        Set<VoteState> answers = EnumSet.noneOf(VoteState.class);
        cluster.observe(sent -> {
            if (sent.message() instanceof Answer answer) {
                answers.add(answer.state());
            }
        });
        return answers;
    }

    /** Loses the first node, and returns the counts after the others have recovered their votes. */
    private static List<Integer> recover(TransactionCluster cluster, List<Key> keys) {
        cluster.lose(FIRST);
        cluster.world.run(RECOVERY);
        assertThat(cluster.total(QuorumCounter.TRANSACTION_RECOVERIES)).isPositive();
        cluster.finish();
        return cluster.read(keys);
    }

    // ---- the rules

    @ParameterizedTest
    @CsvSource({"NONE, 0", "COMMIT_EVERY_VOTE, 1"})
    void abortsWithoutAskingIfOnlyTheRecordCanCommit(Mutant mutant, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Hold queries = cluster.hold(sent -> sent.is(QUERY));
        cluster.hold(sent -> sent.is(Verdict.YES));
        cluster.increment(FIRST, List.of(A, SMALL));
        cluster.world.run(MOMENT);

        assertThat(recover(cluster, List.of(A))).containsExactly(expected);
        assertThat(queries.size()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"NONE, 1, COMMITTED", "FORGET_IMPLICIT_COMMIT, 0, NONE"})
    void commitsIfOneReplicaKnowsOfTheCommit(Mutant mutant, int expected, VoteState answer) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Set<VoteState> answers = answers(cluster);
        cluster.hold(sent -> sent.is(RESOLVE) && !sent.to().equals(SECOND));
        cluster.increment(FIRST, List.of(A)).result();
        cluster.world.run(MOMENT);

        cluster.lose(FIRST);
        cluster.world.run(LEASE.multipliedBy(2));

        assertThat(count(cluster.stored(THIRD, A))).isEqualTo(expected);
        assertThat(answers).containsOnly(VoteState.OPEN, answer);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 1, OPEN", "ABORT_EVERY_VOTE, 0, NONE"})
    void commitsIfAMajorityHasVoted(Mutant mutant, int expected, VoteState answer) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Set<VoteState> answers = answers(cluster);
        cluster.hold(sent -> sent.is(RESOLVE));
        cluster.increment(FIRST, BOTH).result();

        assertThat(recover(cluster, BOTH)).containsExactly(expected, expected);
        assertThat(answers).contains(answer).doesNotContain(VoteState.COMMITTED);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 0", "COMMIT_EVERY_VOTE, 1"})
    void abortsIfOneReplicaHasNoVote(Mutant mutant, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Set<VoteState> answers = answers(cluster);
        cluster.hold(sent -> sent.is(VOTE) && !sent.to().equals(SECOND));
        cluster.increment(FIRST, BOTH);
        cluster.world.run(MOMENT);

        assertThat(recover(cluster, BOTH)).containsExactly(expected, expected);
        assertThat(answers).containsOnly(VoteState.OPEN, VoteState.NONE);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 0", "COMMIT_EVERY_VOTE, 1"})
    void abortsIfTheOtherNamedReplicasAreGone(Mutant mutant, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Set<VoteState> answers = answers(cluster);
        Hold votes = cluster.hold(sent -> sent.is(VOTE));
        cluster.increment(FIRST, BOTH);
        Vote real = (Vote) votes.await().message();
        Vote vote = altered(real, List.of(SECOND, new NodeId(8, 8), new NodeId(9, 9)), real.keys());
        cluster.deliver(new Sent(FIRST, SECOND, vote));
        cluster.world.run(MOMENT);

        assertThat(recover(cluster, BOTH)).containsExactly(expected, expected);
        assertThat(answers).containsOnly(VoteState.OPEN);
    }

    /** A power cut has lost the vote of one shard, and its partition belongs to another shard after the restart. */
    @Test
    void abortsIfAShardHasOnlyPartOfTheVote() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        // Partitions that are six apart belong to the same shard.
        List<Key> keys = Stream.of(0, 6)
                .map(partition -> Key.inSlot(A.cache(), KeyKind.ENTRY, cluster.ring.firstSlot(partition), "key"))
                .toList();
        Hold votes = cluster.hold(sent -> sent.is(VOTE));
        cluster.hold(sent -> sent.is(Verdict.YES));
        cluster.increment(FIRST, keys);
        Vote whole = (Vote) votes.await().message();
        Vote part = altered(whole, whole.transaction().replicas(), whole.keys().subList(0, 1));
        List.of(SECOND, THIRD).forEach(node -> cluster.deliver(new Sent(FIRST, node, part)));
        cluster.world.run(MOMENT);

        assertThat(recover(cluster, keys)).containsExactly(0, 0);
    }

    @Test
    void asksAgainUntilAnAnswerDecides() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.hold(sent -> sent.is(RESOLVE));
        Hold queries = cluster.hold(sent -> sent.is(QUERY) && !sent.to().equals(sent.from()));
        cluster.increment(FIRST, BOTH).result();
        cluster.world.run(RECOVERY);

        assertThat(queries.size()).isPositive();
        assertThat(cluster.decisionCells(SECOND)).isEmpty();
        cluster.finish();
        assertThat(cluster.read(BOTH)).containsExactly(1, 1);
    }

    // ---- what the replicas remember

    @ParameterizedTest
    @CsvSource({"NONE, 1", "LOSE_VOTES_AT_RESTART, 0"})
    void commitSurvivesAPowerCutOfAllReplicas(Mutant mutant, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        cluster.hold(sent -> sent.is(RESOLVE));
        cluster.increment(FIRST, BOTH).result();

        ALL.forEach(cluster.world::crash);
        ALL.forEach(cluster.world::start);
        cluster.world.run(RECOVERY);
        cluster.finish();

        assertThat(cluster.read(BOTH)).containsExactly(expected, expected);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 1", "ACKNOWLEDGE_OUTCOME_EARLY, 0"})
    void acknowledgedOutcomeSurvivesAPowerCut(Mutant mutant, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        cluster.hold(sent -> sent.is(QUERY) || sent.message() instanceof PeerRequest.Write);
        Hold acknowledgement = cluster.hold(
                sent -> sent.message() instanceof Resolved && sent.from().equals(SECOND));
        cluster.increment(FIRST, List.of(A)).result();
        acknowledgement.await();
        cluster.lose(FIRST);

        cluster.world.crash(SECOND);
        cluster.world.start(SECOND);
        cluster.world.run(RECOVERY);

        assertThat(count(cluster.stored(SECOND, A))).isEqualTo(expected);
    }

    /** The next transaction's request overtakes the outcome, and proves the commit. */
    @Test
    void replicaRemembersACommitThatItHasInferred() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Set<VoteState> answers = answers(cluster);
        Hold outcomes = cluster.hold(sent -> sent.is(RESOLVE) && !sent.to().equals(FIRST));
        cluster.increment(FIRST, List.of(A)).result();
        Version id = ((Resolve) outcomes.await().message()).transactionId();

        assertThat(cluster.increment(FIRST, List.of(A)).latency()).isLessThan(MOMENT);
        cluster.deliver(
                new Sent(THIRD, SECOND, new Query(1, cluster.ring.epoch(), Long.MAX_VALUE / 2, id, List.of(A.slot()))));
        cluster.world.run(MOMENT);

        assertThat(answers).containsOnly(VoteState.COMMITTED);
    }

    /** The third replica's answer lets a recovery abort. Its yes would then complete an implicit commit. */
    @ParameterizedTest
    @CsvSource({"NONE, false", "NONE, true", "VOTE_AFTER_REFUSAL, false"})
    void refusalIsFinal(Mutant mutant, boolean restarts) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Set<VoteState> answers = answers(cluster);
        cluster.dropRenewals();
        cluster.hold(sent -> sent.is(QUERY) && !sent.to().equals(THIRD));
        Hold requests = cluster.hold(sent -> sent.is(VOTE) && !sent.to().equals(FIRST));
        cluster.increment(FIRST, BOTH);
        cluster.await(() -> answers.contains(VoteState.NONE));
        if (restarts) {
            cluster.world.crash(THIRD);
            cluster.world.start(THIRD);
            cluster.world.run(LEASE);
        }
        Hold reply = cluster.hold(
                sent -> sent.message() instanceof Voted && sent.from().equals(THIRD));

        cluster.deliver(new Sent(FIRST, THIRD, requests.await().message()));

        assertThat(reply.await().is(Verdict.YES)).isEqualTo(mutant != Mutant.NONE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "ANSWER_WHILE_DAMAGED"})
    void replicaThatHasLostItsVoteAbstains(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Set<VoteState> answers = answers(cluster);
        cluster.hold(sent -> sent.is(RESOLVE) || sent.message() instanceof SyncRequest);
        cluster.hold(sent -> sent.is(QUERY) && !sent.to().equals(THIRD));
        cluster.increment(FIRST, BOTH).result();

        cluster.world.kill(THIRD);
        loseLog(cluster, THIRD);
        cluster.world.run(RECOVERY.multipliedBy(2));

        assertThat(answers.contains(VoteState.NONE)).isEqualTo(mutant != Mutant.NONE);
    }

    /** The record needs both replicas, so the rebuild of one must not wait for the other's vote. */
    @ParameterizedTest
    @CsvSource({"RESOLVE, 1", "DECIDE, 0"})
    void oneOfTwoReplicasIsRebuiltWhileTheOtherHasAnOpenVote(TransactionStage lost, int expected) {
        TransactionCluster cluster =
                new TransactionCluster(Mutant.NONE, SimulationProfile.ROUNDS_ALONE, 2, 16, node -> "zone" + node, 1);
        Hold held = cluster.hold(sent -> sent.is(lost) && sent.from().equals(FIRST));
        cluster.increment(FIRST, BOTH);
        held.await();

        cluster.world.kill(FIRST);
        held.drop();
        loseLog(cluster, FIRST);
        cluster.world.run(Duration.ofSeconds(60));

        assertThat(count(cluster.stored(SECOND, A))).isEqualTo(expected);
        assertThat(cluster.read(BOTH)).containsExactly(expected, expected);
    }

    private static void loseLog(TransactionCluster cluster, NodeId stopped) {
        Map<String, byte[]> files = cluster.world.disk(stopped).snapshot();
        files.keySet().removeIf(name -> name.endsWith(".log"));
        cluster.world.disk(stopped).restore(files);
        cluster.world.start(stopped);
    }

    // ---- the coordinator

    /** The coordinator misses all votes, and asks again after the replicas have committed without it. */
    @ParameterizedTest
    @CsvSource({"NONE, false, 1", "NONE, true, 1", "ABORT_WITHOUT_RECORD, false, 2", "DENY_EARLIER_VOTE, false, 2"})
    void coordinatorLearnsThatARecoveryHasCommitted(Mutant mutant, boolean restarts, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Hold renewals = cluster.dropRenewals();
        Hold votes = cluster.hold(sent -> sent.message() instanceof Voted);
        Pending<List<Integer>> transaction = cluster.increment(FIRST, BOTH);
        cluster.world.run(MOMENT);
        Hold repeated = cluster.hold(sent -> sent.is(VOTE));
        cluster.world.run(LEASE.multipliedBy(2));
        assertThat(count(cluster.stored(SECOND, A))).isOne();
        if (restarts) {
            restart(cluster, SECOND);
        }

        List.of(renewals, votes, repeated).forEach(Hold::drop);

        transaction.result();
        assertThat(cluster.read(BOTH)).containsExactly(expected, expected);
        cluster.finish();
    }

    @Test
    void restartedReplicaDoesNotDenyItsOpenVote() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.hold(sent -> sent.is(QUERY));
        Hold votes = cluster.hold(sent -> sent.message() instanceof Voted);
        Hold requests = cluster.hold(sent -> sent.is(VOTE) && sent.to().equals(THIRD));
        cluster.increment(FIRST, List.of(A));
        Sent request = requests.await();
        cluster.deliver(request);
        cluster.world.run(MOMENT);
        restart(cluster, THIRD);
        votes.drop();
        Hold reply = cluster.hold(
                sent -> sent.message() instanceof Voted && sent.from().equals(THIRD));

        cluster.deliver(request);

        assertThat(reply.await().is(Verdict.NO)).isFalse();
    }

    @Test
    void lastVoteDoesNotOverrideTheRecord() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Hold lastVote = cluster.hold(sent -> sent.is(Verdict.YES) && sent.from().equals(THIRD));
        Hold decision = cluster.hold(sent -> sent.is(DECIDE));
        Pending<List<Integer>> transaction = cluster.increment(FIRST, BOTH);
        decision.await();

        lastVote.release();
        cluster.world.run(MOMENT);

        assertThat(transaction.hasEnded()).isFalse();
        decision.release();
        transaction.result();
        assertThat(cluster.total(QuorumCounter.TRANSACTION_IMPLICIT_COMMITS)).isZero();
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "COMMIT_OVERWRITES_ABORT"})
    void abortedTransactionCannotCommit(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Hold renewals = cluster.dropRenewals();
        Hold votes = cluster.hold(sent -> sent.is(Verdict.YES));
        Pending<List<Integer>> transaction = cluster.increment(FIRST, List.of(A, SMALL));
        cluster.world.run(MOMENT);
        Hold repeated = cluster.hold(sent -> sent.is(VOTE));

        assertThat(cluster.incrementOne(SECOND, A).result()).isOne();
        renewals.drop();
        repeated.drop();
        votes.release();

        transaction.result();
        assertThat(cluster.get(SECOND, A).result()).isEqualTo(mutant == Mutant.NONE ? 2 : 1);
        cluster.finish();
    }

    /**
     * The first and second replica vote. The third acknowledges the outcome too, but has neither a vote nor the cell. The
     * second must therefore still find the commit after the next transaction.
     */
    @ParameterizedTest
    @CsvSource({"NONE, 1", "REUSE_UNFINISHED_RECORD, 0"})
    void recordStaysUntilAMajorityOfVotersHasTheCells(Mutant mutant, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Key neighbour = TransactionCluster.key("{a} with the same record");
        cluster.hold(sent -> sent.is(VOTE) && sent.to().equals(THIRD));
        cluster.hold(sent -> sent.isFor(A) && sent.message() instanceof PeerRequest.Write);
        cluster.hold(sent -> sent.is(RESOLVE) && sent.to().equals(SECOND));
        Hold queries = cluster.hold(
                sent -> sent.is(QUERY) || (sent.is(DECIDE) && sent.from().equals(SECOND)));
        cluster.increment(FIRST, List.of(A)).result();
        cluster.world.run(RECOVERY);

        cluster.increment(FIRST, List.of(neighbour)).result();
        queries.drop();

        assertThat(recover(cluster, List.of(A))).containsExactly(expected);
    }

    private static void restart(TransactionCluster cluster, NodeId node) {
        cluster.world.crash(node);
        cluster.world.start(node);
        cluster.world.run(LEASE);
    }

    private static Vote altered(Vote it, List<NodeId> replicas, List<VotedKey> keys) {
        VoteHeader old = it.transaction();
        return new Vote(
                it.id(),
                it.epoch(),
                it.deadlineNanos(),
                it.part(),
                it.owner(),
                it.ageMillis(),
                it.readMillis(),
                it.isOptimistic(),
                new VoteHeader(old.id(), old.decisionKey(), old.level(), replicas, old.slots()),
                keys);
    }
}
