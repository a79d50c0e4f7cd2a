package io.murmur.quorum.lock;

import io.murmur.model.Cell;
import java.util.List;

/**
 * The holders and waiters of a lock or semaphore, for diagnostics. Unlike a {@link LeaseTable}, it uses the cluster time
 * to decide which claims have timed out, so it must not be used to grant a lease.
 */
public record LeaseSnapshot(List<Lease> holders, int waiters) {

    /**
     * A granted claim.
     *
     * @param token the fencing token
     */
    public record Lease(long claim, int permits, long token) {

        /** Returns the approximate cluster time at which the lease was granted. */
        public long grantedMillis() {
            return token / LeaseTable.TOKENS_PER_MILLI;
        }
    }

    /** Returns whether a stored lease table has holders or waiters, without decoding it. */
    public static boolean hasClaims(Cell.Live table) {
        return table.expiresAtMillis() - table.lastChange().wallMillis() > LeaseTable.CLAIMED_RETENTION.toMillis() / 2;
    }

    /** Decodes a stored lease table. Omits the claims whose timeout has passed since the table last changed. */
    public static LeaseSnapshot of(Cell.Live table, long nowMillis) {
        return LeaseTable.snapshot(table.bytes(), nowMillis - table.lastChange().wallMillis());
    }
}
