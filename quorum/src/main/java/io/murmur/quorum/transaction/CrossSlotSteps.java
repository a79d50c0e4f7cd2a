package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.quorum.paxos.TransactionLock;
import io.murmur.quorum.paxos.TransactionStep;
import io.murmur.quorum.transaction.TransactionSteps.LockResult;
import org.jspecify.annotations.Nullable;

/**
 * The steps of a cross-slot transaction before its decision, each an atomic operation on one key.
 *
 * <p>They avoid deadlock by the wait-die rule (D. Rosenkrantz, R. Stearns and P. Lewis, "System Level Concurrency
 * Control for Distributed Database Systems", 1978): a step waits for the lock of a younger transaction, and reports a
 * conflict with an older one. It also waits for single-slot transactions, which never wait for a cross-slot one.
 */
public final class CrossSlotSteps {

    private CrossSlotSteps() {}

    /** A step that receives tombstones too. */
    public interface KeyStep extends TransactionStep<LockResult>, UpdateFunction.OfCell<LockResult> {}

    /**
     * Reads a key without locking it.
     *
     * @param expected the result of an earlier read that must still be current, or null
     */
    public record Read(Version priority, @Nullable Cell expected) implements KeyStep {
        @Override
        public boolean canBypass(TransactionLock lock) {
            return isOlder(lock, priority);
        }

        @Override
        public boolean isUrgent() {
            return expected != null;
        }

        @Override
        public Update<LockResult> applyToCell(Cell cell, long wallMillis) {
            TransactionLock lock = TransactionLock.of(cell);
            if (lock != null) {
                return new Update.Keep<>(new LockResult.Conflict(lock));
            }
            return new Update.Keep<>(
                    matches(cell, expected) ? new LockResult.Acquired(cell) : new LockResult.Changed());
        }
    }

    /**
     * Locks a key. Idempotent.
     *
     * @param expected the result of an earlier read that must still be current, or null
     */
    public record Lock(
            Version transactionId,
            @Nullable String region,
            TransactionLock.CrossSlot crossSlot,
            @Nullable Cell expected)
            implements KeyStep {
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
            return lock.transactionId().equals(transactionId) || isOlder(lock, crossSlot.priority());
        }

        @Override
        public boolean isUrgent() {
            return false;
        }

        @Override
        public Update<LockResult> applyToCell(Cell cell, long wallMillis) {
            return matches(cell, expected) || TransactionLock.of(cell) != null
                    ? TransactionSteps.acquire(cell, wallMillis, transactionId, region, crossSlot)
                    : new Update.Keep<>(new LockResult.Changed());
        }
    }

    /** Checks that a lock is still held. A plain write or a clear may have removed it. */
    public record CheckLock(Version transactionId) implements KeyStep {
        @Override
        public Update<LockResult> applyToCell(Cell cell, long wallMillis) {
            TransactionLock lock = TransactionLock.of(cell);
            boolean isHeld = lock != null && lock.transactionId().equals(transactionId);
            return new Update.Keep<>(isHeld ? new LockResult.Acquired(cell) : new LockResult.Changed());
        }
    }

    /** Waits until no transaction older than {@code priority} holds the key. The caller must hold no locks. */
    public record Await(Version priority) implements KeyStep {
        /** Waits for no lock, and so checks only that a majority of the key's replicas responds. */
        public static final Await MAJORITY = new Await(Version.ZERO);

        @Override
        public boolean canBypass(TransactionLock lock) {
            return !isOlder(lock, priority);
        }

        @Override
        public boolean isUrgent() {
            return false;
        }

        @Override
        public Update<LockResult> applyToCell(Cell cell, long wallMillis) {
            return new Update.Keep<>(new LockResult.Acquired(cell));
        }
    }

    private static boolean isOlder(TransactionLock lock, Version priority) {
        return lock.crossSlot() != null && priority.isAfter(lock.crossSlot().priority());
    }

    /** Compares the contents too, because all changes in one Paxos proposal share a version. */
    private static boolean matches(Cell cell, @Nullable Cell expected) {
        if (expected == null) {
            return true;
        }
        boolean hasSameContent = cell instanceof Cell.Live live
                ? expected instanceof Cell.Live other
                        && live.expiresAtMillis() == other.expiresAtMillis()
                        && live.value().equals(other.value())
                : expected instanceof Cell.Tombstone;
        return hasSameContent && cell.lastChange().equals(expected.lastChange());
    }
}
