package io.murmur.protocol.lock;

import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.DowngradeLease;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.AtomicOperation.ReleaseLease;
import io.murmur.protocol.AtomicOperation.RenewLease;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The client's side of one acquisition of a lock or semaphore: waits for the permits, renews their lease and releases
 * them. {@link LeaseQueue} creates the claims of a client.
 *
 * <p>A lease is measured on the monotonic clock from before its request was sent. Nodes measure it from after the
 * request arrived, so it always ends here first. Confined to one event loop, except for {@link #isValid}.
 */
public final class LeaseClaim {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int RENEWALS_PER_LEASE = 3;

    /** The holder gives up one part in this many of its lease, because its clock may run slower than a node's. */
    private static final int CLOCK_RATE_MARGIN = 100;

    /** Provides the clock, timers and network. */
    public interface Host {
        /** Returns the monotonic time. Thread-safe. */
        long nowNanos();

        /** Schedules a task, and returns an action that cancels it. */
        Runnable schedule(long delayNanos, Runnable task);

        /** Sends a request, and calls {@code callback} exactly once. */
        void send(PermitOperation operation, Consumer<Reply> callback);
    }

    /** Receives the events of one acquisition. */
    public interface Listener {
        void onAcquired(long fencingToken);

        /** Reports that the wait has ended without the permits, with the last request's failure if it failed. */
        void onNotAcquired(@Nullable RuntimeException failure);

        /** Reports that the lease ended before it was released. */
        void onLost();
    }

    /** The outcome of a request. */
    public sealed interface Reply {
        /**
         * A request that the cluster has decided.
         *
         * @param wasRetried whether another attempt of the request may still be in flight
         */
        record Decided(PermitResult result, boolean wasRetried) implements Reply {}

        /**
         * A failed request.
         *
         * @param isPermanent whether a retry would fail in the same way
         * @param mayTakeEffect whether the request may have been applied, or may be applied later
         */
        record Failed(RuntimeException cause, boolean isPermanent, boolean mayTakeEffect) implements Reply {}
    }

    /**
     * The parameters of a claim.
     *
     * @param limit the semaphore's total number of permits
     * @param isShared whether all of a client's acquisitions with these terms may use one claim, as readers do
     */
    public record Terms(int permits, int limit, int leaseMillis, boolean isRenewed, boolean isShared) {}

    private enum State {
        ACQUIRING,
        HELD,
        ENDED
    }

    private final Host host;
    private final Listener listener;
    private final long id;
    private final Terms terms;
    private final long leaseNanos;

    private volatile State state = State.ACQUIRING;
    private volatile long validUntilNanos;
    private volatile boolean hasExpired;

    /** Whether an acquire request with an unknown outcome may still reach the replicas. */
    private boolean isAcquireInFlight;

    /** Whether the cluster has decided an acquire request, and may therefore have stored this claim. */
    private boolean wasDecided;

    private Runnable cancelRequestTimer = () -> {};

    /** Null while the first renewal request of a lease is not due. Most leases are released before that. */
    private @Nullable Runnable cancelExpiryTimer;

    /** Creates a claim with a random {@code id}. */
    LeaseClaim(Host host, Listener listener, long id, Terms terms) {
        this.listener = listener;
        this.host = host;
        this.id = id;
        this.terms = terms;
        this.leaseNanos = TimeUnit.MILLISECONDS.toNanos(terms.leaseMillis());
    }

    /** Requests the permits at least once, and then until the deadline on the monotonic clock. */
    void acquire(long deadlineNanos) {
        long sentNanos = host.nowNanos();
        long leftNanos = deadlineNanos - sentNanos;
        int waitMillis = leftNanos <= 0
                ? 0
                : (int) Math.min(Permits.MAX_WAIT_MILLIS, TimeUnit.NANOSECONDS.toMillis(leftNanos) + 1);
        host.send(new AcquireLease(id, terms.permits(), terms.limit(), terms.leaseMillis(), waitMillis), reply -> {
            if (state != State.ACQUIRING) {
                return;
            }
            if (reply instanceof Reply.Decided decided) {
                wasDecided = true;
                isAcquireInFlight |= decided.wasRetried();
                onDecided(decided.result(), sentNanos, deadlineNanos);
            } else if (reply instanceof Reply.Failed failed) {
                isAcquireInFlight |= failed.mayTakeEffect();
                if (failed.isPermanent() || deadlineNanos - host.nowNanos() <= 0) {
                    giveUp(failed.cause(), wasDecided || isAcquireInFlight);
                } else {
                    cancelRequestTimer = host.schedule(RETRY_NANOS, () -> acquire(deadlineNanos));
                }
            }
        });
    }

    private void onDecided(PermitResult result, long sentNanos, long deadlineNanos) {
        if (result.isGranted() && leaseEnd(sentNanos) - host.nowNanos() > 0) {
            startLease(sentNanos);
            state = State.HELD;
            listener.onAcquired(result.value());
        } else if (deadlineNanos - sentNanos > 0) {
            acquire(deadlineNanos);
        } else {
            giveUp(null, result.isGranted() || isAcquireInFlight);
        }
    }

    private void giveUp(@Nullable RuntimeException failure, boolean mayHoldPermits) {
        end();
        if (mayHoldPermits) {
            sendRelease(() -> {});
        }
        listener.onNotAcquired(failure);
    }

    private long leaseEnd(long sentNanos) {
        return sentNanos + leaseNanos - leaseNanos / CLOCK_RATE_MARGIN;
    }

    private void startLease(long sentNanos) {
        validUntilNanos = leaseEnd(sentNanos);
        stopExpiryTimer();
        if (terms.isRenewed()) {
            cancelRequestTimer =
                    host.schedule(sentNanos + leaseNanos / RENEWALS_PER_LEASE - host.nowNanos(), this::renew);
        } else {
            startExpiryTimer();
        }
    }

    private void startExpiryTimer() {
        if (cancelExpiryTimer == null) {
            cancelExpiryTimer = host.schedule(validUntilNanos - host.nowNanos(), this::lose);
        }
    }

    private void stopExpiryTimer() {
        if (cancelExpiryTimer != null) {
            cancelExpiryTimer.run();
            cancelExpiryTimer = null;
        }
    }

    private void renew() {
        startExpiryTimer();
        long sentNanos = host.nowNanos();
        host.send(new RenewLease(id), reply -> {
            if (state != State.HELD) {
                return;
            }
            if (!(reply instanceof Reply.Decided decided)) {
                cancelRequestTimer = host.schedule(RETRY_NANOS, this::renew);
            } else if (decided.result().isGranted() && isValid()) {
                startLease(sentNanos);
            } else {
                lose();
            }
        });
    }

    /** Returns whether the claim holds a valid lease. A lease that has ended never becomes valid again. Thread-safe. */
    boolean isValid() {
        if (state != State.HELD) {
            return false;
        }
        if (host.nowNanos() - validUntilNanos >= 0) {
            hasExpired = true;
        }
        return !hasExpired;
    }

    private void lose() {
        hasExpired = true;
        release(() -> {});
    }

    /**
     * Returns all permits but one.
     *
     * @param onDone runs after the first request. If that has failed, retries continue for the duration of a lease
     */
    void downgrade(Runnable onDone) {
        sendWithRetries(new DowngradeLease(id), host.nowNanos() + leaseNanos, RETRY_NANOS, onDone);
    }

    /**
     * Releases the permits, or stops waiting for them. Idempotent.
     *
     * @param onDone runs after the first request. If that has failed, retries continue for the duration of a lease
     */
    void release(Runnable onDone) {
        if (state == State.ENDED) {
            onDone.run();
            return;
        }
        boolean isLost = state == State.HELD && !isValid();
        isAcquireInFlight |= state == State.ACQUIRING;
        end();
        if (isLost) {
            listener.onLost();
        }
        sendRelease(onDone);
    }

    /**
     * Ends the claim because its client is closing. Held permits are reported as lost but not released, so that their
     * holder has the rest of the lease to stop its work.
     */
    void abandon(Runnable onDone) {
        if (state == State.HELD) {
            end();
            listener.onLost();
        }
        release(onDone);
    }

    private void end() {
        state = State.ENDED;
        cancelRequestTimer.run();
        stopExpiryTimer();
    }

    private void sendRelease(Runnable onDone) {
        sendWithRetries(new ReleaseLease(id, isAcquireInFlight), host.nowNanos() + leaseNanos, RETRY_NANOS, onDone);
    }

    private void sendWithRetries(PermitOperation operation, long deadlineNanos, long backoffNanos, Runnable onDone) {
        host.send(operation, reply -> {
            if (reply instanceof Reply.Failed failed
                    && !failed.isPermanent()
                    && deadlineNanos - host.nowNanos() > backoffNanos) {
                host.schedule(
                        backoffNanos, () -> sendWithRetries(operation, deadlineNanos, 2 * backoffNanos, () -> {}));
            }
            onDone.run();
        });
    }
}
