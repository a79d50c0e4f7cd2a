package io.murmur.engine.survey;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A lock, read-write lock or semaphore that has a holder. A null value is unknown.
 *
 * @param kind {@code lock}, {@code read-lock}, {@code write-lock}, {@code semaphore} or {@code redisson-lock}
 * @param holders the first {@value #MAX_HOLDERS} holders
 * @param waiters the clients that wait for it
 * @param heldMillis the time since the oldest lease was granted
 */
public record LockStatus(
        String kind,
        String cache,
        byte[] key,
        List<Holder> holders,
        int holderCount,
        @Nullable Integer waiters,
        @Nullable Long heldMillis) {

    static final int MAX_HOLDERS = 20;

    /** Puts the locks with the most waiters first, and then those that have been held longest. */
    static final Comparator<LockStatus> MOST_URGENT_FIRST = Comparator.<LockStatus>comparingInt(
                    lock -> lock.waiters == null ? 0 : -lock.waiters)
            .thenComparingLong(lock -> lock.heldMillis == null ? 0 : -lock.heldMillis);

    /**
     * One holder.
     *
     * @param claim the id with which a Java client renews and releases its lease, so no user may see it
     * @param description what the stored record says about the holder
     */
    public record Holder(@Nullable Long claim, String description) {}
}
