package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.cluster.message.TransactionMessage.Attempt;
import io.murmur.cluster.message.TransactionMessage.LockedKey;
import io.murmur.cluster.message.TransactionMessage.Progress;
import io.murmur.cluster.message.TransactionMessage.Status;
import io.murmur.cluster.message.TransactionMessage.Transfer;
import io.murmur.cluster.timing.WaitCause;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.ExpiryRule;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Passes a {@link Transaction} whose functions have run to the coordinator of another transaction that waits for its
 * locks. The recipient runs its own functions on the changes, and commits for both. Nodes that contend for the same
 * keys thus share a commit, although each function runs on its own node.
 *
 * <p>The recipient inherits the locks, the promised ballots and the decision record. The sender must not use the
 * ballots again, unless the recipient has rejected them. If the recipient falls silent, the sender stores an abort in
 * the record unless the record already holds a decision.
 */
final class TransferPhase implements Phase {

    private final Transaction transaction;
    private final DecisionRecords.Lease record;
    private final Attempt recipient;
    private final long callId;
    private int silentTicks;
    private boolean isClosed;

    private TransferPhase(Transaction transaction, DecisionRecords.Lease record, Attempt recipient) {
        this.transaction = transaction;
        this.record = record;
        this.recipient = recipient;
        // Use another id than the transaction's, so that the answers of an earlier recipient are ignored.
        this.callId = transaction.coordinator().context().calls().open((from, reply) -> {
            if (reply instanceof Progress progress) {
                onProgress(progress.status(), progress.holders());
            }
        });
    }

    /** Sends a transaction to the first of its waiters, or returns null if it must commit here. */
    static @Nullable TransferPhase start(
            Transaction transaction, Map<Key, Cell> changes, DecisionRecords.Lease record, List<Attempt> waiters) {
        if (transaction.keys().size() > TransactionMessage.MAX_PARTS) {
            return null;
        }
        CallContext context = transaction.coordinator().context();
        List<LockedKey> keys = new ArrayList<>();
        long bytes = 0;
        long wallMillis = context.wallMillis();
        for (KeyState key : transaction.keys().values()) {
            Cell change = changes.get(key.key());
            Cell found = key.found();
            Cell latest = change == null ? found : change;
            ExpiryRule expiry = context.expiry();
            if (expiry.needsWrite(latest, wallMillis)
                    || expiry.needsEvent(key.key(), found, wallMillis + expiry.maxSkewMillis())
                    || expiry.needsEvent(key.key(), change, wallMillis + expiry.maxSkewMillis())) {
                // The recipient's clock may disagree on whether the value has expired.
                return null;
            }
            keys.add(key.withChange(change));
            bytes += key.key().bytes().length + key.cellBytes() + (change == null ? 0 : change.weightBytes());
        }
        if (bytes > TransactionMessage.FULL_BYTES) {
            return null;
        }
        TransferPhase phase = new TransferPhase(transaction, record, waiters.getFirst());
        transaction.batch().setInDoubt(true);
        phase.send(keys, waiters.subList(1, waiters.size()));
        return phase;
    }

    private void send(List<LockedKey> keys, List<Attempt> laterWaiters) {
        Transfer message = new Transfer(
                recipient.id(),
                transaction.participants().epoch(),
                callId,
                transaction.participants().owner(),
                transaction.priority(),
                record.level(),
                record.key(),
                record.transactionId(),
                keys,
                laterWaiters);
        transaction.coordinator().context().environment().network().send(recipient.node(), message);
    }

    private void onProgress(Status status, int holders) {
        silentTicks = 0;
        if (!transaction.isOver()) {
            transaction.recordWait(WaitCause.REPLICA);
        }
        if (status == Status.REJECTED) {
            close();
            transaction.onTransferRejected();
        } else if (status == Status.ABORTED) {
            close();
            transaction.retry();
        } else if (status != Status.PENDING && !transaction.isOver()) {
            transaction.onCommitted(holders);
            transaction.reply();
        }
        if (status == Status.RELEASED) {
            close();
            transaction.report(Status.RELEASED);
            transaction.close();
        }
    }

    /**
     * Determines the outcome without the recipient if the recipient has become silent, or if a request has timed out.
     * The changes of such a request must not commit after the leases that protect their collection pages have ended.
     * Call it at regular intervals.
     */
    void tick() {
        boolean isSilent = ++silentTicks
                >= Participants.MAX_SILENT_TICKS * transaction.participants().slowdown();
        if (isClosed
                || (!isSilent && (transaction.isOver() || transaction.batch().arePending()))) {
            return;
        }
        // From now on only this phase can report the outcome, so the record cannot be reused before it is read.
        close();
        if (transaction.isOver()) {
            transaction.close();
            return;
        }
        transaction.coordinator().decisions().abortIfUndecided(record, outcome -> {
            switch (outcome) {
                case CasOutcome.Done<Boolean> done
                when done.result() -> {
                    onProgress(Status.COMMITTED, done.holders());
                    transaction.close();
                }
                case CasOutcome.Done<Boolean> ignored -> transaction.retry();
                case CasOutcome.Failed<Boolean> failed -> transaction.onOutcomeUnknown(failed.failure());
            }
        });
    }

    private void close() {
        isClosed = true;
        transaction.coordinator().context().calls().close(callId);
    }
}
