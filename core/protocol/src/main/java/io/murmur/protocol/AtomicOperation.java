package io.murmur.protocol;

/**
 * A linearizable read-modify-write operation on one key. Values are compared byte for byte. TTLs have the same meaning
 * as {@link ClientRequest.Put#timeToLiveMillis}.
 */
public sealed interface AtomicOperation {

    /** Stores the value if the key is absent. Otherwise returns the current value. */
    record PutIfAbsent(byte[] value, long timeToLiveMillis) implements AtomicOperation {}

    /** Stores the value if the key is present. Does not return the previous value. */
    record Replace(byte[] value, long timeToLiveMillis) implements AtomicOperation {}

    /** Stores the value if the current value equals {@code expected}. Otherwise returns the current value. */
    record CompareAndSet(byte[] expected, byte[] value, long timeToLiveMillis) implements AtomicOperation {}

    /** Deletes the key if its value equals {@code expected}. Otherwise returns the current value. */
    record CompareAndRemove(byte[] expected) implements AtomicOperation {}

    /** Stores the value and returns the previous one. */
    record GetAndPut(byte[] value, long timeToLiveMillis) implements AtomicOperation {}

    /** Deletes the key and returns its previous value. */
    record GetAndRemove() implements AtomicOperation {}

    /**
     * Adds {@code delta} to a counter and returns the sum. As with Redis' INCR, the counter is a signed 64-bit decimal
     * string without leading zeros, and an absent key counts as 0. Any other value, or an overflow, is a bad request.
     *
     * @param timeToLiveMillis the TTL of a new counter; an existing counter keeps its expiry time
     */
    record Increment(long delta, long timeToLiveMillis) implements AtomicOperation {}
}
