package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.count;
import static io.murmur.scenarios.TransactionCluster.counter;
import static io.murmur.scenarios.TransactionStage.DECIDE;
import static io.murmur.scenarios.TransactionStage.QUERY;
import static io.murmur.scenarios.TransactionStage.RESOLVE;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.SystemCache;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.TransactionMessage.ChangeLocks;
import io.murmur.peer.TransactionMessage.LockAction;
import io.murmur.peer.TransactionMessage.Verdict;
import io.murmur.peer.TransactionMessage.Vote;
import io.murmur.protocol.Failure;
import io.murmur.quorum.transaction.Decide;
import io.murmur.quorum.transaction.Decision;
import io.murmur.quorum.transaction.DecisionSweeper;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.scenarios.TransactionCluster.Sent;
import io.murmur.simulation.ClusterScenario;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VotedKey;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that decision records are deleted, and that this changes the outcome of no transaction. */
class DecisionSweepTest {
    /** Longer than an abandoned record lives in these clusters. */
    private static final Duration LIFETIME = Duration.ofSeconds(24);

    /** Keys with different replicas, whose transactions need their decision records. */
    private static final List<Key> BOTH = List.of(A, Key.of(ClusterScenario.SMALL.name(), "small"));

    private static final Key RECORD = Key.inSlot(SystemCache.of(Caches.FUNCTIONS), KeyKind.DECISION, 0, "1-1");

    /** Returns a cluster with one partition. */
    private static TransactionCluster start(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant, SimulationProfile.PAGED, 3, 1, number -> "zone", 1);
        cluster.world.run(Duration.ofSeconds(3));
        return cluster;
    }

    private static NodeId sweeper(TransactionCluster cluster) {
        return cluster.replicasOf(A).getFirst();
    }

    private static NodeId coordinator(TransactionCluster cluster) {
        return cluster.replicasOf(A).getLast();
    }

    private static List<Cell> cells(TransactionCluster cluster) {
        return cluster.decisionCells(sweeper(cluster));
    }

    private static long records(TransactionCluster cluster) {
        return cells(cluster).stream().filter(Cell.Live.class::isInstance).count();
    }

    private static void restart(TransactionCluster cluster, NodeId node) {
        cluster.world.crash(node);
        cluster.world.start(node);
        cluster.world.run(Duration.ofSeconds(3));
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "KEEP_DECISION_RECORDS"})
    @Tag("slow")
    void recordsDoNotAccumulateOverRestarts(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant, SimulationProfile.PAGED, 3, 4, number -> "zone", 1);
        List<Key> keys = TransactionCluster.keys(20);
        long highest = 0;
        for (int run = 0; run < 20; run++) {
            NodeId node = cluster.replicasOf(A).get(run % 3);
            cluster.increment(node, List.of(keys.get(run), BOTH.getLast())).result();
            restart(cluster, node);
            highest = Math.max(highest, records(cluster));
        }
        cluster.world.run(LIFETIME.multipliedBy(2));

        if (mutant == Mutant.NONE) {
            assertThat(highest).isBetween(1L, LIFETIME.toSeconds() / 3);
            assertThat(cells(cluster)).isEmpty();
        } else {
            assertThat(records(cluster)).isEqualTo(20);
        }
        assertThat(cluster.read(keys)).containsOnly(1);
    }

    @Test
    void shardDeletesItsFreeRecordWithoutTheReplicasAndReusesTheName() {
        TransactionCluster cluster = start(Mutant.NONE);
        cluster.increment(coordinator(cluster), BOTH).result();
        cluster.world.run(Duration.ofSeconds(1));
        Hold checks = cluster.hold(sent -> sent.is(RESOLVE));
        cluster.world.run(LIFETIME);
        assertThat(records(cluster)).isZero();
        assertThat(checks.size()).isZero();
        checks.drop();

        assertThat(cluster.increment(coordinator(cluster), BOTH).result()).containsExactly(1, 1);
        cluster.finish();
        assertThat(cells(cluster)).hasSize(1);
    }

    @Test
    void commitStaysWhileAVoteIsUnreachable() {
        TransactionCluster cluster = start(Mutant.NONE);
        NodeId unreachable = cluster.replicasOf(A).get(1);
        cluster.hold(sent -> sent.is(RESOLVE) && sent.to().equals(unreachable));
        cluster.hold(sent -> sent.is(DECIDE) && sent.from().equals(unreachable));
        cluster.increment(coordinator(cluster), BOTH).result();
        restart(cluster, coordinator(cluster));
        cluster.world.run(LIFETIME);
        assertThat(records(cluster)).isOne();

        cluster.finish();
        cluster.world.run(LIFETIME);

        assertThat(records(cluster)).isZero();
        assertThat(BOTH).allMatch(key -> count(cluster.stored(unreachable, key)) == 1);
    }

    @Test
    void scanContinuesPastFullPagesAndCompletionRecords() {
        TransactionCluster cluster =
                new TransactionCluster(Mutant.NONE, SimulationProfile.PAGED, 3, 16, number -> "zone", 1);
        Version id = newId(cluster);
        Cell abort = new Cell.Live(id, Cell.NEVER, decision(id, false).value());
        NodeId first = cluster.replicasOf(RECORD).getFirst();
        for (int index = 0; index < 40; index++) {
            cluster.store(first, Key.inSlot(RECORD.cache(), KeyKind.DECISION, 0, "f" + index), abort);
            cluster.store(first, Key.inSlot(RECORD.cache(), KeyKind.DECISION, 0, "s" + index), counter(1, id));
            storeEverywhere(
                    cluster,
                    Key.inSlot(RECORD.cache(), KeyKind.DECISION, cluster.ring.firstSlot(index % 16), "1"),
                    abort);
        }
        cluster.world.run(LIFETIME);

        assertThat(records(cluster)).as("only the completion records").isEqualTo(40);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "DELETE_REUSED_RECORD"})
    void sweeperDoesNotDeleteALaterCommit(Mutant mutant) {
        TransactionCluster cluster = start(mutant);
        Version id = newId(cluster);
        storeEverywhere(
                cluster,
                RECORD,
                new Cell.Live(id, Cell.NEVER, decision(id, false).value()));
        Hold finishing = cluster.hold(sent -> sent.is(RESOLVE));
        finishing.await();
        finishing.release();
        Version later = openVotes(cluster);
        cluster.hold(sent -> sent.is(RESOLVE));
        storeEverywhere(
                cluster,
                RECORD,
                new Cell.Live(later, Cell.NEVER, decision(later, true).value()));
        cluster.world.run(LIFETIME);

        assertThat(records(cluster)).isEqualTo(mutant == Mutant.NONE ? 1 : 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "TRUST_LOCAL_COMMIT"})
    void commitOnAMinorityIsNotCompleted(Mutant mutant) {
        TransactionCluster cluster = start(mutant);
        Version id = openVotes(cluster);
        // A recovery would read the record, and end the votes before the sweeper does.
        renewVotes(cluster, id);
        sweepStaleDecision(cluster, decision(id, true), decision(id, false));

        assertThat(records(cluster)).isZero();
        assertThat(cluster.read(List.of(A))).containsExactly(mutant == Mutant.NONE ? 0 : 1);
    }

    @Test
    void abortOnAMinorityDoesNotDeleteTheCommit() {
        TransactionCluster cluster = start(Mutant.NONE);
        Version id = openVotes(cluster);
        sweepStaleDecision(cluster, decision(id, false), decision(id, true));

        assertThat(cluster.read(List.of(A))).containsExactly(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "COMMIT_AT_ANY_AGE"})
    void transactionCannotCommitAfterItsAbortIsDeleted(Mutant mutant) {
        TransactionCluster cluster = start(mutant);
        NodeId slow = coordinator(cluster);
        cluster.dropRenewals();
        Hold commit = cluster.hold(sent -> sent.is(DECIDE) && sent.from().equals(slow));
        Pending<List<Integer>> transaction =
                cluster.submit(slow, BOTH, Duration.ofMinutes(1), cluster.slowly(Duration.ZERO, BOTH, BOTH));
        Key record = Objects.requireNonNull(commit.await().request()).key();
        assertThat(cluster.incrementOne(sweeper(cluster), A).result()).isOne();
        // The sweeper would delete the abort only after the decision has timed out.
        cluster.world.run(Duration.ofSeconds(8));
        storeEverywhere(cluster, record, new Cell.Tombstone(newId(cluster)));
        assertThat(records(cluster)).isZero();
        commit.release();

        if (mutant == Mutant.NONE) {
            assertThat(transaction.failure().effect()).isEqualTo(Failure.Effect.UNKNOWN);
        } else {
            transaction.result();
        }
        cluster.finish();
        assertThat(cluster.get(sweeper(cluster), A).result()).isOne();
    }

    /** An abort would let the coordinator run the committed transaction again. */
    @Test
    void coordinatorCannotAbortAfterTheCommitIsDeleted() {
        Version id = Version.before(1_000);
        Decide abort = new Decide(decision(id, false), 5_000);

        assertThat(abort.applyToCell(new Cell.Tombstone(id), 5_001)).isEqualTo(new Update.Keep<>(Decide.Result.LATE));
        assertThat(abort.applyToCell(new Cell.Tombstone(Version.before(6_000)), 4_000))
                .isEqualTo(new Update.Keep<>(Decide.Result.LATE));
    }

    @Test
    void abandonedVoteIsAbortedWithoutARequestAndLeavesNoRecord() {
        TransactionCluster cluster = start(Mutant.NONE);
        cluster.hold(sent -> sent.is(Verdict.YES));
        cluster.increment(coordinator(cluster), BOTH);
        cluster.world.run(Duration.ofMillis(50));
        restart(cluster, coordinator(cluster));
        assertThat(records(cluster)).isOne();

        cluster.world.run(LIFETIME);

        assertThat(records(cluster)).isZero();
        assertThat(cluster.get(sweeper(cluster), A).result()).isZero();
    }

    @Test
    void deletionKeepsAnAbortAfterTheClockHasGoneBack() {
        Version id = Version.before(1_000);
        Cell.Live abort = new Cell.Live(id, Cell.NEVER, decision(id, false).value());
        DecisionSweeper.Delete delete = new DecisionSweeper.Delete(id, 5_000);

        assertThat(delete.apply(abort, 4_999)).isEqualTo(new Update.Keep<>(false));
        assertThat(delete.apply(abort, 5_000)).isEqualTo(new Update.Remove<>(true));
    }

    private static Version newId(TransactionCluster cluster) {
        cluster.put(sweeper(cluster), B, 0).result();
        cluster.world.run(Duration.ofMillis(100));
        return Objects.requireNonNull(cluster.stored(sweeper(cluster), B)).version();
    }

    private static Decision decision(Version id, boolean isCommit) {
        return Decision.of(id, isCommit, List.of(0));
    }

    /** Leaves open votes to set A to 1, which cannot be recovered because their queries are lost. Returns their id. */
    private static Version openVotes(TransactionCluster cluster) {
        Version id = newId(cluster).later(50);
        cluster.hold(sent -> sent.is(QUERY));
        VoteHeader header = new VoteHeader(id, RECORD, Consistency.SERIAL, cluster.replicasOf(A), List.of(0));
        List<VotedKey> keys = List.of(new VotedKey(A, cluster.ring.epoch(), null, counter(1, id), true));
        Vote vote = new Vote(1, 0, Long.MAX_VALUE / 2, 0, id, 0, id.wallMillis(), false, header, keys);
        cluster.replicasOf(A).forEach(node -> cluster.deliver(new Sent(coordinator(cluster), node, vote)));
        cluster.world.run(Duration.ofMillis(50));
        return id;
    }

    private static void renewVotes(TransactionCluster cluster, Version id) {
        ChangeLocks renewal = new ChangeLocks(1, 0, Long.MAX_VALUE / 2, id, id, LockAction.RENEW, List.of(A.slot()));
        for (int millis = 0; millis < LIFETIME.toMillis(); millis += 100) {
            cluster.world.after(
                    Duration.ofMillis(millis),
                    () -> cluster.replicasOf(A)
                            .forEach(node -> cluster.deliver(new Sent(coordinator(cluster), node, renewal))));
        }
    }

    private static void storeEverywhere(TransactionCluster cluster, Key key, Cell cell) {
        cluster.replicasOf(key).forEach(node -> cluster.store(node, key, cell));
    }

    /** Lets the sweeper find a decision that the other replicas have replaced. */
    private static void sweepStaleDecision(TransactionCluster cluster, Decision stale, Decision chosen) {
        cluster.hold(sent -> sent.message() instanceof SyncRequest);
        Version version = chosen.transactionId();
        cluster.store(sweeper(cluster), RECORD, new Cell.Live(version, Cell.NEVER, stale.value()));
        for (NodeId node : cluster.replicasOf(RECORD).subList(1, 3)) {
            cluster.store(node, RECORD, new Cell.Live(version.later(1), Cell.NEVER, chosen.value()));
        }
        cluster.world.run(LIFETIME);
    }
}
