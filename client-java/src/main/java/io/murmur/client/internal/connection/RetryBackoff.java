package io.murmur.client.internal.connection;

import io.murmur.model.Backoff;
import io.murmur.protocol.Failure;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Computes the backoff between the attempts of a request. */
final class RetryBackoff {

    static final long FIRST_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** Indicates that the request must not be retried. */
    static final long NEVER = Long.MAX_VALUE;

    private static final Backoff BACKOFF = Backoff.doubling(Duration.ofNanos(FIRST_NANOS), Duration.ofMillis(160));

    private RetryBackoff() {}

    static long nanos(int attempts) {
        return attempts == 0 ? 0 : BACKOFF.after(attempts - 1).toNanos();
    }

    /**
     * Returns the backoff after a failure, or {@link #NEVER} if the request is invalid or forbidden, or the cache is
     * full.
     */
    static long nanos(int attempts, Failure failure) {
        if (failure instanceof Failure.BadRequest
                || failure instanceof Failure.Forbidden
                || failure instanceof Failure.CacheFull) {
            return NEVER;
        }
        // These failures last until the load drops, a node returns or the new ring arrives.
        boolean isLonger = failure instanceof Failure.Overloaded
                || failure instanceof Failure.Unavailable
                || failure instanceof Failure.StaleRing;
        return isLonger ? nanos(attempts) : nanos(attempts) - FIRST_NANOS;
    }
}
