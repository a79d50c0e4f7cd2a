package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Tracks the transaction lock, if any, that a proposer is waiting for. */
final class TransactionLockWaiter {

    /** Maximum number of consecutive checks that trust the local replica, which may have missed the lock's release. */
    private static final int MAX_LOCAL_CHECKS = 16;

    private final BiConsumer<Key, TransactionLock> resolveLock;
    private final Key key;
    private int localChecks;
    private @Nullable TransactionLock lock;

    TransactionLockWaiter(BiConsumer<Key, TransactionLock> resolveLock, Key key) {

        this.resolveLock = resolveLock;
        this.key = key;
    }

    /** Records a lock, and tries to resolve its transaction. */
    void onLockFound(TransactionLock found) {
        lock = found;
        resolveLock.accept(key, found);
    }

    /** Returns whether the proposer is waiting for a lock that {@code call} may bypass. */
    boolean canBypass(CasCall<?> call) {
        return lock != null && call.canBypass(lock);
    }

    /** Returns whether the proposer is waiting for a lock that {@code region} cannot release on its own. */
    boolean isWaitingOutside(String region) {
        return lock != null && !region.equals(lock.region());
    }

    /** Discards the recorded lock, which may have been released. */
    void reset() {
        lock = null;
    }

    /**
     * Returns whether the local replica holds a lock that blocks all queued operations. A prepare request would then
     * only preempt the lock's holder.
     */
    boolean isLockedLocally(@Nullable Cell local, CasQueue queue) {
        TransactionLock held = localChecks == MAX_LOCAL_CHECKS ? null : TransactionLock.of(local);
        if (held == null || queue.canAnyBypass(held)) {
            localChecks = 0;
            return false;
        }
        localChecks++;
        onLockFound(held);
        return true;
    }
}
