package io.murmur.client.internal.loading;

import io.murmur.client.CircuitOpenException;
import io.murmur.client.ConnectionException;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestTimeoutException;
import io.murmur.client.UnavailableException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A circuit breaker that keeps callers from all waiting for an unreachable cluster. While open, it lets one request per
 * second through, and closes when one succeeds. Times come from the monotonic clock. Thread-safe.
 */
final class CircuitBreaker {

    private static final Logger LOG = LoggerFactory.getLogger(CircuitBreaker.class);

    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long WARNING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * The breaker opens after this many different keys in a row are unavailable. A single key only shows that its own
     * replicas are down.
     */
    private static final int MAX_UNAVAILABLE_KEYS = 5;

    /** Whether a request has failed since the last success. While false, no caller takes the lock. */
    private volatile boolean hasFailed;

    private final Set<ByteBuffer> unavailableKeys = new HashSet<>();
    private boolean isOpen;
    private long lastAttemptNanos;
    private @Nullable Long warnedNanos;

    /** Records a failure, and opens the breaker if it indicates an outage. Logs at most one warning per minute. */
    synchronized void recordFailure(MurmurException failure, byte[] key, long nowNanos) {
        boolean isOutage = failure instanceof ConnectionException
                || (failure instanceof RequestTimeoutException timeout && timeout.required() == 0);
        if (failure instanceof UnavailableException) {
            hasFailed = true;
            if (!isOpen) {
                unavailableKeys.add(ByteBuffer.wrap(key));
            }
            isOutage = unavailableKeys.size() >= MAX_UNAVAILABLE_KEYS;
        }
        if (isOutage) {
            hasFailed = true;
            isOpen = true;
            lastAttemptNanos = nowNanos;
            if (warnedNanos == null || nowNanos - warnedNanos >= WARNING_PAUSE_NANOS) {
                warnedNanos = nowNanos;
                LOG.warn("the cluster is unavailable; retrying once a second: {}", failure.getMessage());
            }
        }
    }

    /** Throws {@link CircuitOpenException} if the breaker is open and no trial request is due. */
    void throwIfOpen(long nowNanos) {
        if (!hasFailed) {
            return;
        }
        synchronized (this) {
            if (isOpen && nowNanos - lastAttemptNanos < PAUSE_NANOS) {
                throw new CircuitOpenException("request skipped: the cluster was unavailable a moment ago");
            }
            lastAttemptNanos = nowNanos;
        }
    }

    /** Closes the breaker after a successful request. */
    void recordSuccess() {
        if (hasFailed) {
            synchronized (this) {
                hasFailed = false;
                isOpen = false;
                unavailableKeys.clear();
            }
        }
    }
}
