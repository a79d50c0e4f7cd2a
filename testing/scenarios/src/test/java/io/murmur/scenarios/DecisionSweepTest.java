package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.counter;
import static io.murmur.scenarios.TransactionStage.DECIDE;
import static io.murmur.scenarios.TransactionStage.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.Storage;
import io.murmur.cluster.atomic.TransactionIntent;
import io.murmur.cluster.atomic.UpdateFunction.Update;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineShard;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.SystemCache;
import io.murmur.model.Version;
import io.murmur.model.ring.CacheChange;
import io.murmur.model.ring.CacheSteps;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.RingSteps;
import io.murmur.protocol.Failure;
import io.murmur.quorum.transaction.Decision;
import io.murmur.quorum.transaction.DecisionSweeper;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.simulation.ClusterScenario;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that decision records are deleted, and that this changes the outcome of no transaction. */
class DecisionSweepTest {
    /** Longer than an abandoned record lives in these clusters. */
    private static final Duration LIFETIME = Duration.ofSeconds(16);

    private static final List<Key> BOTH = List.of(A, B);
    private static final Key RECORD = Key.inSlot(SystemCache.of(Caches.FUNCTIONS), KeyKind.DECISION, 0, "1-1");

    /** Returns a cluster with one partition. Until a node restarts, it does not resolve intents by their deadlines. */
    private static TransactionCluster start(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant, SimulationProfile.PAGED, 3, 1, number -> "zone", 1);
        cluster.world.run(Duration.ofSeconds(3));
        for (NodeId node : cluster.replicasOf(A)) {
            cluster.engine(node)
                    .shards()
                    .forEach(shard -> shard.loop().execute(shard.cache().expiries()::stop));
        }
        return cluster;
    }

    private static NodeId sweeper(TransactionCluster cluster) {
        return cluster.replicasOf(A).getFirst();
    }

    private static NodeId coordinator(TransactionCluster cluster) {
        return cluster.replicasOf(A).getLast();
    }

    /** Returns the cells of decision records on the first replica, including tombstones. */
    private static List<Cell> cells(TransactionCluster cluster) {
        Engine engine = cluster.engine(sweeper(cluster));
        List<Storage.ScanOutcome> pages = new ArrayList<>();
        for (EngineShard shard : engine.shards()) {
            shard.loop()
                    .execute(() -> engine.store()
                            .shard(shard.index())
                            .scan(0, Slots.COUNT - 1, null, Integer.MAX_VALUE, pages::add));
        }
        cluster.await(() -> pages.size() == engine.shards().size());
        return pages.stream()
                .flatMap(page -> ((Storage.ScanOutcome.CellPage) page).entries().stream())
                .filter(entry -> entry.key().kind() == KeyKind.DECISION)
                .map(Storage.KeyedCell::cell)
                .toList();
    }

    private static long records(TransactionCluster cluster) {
        return cells(cluster).stream().filter(Cell.Live.class::isInstance).count();
    }

    private static void restart(TransactionCluster cluster, NodeId node) {
        cluster.world.crash(node);
        cluster.world.start(node);
        cluster.world.run(Duration.ofSeconds(3));
    }

    /** Commits a transaction whose coordinator is lost before it has replaced any intent. */
    private static void commitAndLoseCoordinator(TransactionCluster cluster, List<Key> keys) {
        Hold finalValues = cluster.hold(sent -> sent.is(RELEASE));
        cluster.increment(coordinator(cluster), keys).result();
        cluster.lose(coordinator(cluster));
        finalValues.drop();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "KEEP_DECISION_RECORDS"})
    @Tag("slow")
    void recordsDoNotAccumulateOverRestarts(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant, SimulationProfile.PAGED, 3, 4, number -> "zone", 1);
        List<Key> keys = TransactionCluster.keys(40);
        long highest = 0;
        for (int run = 0; run < 20; run++) {
            NodeId node = cluster.replicasOf(A).get(run % 3);
            cluster.increment(node, keys.subList(2 * run, 2 * run + 2)).result();
            restart(cluster, node);
            highest = Math.max(highest, records(cluster));
        }
        cluster.world.run(LIFETIME.multipliedBy(3));

        if (mutant == Mutant.NONE) {
            assertThat(highest).isBetween(1L, 6L);
            assertThat(cells(cluster)).isEmpty();
        } else {
            assertThat(records(cluster)).isEqualTo(20);
        }
        assertThat(cluster.read(keys)).containsOnly(1);
        cluster.finish();
    }

    @Test
    void shardDeletesItsFreeRecordWithoutTheKeysAndReusesTheName() {
        TransactionCluster cluster = start(Mutant.NONE);
        cluster.increment(coordinator(cluster), BOTH).result();
        cluster.world.run(Duration.ofSeconds(1));
        Hold checks = cluster.hold(sent -> sent.isFor(A) || sent.isFor(B));
        cluster.world.run(LIFETIME);
        assertThat(records(cluster)).isZero();
        assertThat(checks.size()).isZero();
        checks.drop();

        assertThat(cluster.increment(coordinator(cluster), BOTH).result()).containsExactly(1, 1);
        cluster.finish();
        assertThat(cells(cluster)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "REUSE_RECORD_BEFORE_RELEASE"})
    void commitStaysWhileAnIntentIsUnreachable(Mutant mutant) {
        TransactionCluster cluster = start(mutant);
        commitAndLoseCoordinator(cluster, BOTH);
        Hold unreachable = cluster.hold(sent -> sent.isFor(B));
        cluster.world.run(LIFETIME.multipliedBy(5));
        unreachable.drop();
        cluster.world.run(LIFETIME);

        assertThat(records(cluster)).isZero();
        assertThat(cluster.increment(sweeper(cluster), BOTH).result()).containsOnly(mutant == Mutant.NONE ? 1 : 0);
        cluster.finish();
    }

    @Test
    void unknownCacheCountsAsDroppedOnlyInALaterRing() throws RingSteps.Refused {
        TransactionCluster cluster = start(Mutant.NONE);
        Version id = newId(cluster);
        Decision commit = Decision.commit(id, cluster.ring.epoch(), List.of(Key.of("unknown", "key")));
        storeEverywhere(cluster, RECORD, new Cell.Live(id, Cell.NEVER, commit.value()));
        cluster.world.run(LIFETIME);
        assertThat(records(cluster)).isOne();

        cluster.world.publish(CacheSteps.change(cluster.ring, new CacheChange.Create(ClusterScenario.CACHE)));
        cluster.world.run(LIFETIME);
        assertThat(records(cluster)).isZero();
    }

    @Test
    void commitThatListsNoIntentsStays() {
        TransactionCluster cluster = start(Mutant.NONE);
        Version id = storeIntent(cluster);
        storeEverywhere(
                cluster,
                RECORD,
                new Cell.Live(id, Cell.NEVER, Decision.of(id, true).value()));
        cluster.world.run(LIFETIME);

        assertThat(cluster.read(List.of(A))).containsExactly(1);
    }

    @Test
    void scanContinuesPastFullPagesAndCompletionRecords() {
        TransactionCluster cluster =
                new TransactionCluster(Mutant.NONE, SimulationProfile.PAGED, 3, 16, number -> "zone", 1);
        Version id = newId(cluster);
        Cell abort = new Cell.Live(id, Cell.NEVER, Decision.of(id, false).value());
        NodeId first = cluster.replicasOf(RECORD).getFirst();
        for (int index = 0; index < 40; index++) {
            cluster.store(first, Key.inSlot(RECORD.cache(), KeyKind.DECISION, 0, "f" + index), abort);
            cluster.store(first, Key.inSlot(RECORD.cache(), KeyKind.DECISION, 0, "s" + index), counter(1, id));
            storeEverywhere(
                    cluster,
                    Key.inSlot(RECORD.cache(), KeyKind.DECISION, cluster.ring.firstSlot(index % 16), "1"),
                    abort);
        }
        cluster.world.run(LIFETIME.multipliedBy(2));

        assertThat(records(cluster)).as("only the completion records").isEqualTo(40);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "DELETE_REUSED_RECORD"})
    void staleReplicaDoesNotDeleteALaterCommit(Mutant mutant) {
        TransactionCluster cluster = start(mutant);
        Version id = storeIntent(cluster);
        sweepStaleDecision(cluster, Decision.of(id.later(-1), false), Decision.commit(id, 0, List.of(A)));

        assertThat(cluster.read(List.of(A))).containsExactly(mutant == Mutant.NONE ? 1 : 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "TRUST_LOCAL_COMMIT"})
    void commitOnAMinorityIsNotCompleted(Mutant mutant) {
        TransactionCluster cluster = start(mutant);
        Version id = storeIntent(cluster);
        sweepStaleDecision(cluster, Decision.commit(id, 0, List.of(A)), Decision.of(id, false));

        assertThat(records(cluster)).isZero();
        assertThat(cluster.read(List.of(A))).containsExactly(mutant == Mutant.NONE ? 0 : 1);
    }

    @Test
    void abortOnAMinorityDoesNotDeleteTheCommit() {
        TransactionCluster cluster = start(Mutant.NONE);
        Version id = storeIntent(cluster);
        sweepStaleDecision(cluster, Decision.of(id, false), Decision.commit(id, 0, List.of(A)));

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
        commit.await();
        assertThat(cluster.incrementOne(sweeper(cluster), A).result()).isOne();
        cluster.world.run(Duration.ofSeconds(15));
        assertThat(records(cluster)).isZero();
        commit.release();

        if (mutant == Mutant.NONE) {
            assertThat(transaction.failure().effect()).isEqualTo(Failure.Effect.UNKNOWN);
        }
        cluster.finish();
        assertThat(cluster.read(BOTH)).containsExactly(1, mutant == Mutant.NONE ? 0 : 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "DELETE_RECORD_DURING_BACKUP"})
    void deletionWaitsForABackup(Mutant mutant) {
        TransactionCluster cluster = start(mutant);
        cluster.increment(coordinator(cluster), BOTH).result();
        cluster.world.run(Duration.ofSeconds(1));
        for (NodeId node : cluster.replicasOf(A)) {
            EngineShard shard = cluster.engine(node).shardOf(A);
            shard.loop().execute(() -> shard.quorum().decisionPause().start(LIFETIME.multipliedBy(2), () -> {}));
        }
        cluster.world.run(LIFETIME);

        assertThat(records(cluster)).isEqualTo(mutant == Mutant.NONE ? 1 : 0);
    }

    @Test
    void abandonedIntentIsRolledBackWithoutARequest() {
        TransactionCluster cluster = start(Mutant.NONE);
        Version id = storeIntent(cluster);
        // The completion record lies beyond the first page of the scan.
        for (int index = 0; index < 70; index++) {
            cluster.store(
                    sweeper(cluster), Key.inSlot(RECORD.cache(), KeyKind.DECISION, 0, "l" + index), counter(1, id));
        }
        Key completion = Key.inSlot(RECORD.cache(), KeyKind.DECISION, 0, "s" + new UUID(1, 1));
        storeEverywhere(cluster, completion, Objects.requireNonNull(cluster.stored(sweeper(cluster), A)));
        restart(cluster, sweeper(cluster));
        cluster.world.run(LIFETIME);

        assertThat(cluster.stored(sweeper(cluster), A) instanceof Cell.Live).isFalse();
        assertThat(cluster.stored(sweeper(cluster), completion) instanceof Cell.Live)
                .isFalse();
        assertThat(records(cluster)).isEqualTo(70);
    }

    @Test
    void deletionKeepsAnAbortAfterTheClockHasGoneBack() {
        Version id = Version.before(1_000);
        Cell.Live abort = new Cell.Live(id, Cell.NEVER, Decision.of(id, false).value());
        DecisionSweeper.Delete delete = new DecisionSweeper.Delete(id, 5_000);

        assertThat(delete.apply(abort, 4_999)).isEqualTo(new Update.Keep<>(false));
        assertThat(delete.apply(abort, 5_000)).isEqualTo(new Update.Remove<>(true));
    }

    @Test
    @Tag("slow")
    void releaseOfALargeCommitResumesAfterAFailure() {
        TransactionCluster cluster = start(Mutant.NONE);
        List<Key> keys = TransactionCluster.keys(70);
        commitAndLoseCoordinator(cluster, keys);
        Hold unreachable = cluster.hold(sent -> sent.isFor(keys.get(40)));
        cluster.world.run(LIFETIME.multipliedBy(2));
        assertThat(records(cluster)).isOne();

        Hold repeated = cluster.hold(sent -> sent.isFor(keys.getFirst()));
        unreachable.drop();
        cluster.world.run(LIFETIME);
        assertThat(records(cluster)).isZero();
        repeated.drop();
        assertThat(cluster.increment(sweeper(cluster), keys).result()).containsOnly(1);
    }

    private static Version newId(TransactionCluster cluster) {
        cluster.put(sweeper(cluster), B, 0).result();
        cluster.world.run(Duration.ofMillis(100));
        return Objects.requireNonNull(cluster.stored(sweeper(cluster), B)).version();
    }

    /** Stores an intent to set A to 1, and returns the id of its transaction. */
    private static Version storeIntent(TransactionCluster cluster) {
        Version id = newId(cluster);
        TransactionIntent intent = new TransactionIntent(id, RECORD, null, counter(1, id), 0, null);
        storeEverywhere(cluster, A, new Cell.Live(id, Cell.NEVER, intent.value()));
        return id;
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
