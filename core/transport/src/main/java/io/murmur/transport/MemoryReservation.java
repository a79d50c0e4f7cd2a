package io.murmur.transport;

import io.murmur.model.Invariants;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the memory that one connection has reserved from a {@link ByteBudget}. The connection reserves memory before
 * it reads a large request. If none is available, it must stop reading until the reservation is granted or times out.
 * Confined to the connection's event loop.
 */
public final class MemoryReservation {

    /** Receives the reservation events of a connection. */
    public interface Listener {

        /** Called when the memory is available. The next {@link #tryReserve} succeeds. */
        void onGranted();

        /** Called when the wait for memory times out. */
        void onWaitTimeout();

        /**
         * Called when other connections are waiting for memory and this one has not received its request within
         * {@value #RECEIVE_TIMEOUT_SECONDS} s.
         */
        void onReceiveTimeout();
    }

    static final int RECEIVE_TIMEOUT_SECONDS = 30;

    /** Determines how long a connection waits for memory. */
    public enum WaitPolicy {
        /** Waits for at most the budget's timeout. */
        LIMITED,
        /** Waits indefinitely. */
        UNLIMITED
    }

    private final ByteBudget budget;
    private final EventLoop loop;
    private final WaitPolicy waitPolicy;
    private final Listener listener;
    private long reservedBytes;
    private ByteBudget.@Nullable Waiter waiter;
    private @Nullable ScheduledFuture<?> waitTimer;
    private long grantedBytes;
    private @Nullable ScheduledFuture<?> receiveTimer;
    private boolean isClosed;

    public MemoryReservation(ByteBudget budget, EventLoop loop, WaitPolicy waitPolicy, Listener listener) {
        this.budget = budget;
        this.loop = loop;
        this.waitPolicy = waitPolicy;
        this.listener = listener;
    }

    /** Tries to reserve memory. If it returns false, wait for the listener and then request the same amount again. */
    public boolean tryReserve(long bytes) {
        if (grantedBytes > 0) {
            grantedBytes = 0;
            startReceiveTimer();
            return true;
        }
        if (waiter != null) {
            return false;
        }
        if (budget.tryReserve(bytes, reservedBytes)) {
            reservedBytes += bytes;
            startReceiveTimer();
            return true;
        }
        waiter = budget.await(bytes, reservedBytes, loop, () -> onGranted(bytes));
        if (waitPolicy == WaitPolicy.LIMITED) {
            waitTimer = loop.schedule(this::expireWait, budget.waitTimeout().toNanos(), TimeUnit.NANOSECONDS);
        }
        return false;
    }

    /** Starts the receive timer, so that a client that stalls in the middle of a request cannot block others. */
    private void startReceiveTimer() {
        if (receiveTimer == null) {
            receiveTimer = loop.schedule(this::checkReceiveTimeout, RECEIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }
    }

    private void checkReceiveTimeout() {
        receiveTimer = null;
        if (budget.hasWaiters()) {
            listener.onReceiveTimeout();
        } else {
            startReceiveTimer();
        }
    }

    /** Stops the receive timer, because the request has arrived completely. */
    public void markReceived() {
        if (receiveTimer != null) {
            receiveTimer.cancel(false);
            receiveTimer = null;
        }
    }

    private void onGranted(long bytes) {
        waiter = null;
        if (isClosed) {
            budget.release(bytes, null);
            return;
        }
        cancelWaitTimer();
        reservedBytes += bytes;
        grantedBytes = bytes;
        listener.onGranted();
    }

    private void cancelWaitTimer() {
        if (waitTimer != null) {
            waitTimer.cancel(false);
        }
    }

    private void expireWait() {
        if (waiter != null && budget.cancel(waiter)) {
            waiter = null;
            listener.onWaitTimeout();
        }
    }

    /** Returns whether the connection is waiting for memory. */
    public boolean isWaiting() {
        return waiter != null;
    }

    /** Releases the memory of a completed request, and reports its processing time to the budget. */
    public void releaseCompleted(long bytes, long elapsedNanos) {
        if (bytes > 0) {
            budget.adjustLimit(bytes, elapsedNanos);
            release(bytes);
        }
    }

    /** Releases reserved memory. */
    public void release(long bytes) {
        if (bytes > 0) {
            reservedBytes -= bytes;
            Invariants.checkNotNegative(reservedBytes, "request bytes that a connection has reserved");
            budget.release(bytes, waiter);
        }
    }

    /**
     * Releases all memory except that of in-flight requests, which the caller must release as they complete.
     *
     * @param usedBytes the memory of the in-flight requests
     */
    public void close(long usedBytes) {
        isClosed = true;
        markReceived();
        cancelWaitTimer();
        if (waiter != null && budget.cancel(waiter)) {
            waiter = null;
        }
        release(reservedBytes - usedBytes);
    }
}
