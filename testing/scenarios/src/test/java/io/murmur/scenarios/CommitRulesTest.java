package io.murmur.scenarios;

import static io.murmur.scenarios.ThreeNodes.MEMBERS;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Committed;
import io.murmur.protocol.ClientReply.Conflict;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.CommitId;
import io.murmur.protocol.ClientRequest.OneKey;
import io.murmur.protocol.ClientRequest.Step;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import io.murmur.protocol.wire.CommitCodec;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that all attempts of a Java client's commit have one outcome, and how nodes keep previews. */
class CommitRulesTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final long COPY_ID = 7;
    private static final Key COUNTER = Key.of(ClusterScenario.CACHE.name(), "counter");
    private static final Key GUARD = Key.of(ClusterScenario.CACHE.name(), "guard");
    private static final Key MAP = Key.of(ClusterScenario.CACHE.name(), "map");
    private static final Step INCREMENT = increment(COUNTER);
    private static final Step GUARD_IS_ABSENT = new Step(
            new ClientRequest.Get(0, 0, 0, GUARD, null), CommitCodec.fingerprint(new ClientReply.Value(null, null, 0)));

    private static Step increment(Key key) {
        AtomicOperation operation = new AtomicOperation.Increment(1, ClientRequest.TTL_NONE);
        return new Step(new ClientRequest.AtomicUpdate(0, 0, 0, key, operation), null);
    }

    /** A client that uses one session by default. */
    private static final class Client {
        private final Queue<Message> replies = new ArrayDeque<>();
        private final ThreeNodes nodes;
        private long lockId;

        Client(Mutant mutant) {
            nodes = ThreeNodes.start(mutant, SimulationProfile.QUEUES, replies::add);
        }

        Result call(int node, LongFunction<ClientRequest> withDeadline) {
            nodes.send(MEMBERS.get(node).id(), withDeadline.apply(nodes.deadline(TIMEOUT)));
            assertThat(nodes.world().runUntil(() -> !replies.isEmpty(), TIMEOUT))
                    .isTrue();
            return ((ClientReply.One) replies.remove()).result();
        }

        Result commit(int node, long sequence, IdempotencyKey origin, Step... steps) {
            return commit(node, new CommitId(new UUID(1, 1), sequence), origin, steps);
        }

        Result commit(int node, CommitId id, IdempotencyKey origin, Step... steps) {
            return call(
                    node,
                    deadline -> new ClientRequest.Commit(
                            node, 0, deadline, List.of(steps), Consistency.SERIAL, id, origin, lockId));
        }

        Result preview(int node, int omittedWrites, OneKey... requests) {
            return call(
                    node,
                    deadline -> new ClientRequest.Preview(
                            1, 0, deadline, List.of(requests), Consistency.QUORUM, COPY_ID, omittedWrites));
        }

        void update(Key key, AtomicOperation operation) {
            call(
                    1,
                    deadline -> new ClientRequest.AtomicUpdate(
                            1, 0, deadline, key, operation, false, nodes.newOrigin(0), List.of(), Consistency.SERIAL));
        }

        long counter() {
            Result result = call(1, deadline -> new ClientRequest.Get(1, 0, deadline, COUNTER, Consistency.SERIAL));
            Cell.Live cell = ((ClientReply.Value) result).cell();
            return cell == null ? 0 : Long.parseLong(new String(cell.bytes(), US_ASCII));
        }
    }

    @Test
    void commitChangesNothingIfAResultDiffers() {
        assertThat(counterAfterStaleRead(Mutant.NONE)).isZero();
        assertThat(counterAfterStaleRead(TransactionMutants.SKIP_CHECK_OF_RESULTS))
                .isEqualTo(1);
    }

    private static long counterAfterStaleRead(Mutant mutant) {
        Client client = new Client(mutant);
        client.update(GUARD, new AtomicOperation.Increment(1, ClientRequest.TTL_NONE));
        client.commit(0, 1, client.nodes.newOrigin(0), INCREMENT, GUARD_IS_ABSENT);
        return client.counter();
    }

    /** Returns a client whose commit has conflicted at node 0 with a lock id. */
    private static Client afterConflict(Mutant mutant) {
        Client client = new Client(mutant);
        client.lockId = COPY_ID;
        client.update(GUARD, new AtomicOperation.Increment(1, 1000));
        assertThat(client.commit(0, 1, client.nodes.newOrigin(0), INCREMENT, GUARD_IS_ABSENT))
                .isEqualTo(new Conflict(1));
        return client;
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "UNLOCK_AFTER_CONFLICT"})
    void writerWaitsForTheRunAfterAConflict(Mutant mutant) {
        Client client = afterConflict(mutant);
        // Ordinary reads wait behind a write at this level.
        client.nodes.send(
                MEMBERS.get(1).id(),
                new ClientRequest.Put(
                        1,
                        0,
                        client.nodes.deadline(TIMEOUT),
                        GUARD,
                        TypedValue.string(new byte[1]),
                        0,
                        new Consistency.Count(2)));
        // The locked value expires meanwhile.
        client.nodes.world().run(Duration.ofMillis(1200));
        client.replies.clear();

        client.preview(0, 0, GUARD_IS_ABSENT.request());
        client.commit(0, 2, client.nodes.newOrigin(0), INCREMENT, GUARD_IS_ABSENT, increment(MAP));
        client.nodes.world().run(TIMEOUT);
        client.replies.clear();

        assertThat(client.counter()).isEqualTo(mutant.equals(Mutant.NONE) ? 1 : 0);
    }

    @Test
    void locksOfASilentClientExpireWithoutRunningItsCommitAgain() {
        Client client = afterConflict(Mutant.NONE);

        client.update(COUNTER, new AtomicOperation.Increment(10, ClientRequest.TTL_NONE));

        assertThat(client.counter()).isEqualTo(10);
    }

    @Test
    void retryFindsTheCommitOfACrashedCoordinator() {
        assertThat(retryAfterCrash(Mutant.NONE)).isEqualTo(new Committed(List.of()));
        assertThat(retryAfterCrash(TransactionMutants.FORGET_OUTCOME_OF_COMMIT)).isEqualTo(new Conflict(1));
    }

    private static Result retryAfterCrash(Mutant mutant) {
        Client client = new Client(mutant);
        IdempotencyKey first = client.nodes.newOrigin(0);
        assertThat(client.commit(0, 1, first, INCREMENT, GUARD_IS_ABSENT)).isInstanceOf(Committed.class);
        client.nodes.world().crash(MEMBERS.getFirst().id());
        client.update(GUARD, new AtomicOperation.Increment(1, ClientRequest.TTL_NONE));
        Result result = client.commit(2, 1, first.asRetry(), INCREMENT, GUARD_IS_ABSENT);
        assertThat(client.counter()).isEqualTo(1);
        return result;
    }

    @ParameterizedTest
    @ValueSource(strings = {"SKIP_CHECK_OF_RESULTS", "FORGET_OUTCOME_OF_COMMIT"})
    @Tag("soak")
    void bankScenarioDetects(Mutant mutant) {
        assertThat(LongStream.rangeClosed(1, 10)
                        .anyMatch(seed -> !Scenario.BANK
                                .with(mutant)
                                .run(seed, Transcript.NONE)
                                .violations()
                                .isEmpty()))
                .isTrue();
    }

    @Test
    void delayedAttemptCannotCommitAfterItsRetryHasConflicted() {
        assertThat(delayedAttemptAfterConflict(Mutant.NONE)).isEqualTo(new Conflict(1));
        assertThat(delayedAttemptAfterConflict(TransactionMutants.FORGET_CONFLICT_OF_RETRY))
                .isInstanceOf(Committed.class);
    }

    private static Result delayedAttemptAfterConflict(Mutant mutant) {
        Client client = new Client(mutant);
        // A lock id must not keep the retry from recording its conflict.
        client.lockId = COPY_ID;
        IdempotencyKey first = client.nodes.newOrigin(0);
        client.update(GUARD, new AtomicOperation.Increment(1, ClientRequest.TTL_NONE));
        assertThat(client.commit(1, 1, first.asRetry(), INCREMENT, GUARD_IS_ABSENT))
                .isEqualTo(new Conflict(1));
        client.update(GUARD, new AtomicOperation.GetAndRemove());
        return client.commit(0, 1, first, INCREMENT, GUARD_IS_ABSENT);
    }

    @Test
    void delayedAttemptCannotCommitAfterItsRetryWasRejected() {
        Client client = new Client(Mutant.NONE);
        IdempotencyKey first = client.nodes.newOrigin(0);
        client.update(GUARD, new AtomicOperation.Increment(Long.MAX_VALUE, ClientRequest.TTL_NONE));
        assertThat(client.commit(1, 1, first.asRetry(), INCREMENT, increment(GUARD)))
                .isEqualTo(new Conflict(1));
        client.update(GUARD, new AtomicOperation.GetAndRemove());

        assertThat(client.commit(0, 1, first, INCREMENT, increment(GUARD))).isEqualTo(new Conflict(1));
        assertThat(client.counter()).isZero();
    }

    @Test
    void delayedAttemptCannotRunAfterTheNextCommitOfItsSession() {
        assertThat(counterAfterSupersededAttempt(Mutant.NONE)).isEqualTo(2);
        assertThat(counterAfterSupersededAttempt(TransactionMutants.RUN_SUPERSEDED_COMMIT))
                .isEqualTo(3);
    }

    private static long counterAfterSupersededAttempt(Mutant mutant) {
        Client client = new Client(mutant);
        IdempotencyKey first = client.nodes.newOrigin(0);
        client.commit(1, 1, first.asRetry(), INCREMENT);
        client.commit(1, 2, client.nodes.newOrigin(0), INCREMENT);
        client.commit(0, 1, first, INCREMENT);
        return client.counter();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "IGNORE_AGE_OF_COMMIT"})
    void retryCannotRunAfterOtherSessionsHaveFilledItsRecord(Mutant mutant) {
        Client client = new Client(mutant);
        IdempotencyKey first = client.nodes.newOrigin(0);
        client.commit(0, 1, first, INCREMENT);
        for (int session = 2; session <= 34; session++) {
            client.commit(0, new CommitId(new UUID(session, 1), 1), client.nodes.newOrigin(0), INCREMENT);
        }

        client.commit(1, 1, first.asRetry(), INCREMENT);

        assertThat(client.counter()).isEqualTo(mutant == Mutant.NONE ? 34 : 35);
    }

    @Test
    void commitWithoutWritesStoresNoRecord() {
        Client client = new Client(Mutant.NONE);
        client.commit(0, 2, client.nodes.newOrigin(0), GUARD_IS_ABSENT);

        // A record would supersede this commit.
        client.commit(0, 1, client.nodes.newOrigin(0), GUARD_IS_ABSENT, INCREMENT);

        assertThat(client.counter()).isEqualTo(1);
    }

    @Test
    void attemptCannotRunOnceItsRecordMayHaveExpired() {
        assertThat(attemptFrom(Mutant.NONE, Duration.ofHours(-1)))
                .isInstanceOfSatisfying(
                        Failed.class, it -> assertThat(it.failure()).isInstanceOf(Failure.Timeout.class));
        assertThat(attemptFrom(Mutant.NONE, ClusterScenario.MAX_CLOCK_DRIFT.multipliedBy(4)))
                .isInstanceOfSatisfying(
                        Failed.class, it -> assertThat(it.failure()).isInstanceOf(Failure.ClockDrift.class));
        assertThat(attemptFrom(TransactionMutants.IGNORE_AGE_OF_COMMIT, Duration.ofHours(-1)))
                .isInstanceOf(Committed.class);
    }

    private static Result attemptFrom(Mutant mutant, Duration offset) {
        Client client = new Client(mutant);
        return client.commit(0, 1, client.nodes.newOrigin(offset.toMillis()), INCREMENT);
    }

    private static OneKey onMap(Opcode type, int... fields) {
        List<ViewElement> elements = IntStream.of(fields)
                .mapToObj(field -> new ViewElement(("field " + field).getBytes(US_ASCII), new byte[] {'1'}, 0))
                .toList();
        return new ClientRequest.View(0, 0, 0, MAP, ViewOperation.of(type, elements), 0, null, null);
    }

    @Test
    void previewContinuesOnlyOnACopyThatHasAllEarlierWrites() {
        Client client = new Client(Mutant.NONE);
        OneKey size = onMap(Opcode.MAP_SIZE);

        assertThat(client.preview(0, 0, onMap(Opcode.MAP_PUT, 1), size)).isEqualTo(Elements.of(1));
        assertThat(client.preview(0, 1, onMap(Opcode.MAP_PUT, 2), size)).isEqualTo(Elements.of(2));
        assertThat(client.preview(1, 2, size)).isInstanceOf(Conflict.class);
        assertThat(client.preview(0, 3, size)).isInstanceOf(Conflict.class);

        assertThat(client.preview(0, 0, size)).isEqualTo(Elements.of(0));
        client.preview(0, 0, onMap(Opcode.MAP_PUT, 1));
        client.nodes.world().run(Duration.ofSeconds(11));
        assertThat(client.preview(0, 1, size)).isInstanceOf(Conflict.class);
    }

    @Test
    void longCommitContinuesAfterPausesAndMissingPages() {
        Client client = new Client(Mutant.NONE);
        OneKey fill = onMap(Opcode.MAP_PUT, IntStream.range(0, 300).toArray());
        client.commit(0, 1, client.nodes.newOrigin(0), new Step(fill, null));
        client.nodes.world().run(Duration.ofSeconds(2));
        byte[] removed = CommitCodec.fingerprint(Elements.of(1));
        Step[] removals = IntStream.range(0, 290)
                .mapToObj(field -> new Step(onMap(Opcode.MAP_REMOVE, field), removed))
                .toArray(Step[]::new);

        assertThat(client.commit(2, 2, client.nodes.newOrigin(0), removals)).isInstanceOf(Committed.class);

        assertThat(client.preview(1, 0, onMap(Opcode.MAP_SIZE))).isEqualTo(Elements.of(10));
    }
}
