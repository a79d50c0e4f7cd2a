package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.onAbsentKey;
import static io.murmur.scenarios.Mutations.onClientRequest;
import static io.murmur.scenarios.Mutations.onStep;
import static io.murmur.scenarios.Mutations.onStorage;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.transaction.Decide;
import io.murmur.quorum.transaction.Decision;
import io.murmur.quorum.transaction.DecisionSweeper;
import io.murmur.simulation.ClusterScenario;
import io.murmur.spi.Storage;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.UpdateFunction;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Mutants of the atomicity and isolation of transactions. */
final class TransactionMutants {

    /** A transaction commits what its function has computed from a wrong guess. */
    static final Mutant ACCEPT_WRONG_GUESS = new Mutant(Scenario.TRANSACTIONS, new Mutation() {
        @Override
        <R> TransactionFunction<R> mutateTransaction(TransactionFunction<R> function) {
            Map<Key, Cell> guesses = new HashMap<>();
            return view -> function.run(new AlteredView(view) {
                @Override
                public Cell get(Key key) {
                    return !view.isLocked(key) || guesses.containsKey(key)
                            ? guesses.computeIfAbsent(key, view::get)
                            : view.get(key);
                }
            });
        }
    });

    /** A node that recovers a vote aborts its transaction even if that has committed. */
    static final Mutant ABORT_OVERWRITES_COMMIT = new Mutant(
            "TransactionSafetyTest#commitSurvivesItsCoordinatorAndAClearOfAnotherCache",
            onStep(Decide.class, it -> !it.decision().isCommit() ? onAbsentKey(it) : it));

    /** A coordinator commits a transaction that another node has aborted. */
    static final Mutant COMMIT_OVERWRITES_ABORT = new Mutant(
            "VoteRecoveryTest#abortedTransactionCannotCommit",
            onStep(Decide.class, it -> it.decision().isCommit() ? onAbsentKey(it) : it));

    /** Decision records are never deleted. */
    static final Mutant KEEP_DECISION_RECORDS = new Mutant(
            "DecisionSweepTest#recordsDoNotAccumulateOverRestarts",
            onStep(DecisionSweeper.Delete.class, Mutations::onAbsentKey));

    /** The sweeper deletes a record that a later transaction has reused. */
    static final Mutant DELETE_REUSED_RECORD = new Mutant(
            "DecisionSweepTest#sweeperDoesNotDeleteALaterCommit",
            onStep(
                    DecisionSweeper.Delete.class,
                    it -> new DecisionSweeper.Delete(it.transactionId().later(60_000), it.notBeforeMillis())));

    /** The sweeper completes a transaction whose commit only its own replica has stored. */
    static final Mutant TRUST_LOCAL_COMMIT = new Mutant(
            "DecisionSweepTest#commitOnAMinorityIsNotCompleted",
            onStep(DecisionSweeper.Confirm.class, it -> (UpdateFunction<Optional<Decision>>) (current, wallMillis) ->
                    new UpdateFunction.Update.Keep<>(Optional.of(Decision.of(
                            it.transactionId(),
                            true,
                            IntStream.range(0, Slots.COUNT).boxed().toList())))));

    /** A transaction commits although it is so old that its abort may have been deleted. */
    static final Mutant COMMIT_AT_ANY_AGE = new Mutant(
            "DecisionSweepTest#transactionCannotCommitAfterItsAbortIsDeleted",
            onStep(Decide.class, it -> new Decide(it.decision(), Long.MAX_VALUE)));

    /** Decisions are stored in a cache that clients can clear. */
    static final Mutant DECIDE_IN_CLEARED_CACHE =
            new Mutant("TransactionSafetyTest#commitSurvivesItsCoordinatorAndAClearOfAnotherCache", new Mutation() {
                @Override
                Key mutateStepKey(Key key, UpdateFunction<?> step) {
                    return key.kind() == KeyKind.DECISION
                            ? new Key(ClusterScenario.SMALL.name(), key.kind(), key.bytes())
                            : key;
                }
            });

    /** A replica that misses the final value of a transaction gets no hint. */
    static final Mutant SKIP_HINT_OF_FINAL_VALUE =
            new Mutant("TransactionSafetyTest#replicaThatMissedTheFinalValueGetsAHint", new Mutation() {
                @Override
                boolean hintsFinalValues() {
                    return false;
                }
            });

    /** Cells do not record their last change, so that {@code WATCH} compares only values. */
    static final Mutant WATCH_COMPARES_VALUES = new Mutant(
            "WatchTest#mutantThatComparesValuesMissesChanges",
            onStorage(storage -> withLastChange(storage, version -> Version.ZERO)));

    /** Every new version counts as a change, so that reads abort the transactions that watch the key. */
    static final Mutant REWRITE_COUNTS_AS_CHANGE = new Mutant(
            "WatchTest#mutantThatComparesVersionsAbortsAfterReads",
            onStorage(storage -> withLastChange(storage, version -> version)));

    /** The commit of a Java transaction does not check the results that its client has seen. */
    static final Mutant SKIP_CHECK_OF_RESULTS = new Mutant(
            "CommitRulesTest#commitChangesNothingIfAResultDiffers",
            onClientRequest(ClientRequest.Commit.class, commit -> {
                List<ClientRequest.Step> steps = commit.requests().stream()
                        .map(request -> new ClientRequest.Step(request, null))
                        .toList();
                return withSteps(commit, steps, commit.commitId(), commit.origin());
            }));

    /** Each attempt of a commit has its own completion record, so a retry does not find the outcome. */
    static final Mutant FORGET_OUTCOME_OF_COMMIT = new Mutant(
            "CommitRulesTest#retryFindsTheCommitOfACrashedCoordinator",
            onClientRequest(ClientRequest.Commit.class, commit -> {
                ClientRequest.CommitId id = commit.commitId();
                return id == null
                        ? commit
                        : withSteps(
                                commit,
                                commit.steps(),
                                new ClientRequest.CommitId(
                                        new UUID(commit.id(), id.session().hashCode()), 0),
                                commit.origin());
            }));

    /** A retried commit does not record its conflict. */
    static final Mutant FORGET_CONFLICT_OF_RETRY = new Mutant(
            "CommitRulesTest#delayedAttemptCannotCommitAfterItsRetryHasConflicted",
            onClientRequest(ClientRequest.Commit.class, commit -> {
                IdempotencyKey origin = Objects.requireNonNull(commit.origin());
                IdempotencyKey first =
                        new IdempotencyKey(origin.version(), origin.sinceNanos(), false, origin.clientId());
                return withSteps(commit, commit.steps(), commit.commitId(), first);
            }));

    /** The first attempt of a commit counts as the newest of its session, however late it arrives. */
    static final Mutant RUN_SUPERSEDED_COMMIT = new Mutant(
            "CommitRulesTest#delayedAttemptCannotRunAfterTheNextCommitOfItsSession",
            onClientRequest(ClientRequest.Commit.class, (commit, environment) -> {
                UUID session = Objects.requireNonNull(commit.commitId()).session();
                ClientRequest.CommitId newest =
                        new ClientRequest.CommitId(session, environment.clock().wallMillis());
                return Objects.requireNonNull(commit.origin()).isRetry()
                        ? commit
                        : withSteps(commit, commit.steps(), newest, commit.origin());
            }));

    /** A commit runs although it is so old that its completion record may have expired. */
    static final Mutant IGNORE_AGE_OF_COMMIT = new Mutant(
            "CommitRulesTest#attemptCannotRunOnceItsRecordMayHaveExpired",
            onClientRequest(ClientRequest.Commit.class, (commit, environment) -> {
                IdempotencyKey origin = Objects.requireNonNull(commit.origin());
                Version now = Version.before(environment.clock().wallMillis());
                return withSteps(
                        commit,
                        commit.steps(),
                        commit.commitId(),
                        new IdempotencyKey(now, origin.sinceNanos(), origin.isRetry(), origin.clientId()));
            }));

    /** A commit releases its keys after a conflict, although it has a lock id. */
    static final Mutant UNLOCK_AFTER_CONFLICT = new Mutant(
            "CommitRulesTest#writerWaitsForTheRunAfterAConflict",
            onClientRequest(
                    ClientRequest.Commit.class,
                    it -> new ClientRequest.Commit(
                            it.id(),
                            it.epoch(),
                            it.deadlineNanos(),
                            it.steps(),
                            it.level(),
                            it.commitId(),
                            it.origin(),
                            ClientRequest.Commit.NO_LOCKS)));

    private TransactionMutants() {}

    private static ClientRequest.Commit withSteps(
            ClientRequest.Commit commit,
            List<ClientRequest.Step> steps,
            ClientRequest.@Nullable CommitId id,
            @Nullable IdempotencyKey origin) {
        return new ClientRequest.Commit(
                commit.id(),
                commit.epoch(),
                commit.deadlineNanos(),
                steps,
                commit.level(),
                id,
                origin,
                commit.lockId());
    }

    /** Returns a storage that derives the last change of each cell from its version. */
    private static Storage withLastChange(Storage storage, UnaryOperator<Version> lastChange) {
        return new AlteredStorage(storage) {
            @Override
            public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                Version change = lastChange.apply(cell.version());
                Cell altered = cell instanceof Cell.Live live
                        ? new Cell.Live(live.version(), live.expiresAtMillis(), live.value(), change)
                        : new Cell.Tombstone(cell.version(), change);
                storage.write(key, altered, durability, callback);
            }
        };
    }
}
