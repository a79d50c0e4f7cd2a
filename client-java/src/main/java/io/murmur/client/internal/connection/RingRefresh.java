package io.murmur.client.internal.connection;

import java.util.concurrent.TimeUnit;

/**
 * Decides when to fetch the ring because a member is not found at its address. An idle client receives no replies that
 * would reveal a new address, and a new external address does not change the epoch. The interval grows during a long
 * outage, so that many clients do not load the remaining nodes. Confined to the client's event loop.
 */
final class RingRefresh {

    private static final long MIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long MAX_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(16);

    private int lastMissing;
    private long sinceNanos;
    private long intervalNanos;

    /** Returns whether to fetch the ring now, given the number of members without a connection. */
    boolean isDue(int missing, long nowNanos) {
        if (missing > lastMissing && (lastMissing == 0 || intervalNanos > MIN_INTERVAL_NANOS)) {
            sinceNanos = nowNanos;
            intervalNanos = MIN_INTERVAL_NANOS;
        }
        lastMissing = missing;
        if (missing == 0 || nowNanos - sinceNanos < intervalNanos) {
            return false;
        }
        sinceNanos = nowNanos;
        intervalNanos = Math.min(2 * intervalNanos, MAX_INTERVAL_NANOS);
        return true;
    }
}
