package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.onAbsentKey;
import static io.murmur.scenarios.Mutations.onClientRequest;
import static io.murmur.scenarios.Mutations.onInbox;
import static io.murmur.scenarios.Mutations.onStep;
import static io.murmur.scenarios.Mutations.onStorage;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Multimap;
import com.google.common.collect.Table;
import io.murmur.cluster.PaxosPromises;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Storage;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.atomic.TransactionIntent;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TransactionMessage.ChangeLocks;
import io.murmur.cluster.message.TransactionMessage.LockAction;
import io.murmur.engine.Engine;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.transaction.Decide;
import io.murmur.quorum.transaction.DecisionSweeper;
import io.murmur.quorum.transaction.IntentResolver;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NodeEnvironment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Mutants of the atomicity and isolation of transactions. */
final class TransactionMutants {

    /** A transaction relies on its locks instead of validating its keys. */
    static final Mutant TRUST_TRANSACTION_LOCKS = new Mutant(
            Scenario.TRANSACTIONS,
            onInbox((engine, environment) -> new TransactionInbox.LosingLocks(engine, environment, 0.5) {
                @Override
                @Nullable
                PeerReply answer(Version owner, PeerRequest request) {
                    return TransactionStage.of(request) == TransactionStage.VALIDATE
                            ? new PeerReply.DigestReply(request.id(), request.epoch(), null)
                            : null;
                }
            }));

    /** A transaction does not validate the keys that it has only read. */
    static final Mutant SKIP_READ_VALIDATION = new Mutant(
            "TransactionSafetyTest#rerunsIfKeyChangesWhileFunctionRuns",
            onInbox((engine, environment) -> new SkippingValidation(engine, environment, false)));

    /** A transaction does not validate its intents, although their leases may have expired. */
    static final Mutant SKIP_INTENT_VALIDATION = new Mutant(
            "TransactionSafetyTest#takesEffectOnlyAfterItsLastIntent",
            onInbox((engine, environment) -> new SkippingValidation(engine, environment, true)));

    /** An intent gets no lease, so its replica reveals immediately that it has been overwritten. */
    static final Mutant IGNORE_INTENT_LEASES = new Mutant(
            "TwoRoundTripsTest#transactionFollowsAClearThatWasSeenBeforeItsLastIntent",
            onIntent(it -> new PeerRequest.Accept(
                    it.id(), it.epoch(), it.deadlineNanos(), it.key(), it.cell(), it.links(), null, it.condition())));

    /** A new replica takes over while its source has leases. */
    static final Mutant HAND_OVER_DURING_LEASE =
            new Mutant("TwoRoundTripsTest#bootstrapWaitsForTheLeasesOfItsSource", new Mutation() {
                @Override
                PaxosPromises mutatePromises(PaxosPromises promises) {
                    return new AlteredPromises(promises) {
                        @Override
                        public void afterIntentLeases(Runnable task) {
                            task.run();
                        }
                    };
                }
            });

    /** A peer accepts an intent without comparing its own cell with that of the near replica. */
    static final Mutant STORE_INTENT_UNCONDITIONALLY =
            new Mutant("TwoRoundTripsTest#rerunsIfNearReplicaIsStale", onIntent(PeerRequest.Accept::unconditional));

    /** An optimistic attempt relies on a value that only the near replica has. */
    static final Mutant SKIP_CONFIRMATION = new Mutant(
            "TwoRoundTripsTest#valueOfNearReplicaStaysOnceItWasRead",
            onInbox((engine, environment) -> new TransactionInbox(engine, environment) {
                private @Nullable Digest near;

                @Override
                PeerReply reply(PeerReply reply) {
                    if (reply instanceof PeerReply.Promised it && it.cell() != null) {
                        near = Digest.of(it.cell());
                    }
                    return reply instanceof PeerReply.DigestReply it
                                    && it.digest() != null
                                    && near != null
                                    && near.version().isAfter(it.digest().version())
                            ? new PeerReply.DigestReply(it.id(), it.epoch(), near, it.settledState())
                            : reply;
                }
            }));

    /** A transaction validates its reads while it stores its intents. That is serializable, but not strictly. */
    static final Mutant VALIDATE_WITH_INTENTS =
            new Mutant("TransactionSafetyTest#takesEffectOnlyAfterItsLastIntent", onInbox(ValidatingEarly::new));

    /** A transaction relies on a value that only a minority has, without storing it on a majority. */
    static final Mutant SKIP_REWRITE_OF_READ_KEY = new Mutant(
            "TransactionSafetyTest#valueOfOneReplicaStaysOnceItWasRead",
            onInbox((engine, environment) -> new TransactionInbox(engine, environment) {
                @Override
                @Nullable
                PeerReply answer(Version owner, PeerRequest request) {
                    return TransactionStage.of(request) == TransactionStage.REWRITE
                            ? new PeerReply.Accepted(request.id(), request.epoch())
                            : null;
                }
            }));

    /** A transaction withdraws its promises although some replicas may have missed its proposals. */
    static final Mutant WITHDRAW_USED_PROMISES = new Mutant(
            "TransactionSafetyTest#abortKeepsThePromiseOfAnIncompleteRewrite",
            onInbox((engine, environment) -> new TransactionInbox(engine, environment) {
                @Override
                void change(NodeId from, ChangeLocks it) {
                    LockAction action = it.action() == LockAction.RENEW ? it.action() : LockAction.UNLOCK_UNCHANGED;
                    super.change(
                            from,
                            new ChangeLocks(it.id(), it.epoch(), it.deadlineNanos(), it.owner(), action, it.slots()));
                }
            }));

    /** A rollback skips the prepare phase even for a key whose intent only a minority has accepted. */
    static final Mutant ROLL_BACK_WITHOUT_MAJORITY =
            new Mutant("TransactionSafetyTest#rollbackOfMinorityIntentLosesNoWrite", onInbox(RollingBackAlone::new));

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

    /** A node that finds an abandoned intent aborts its transaction even if that has committed. */
    static final Mutant ABORT_OVERWRITES_COMMIT = new Mutant(
            "TransactionSafetyTest#commitSurvivesItsCoordinatorAndAClearOfAnotherCache",
            onStep(Decide.class, it -> !it.decision().isCommit() ? onAbsentKey(it) : it));

    /** A coordinator commits a transaction that another node has aborted. */
    static final Mutant COMMIT_OVERWRITES_ABORT = new Mutant(
            "TransactionSafetyTest#abortedTransactionCannotCommit",
            onStep(Decide.class, it -> it.decision().isCommit() ? onAbsentKey(it) : it));

    /** A decision record is reused although an intent of its committed transaction is left. */
    static final Mutant REUSE_RECORD_BEFORE_RELEASE =
            new Mutant("TransactionSafetyTest#decisionStaysUntilTheLastIntentIsReplaced", new Mutation() {
                @Override
                Key mutateStepKey(Key key, UpdateFunction<?> step) {
                    return step instanceof IntentResolver.Release ? Key.of(key.cache(), "without an intent") : key;
                }
            });

    /** Decision records are never deleted. */
    static final Mutant KEEP_DECISION_RECORDS = new Mutant(
            "DecisionSweepTest#recordsDoNotAccumulateOverRestarts",
            onStep(DecisionSweeper.Delete.class, Mutations::onAbsentKey));

    /** The sweeper deletes a record that a later transaction has reused. */
    static final Mutant DELETE_REUSED_RECORD = new Mutant(
            "DecisionSweepTest#staleReplicaDoesNotDeleteALaterCommit",
            onStep(
                    DecisionSweeper.Delete.class,
                    it -> new DecisionSweeper.Delete(it.transactionId().later(60_000), it.notBeforeMillis())));

    /** The sweeper completes a transaction whose commit only its own replica has stored. */
    static final Mutant TRUST_LOCAL_COMMIT =
            new Mutant("DecisionSweepTest#commitOnAMinorityIsNotCompleted", onStep(Decide.class, it ->
                    (UpdateFunction<Boolean>) (current, wallMillis) -> new UpdateFunction.Update.Keep<>(true)));

    /** A transaction commits although it is so old that its abort may have been deleted. */
    static final Mutant COMMIT_AT_ANY_AGE = new Mutant(
            "DecisionSweepTest#transactionCannotCommitAfterItsAbortIsDeleted",
            onStep(Decide.class, it -> new Decide(it.decision(), Long.MAX_VALUE)));

    /** The deletion of a decision record does not wait for the snapshots of a backup. */
    static final Mutant DELETE_RECORD_DURING_BACKUP =
            new Mutant("DecisionSweepTest#deletionWaitsForABackup", new Mutation() {
                @Override
                boolean endsBackupPause(PeerRequest request) {
                    return request instanceof PeerRequest.Accept accept && accept.cell() instanceof Cell.Tombstone;
                }
            });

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

    /** The lock of a LOCAL_SERIAL transaction does not record its region. */
    static final Mutant OMIT_REGION_FROM_LOCKS =
            new Mutant("RegionRulesTest#regionFinishesItsOwnTransactionDuringACut", new Mutation() {
                // The coordinator would not recognize the altered intent.
                @Override
                TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
                    return new SkippingValidation(engine, environment, true);
                }

                @Override
                PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
                    if (!(request instanceof PeerRequest.Accept it)) {
                        return request;
                    }
                    TransactionIntent lock = TransactionIntent.of(it.cell());
                    if (lock != null) {
                        TypedValue value = new TransactionIntent(
                                        lock.transactionId(),
                                        lock.decisionKey(),
                                        lock.previous(),
                                        lock.next(),
                                        lock.previousStamp(),
                                        null)
                                .value();
                        Cell cell = new Cell.Live(it.cell().version(), Cell.NEVER, value);
                        return new PeerRequest.Accept(
                                it.id(),
                                it.epoch(),
                                it.deadlineNanos(),
                                it.key(),
                                cell,
                                it.links(),
                                it.next(),
                                it.condition(),
                                it.isBlind());
                    }
                    return request;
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

    private static Mutation onIntent(UnaryOperator<PeerRequest.Accept> change) {
        return onInbox((engine, environment) -> new TransactionInbox(engine, environment) {
            @Override
            PeerRequest request(PeerRequest sent) {
                return sent instanceof PeerRequest.Accept accept && accept.next() != null ? change.apply(accept) : sent;
            }
        });
    }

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

    /** Confirms either the keys with an intent or the others, whatever they hold. */
    private static final class SkippingValidation extends TransactionInbox {

        private final Multimap<Version, Key> intents = HashMultimap.create();
        private final boolean skipsIntents;

        SkippingValidation(Engine engine, NodeEnvironment environment, boolean skipsIntents) {
            super(engine, environment);
            this.skipsIntents = skipsIntents;
        }

        @Override
        @Nullable
        PeerReply answer(Version owner, PeerRequest request) {
            TransactionStage stage = TransactionStage.of(request);
            if (stage == TransactionStage.INTENT) {
                intents.put(owner, request.key());
            }
            return stage == TransactionStage.VALIDATE && intents.containsEntry(owner, request.key()) == skipsIntents
                    ? new PeerReply.DigestReply(request.id(), request.epoch(), null)
                    : null;
        }
    }

    /** Validates the keys without an intent by the cells that they held when the first intent arrived. */
    private static final class ValidatingEarly extends TransactionInbox {

        private final Multimap<Version, Key> locked = LinkedHashMultimap.create();
        private final Table<Version, Key, Optional<Digest>> digests = HashBasedTable.create();
        private final Storage storage;

        ValidatingEarly(Engine engine, NodeEnvironment environment) {
            super(engine, environment);
            this.storage = engine.store().shard(0);
        }

        @Override
        @Nullable
        PeerReply answer(Version owner, PeerRequest request) {
            TransactionStage stage = TransactionStage.of(request);
            if (stage == TransactionStage.LOCK) {
                locked.put(owner, request.key());
            } else if (stage == TransactionStage.INTENT) {
                locked.removeAll(owner).forEach(key -> recordDigest(owner, key));
                digests.remove(owner, request.key());
            } else if (stage == TransactionStage.VALIDATE) {
                Optional<Digest> early = digests.get(owner, request.key());
                return early == null
                        ? null
                        : new PeerReply.DigestReply(request.id(), request.epoch(), early.orElse(null));
            }
            return null;
        }

        private void recordDigest(Version owner, Key key) {
            Storage.ReadOutcome.Found found = storage.readFromMemory(key);
            if (found != null) {
                digests.put(owner, key, Optional.ofNullable(found.cell()).map(Digest::of));
            }
        }
    }

    /** Rolls back intents at the next ballot, even if no majority has promised it. */
    private static final class RollingBackAlone extends TransactionInbox {

        private final Multimap<Version, PeerRequest.Accept> intents = LinkedHashMultimap.create();
        private final Storage storage;

        RollingBackAlone(Engine engine, NodeEnvironment environment) {
            super(engine, environment);
            this.storage = engine.store().shard(0);
        }

        @Override
        @Nullable
        PeerReply answer(Version owner, PeerRequest request) {
            if (request instanceof PeerRequest.Accept accept && accept.next() != null) {
                intents.put(owner, accept);
            }
            return null;
        }

        @Override
        void change(NodeId from, ChangeLocks message) {
            if (message.action() == LockAction.UNLOCK_ALL) {
                for (PeerRequest.Accept accept : intents.removeAll(message.owner())) {
                    Cell previous = Objects.requireNonNull(TransactionIntent.of(accept.cell()))
                            .resolve(false, Objects.requireNonNull(accept.next()), accept.cell());
                    storage.write(accept.key(), previous, Durability.FSYNC, outcome -> {});
                }
            }
            super.change(from, message);
        }
    }
}
