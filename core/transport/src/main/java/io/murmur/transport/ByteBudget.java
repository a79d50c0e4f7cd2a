package io.murmur.transport;

import io.murmur.model.Invariants;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An asynchronous semaphore that limits the memory of large requests. Waiters are served in FIFO order, so small
 * requests cannot starve large ones. A caller may exceed the limit if no other caller has a reservation, or if
 * all reservations are for incomplete requests that wait for more memory, which would be a deadlock. Thread-safe.
 *
 * <p>Like TCP's congestion window, the limit grows when requests complete quickly and shrinks when they are slow. Under
 * overload, a few requests then finish in time instead of all timing out.
 */
public final class ByteBudget {

    /** The initial and minimum limit is the maximum divided by this number. */
    private static final int MIN_LIMIT_DIVISOR = 8;

    /** A request that takes longer lowers the limit. */
    private static final long SLOW_NANOS = Duration.ofMillis(250).toNanos();

    private final long maxBytes;

    private final BooleanSupplier isPaused;
    private final Deque<Waiter> waiting = new ArrayDeque<>();
    private long limitBytes;
    private long reservedBytes;

    /** The sum of {@link Waiter#receivingBytes}. */
    private long blockedBytes;

    /** A queued reservation. */
    static final class Waiter {
        private final long bytes;
        private final Executor loop;
        private final Runnable callback;

        /** The bytes that the same caller has already reserved. */
        private long callerBytes;

        /** The part of those bytes that the caller cannot release until this reservation is granted. */
        private final long receivingBytes;

        private Waiter(long bytes, long callerBytes, long receivingBytes, Executor loop, Runnable callback) {
            this.bytes = bytes;
            this.callerBytes = callerBytes;
            this.receivingBytes = receivingBytes;
            this.loop = loop;
            this.callback = callback;
        }
    }

    /**
     * Creates a budget of at most {@code bytes}.
     *
     * @param isPaused returns whether all reservations are paused; must be thread-safe and non-blocking. Call
     *     {@link #grantWaiters} when the pause ends
     */
    public ByteBudget(long bytes, BooleanSupplier isPaused) {
        this.maxBytes = bytes;

        this.isPaused = isPaused;
        this.limitBytes = bytes / MIN_LIMIT_DIVISOR;
    }

    /** Returns the upper bound of the adaptive limit. */
    public long maxBytes() {
        return maxBytes;
    }

    public synchronized long reservedBytes() {
        return reservedBytes;
    }

    synchronized boolean hasWaiters() {
        return !waiting.isEmpty();
    }

    /**
     * Reserves bytes if they are available and no caller is waiting.
     *
     * @param callerBytes the bytes that the caller has already reserved
     */
    synchronized boolean tryReserve(long bytes, long callerBytes) {
        if (!waiting.isEmpty() || !isFree(bytes, callerBytes)) {
            return false;
        }
        reservedBytes += bytes;
        return true;
    }

    private boolean isFree(long bytes, long callerBytes) {
        return (reservedBytes + bytes <= limitBytes || reservedBytes == callerBytes) && !isPaused.getAsBoolean();
    }

    /**
     * Adapts the limit to a request's processing time. A slow request lowers it by half of the request's size, so a
     * full window of slow requests halves it.
     */
    synchronized void adjustLimit(long bytes, long elapsedNanos) {
        boolean isSlow = elapsedNanos > SLOW_NANOS;
        long adjusted = limitBytes + (isSlow ? -bytes / 2 : bytes / 8);
        limitBytes = Math.min(maxBytes, Math.max(adjusted, maxBytes / MIN_LIMIT_DIVISOR));
    }

    /** Queues a reservation, and runs the callback on {@code loop} when it is granted. */
    Waiter await(long bytes, long callerBytes, long receivingBytes, Executor loop, Runnable callback) {
        Waiter waiter = new Waiter(bytes, callerBytes, receivingBytes, loop, callback);
        synchronized (this) {
            waiting.add(waiter);
            blockedBytes += receivingBytes;
        }
        grantWaiters();
        return waiter;
    }

    /** Cancels a queued reservation. Returns false if it was already granted, in which case its callback still runs. */
    boolean cancel(Waiter waiter) {
        synchronized (this) {
            if (!waiting.remove(waiter)) {
                return false;
            }
            blockedBytes -= waiter.receivingBytes;
        }
        // The cancelled waiter may have been blocking the queue.
        grantWaiters();
        return true;
    }

    /** Grants queued reservations while memory is available. */
    public void grantWaiters() {
        release(0, null);
    }

    /**
     * Releases bytes and grants queued reservations.
     *
     * @param waiter the same caller's queued reservation, or null
     */
    void release(long bytes, @Nullable Waiter waiter) {
        List<Waiter> served = new ArrayList<>(0);
        synchronized (this) {
            reservedBytes -= bytes;
            Invariants.checkNotNegative(reservedBytes, "reserved request bytes");
            if (waiter != null) {
                waiter.callerBytes -= bytes;
            }
            for (Waiter next = nextToGrant(); next != null; next = nextToGrant()) {
                waiting.remove(next);
                blockedBytes -= next.receivingBytes;
                reservedBytes += next.bytes;
                served.add(next);
            }
        }
        served.forEach(each -> each.loop.execute(each.callback));
    }

    private @Nullable Waiter nextToGrant() {
        Waiter first = waiting.peek();
        if (first == null || isFree(first.bytes, first.callerBytes)) {
            return first;
        }
        // The largest request is chosen again until it is complete, so only one exceeds the limit.
        return reservedBytes <= blockedBytes && !isPaused.getAsBoolean()
                ? Collections.max(waiting, Comparator.comparingLong(waiter -> waiter.receivingBytes))
                : null;
    }
}
