package io.murmur.transport;

import io.murmur.model.Invariants;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the memory that one connection has reserved from a {@link ByteBudget}. The connection reserves memory before
 * it reads a large request. If none is available, it must stop reading until the reservation is granted.
 * Confined to the connection's event loop.
 */
public final class MemoryReservation {

    /** Receives the reservation events of a connection. */
    public interface Listener {

        /** Called when the memory is available. The next {@link #tryReserve} succeeds. */
        void onGranted();

        /**
         * Called when other connections are waiting for memory and this one has not started its request within
         * {@value #RECEIVE_TIMEOUT_SECONDS} s.
         */
        void onReceiveTimeout();
    }

    static final int RECEIVE_TIMEOUT_SECONDS = 30;

    private final ByteBudget budget;
    private final EventLoop loop;

    private final Listener listener;
    private long reservedBytes;
    private ByteBudget.@Nullable Waiter waiter;

    /** The part of {@link #reservedBytes} that belongs to requests that have not started. */
    private long receivingBytes;

    private long grantedBytes;
    private @Nullable ScheduledFuture<?> receiveTimer;
    private boolean isClosed;

    public MemoryReservation(ByteBudget budget, EventLoop loop, Listener listener) {
        this.budget = budget;
        this.loop = loop;

        this.listener = listener;
    }

    /** Tries to reserve memory. If it returns false, wait for the listener and then request the same amount again. */
    public boolean tryReserve(long bytes) {
        if (grantedBytes > 0) {
            grantedBytes = 0;
            return true;
        }
        if (waiter != null) {
            return false;
        }
        if (budget.tryReserve(bytes, reservedBytes)) {
            reservedBytes += bytes;
            receivingBytes += bytes;
            startReceiveTimer();
            return true;
        }
        // Time spent waiting for memory does not count towards the receive timeout.
        stopReceiveTimer();
        waiter = budget.await(bytes, reservedBytes, receivingBytes, loop, () -> onGranted(bytes));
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

    /** Records that a request of this size has started, so that its memory will be released without the client's help. */
    public void markStarted(long bytes) {
        receivingBytes -= bytes;
        stopReceiveTimer();
    }

    private void stopReceiveTimer() {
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
        reservedBytes += bytes;
        receivingBytes += bytes;
        grantedBytes = bytes;
        // The connection may never resume, for example if its client does not read its replies.
        startReceiveTimer();
        listener.onGranted();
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
        stopReceiveTimer();

        if (waiter != null && budget.cancel(waiter)) {
            waiter = null;
        }
        release(reservedBytes - usedBytes);
    }
}
