package io.murmur.client.internal.lock;

import io.murmur.client.LeasedSemaphore;
import io.murmur.client.MurmurException;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.options.DefaultLockOptions;
import io.murmur.model.Key;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.lock.LeaseClaim;
import io.murmur.protocol.lock.LeaseClaim.Reply;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets threads wait for the leases of locks and semaphores, whose {@link LeaseClaim}s run on the event loop. Threads
 * first queue locally, so that at most one per client and name waits in the cluster. Thread-safe.
 */
final class Leases {
    private static final Logger LOG = LoggerFactory.getLogger(Leases.class);

    /** An unlimited wait, short enough for deadline arithmetic. */
    static final long FOREVER_NANOS = Long.MAX_VALUE / 2;

    /** A lock or semaphore with {@code limit} permits. */
    record Resource(String name, Key key, int limit) {}

    /**
     * The local queues of a resource.
     *
     * @param permits the permits that this client neither holds nor is requesting
     * @param turn the right to wait in the cluster
     * @param users the number of waiting threads and leases
     */
    private record LocalQueue(Semaphore permits, Semaphore turn, int users) {
        @Nullable
        LocalQueue plusUsers(int delta) {
            return users + delta == 0 ? null : new LocalQueue(permits, turn, users + delta);
        }
    }

    private final PermitRequests requests;
    private final Map<Resource, LocalQueue> queues = new ConcurrentHashMap<>();
    private final AtomicLong claimIds = new AtomicLong(new SecureRandom().nextLong());

    /** The leases that are held or being acquired. */
    private final Set<Lease> active = ConcurrentHashMap.newKeySet();

    /** Has a thread only while leases are being lost, so it needs no shutdown. */
    private final Executor listeners =
            new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                Thread thread = new Thread(task, "murmur-lease-listener");
                thread.setDaemon(true);
                return thread;
            });

    Leases(PermitRequests requests) {
        this.requests = requests;
    }

    /** Like {@link #acquire}, but an interrupt only restarts a local wait. Preserves the interrupt status. */
    @Nullable
    Lease acquireUninterruptibly(Resource resource, int permits, DefaultLockOptions options, long waitNanos) {
        boolean wasInterrupted = false;
        try {
            while (true) {
                try {
                    return acquire(resource, permits, options, waitNanos, false);
                } catch (InterruptedException e) {
                    wasInterrupted = true;
                }
            }
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Returns a lease on the permits, or null if they did not become free in time. */
    @Nullable
    Lease acquire(Resource resource, int permits, DefaultLockOptions options, long waitNanos)
            throws InterruptedException {
        return acquire(resource, permits, options, waitNanos, true);
    }

    private @Nullable Lease acquire(
            Resource resource, int permits, DefaultLockOptions options, long waitNanos, boolean isInterruptible)
            throws InterruptedException {
        PermitRequests.checkPermits(permits, resource.limit());
        requests.router().checkBlockingAllowed();
        long deadlineNanos = requests.nowNanos() + Math.max(0, Math.min(waitNanos, FOREVER_NANOS));
        LocalQueue queue = Objects.requireNonNull(queues.compute(
                resource,
                (ignored, existing) -> existing == null
                        ? new LocalQueue(new Semaphore(resource.limit(), true), new Semaphore(1, true), 1)
                        : existing.plusUsers(1)));
        int localPermits = 0;
        Lease lease = null;
        try {
            if (queue.permits().tryAcquire(permits, waitNanos, TimeUnit.NANOSECONDS)) {
                localPermits = permits;
                lease = acquireInCluster(
                        () -> new Lease(resource, permits, options, isInterruptible), queue.turn(), deadlineNanos);
            }
        } finally {
            if (lease == null) {
                leave(resource, queue, localPermits);
            } else {
                lease.ended.thenRun(() -> leave(resource, queue, permits));
            }
        }
        return lease;
    }

    private @Nullable Lease acquireInCluster(Supplier<Lease> factory, Semaphore turn, long deadlineNanos)
            throws InterruptedException {
        if (!turn.tryAcquire(0, TimeUnit.NANOSECONDS)) {
            // The semaphore may have enough permits for this thread too.
            Lease lease = tryOnce(factory.get(), deadlineNanos);
            long leftNanos = deadlineNanos - requests.nowNanos();
            if (lease != null || leftNanos <= 0 || !turn.tryAcquire(leftNanos, TimeUnit.NANOSECONDS)) {
                return lease;
            }
        }
        try {
            return factory.get().acquire(deadlineNanos);
        } finally {
            turn.release();
        }
    }

    /** Sends one request, and ignores a transient failure if there is time for another. */
    private @Nullable Lease tryOnce(Lease lease, long deadlineNanos) throws InterruptedException {
        try {
            return lease.acquire(requests.nowNanos());
        } catch (MurmurException e) {
            if (isPermanent(e) || deadlineNanos - requests.nowNanos() <= 0) {
                throw e;
            }
            return null;
        }
    }

    private boolean isPermanent(MurmurException failure) {
        return requests.isClosed() || !failure.isTransient();
    }

    private void leave(Resource resource, LocalQueue queue, int permits) {
        queue.permits().release(permits);
        queues.computeIfPresent(resource, (ignored, existing) -> existing.plusUsers(-1));
    }

    /** Ends all claims, and waits up to a second until those that were waiting have left the cluster's queues. */
    void close() {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        boolean isQueued = requests.execute(() -> abandonAll(() -> done.complete(true)));
        if (isQueued && !requests.router().inEventLoop()) {
            done.completeOnTimeout(false, 1, TimeUnit.SECONDS).join();
        }
    }

    /** Ends all claims. Call it on the event loop, or after that has terminated. */
    void abandonAll(Runnable onDone) {
        CompletableFuture.allOf(List.copyOf(active).stream().map(Lease::abandon).toArray(CompletableFuture<?>[]::new))
                .thenRun(onDone);
    }

    /** Connects one claim to the thread that acquires it. */
    final class Lease implements LeaseClaim.Host, LeasedSemaphore.Permit {
        private final Resource resource;
        private final DefaultLockOptions options;
        private final boolean isInterruptible;
        private final LeaseClaim claim;
        private final Thread holder = Thread.currentThread();
        private final CompletableFuture<Boolean> acquired = new CompletableFuture<>();
        private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
        private volatile long fencingToken;

        private Lease(Resource resource, int permits, DefaultLockOptions options, boolean isInterruptible) {
            this.resource = resource;
            this.options = options;
            this.isInterruptible = isInterruptible;
            int leaseMillis = (int) options.lease().toMillis();
            this.claim = new LeaseClaim(
                    this,
                    claimIds.incrementAndGet(),
                    new LeaseClaim.Terms(permits, resource.limit(), leaseMillis, options.isRenewed()));
        }

        private @Nullable Lease acquire(long deadlineNanos) throws InterruptedException {
            if (!requests.execute(() -> start(deadlineNanos))) {
                throw PermitRequests.closedException();
            }
            try {
                boolean isAcquired =
                        isInterruptible ? PermitRequests.awaitInterruptibly(acquired) : Futures.await(acquired);
                return isAcquired ? this : null;
            } catch (InterruptedException e) {
                requests.execute(() -> release(() -> {}));
                throw e;
            }
        }

        private void start(long deadlineNanos) {
            if (requests.isClosed()) {
                onNotAcquired(PermitRequests.closedException());
            } else {
                active.add(this);
                claim.acquire(deadlineNanos);
            }
        }

        long fencingToken() {
            return fencingToken;
        }

        @Override
        public boolean isLeaseValid() {
            return claim.isValid();
        }

        @Override
        public void close() {
            CompletableFuture<Boolean> done = new CompletableFuture<>();
            if (requests.router().inEventLoop()) {
                requests.execute(() -> release(() -> {}));
            } else if (requests.execute(() -> release(() -> done.complete(true)))) {
                done.join();
            }
        }

        private void release(Runnable onDone) {
            claim.release(onDone);
            end();
        }

        private CompletableFuture<Boolean> abandon() {
            CompletableFuture<Boolean> done = new CompletableFuture<>();
            claim.abandon(() -> done.complete(true));
            onNotAcquired(PermitRequests.closedException());
            return done;
        }

        private void end() {
            active.remove(this);
            ended.complete(true);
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
            requests.send(resource.key(), operation, options.lease().toNanos()).whenComplete((reply, failure) -> {
                if (failure == null) {
                    callback.accept(reply);
                } else if (failure.getCause() instanceof MurmurException cause) {
                    callback.accept(
                            new Reply.Failed(cause, isPermanent(cause), cause.effect() != MurmurException.Effect.NONE));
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
            end();
            if (failure == null) {
                acquired.complete(false);
            } else {
                acquired.completeExceptionally(failure);
            }
        }

        @Override
        public void onLost() {
            end();
            listeners.execute(() -> {
                LOG.warn("{} lost its lease on '{}' before releasing it", holder, resource.name());
                try {
                    options.listener().leaseLost(resource.name(), holder);
                } catch (RuntimeException e) {
                    LOG.error("the lease listener of '{}' threw an exception", resource.name(), e);
                }
            });
        }
    }
}
