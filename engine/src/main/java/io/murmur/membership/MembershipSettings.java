package io.murmur.membership;

/**
 * Timeouts of the ring consensus, in milliseconds. Each must be at least 2.
 *
 * @param ballotMillis initial timeout of one ballot; doubles after a late vote, up to {@code changeMillis}
 * @param minBackoffMillis initial backoff between ballots
 * @param maxBackoffMillis maximum backoff between ballots
 * @param changeMillis overall timeout of a requested change
 * @param finishMillis how long a voter waits for a decision on a ring that it accepted before it proposes that ring
 *     itself
 * @param fetchTimeoutMillis timeout of a request for another node's ring
 */
public record MembershipSettings(
        long ballotMillis,
        long minBackoffMillis,
        long maxBackoffMillis,
        long changeMillis,
        long finishMillis,
        long fetchTimeoutMillis) {

    public static final MembershipSettings DEFAULT = new MembershipSettings(1_000, 50, 5_000, 10_000, 5_000, 1_000);
}
