package io.murmur.protocol;

import io.murmur.model.TypedValue;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.Fixed;

/**
 * A linearizable read-modify-write operation on one key. Values are compared by kind and bytes. TTLs have the same
 * meaning as {@link ClientRequest.Put#timeToLiveMillis}. Operations that overwrite a value also accept
 * {@link #TTL_KEEP}.
 */
public sealed interface AtomicOperation {

    /**
     * The TTL that keeps the expiry time of the overwritten value. It selects the cache's default TTL if the key is
     * absent or holds a placeholder, so a loaded value never inherits the TTL of its load lease.
     */
    long TTL_KEEP = -2;

    /**
     * An operation on a lock, a semaphore or a rate limiter. A lock is a semaphore with one permit. The package
     * {@code io.murmur.protocol.lock} defines the keys, the valid ranges and the result.
     */
    sealed interface PermitOperation extends AtomicOperation {}

    /**
     * Leases permits of a semaphore, and returns the fencing token. Idempotent.
     *
     * @param claim a random id that all requests of one acquisition share
     * @param limit the maximum number of permits that may be held once this claim has its own
     * @param waitMillis if positive, a rejected claim is queued, and the reply is delayed for this long or until a
     *     retry can succeed. If 0, a rejected claim leaves the queue
     */
    @Wire(13)
    record AcquireLease(
            @Fixed long claim,
            @Fixed int permits,
            @Fixed int limit,
            @Fixed int leaseMillis,
            @Fixed int waitMillis) implements PermitOperation {}

    /** Restarts a claim's lease, if the claim still holds its permits. */
    @Wire(14)
    record RenewLease(@Fixed long claim) implements PermitOperation {}

    /** Returns all but one of a claim's permits, which turns a write lock into a read lock. Idempotent. */
    @Wire(17)
    record DowngradeLease(@Fixed long claim) implements PermitOperation {}

    /**
     * Returns a claim's permits, or removes the claim from the queue. Idempotent.
     *
     * @param isAcquireInFlight whether an {@link AcquireLease} of this claim may still arrive, and must be rejected
     */
    @Wire(15)
    record ReleaseLease(@Fixed long claim, boolean isAcquireInFlight) implements PermitOperation {}

    /** An operation on a rate limiter. */
    sealed interface LimiterOperation extends PermitOperation {}

    /**
     * Takes permits from a token bucket. Returns the nanoseconds until the permits are available, and takes them only
     * if that is at most {@code maxWaitNanos}. Unless its rate is pinned, the bucket holds {@code limit} permits from
     * now on, and refills in {@code periodNanos}.
     */
    @Wire(16)
    record TakePermits(@Fixed int permits, @Fixed int limit, long periodNanos, long maxWaitNanos)
            implements LimiterOperation {}

    /**
     * Changes the size of a token bucket and the time in which it refills, without adding permits.
     *
     * @param isPinned whether this rate overrides the rates in later {@link TakePermits} requests
     */
    @Wire(18)
    record SetRate(@Fixed int limit, long periodNanos, boolean isPinned) implements LimiterOperation {}

    /** Returns the pinned rate of a token bucket. Rejected if the rate is not pinned. */
    @Wire(19)
    record GetRate() implements LimiterOperation {}

    /** Stores the value if the key is absent. Otherwise returns the current value. */
    @Wire(1)
    record PutIfAbsent(TypedValue value, long timeToLiveMillis) implements AtomicOperation {}

    /** Stores the value if the key has a value that is not a placeholder. Does not return the previous value. */
    @Wire(2)
    record Replace(TypedValue value, long timeToLiveMillis) implements AtomicOperation {}

    /** Stores the value if the current value equals {@code expected}. Otherwise returns the current value. */
    @Wire(3)
    record CompareAndSet(TypedValue expected, TypedValue value, long timeToLiveMillis) implements AtomicOperation {}

    /** Deletes the key if its value equals {@code expected}. Otherwise returns the current value. */
    @Wire(4)
    record CompareAndRemove(TypedValue expected) implements AtomicOperation {}

    /** Stores the value and returns the previous one. */
    @Wire(5)
    record GetAndPut(TypedValue value, long timeToLiveMillis) implements AtomicOperation {}

    /** Deletes the key and returns its previous value. */
    @Wire(6)
    record GetAndRemove() implements AtomicOperation {}

    /** Sets the TTL if the key has a value that is not a placeholder. */
    @Wire(8)
    record Expire(long timeToLiveMillis) implements AtomicOperation {}

    /**
     * Sets the TTL like {@link Expire}, and returns the value. Replicas do not record large results, so the retry of an
     * applied operation may succeed without a value. The client then sends a new operation.
     */
    @Wire(9)
    record GetAndTouch(long timeToLiveMillis) implements AtomicOperation {}

    /**
     * Adds {@code delta} to a counter and returns the sum. As with Redis' INCR, the counter is a signed 64-bit decimal
     * string without leading zeros, and an absent key or a placeholder counts as 0. Any other value, or an overflow, is
     * a bad request.
     *
     * @param timeToLiveMillis the TTL of a new counter; an existing counter keeps its expiry time
     */
    @Wire(7)
    record Increment(@Fixed long delta, long timeToLiveMillis) implements AtomicOperation {}

    /** Adds like {@link Increment} if the sum is from {@code min} to {@code max}, and otherwise changes nothing. */
    @Wire(20)
    record IncrementWithin(
            @Fixed long delta, @Fixed long min, @Fixed long max, long timeToLiveMillis) implements AtomicOperation {}
}
