package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.counter;
import static io.murmur.scenarios.TransactionCluster.increment;
import static io.murmur.scenarios.TransactionStage.DECIDE;
import static io.murmur.scenarios.TransactionStage.INTENT;
import static io.murmur.scenarios.TransactionStage.LOCK;
import static io.murmur.scenarios.TransactionStage.RELEASE;
import static io.murmur.scenarios.TransactionStage.VALIDATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.register.RegisterAction;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies the rules under which a transaction locks only near replicas, and does not validate its intents. */
class TwoRoundTripsTest {

    private static final List<Key> BOTH = List.of(A, B);
    private static final Key CLEARED = Key.of(ClusterScenario.SMALL.name(), "cleared");

    /** Longer than a commit, and much shorter than the lease of an intent. */
    private static final Duration MOMENT = Duration.ofMillis(30);

    private static TransactionCluster cluster(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        cluster.world.conditions(cluster.world.conditions().withDelays(700, 0, 800));
        return cluster;
    }

    // ---- leases

    enum Witness {
        /** The client of the clear. */
        WRITER,
        READER,
        /** A reader after the replicas have lost their leases. */
        READER_AFTER_RESTART
    }

    /** A client learns of the clear and then reads the old B. The transaction must therefore follow the clear. */
    @ParameterizedTest
    @CsvSource({
        "NONE, WRITER",
        "NONE, READER",
        "NONE, READER_AFTER_RESTART",
        "IGNORE_INTENT_LEASES, WRITER",
        "IGNORE_INTENT_LEASES, READER",
        "SKIP_INTENT_VALIDATION, WRITER"
    })
    void transactionFollowsAClearThatWasSeenBeforeItsLastIntent(Mutant mutant, Witness witness) {
        TransactionCluster cluster = cluster(mutant);
        cluster.put(SECOND, CLEARED, 7).result();
        cluster.world.run(MOMENT);
        Hold lastIntent = cluster.hold(sent -> sent.is(INTENT) && sent.isFor(B));
        Pending<List<Integer>> transaction = cluster.increment(FIRST, List.of(CLEARED, B));
        cluster.world.run(MOMENT);

        Pending<Integer> clear = cluster.change(SECOND, CLEARED, new RegisterAction.Clear());
        cluster.world.run(MOMENT);
        if (witness == Witness.READER_AFTER_RESTART) {
            List.of(SECOND, THIRD).forEach(cluster.world::crash);
            List.of(SECOND, THIRD).forEach(cluster.world::start);
            cluster.world.run(MOMENT);
        }
        Pending<Integer> seen = witness == Witness.WRITER ? clear : cluster.get(SECOND, CLEARED);
        assertThat(seen.result()).isZero();
        assertThat(seen.latency().toMillis() > 150).isEqualTo(!mutant.equals(TransactionMutants.IGNORE_INTENT_LEASES));
        assertThat(cluster.get(SECOND, B).result()).isZero();
        lastIntent.release();

        assertThat(transaction.result()).containsExactly(mutant == Mutant.NONE ? 0 : 7, 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "HAND_OVER_DURING_LEASE"})
    void bootstrapWaitsForTheLeasesOfItsSource(Mutant mutant) {
        TransactionCluster cluster = cluster(mutant);
        Hold decision = cluster.hold(sent -> sent.is(DECIDE));
        cluster.increment(FIRST, BOTH);
        cluster.world.run(MOMENT);
        Hold reply = cluster.hold(sent -> sent.message() instanceof SyncReply.SlotDigestsReply);

        cluster.world.runInProcess(SECOND, process -> {
            long deadlineNanos = ((MurmurProcess) process).monotonicNanos() + TransactionCluster.TIMEOUT.toNanos();
            int partition = cluster.ring.partitionOf(A.slot());
            process.receive(
                    THIRD,
                    new SyncRequest.SlotDigests(
                            1, cluster.ring.epoch(), deadlineNanos, partition, SyncRequest.Selection.all(1)));
        });
        cluster.world.run(MOMENT);

        assertThat(reply.size()).isEqualTo(mutant == Mutant.NONE ? 0 : 1);
        decision.release();
        cluster.world.run(MOMENT);
        assertThat(reply.size()).isOne();
    }

    @Test
    void clearDoesNotWaitForTheExpiryOfLeases() {
        TransactionCluster cluster = cluster(Mutant.NONE);
        cluster.repeat(() -> cluster.increment(FIRST, BOTH));
        cluster.world.run(MOMENT);

        assertThat(cluster.change(SECOND, A, new RegisterAction.Clear()).latency())
                .isLessThan(Duration.ofMillis(100));
        cluster.finish();
    }

    /** The final value is a delta, which a replica cannot restore without the intent. */
    @Test
    void releaseEndsTheLeaseOfAClearedIntent() {
        TransactionCluster cluster = cluster(Mutant.NONE);
        Hold release = cluster.hold(sent -> sent.is(RELEASE) && sent.to().equals(SECOND));
        cluster.transact(FIRST, BOTH, view -> {
            view.put(A, new Cell.Live(Version.ZERO, Cell.NEVER, TypedValue.string(new byte[500])));
            return true;
        });
        cluster.world.run(MOMENT);
        cluster.hold(sent -> sent.to().equals(THIRD));
        Pending<Integer> clear = cluster.change(FIRST, A, new RegisterAction.Clear());
        cluster.world.run(MOMENT);
        release.release();

        assertThat(clear.latency()).isBetween(MOMENT, Duration.ofMillis(100));
    }

    @Test
    void validationDoesNotWaitForTheLeasesOfItsOwnTransaction() {
        TransactionCluster cluster = cluster(Mutant.NONE);
        Key written = TransactionCluster.key("{a} on the same shard");
        Hold intent = cluster.hold(
                sent -> sent.is(INTENT) && sent.isFor(written) && !sent.to().equals(SECOND));
        Pending<List<Integer>> reader =
                cluster.transact(FIRST, List.of(A, written), view -> increment(view, List.of(A), List.of(written)));
        cluster.world.run(MOMENT);
        Hold validation = cluster.hold(sent -> sent.is(VALIDATE));
        Hold decision = cluster.hold(sent -> sent.is(DECIDE));
        intent.release();
        cluster.increment(SECOND, List.of(A));
        decision.await();
        cluster.change(SECOND, A, new RegisterAction.Clear());
        cluster.world.run(MOMENT);
        validation.release();
        decision.release();

        assertThat(reader.latency()).isLessThan(Duration.ofMillis(150));
        cluster.finish();
    }

    // ---- optimistic attempts

    @Test
    void consecutiveTransactionsNeitherLockPeersNorValidate() {
        TransactionCluster cluster = cluster(Mutant.NONE);
        Hold extra = cluster.hold(
                sent -> sent.is(VALIDATE) || (sent.is(LOCK) && !sent.to().equals(FIRST)));

        for (int count = 0; count < 20; count++) {
            assertThat(cluster.increment(FIRST, BOTH).result()).containsExactly(count, count);
        }

        assertThat(extra.size()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"NONE, 7", "STORE_INTENT_UNCONDITIONALLY, 0"})
    void rerunsIfNearReplicaIsStale(Mutant mutant, int expected) {
        TransactionCluster cluster = cluster(mutant);
        Hold missed = cluster.hold(sent -> sent.to().equals(FIRST));
        cluster.put(SECOND, B, 7).result();
        missed.drop();

        assertThat(cluster.increment(FIRST, BOTH).result()).containsExactly(0, expected);
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_CONFIRMATION"})
    void valueOfNearReplicaStaysOnceItWasRead(Mutant mutant) {
        TransactionCluster cluster = cluster(mutant);
        cluster.put(FIRST, A, 0).result();
        cluster.world.run(MOMENT);
        Version version = Objects.requireNonNull(cluster.stored(FIRST, A)).version();
        assertThat(cluster.store(FIRST, A, counter(7, version.later(1)))).isTrue();
        cluster.hold(sent -> sent.is(LOCK) && sent.to().equals(THIRD));

        assertThat(cluster.transact(FIRST, BOTH, view -> increment(view, BOTH, List.of(B)))
                        .result())
                .containsExactly(7, 0);
        cluster.lose(FIRST);
        cluster.finish();

        assertThat(cluster.get(SECOND, A).result()).isEqualTo(mutant == Mutant.NONE ? 7 : 0);
    }

    @Test
    void readerWaitsForAConditionalIntent() {
        TransactionCluster cluster = cluster(Mutant.NONE);
        Hold decision = cluster.hold(sent -> sent.is(DECIDE) && sent.from().equals(FIRST));
        cluster.increment(FIRST, BOTH);
        decision.await();

        Pending<Integer> read = cluster.get(SECOND, A);
        cluster.world.run(MOMENT);
        decision.release();

        assertThat(read.result()).isOne();
        assertThat(cluster.total(QuorumCounter.TRANSACTION_RECOVERIES)).isZero();
    }

    @Test
    void contendedKeysAreLockedOnAMajority() {
        TransactionCluster cluster = cluster(Mutant.NONE);
        for (NodeId node : List.of(FIRST, SECOND, THIRD)) {
            cluster.repeat(() -> cluster.increment(node, BOTH));
        }
        cluster.world.run(Duration.ofMillis(200));

        Hold conditional = cluster.hold(
                sent -> sent.is(INTENT) && sent.request() instanceof PeerRequest.Accept it && it.condition() != null);
        cluster.world.run(Duration.ofMillis(500));

        assertThat(conditional.size()).isZero();
        cluster.finish();
    }

    @Test
    void silentNearReplicaDelaysOneTransaction() {
        TransactionCluster cluster = cluster(Mutant.NONE);
        cluster.hold(sent -> sent.is(LOCK) && sent.to().equals(FIRST));

        assertThat(cluster.increment(FIRST, BOTH).latency()).isLessThan(Duration.ofMillis(150));
        assertThat(cluster.increment(FIRST, List.of(TransactionCluster.key("{a} on the same shard")))
                        .latency())
                .isLessThan(MOMENT);
    }
}
