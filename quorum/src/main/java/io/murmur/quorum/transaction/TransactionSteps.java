package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.atomic.UpdateFunction.Update;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.quorum.paxos.TransactionLock;
import io.murmur.quorum.paxos.TransactionStep;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Steps of a multi-key transaction, each an atomic operation on one key. */
public final class TransactionSteps {

    private TransactionSteps() {}

    /** The result of trying to lock or read a key. */
    public sealed interface LockResult {
        /** The key was locked or read. Carries the key's previous cell. */
        record Acquired(Cell previous) implements LockResult {}

        /** Another transaction holds the lock. */
        record Conflict(TransactionLock lock) implements LockResult {}

        /** The value is too large to be wrapped in a lock. */
        record TooLarge() implements LockResult {
            static Failure failure(Key key) {
                return new Failure.BadRequest("the value of " + key + " is too large for a multi-key transaction");
            }
        }

        /** The key has changed since the transaction read or locked it. */
        record Changed() implements LockResult {}
    }

    /**
     * Locks a key. Idempotent.
     *
     * @param region see {@link TransactionLock#region}
     * @param waitsForLock whether to wait while another single-slot transaction holds the lock
     */
    record Acquire(Version transactionId, @Nullable String region, boolean waitsForLock)
            implements TransactionStep<LockResult>, UpdateFunction.OfCell<LockResult> {

        @Override
        public boolean isRewrite() {
            return true;
        }

        @Override
        public boolean expectsFollowUp() {
            return true;
        }

        @Override
        public boolean canBypass(TransactionLock lock) {
            return !waitsForLock
                    || lock.crossSlot() != null
                    || lock.transactionId().equals(transactionId);
        }

        @Override
        public boolean isUrgent() {
            return false;
        }

        @Override
        public Update<LockResult> applyToCell(Cell cell, long wallMillis) {
            return acquire(cell, wallMillis, transactionId, region, null);
        }
    }

    /** Locks a cell unless it is locked already or too large. */
    static Update<LockResult> acquire(
            Cell cell,
            long wallMillis,
            Version transactionId,
            @Nullable String region,
            TransactionLock.@Nullable CrossSlot crossSlot) {
        Cell.Live current = Cell.visible(cell, wallMillis);
        TransactionLock lock = TransactionLock.of(current);
        if (lock != null) {
            boolean isOwn = lock.transactionId().equals(transactionId);
            Cell previous = lock.previous() == null ? new Cell.Tombstone(cell.lastChange()) : lock.previous();
            return new Update.Keep<>(isOwn ? new LockResult.Acquired(previous) : new LockResult.Conflict(lock));
        }
        TransactionLock own = new TransactionLock(transactionId, current, region, crossSlot);
        if (current != null && current.value().length() > Limits.VALUE_CEILING_BYTES - own.maxOverheadBytes()) {
            return new Update.Keep<>(new LockResult.TooLarge());
        }
        return new Update.Put<>(own.value(), Cell.NEVER, new LockResult.Acquired(cell));
    }

    /** Checks whether a lock is still held. A plain write may have overwritten it. */
    record Validate(Version transactionId) implements TransactionStep<Boolean> {
        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            TransactionLock lock = TransactionLock.of(current);
            return new Update.Keep<>(lock != null && lock.transactionId().equals(transactionId));
        }
    }

    /**
     * Releases a lock if this transaction still holds it.
     *
     * @param decision the commit record, or null to restore the previous value
     * @param next the committed value, or null for a deletion
     */
    record Release(Version transactionId, @Nullable TransactionDecision decision, Cell.@Nullable Live next)
            implements TransactionStep<Boolean> {

        @Override
        public boolean isRewrite() {
            return decision == null;
        }

        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            TransactionLock lock = TransactionLock.of(current);
            if (lock == null || !lock.transactionId().equals(transactionId)) {
                return new Update.Keep<>(false);
            }
            Cell.Live state = decision == null ? lock.previous() : next;
            return state == null
                    ? new Update.Remove<>(true)
                    : new Update.Put<>(state.value(), state.expiresAtMillis(), true);
        }
    }

    /**
     * Stores a decision, unless the stored decision has changed since the coordinator read it.
     *
     * @param expected the expected encoded decision, or null if none is expected
     */
    record Decide(Version transactionId, @Nullable TypedValue expected, TypedValue decision)
            implements TransactionStep<Boolean> {
        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            TypedValue held = current == null ? null : current.value();
            if (decision.equals(held)) {
                return new Update.Keep<>(true);
            }
            return Objects.equals(held, expected)
                    ? new Update.Put<>(decision, Cell.NEVER, true)
                    : new Update.Keep<>(false);
        }
    }

    /** The status of a transaction, as seen by an operation that it blocks. */
    sealed interface Status {
        /** The coordinator may still commit. */
        record Pending() implements Status {}

        /**
         * The transaction's outcome is final: its coordinator committed it, or an operation blocked by one of its locks
         * aborted it.
         */
        record Decided(TransactionDecision decision) implements Status {}

        /** A later transaction has been decided, so this lock has no effect. */
        record Obsolete(TransactionDecision later) implements Status {}

        /** The keys of the previous decision must be released before the transaction can be aborted. */
        record AwaitingPrevious(TransactionDecision previous) implements Status {}
    }

    /**
     * Reads the status of a transaction, and aborts it if it is undecided and overdue.
     *
     * @param finished the last decision whose keys are all known to be released, or null
     */
    record Resolve(
            Version transactionId,
            boolean isOverdue,
            @Nullable Version finished) implements TransactionStep<Status> {
        @Override
        public boolean isUrgent() {
            return false;
        }

        @Override
        public Update<Status> apply(Cell.@Nullable Live current, long wallMillis) {
            TransactionDecision last = TransactionDecision.of(current);
            if (last != null && last.transactionId().equals(transactionId)) {
                return new Update.Keep<>(new Status.Decided(last));
            }
            if (last != null && last.transactionId().isAfter(transactionId)) {
                // A coordinator starts its next transaction only after releasing all keys of the previous decision.
                return new Update.Keep<>(new Status.Obsolete(last));
            }
            if (!isOverdue) {
                return new Update.Keep<>(new Status.Pending());
            }
            if (last != null
                    && !last.newValues().isEmpty()
                    && !last.transactionId().equals(finished)) {
                return new Update.Keep<>(new Status.AwaitingPrevious(last));
            }
            TransactionDecision aborted =
                    new TransactionDecision(transactionId, Map.of(), last == null ? Map.of() : last.receipts());
            return new Update.Put<>(aborted.value(), Cell.NEVER, new Status.Decided(aborted));
        }
    }
}
