package io.murmur.client;

import io.murmur.model.Level;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Options that override the defaults for one operation. Immutable.
 *
 * @param level the consistency level; null for the cache's default
 * @param timeToLiveMillis the TTL of the stored value, in milliseconds; {@link ClientRequest#TTL_CACHE_DEFAULT} for the
 *     cache's default, {@link ClientRequest#TTL_NONE} for no expiry
 * @param timeout the total timeout including retries, from 1 ms to {@link #MAX_TIMEOUT}; null for the client's default
 * @param sloppy whether fallback nodes may acknowledge a put or delete for unreachable replicas; see
 *     {@link #withSloppyQuorum}
 * @param traced whether the result includes a trace; see {@link #withTrace}
 */
public record CallOptions(
        @Nullable ConsistencyLevel level,
        long timeToLiveMillis,
        @Nullable Duration timeout,
        boolean sloppy,
        boolean traced) {

    /** The maximum timeout. */
    public static final Duration MAX_TIMEOUT = Duration.ofMinutes(30);

    public static final CallOptions DEFAULT =
            new CallOptions(null, ClientRequest.TTL_CACHE_DEFAULT, null, false, false);

    public CallOptions {
        if (timeToLiveMillis < ClientRequest.TTL_NONE) {
            throw new IllegalArgumentException("a time to live must not be negative: " + timeToLiveMillis + " ms");
        }
        if (timeout != null) {
            checkTimeout(timeout);
        }
    }

    /**
     * Returns the timeout, or throws {@link IllegalArgumentException} unless it is from 1 ms to {@link #MAX_TIMEOUT}.
     */
    static Duration checkTimeout(Duration timeout) {
        if (timeout.compareTo(Duration.ofMillis(1)) < 0 || timeout.compareTo(MAX_TIMEOUT) > 0) {
            throw new IllegalArgumentException("a timeout must be from 1 ms to 30 minutes, not " + timeout);
        }
        return timeout;
    }

    /** Returns the level as the protocol's type, or null for the cache's default. */
    @Nullable
    Level wireLevel() {
        return level == null ? null : level.wireLevel();
    }

    /** Returns the default options with the given consistency level. */
    public static CallOptions at(ConsistencyLevel level) {
        return DEFAULT.withLevel(level);
    }

    public CallOptions withLevel(ConsistencyLevel newLevel) {
        return new CallOptions(newLevel, timeToLiveMillis, timeout, sloppy, traced);
    }

    /** Returns a copy with the given TTL, which must be at least 1 ms. */
    public CallOptions withTimeToLive(Duration timeToLive) {
        if (timeToLive.toMillis() < 1) {
            throw new IllegalArgumentException("a time to live must be at least 1 ms: " + timeToLive);
        }
        return new CallOptions(level, timeToLive.toMillis(), timeout, sloppy, traced);
    }

    /** Returns a copy that stores values without expiry, regardless of the cache's default TTL. */
    public CallOptions withoutExpiry() {
        return new CallOptions(level, ClientRequest.TTL_NONE, timeout, sloppy, traced);
    }

    public CallOptions withTimeout(Duration newTimeout) {
        return new CallOptions(level, timeToLiveMillis, newTimeout, sloppy, traced);
    }

    /**
     * Returns a copy that lets a write succeed when too few replicas are reachable for its level (Dynamo's sloppy
     * quorum). For each unreachable replica, a fallback node stores the write durably as a hint, acknowledges it, and
     * delivers it when the replica returns. {@link Receipt#standIns} counts these acknowledgements. At region-aware
     * levels, the fallback node must be in the replica's region.
     *
     * <p>Reads do not query fallback nodes. Until the hints are delivered, even a read at QUORUM or ALL may miss the
     * write.
     */
    public CallOptions withSloppyQuorum() {
        return new CallOptions(level, timeToLiveMillis, timeout, true, traced);
    }

    /**
     * Returns a copy that enables or disables tracing. A trace lists the requests to the replicas, with their replies
     * and timings. It is attached to the {@link Receipt}, {@link Read} or {@link MurmurException}, and describes the
     * last attempt that got a reply. Multi-key operations are not traced.
     */
    public CallOptions withTrace(boolean trace) {
        return new CallOptions(level, timeToLiveMillis, timeout, sloppy, trace);
    }
}
