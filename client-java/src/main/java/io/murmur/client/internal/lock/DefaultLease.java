package io.murmur.client.internal.lock;

import io.murmur.client.LeaseLostException;
import io.murmur.client.LeasedSemaphore;
import io.murmur.client.MurmurException;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.lock.LeaseClaim;
import io.murmur.protocol.lock.LeaseClaim.Reply;
import io.murmur.protocol.lock.LeaseQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects one acquisition, which runs on the event loop, to the application's threads. Thread-safe. */
final class DefaultLease implements LeasedSemaphore.Permit, LeaseClaim.Host, LeaseClaim.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(DefaultLease.class);

    /** An unlimited wait, short enough for deadline arithmetic. */
    static final long FOREVER_NANOS = Long.MAX_VALUE / 2;

    private final Leases leases;
    private final PermitRequests requests;
    private final LeaseRequest request;
    private final @Nullable Thread holder;
    private final CompletableFuture<Boolean> acquired = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final CompletableFuture<Void> lost = new CompletableFuture<>();
    private final AtomicBoolean isReleased = new AtomicBoolean();
    private volatile LeaseQueue.@Nullable Acquisition acquisition;
    private volatile long fencingToken;

    /**
     * Creates a lease without requesting it.
     *
     * @param holder the thread that waits for the lease, or null
     */
    DefaultLease(Leases leases, LeaseRequest request, @Nullable Thread holder) {
        this.leases = leases;
        this.requests = leases.requests();
        this.request = request;
        this.holder = holder;
    }

    /** Requests the lease. The future completes on the event loop, with whether the lease was acquired in time. */
    CompletableFuture<Boolean> acquire(long waitNanos) {
        long deadlineNanos = nowNanos() + Math.max(0, Math.min(waitNanos, FOREVER_NANOS));
        requests.observed(request.kind().acquireOperation(), acquired);
        if (!requests.execute(() -> start(deadlineNanos))) {
            onNotAcquired(PermitRequests.closedException());
        }
        return acquired;
    }

    private void start(long deadlineNanos) {
        if (requests.isClosed()) {
            onNotAcquired(PermitRequests.closedException());
            return;
        }
        LeaseQueue.Acquisition started = leases.queue(request).newAcquisition(this, this, request.terms());
        acquisition = started;
        started.start(deadlineNanos);
    }

    /** Ends the wait for a caller that no longer wants the lease, or releases the lease if it has just been granted. */
    void cancel() {
        acquired.cancel(false);
        onEventLoop(LeaseQueue.Acquisition::release, () -> {});
    }

    /** Turns a write lock into a read lock, and waits for the reply unless it is called on the event loop. */
    void downgrade() {
        CompletableFuture<Void> done = requests.observed("write_lock_downgrade", new CompletableFuture<>());
        onEventLoop(LeaseQueue.Acquisition::downgrade, () -> done.complete(null));
        awaitOffEventLoop(done);
    }

    @Override
    public long fencingToken() {
        return fencingToken;
    }

    @Override
    public boolean isLeaseValid() {
        return !isReleased.get() && isHeld();
    }

    private boolean isHeld() {
        LeaseQueue.Acquisition current = acquisition;
        return current != null && current.isValid();
    }

    @Override
    public CompletableFuture<Void> whenLost() {
        return lost.copy();
    }

    @Override
    public CompletableFuture<Void> release() {
        startRelease();
        return PermitRequests.inCommonPool(released);
    }

    @Override
    public void close() {
        startRelease();
        awaitOffEventLoop(released);
    }

    private void startRelease() {
        if (!isReleased.compareAndSet(false, true)) {
            return;
        }
        LeaseLostException loss = isHeld() ? null : request.lostException("there may have been another holder since");
        requests.observed(request.kind().releaseOperation(), released);
        onEventLoop(
                LeaseQueue.Acquisition::release,
                loss == null ? () -> released.complete(null) : () -> released.completeExceptionally(loss));
    }

    /** Runs a step of the acquisition, or only its callback if the client was closed first. */
    private void onEventLoop(BiConsumer<LeaseQueue.Acquisition, Runnable> step, Runnable onDone) {
        boolean isQueued = requests.execute(() -> {
            LeaseQueue.Acquisition current = acquisition;
            if (current == null) {
                onDone.run();
            } else {
                step.accept(current, onDone);
            }
        });
        if (!isQueued) {
            onDone.run();
        }
    }

    private void awaitOffEventLoop(CompletableFuture<Void> future) {
        if (!requests.router().inEventLoop()) {
            future.exceptionally(loss -> null).join();
        }
    }

    @Override
    public long nowNanos() {
        return requests.nowNanos();
    }

    @Override
    public Runnable schedule(long delayNanos, Runnable task) {
        return requests.schedule(delayNanos, task);
    }

    @Override
    public void send(PermitOperation operation, Consumer<Reply> callback) {
        requests.send(request.key(), operation, request.options().lease().toNanos())
                .whenComplete((reply, failure) -> {
                    if (failure == null) {
                        callback.accept(reply);
                    } else if (failure.getCause() instanceof MurmurException cause) {
                        boolean isPermanent = requests.isClosed() || !cause.isTransient();
                        callback.accept(
                                new Reply.Failed(cause, isPermanent, cause.effect() != MurmurException.Effect.NONE));
                    } else {
                        callback.accept(new Reply.Failed(new CompletionException(failure), true, true));
                    }
                });
    }

    @Override
    public void onAcquired(long token) {
        fencingToken = token;
        acquired.complete(true);
    }

    @Override
    public void onNotAcquired(@Nullable RuntimeException failure) {
        if (failure == null) {
            acquired.complete(false);
        } else {
            acquired.completeExceptionally(failure);
        }
    }

    @Override
    public void onLost() {
        leases.listeners().execute(() -> {
            LOG.warn("{} lost the lease of {} before releasing it", holder == null ? "this client" : holder, request);
            lost.complete(null);
            try {
                request.options().listener().leaseLost(request.name(), holder);
            } catch (RuntimeException e) {
                LOG.error("the lease listener of {} threw an exception", request, e);
            }
        });
    }

    @Override
    public String toString() {
        return "Lease[" + request + ", token " + fencingToken + "]";
    }
}
