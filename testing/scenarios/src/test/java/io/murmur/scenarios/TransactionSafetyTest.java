package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.C;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.LEASE;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.count;
import static io.murmur.scenarios.TransactionCluster.counter;
import static io.murmur.scenarios.TransactionCluster.increment;
import static io.murmur.scenarios.TransactionCluster.key;
import static io.murmur.scenarios.TransactionCluster.keys;
import static io.murmur.scenarios.TransactionStage.INTENT;
import static io.murmur.scenarios.TransactionStage.LOCK;
import static io.murmur.scenarios.TransactionStage.RELEASE;
import static io.murmur.scenarios.TransactionStage.REWRITE;
import static io.murmur.scenarios.TransactionStage.VALIDATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.atomic.TransactionIntent;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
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

/** Verifies the rules that keep transactions strictly serializable, even if their locks expire. */
class TransactionSafetyTest {

    private static final List<Key> BOTH = List.of(A, B);

    @ParameterizedTest
    @CsvSource({"NONE, 7", "VALIDATE_WITH_INTENTS, 7", "SKIP_READ_VALIDATION, 0"})
    void rerunsIfKeyChangesWhileFunctionRuns(Mutant mutant, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant).withMajorityLocks();
        Hold renewals = cluster.dropRenewals();
        Pending<List<Integer>> transaction =
                cluster.transactAsync(FIRST, BOTH, cluster.slowly(Duration.ofMillis(700), BOTH, List.of(B)));
        cluster.world.run(LEASE);

        cluster.put(SECOND, A, 7).result();
        renewals.drop();

        assertThat(transaction.result()).containsExactly(expected, 0);
        cluster.finish();
    }

    /** A client changes A and then reads the old B. The transaction, which changes B, must therefore see the new A. */
    @ParameterizedTest
    @CsvSource({"NONE, false", "VALIDATE_WITH_INTENTS, false", "NONE, true", "SKIP_INTENT_VALIDATION, true"})
    void takesEffectOnlyAfterItsLastIntent(Mutant mutant, boolean writesA) {
        TransactionCluster cluster = new TransactionCluster(mutant).withMajorityLocks();
        cluster.put(SECOND, A, 1).result();
        Hold renewals = cluster.dropRenewals();
        Hold lastIntent = cluster.hold(sent -> sent.is(INTENT) && sent.isFor(B));
        List<Key> written = writesA ? List.of(C, A, B) : List.of(C, B);
        Pending<List<Integer>> transaction =
                cluster.transact(FIRST, List.of(A, B, C), view -> increment(view, BOTH, written));
        lastIntent.await();
        cluster.world.run(LEASE);

        cluster.put(SECOND, A, 7).result();
        assertThat(cluster.get(SECOND, B).result()).isZero();
        renewals.drop();
        lastIntent.drop();

        assertThat(transaction.result()).containsExactly(mutant == Mutant.NONE ? 7 : 1, 0);
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_READ_VALIDATION"})
    void readOnlyTransactionSeesAllOrNothingOfAnother(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant).withMajorityLocks();
        Hold renewals = cluster.dropRenewals();
        Hold secondLock = cluster.hold(
                sent -> sent.is(LOCK) && sent.isFor(B) && sent.from().equals(FIRST));
        Pending<List<Integer>> reader = cluster.transact(FIRST, List.of(A), view -> increment(view, BOTH, List.of()));
        secondLock.await();
        cluster.world.run(LEASE);

        cluster.increment(SECOND, BOTH).result();
        renewals.drop();
        secondLock.drop();

        assertThat(reader.result()).containsExactly(mutant == Mutant.NONE ? 1 : 0, 1);
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_REWRITE_OF_READ_KEY"})
    void valueOfOneReplicaStaysOnceItWasRead(Mutant mutant) {
        TransactionCluster cluster = withValueOnFirstReplica(mutant);
        assertThat(cluster.read(BOTH)).containsExactly(7, 0);

        cluster.lose(FIRST);
        cluster.finish();

        assertThat(cluster.read(BOTH)).containsExactly(mutant == Mutant.NONE ? 7 : 0, 0);
    }

    /** The rewrite on one replica would otherwise replace a write that the other two have acknowledged. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "WITHDRAW_USED_PROMISES"})
    void abortKeepsThePromiseOfAnIncompleteRewrite(Mutant mutant) {
        TransactionCluster cluster = withValueOnFirstReplica(mutant);
        Hold rewrites = cluster.hold(sent -> sent.is(REWRITE) && !sent.to().equals(FIRST));
        Pending<List<Integer>> reader =
                cluster.submit(FIRST, BOTH, Duration.ofMillis(150), cluster.slowly(Duration.ZERO, BOTH, List.of()));
        Version rewritten = ((PeerRequest.Accept)
                        Objects.requireNonNull(rewrites.await().request()))
                .cell()
                .version();
        assertThat(reader.failure().effect()).isEqualTo(Failure.Effect.NONE);

        boolean isAcknowledged = cluster.store(SECOND, A, counter(8, rewritten.later(-1)));

        assertThat(isAcknowledged).isEqualTo(mutant != Mutant.NONE);
        cluster.finish();
    }

    /** The third replica has promised nothing, so it and the second would both acknowledge a write that is lost. */
    @ParameterizedTest
    @CsvSource({"NONE, true", "NONE, false", "WITHDRAW_USED_PROMISES, true", "WITHDRAW_USED_PROMISES, false"})
    void commitKeepsThePromiseOfReplicaThatMissedTheProposal(Mutant mutant, boolean writesA) {
        TransactionCluster cluster = withValueOnFirstReplica(mutant);
        Hold missed = cluster.hold(
                sent -> sent.isFor(A) && !sent.is(LOCK) && sent.to().equals(SECOND));
        cluster.transact(FIRST, BOTH, view -> increment(view, BOTH, writesA ? List.of(A) : List.of()))
                .result();
        cluster.world.run(Duration.ofMillis(20));
        Version proposed = ((PeerRequest.Accept)
                        Objects.requireNonNull(missed.await().request()))
                .cell()
                .version();

        boolean isAcknowledged = cluster.store(SECOND, A, counter(8, proposed.later(-1)));

        assertThat(isAcknowledged).isEqualTo(mutant != Mutant.NONE);
        cluster.finish();
    }

    /** Returns a cluster in which only the first replica has a value of A, and the third takes no part in locking. */
    private static TransactionCluster withValueOnFirstReplica(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant).withMajorityLocks();
        cluster.put(FIRST, A, 0).result();
        cluster.world.run(Duration.ofMillis(100));
        Version version = Objects.requireNonNull(cluster.stored(FIRST, A)).version();
        assertThat(cluster.store(FIRST, A, counter(7, version.later(1)))).isTrue();
        cluster.hold(sent -> sent.is(LOCK) && sent.to().equals(THIRD));
        return cluster;
    }

    /** The write has a version between the two ballots of the transaction. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "ROLL_BACK_WITHOUT_MAJORITY"})
    void rollbackOfMinorityIntentLosesNoWrite(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant).withMajorityLocks();
        Hold renewals = cluster.dropRenewals();
        Hold intents = cluster.hold(
                sent -> sent.is(INTENT) && sent.isFor(A) && !sent.to().equals(FIRST));
        Pending<List<Integer>> transaction = cluster.increment(FIRST, BOTH);
        Version intent = ((PeerRequest.Accept)
                        Objects.requireNonNull(intents.await().request()))
                .cell()
                .version();
        Cell write = counter(7, new Version(intent.timestamp(), NodeId.GREATEST));
        assertThat(cluster.store(SECOND, A, write)).isTrue();
        assertThat(cluster.store(THIRD, A, write)).isTrue();

        cluster.hold(sent -> sent.is(LOCK) && sent.to().equals(THIRD));
        renewals.drop();
        intents.drop();

        assertThat(transaction.result()).containsExactly(mutant == Mutant.NONE ? 7 : 0, 0);
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "ACCEPT_WRONG_GUESS"})
    void rerunsAfterWrongGuess(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Hold missed = cluster.hold(sent -> sent.to().equals(FIRST));
        cluster.put(SECOND, B, 7).result();
        missed.drop();

        Pending<List<Integer>> transaction = cluster.transact(FIRST, List.of(A), view -> increment(view, BOTH, BOTH));

        assertThat(transaction.result()).containsExactly(0, mutant == Mutant.NONE ? 7 : 0);
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "ABORT_OVERWRITES_COMMIT", "DECIDE_IN_CLEARED_CACHE"})
    void commitSurvivesItsCoordinatorAndAClearOfAnotherCache(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Key other = Key.of(ClusterScenario.SMALL.name(), "b");
        Hold finalValues = cluster.hold(sent -> sent.is(RELEASE));
        cluster.increment(FIRST, List.of(A, other)).result();
        cluster.world.crash(FIRST);
        finalValues.drop();
        cluster.world.start(FIRST);
        cluster.world.run(Duration.ofSeconds(1));

        cluster.change(SECOND, other, new RegisterAction.Clear()).result();

        assertThat(cluster.read(List.of(A, other))).containsExactly(mutant == Mutant.NONE ? 1 : 0, 0);
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "COMMIT_OVERWRITES_ABORT"})
    void abortedTransactionCannotCommit(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant).withMajorityLocks();
        Hold renewals = cluster.dropRenewals();
        Hold validations = cluster.hold(sent -> sent.isTransactionReply(PeerReply.DigestReply.class));
        Pending<List<Integer>> transaction =
                cluster.transact(FIRST, List.of(A, B, C), view -> increment(view, List.of(C), BOTH));
        cluster.world.run(Duration.ofMillis(50));
        Hold repeated = cluster.hold(sent -> sent.is(VALIDATE));

        assertThat(cluster.incrementOne(SECOND, A).result()).isOne();
        renewals.drop();
        repeated.drop();
        validations.release();

        transaction.result();
        assertThat(cluster.read(BOTH)).containsExactly(mutant == Mutant.NONE ? 2 : 1, 1);
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "REUSE_RECORD_BEFORE_RELEASE"})
    void decisionStaysUntilTheLastIntentIsReplaced(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        cluster.hold(sent -> (sent.isFor(B) && (sent.is(RELEASE) || !sent.isOfTransaction())));
        cluster.increment(FIRST, BOTH).result();
        cluster.world.run(Duration.ofSeconds(2));

        cluster.increment(FIRST, List.of(A, C)).result();
        cluster.lose(FIRST);
        cluster.finish();

        assertThat(cluster.read(BOTH)).containsExactly(2, mutant == Mutant.NONE ? 1 : 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_HINT_OF_FINAL_VALUE"})
    void replicaThatMissedTheFinalValueGetsAHint(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        cluster.hold(sent -> sent.is(RELEASE) && sent.to().equals(THIRD));
        cluster.increment(FIRST, BOTH).result();
        cluster.finish();
        cluster.world.run(Duration.ofSeconds(10));

        for (Key key : BOTH) {
            assertThat(TransactionIntent.of(cluster.stored(THIRD, key)) == null).isEqualTo(mutant == Mutant.NONE);
        }
    }

    @Test
    void requestThatTimedOutWithoutEffectIsNotCommittedWithItsBatch() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Hold acknowledgements = cluster.hold(sent -> sent.isTransactionReply(PeerReply.Accepted.class));
        Pending<List<Integer>> patient = cluster.increment(FIRST, BOTH);
        Pending<List<Integer>> impatient =
                cluster.submit(FIRST, BOTH, Duration.ofMillis(50), cluster.slowly(Duration.ZERO, BOTH, BOTH));

        assertThat(impatient.failure().effect()).isEqualTo(Failure.Effect.NONE);
        acknowledgements.release();

        assertThat(patient.result()).containsExactly(0, 0);
        assertThat(cluster.read(BOTH)).containsExactly(1, 1);
        cluster.finish();
    }

    @Test
    void functionThatThrowsFailsOnlyItsOwnRequest() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Pending<Boolean> broken = cluster.transact(FIRST, BOTH, view -> {
            increment(view, BOTH, BOTH);
            throw new IllegalStateException("planned failure");
        });
        cluster.increment(FIRST, BOTH).result();

        assertThat(broken.failure()).isInstanceOf(Failure.BadRequest.class);
        assertThat(cluster.read(BOTH)).containsExactly(1, 1);
        cluster.finish();
    }

    @Test
    void keysThatAreOnlyReadAreNotWritten() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.put(FIRST, B, 7).result();
        cluster.world.run(Duration.ofMillis(100));
        Cell before = cluster.stored(SECOND, B);

        cluster.transact(FIRST, List.of(A, B, C), view -> increment(view, List.of(B, C), List.of(A)))
                .result();
        cluster.finish();

        assertThat(count(cluster.stored(SECOND, A))).isOne();
        assertThat(cluster.stored(SECOND, B)).isEqualTo(before);
        assertThat(cluster.stored(SECOND, C)).isNull();
    }

    @Test
    void rejectsTooManyKeysWhetherDeclaredOrNot() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        List<Key> keys = keys(TransactionFunction.MAX_KEYS + 1);
        Pending<List<Integer>> declared = cluster.increment(FIRST, keys);
        cluster.hold(sent -> sent.isFor(keys.get(10_000)));
        Pending<List<Integer>> undeclared =
                cluster.transact(FIRST, List.of(key("declared")), view -> increment(view, keys, keys));

        assertThat(List.of(declared.failure(), undeclared.failure()))
                .allSatisfy(failure ->
                        assertThat(failure.toString()).contains("at most " + TransactionFunction.MAX_KEYS + " keys"));

        cluster.finish();
    }
}
