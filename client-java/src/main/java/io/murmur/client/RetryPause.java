package io.murmur.client;

import io.murmur.protocol.Failure;
import java.util.concurrent.TimeUnit;

/** Pauses between the attempts of a call. Pure functions. */
final class RetryPause {

    static final long FIRST_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** Another attempt will not do. */
    static final long NEVER = Long.MAX_VALUE;

    private static final long MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(160);

    private RetryPause() {}

    static long nanos(int attempts) {
        return Math.min(FIRST_NANOS * attempts, MAX_NANOS);
    }

    /** The pause after a failure; {@link #NEVER} when the call itself is wrong, or its cache is full. */
    static long nanos(int attempts, Failure failure) {
        if (failure instanceof Failure.BadRequest
                || failure instanceof Failure.Forbidden
                || failure instanceof Failure.CacheFull) {
            return NEVER;
        }
        // Less load, a node that returns, the new ring: what these wait for takes a moment.
        boolean isLonger = failure instanceof Failure.Overloaded
                || failure instanceof Failure.Unavailable
                || failure instanceof Failure.StaleRing;
        return isLonger ? nanos(attempts) : nanos(attempts) - FIRST_NANOS;
    }
}
