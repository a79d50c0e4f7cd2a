package io.murmur.client.internal.lock;

import io.murmur.client.FencedLock;
import io.murmur.client.FencedReadWriteLock;
import io.murmur.client.LeasedSemaphore;
import io.murmur.client.LockOptions;
import io.murmur.client.RateLimiter;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.options.DefaultLockOptions;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.protocol.lock.Permits;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Creates one client's locks, semaphores and rate limiters, and holds the state that they share. Thread-safe. */
public final class ClientPermits {
    private final PermitRequests requests;
    private final Leases leases;
    private final Map<DefaultFencedLock.Owner, DefaultFencedLock.Hold> holds = new ConcurrentHashMap<>();
    private final Map<DefaultRateLimiter.Demand, DefaultRateLimiter.Rejection> rejections = new ConcurrentHashMap<>();

    public ClientPermits(Router router, Clock clock, Duration requestTimeout) {
        this.requests = new PermitRequests(router, clock, requestTimeout);
        this.leases = new Leases(requests);
        // The application can shut a shared event loop down without closing the client.
        router.whenClosed(() -> {
            requests.close();
            leases.abandonAll(() -> {});
        });
    }

    public FencedLock lock(String name, LockOptions options) {
        return lock(
                new LeaseRequest(LeaseKind.LOCK, name, Permits.lockKey(name), 1, 1, DefaultLockOptions.of(options)));
    }

    public FencedReadWriteLock readWriteLock(String name, LockOptions options) {
        Key key = Permits.readWriteLockKey(name);
        int all = Permits.READ_WRITE_PERMITS;
        DefaultLockOptions checked = DefaultLockOptions.of(options);
        return new DefaultFencedReadWriteLock(
                lock(new LeaseRequest(LeaseKind.READ_LOCK, name, key, 1, all, checked)),
                lock(new LeaseRequest(LeaseKind.WRITE_LOCK, name, key, all, all, checked)));
    }

    private FencedLock lock(LeaseRequest request) {
        return new DefaultFencedLock(new DefaultAsyncLock(leases, request), holds);
    }

    public LeasedSemaphore semaphore(String name, int permits, LockOptions options) {
        PermitRequests.checkPermits(permits);
        Key key = Permits.semaphoreKey(name);
        return new DefaultLeasedSemaphore(
                leases, new LeaseRequest(LeaseKind.SEMAPHORE, name, key, 1, permits, DefaultLockOptions.of(options)));
    }

    public RateLimiter rateLimiter(String name, int permits, Duration period) {
        return new DefaultRateLimiter(
                requests, rejections, Permits.limiterKey(name), new DefaultRateLimiter.CheckedRate(permits, period));
    }

    /** Fails all waiters, and reports all leases as lost. Call it before closing the router. */
    public void close() {
        requests.close();
        leases.close();
    }
}
