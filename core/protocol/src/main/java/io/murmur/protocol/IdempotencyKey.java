package io.murmur.protocol;

import io.murmur.model.Version;
import io.murmur.model.ring.ClusterVersion;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a write across retries and coordinators, so that it is applied only once.
 *
 * @param version the write's version, chosen before it is sent; also the id of an atomic operation
 * @param sinceNanos an upper bound on the write's start time, on the local monotonic clock; transmitted as an age
 * @param isRetry whether the write may have been sent before with this version
 * @param clientId the random id of a client that handles {@link Failure.Superseded}. It is 0 for a write that a node
 *     has started, and for a client that has not seen cluster version 6
 * @param startMillis the time of the write's first version, from which its TTL counts, in milliseconds since the Unix
 *     epoch
 */
public record IdempotencyKey(Version version, long sinceNanos, boolean isRetry, long clientId, long startMillis) {

    /** Creates the key of a write that still has its first version. */
    public IdempotencyKey(Version version, long sinceNanos, boolean isRetry, long clientId) {
        this(version, sinceNanos, isRetry, clientId, version.wallMillis());
    }

    /** Creates a key without a client id. */
    public IdempotencyKey(Version version, long sinceNanos, boolean isRetry) {
        this(version, sinceNanos, isRetry, 0);
    }

    public boolean hasClientId() {
        return clientId != 0;
    }

    /** Returns this key, marked as a retry. */
    public IdempotencyKey asRetry() {
        return new IdempotencyKey(version, sinceNanos, true, clientId, startMillis);
    }

    /** Returns the key for the first attempt with a higher version. */
    public IdempotencyKey restamped(long timestamp) {
        return new IdempotencyKey(new Version(timestamp, version.node()), sinceNanos, false, clientId, startMillis);
    }

    /** Returns the {@link Message#sinceVersion} that a message needs for the given key. */
    public static int sinceVersion(@Nullable IdempotencyKey origin) {
        return origin != null && origin.hasClientId() ? ClusterVersion.V6 : ClusterVersion.V5;
    }
}
