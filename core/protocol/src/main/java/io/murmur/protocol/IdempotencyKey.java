package io.murmur.protocol;

import io.murmur.model.Version;

/**
 * Identifies a write across retries and coordinators, so that it is applied only once.
 *
 * @param version the write's version, chosen before it is sent; also the id of an atomic operation
 * @param sinceNanos an upper bound on the write's start time, on the local monotonic clock; transmitted as an age
 * @param isRetry whether the write may have been sent before with this version
 * @param clientId the random id of a client that handles {@link Failure.Superseded}. It is 0 only for a plain write that
 *     a node has started; nodes reject a client request with that id
 * @param startMillis the time of the write's first version, from which its TTL counts, in milliseconds since the Unix
 *     epoch
 */
public record IdempotencyKey(Version version, long sinceNanos, boolean isRetry, long clientId, long startMillis) {

    /** Creates the key of a write that still has its first version. */
    public IdempotencyKey(Version version, long sinceNanos, boolean isRetry, long clientId) {
        this(version, sinceNanos, isRetry, clientId, version.wallMillis());
    }

    /** Returns the key of a plain write that a node starts and restamps itself, and that no client retries. */
    public static IdempotencyKey ofNode(Version version, long sinceNanos) {
        return new IdempotencyKey(version, sinceNanos, false, 0);
    }

    public boolean hasClientId() {
        return clientId != 0;
    }

    /** Returns whether the version is of a later millisecond than the write's first, which was superseded. */
    public boolean isRestamped() {
        return version.wallMillis() > startMillis;
    }

    /** Returns this key, marked as a retry. */
    public IdempotencyKey asRetry() {
        return new IdempotencyKey(version, sinceNanos, true, clientId, startMillis);
    }

    /** Returns the key for the first attempt with a higher version. */
    public IdempotencyKey restamped(long timestamp) {
        return new IdempotencyKey(new Version(timestamp, version.node()), sinceNanos, false, clientId, startMillis);
    }
}
