package io.murmur.quorum.transaction;

import com.google.common.collect.Iterables;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionIntent;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TransactionMessage.LockAction;
import io.murmur.cluster.timing.WaitRecorder;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.MessageStamps;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.paxos.PaxosRound;
import io.murmur.quorum.replica.IntentLeases;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Commits the changes of a {@link Transaction} in two or three round trips:
 *
 * <ol>
 *   <li><i>Accept</i> an intent ({@link TransactionIntent}) in each changed key. Readers now wait for the decision. A
 *       key that was only read is rewritten if a later operation could otherwise miss its value.
 *   <li><i>Validate</i> that no key has a newer cell. All values were then current at the start of this step, which is
 *       the transaction's place in the serial order. Validating before all intents are stored would be serializable,
 *       but not strictly: a client could change a validated key, and then read an old value of another one.
 *       Intents need no validation if all were stored within their {@link IntentLeases}.
 *   <li><i>Decide</i> in a {@linkplain DecisionRecords decision record}. This is the commit point.
 * </ol>
 *
 * <p>A transaction that changes nothing only validates.
 */
final class CommitPhase implements Phase {

    private final Transaction transaction;
    private final TransactionCoordinator coordinator;
    private final CallContext context;
    private final Map<Key, Cell> changes;
    private final List<KeyState> used;
    private final DecisionRecords.@Nullable Lease record;

    CommitPhase(
            Transaction transaction,
            Map<Key, Cell> changes,
            List<KeyState> used,
            DecisionRecords.@Nullable Lease record) {
        this.transaction = transaction;
        this.coordinator = transaction.coordinator();
        this.context = coordinator.context();
        this.changes = changes;
        this.used = used;
        this.record = record;
    }

    /** Starts the commit, given the time at which the last function has run. */
    void start(long wallMillis) {
        String region = transaction.level().equals(Consistency.LOCAL_SERIAL)
                ? context.plans().localRegion()
                : null;
        for (KeyState key : used) {
            Cell found = key.found();
            Cell change = changes.get(key.key());
            Version lastChange = found == null ? Version.ZERO : found.lastChange();
            Version ballot = key.ballot();
            long stamp = MessageStamps.recent(found, wallMillis);
            if (change != null && record != null) {
                TransactionIntent intent = new TransactionIntent(
                        record.transactionId(),
                        record.key(),
                        found instanceof Cell.Live live && isKept(live, wallMillis) ? live : null,
                        ExpiringValue.recordExpiries(change, wallMillis) instanceof Cell.Live live ? live : null,
                        stamp,
                        region);
                key.setIntent(intent);
                key.propose(
                        new Cell.Live(ballot, Cell.NEVER, intent.value(), lastChange, change.messageStamp(), false));
            } else if (found != null && (!key.isSettled() || context.expiry().needsWrite(found, wallMillis))) {
                key.propose(
                        ExpiringValue.recordExpiries(found, wallMillis) instanceof Cell.Live live
                                        && isKept(live, wallMillis)
                                ? new Cell.Live(ballot, live.expiresAtMillis(), live.value(), lastChange, stamp, false)
                                : new Cell.Tombstone(ballot, lastChange, stamp, false));
            }
        }
        transaction.exchange(
                used.stream()
                        .filter(key -> key.hasProposal() || key.near() != 0)
                        .toList(),
                new Propose());
    }

    /**
     * Returns whether a rewrite keeps a value. It keeps an eviction tombstone too, because a plain tombstone would be
     * reported as a deletion.
     */
    private boolean isKept(Cell.Live live, long wallMillis) {
        return Cell.visible(live, wallMillis) != null || Cell.isEvictionTombstone(live);
    }

    /**
     * The first step, which stores the intents and rewrites. A key without a proposal takes part if a peer must confirm
     * the near replica's cell.
     */
    private final class Propose implements RoundGroup.Exchange {
        private final long startNanos = context.now();
        private boolean hasConflict;

        @Override
        public PeerRequest request(KeyState key, long id, long deadlineNanos) {
            return key.hasProposal() ? key.accept(id, deadlineNanos) : key.readDigest(id, deadlineNanos);
        }

        @Override
        public void onMajority(KeyState key, PaxosRound round) {
            key.useMajority();
            key.setAccepted(key.hasProposal());
        }

        @Override
        public void onNoMajority(KeyState key, @Nullable Failure failure) {
            if (failure == null && key.near() != 0) {
                // Let the round finish before retrying, because accepted intents are much cheaper to roll back than
                // intents that are in doubt.
                hasConflict = true;
                key.setIntent(null);
            } else {
                transaction.onNoMajority(key.key(), failure);
            }
        }

        @Override
        public void onDone() {
            if (hasConflict) {
                transaction.retry();
            } else {
                boolean isInTime = context.now() - startNanos < IntentLeases.TRUSTED_NANOS;
                transaction.exchange(
                        used.stream()
                                .filter(key -> !(isInTime && hasLease(key)))
                                .toList(),
                        new Validate());
            }
        }

        /**
         * Returns whether a key's intent is protected by {@link IntentLeases}. With several regions it is not, because
         * a deletion can end a lease without resolving the intent.
         */
        private boolean hasLease(KeyState key) {
            return key.intent() != null && key.plan().isWithinLocalRegion();
        }
    }

    private final class Validate implements RoundGroup.Exchange {

        @Override
        public PeerRequest request(KeyState key, long id, long deadlineNanos) {
            return key.readDigest(id, deadlineNanos);
        }

        @Override
        public @Nullable Cell expected(KeyState key) {
            return key.latest();
        }

        @Override
        public void onNoMajority(KeyState key, @Nullable Failure failure) {
            transaction.onNoMajority(key.key(), failure);
        }

        @Override
        public void onDone() {
            if (record == null) {
                transaction.end();
                transaction.unlock(
                        !Iterables.any(used, KeyState::isAccepted)
                                ? LockAction.UNLOCK_UNCHANGED
                                : LockAction.UNLOCK_ALL);
                transaction.calls().forEach(call -> call.complete(coordinator.stamp(), 0));
            } else if (hasOldBallot() || coordinator.decisions().isTooLateToCommit(record)) {
                transaction.retry();
            } else if (transaction.batch().arePending()) {
                decide(record);
            } else {
                // A request has already failed without effect, so its changes must not commit.
                transaction.abort(Duration.ZERO);
            }
        }
    }

    /**
     * Returns whether a changed key's ballot is so old that a final tombstone with that version could be purged before
     * all replicas have it.
     */
    private boolean hasOldBallot() {
        long oldMillis = context.wallMillis() - context.settings().minPurgeAge().toMillis() / 2;
        return Iterables.any(used, key -> key.intent() != null && key.ballot().wallMillis() < oldMillis);
    }

    private void decide(DecisionRecords.Lease lease) {
        transaction.batch().setInDoubt(true);
        if (transaction.keys().size() > changes.size()) {
            transaction.participants().changeLocks(LockAction.UNLOCK_UNCHANGED_KEEPING_PROMISES);
        }
        coordinator.decisions().commit(lease, changes.keySet(), WaitRecorder.all(transaction.calls()), outcome -> {
            switch (outcome) {
                case CasOutcome.Done<Boolean> done when done.result() -> onCommitted(done.holders());
                case CasOutcome.Done<Boolean> ignored -> transaction.retry();
                case CasOutcome.Failed<Boolean> failed -> onDecisionFailed(failed.failure());
            }
        });
    }

    /**
     * Starts the release, and replies to the clients immediately. If the release takes several round trips, replies
     * after it instead. Otherwise the client's next command would use up its own deadline while it waits for these
     * keys.
     */
    private void onCommitted(int holders) {
        context.counters().increment(QuorumCounter.TRANSACTION_COMMITS);
        transaction.onCommitted(holders);
        ReleasePhase release = new ReleasePhase(transaction, used, true);
        transaction.release(release);
        if (release.hasSentAll()) {
            transaction.reply();
        } else {
            release.whenReleased(transaction::reply);
        }
    }

    private void onDecisionFailed(Failure failure) {
        if (failure.effect() == Effect.NONE) {
            transaction.batch().setInDoubt(false);
            transaction.batch().fail(failure);
            transaction.abort(Duration.ZERO);
        } else {
            transaction.onOutcomeUnknown(failure);
        }
    }

    /** Restores the previous values. The transaction must be certain never to commit. */
    void rollBack() {
        if (record == null) {
            transaction.unlock(LockAction.UNLOCK_ALL);
        } else {
            transaction.release(new ReleasePhase(transaction, used, false));
        }
    }
}
