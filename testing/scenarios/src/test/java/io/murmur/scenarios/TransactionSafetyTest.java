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
import static io.murmur.scenarios.TransactionStage.LOCK;
import static io.murmur.scenarios.TransactionStage.RESOLVE;
import static io.murmur.scenarios.TransactionStage.VOTE;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.TransactionMessage.Verdict;
import io.murmur.peer.TransactionMessage.Vote;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.scenarios.TransactionCluster.Sent;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.spi.atomic.TransactionFunction;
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
    @CsvSource({"NONE, 7", "SKIP_READ_VALIDATION, 0"})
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

    /** If a client changes A and then reads the old B, the transaction, which changes B, must see the new A. */
    @ParameterizedTest
    @CsvSource({"NONE, false", "NONE, true", "CHECK_WITH_VOTES, false", "WRITE_PAST_VOTE, true"})
    void takesEffectOnlyAfterItsLastVote(Mutant mutant, boolean writesA) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        List<Key> keys = TransactionCluster.fromAToB();
        Hold lastVote = cluster.hold(sent -> sent.is(VOTE) && sent.isFor(B));
        Pending<List<Integer>> transaction =
                cluster.transact(FIRST, keys, view -> increment(view, keys, writesA ? BOTH : List.of(B)));
        Version owner = ((Vote) lastVote.await().message()).owner();
        cluster.world.run(Duration.ofMillis(50));
        for (NodeId node : cluster.replicasOf(A)) {
            Message unlock = new TransactionMessage.ChangeLocks(
                    0, 0, Long.MAX_VALUE / 2, owner, null, TransactionMessage.LockAction.UNLOCK, List.of(A.slot()));
            cluster.deliver(new Sent(FIRST, node, unlock));
        }

        Pending<Integer> write = cluster.put(SECOND, A, 7);
        cluster.world.run(Duration.ofMillis(100));
        assertThat(cluster.get(SECOND, B).result()).isZero();
        boolean precedesRead = write.hasEnded();
        lastVote.release();

        assertThat(precedesRead && transaction.result().getFirst() == 0).isEqualTo(mutant != Mutant.NONE);
        write.result();
        cluster.finish();
    }

    @ParameterizedTest
    @CsvSource({"NONE, 7", "SKIP_READ_VALIDATION, 0"})
    void checksAKeyOfOtherReplicasAfterTheVotes(Mutant mutant, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant).withMajorityLocks();
        List<Key> keys = List.of(Key.of(ClusterScenario.SMALL.name(), "checked"), B);
        Hold renewals = cluster.dropRenewals();
        Hold votes = cluster.hold(sent -> sent.is(VOTE));
        Pending<List<Integer>> transaction = cluster.transact(FIRST, keys, view -> increment(view, keys, List.of(B)));
        cluster.world.run(LEASE);

        cluster.put(SECOND, keys.getFirst(), 7).result();
        assertThat(cluster.get(SECOND, B).result()).isZero();
        renewals.drop();
        votes.release();

        assertThat(transaction.result()).containsExactly(expected, 0);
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

    /** The vote of one replica must neither hide nor undo a write that the others have acknowledged. */
    @ParameterizedTest
    @ValueSource(ints = {-1, 1})
    void voteOfAMinorityLosesNoWrite(int millisAfterVote) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Hold votes = cluster.hold(sent -> sent.is(VOTE) && !sent.to().equals(FIRST));
        Pending<List<Integer>> transaction = cluster.increment(FIRST, BOTH);
        Cell write =
                counter(7, ((Vote) votes.await().message()).transaction().id().later(millisAfterVote));
        assertThat(cluster.store(SECOND, A, write)).isTrue();
        assertThat(cluster.store(THIRD, A, write)).isTrue();

        votes.release();

        assertThat(transaction.result()).containsExactly(7, 0);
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
    @CsvSource({"NONE, 1", "ABORT_OVERWRITES_COMMIT, 0", "DECIDE_IN_CLEARED_CACHE, 0"})
    void commitSurvivesItsCoordinatorAndAClearOfAnotherCache(Mutant mutant, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        List<Key> keys = TransactionCluster.fromAToB();
        cluster.hold(sent -> sent.is(RESOLVE) || (sent.isFor(A) && sent.message() instanceof PeerRequest.Write));
        cluster.transact(FIRST, keys, view -> increment(view, keys, List.of(A))).result();

        cluster.change(SECOND, Key.of(ClusterScenario.SMALL.name(), "other"), new RegisterAction.Clear())
                .result();
        cluster.world.crash(FIRST);
        cluster.world.start(FIRST);
        cluster.world.run(Duration.ofSeconds(2));

        assertThat(cluster.get(SECOND, A).result()).isEqualTo(expected);
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_HINT_OF_FINAL_VALUE"})
    void replicaThatMissedTheFinalValueGetsAHint(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        cluster.hold(sent -> (sent.isFor(A) || sent.isFor(B)) && sent.to().equals(THIRD));
        cluster.increment(FIRST, BOTH).result();
        cluster.world.run(LEASE);
        cluster.finish();
        cluster.world.run(Duration.ofSeconds(10));

        for (Key key : BOTH) {
            assertThat(count(cluster.stored(THIRD, key))).isEqualTo(mutant == Mutant.NONE ? 1 : 0);
        }
    }

    @Test
    void requestThatTimedOutWithoutEffectIsNotCommittedWithItsBatch() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        // With this key only the record can commit, so the requests are not in doubt during the votes.
        List<Key> keys = List.of(A, Key.of(ClusterScenario.SMALL.name(), "b"));
        Hold acknowledgements = cluster.hold(sent -> sent.is(Verdict.YES));
        Pending<List<Integer>> patient = cluster.increment(FIRST, keys);
        Pending<List<Integer>> impatient =
                cluster.submit(FIRST, keys, Duration.ofMillis(50), cluster.slowly(Duration.ZERO, keys, keys));

        assertThat(impatient.failure().effect()).isEqualTo(Failure.Effect.NONE);
        acknowledgements.release();

        assertThat(patient.result()).containsExactly(0, 0);
        assertThat(cluster.read(keys)).containsExactly(1, 1);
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
