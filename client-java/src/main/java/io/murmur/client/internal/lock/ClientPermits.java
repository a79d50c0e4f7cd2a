package io.murmur.client.internal.lock;

import io.murmur.client.FencedLock;
import io.murmur.client.LeasedSemaphore;
import io.murmur.client.LockOptions;
import io.murmur.client.RateLimiter;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.options.DefaultLockOptions;
import io.murmur.model.Clock;
import io.murmur.protocol.lock.Permits;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** Creates one client's locks, semaphores and rate limiters, and holds the state that they share. Thread-safe. */
public final class ClientPermits {
    private final PermitRequests requests;
    private final Leases leases;
    private final Map<DefaultFencedLock.Owner, DefaultFencedLock.Hold> holds = new ConcurrentHashMap<>();
    private final Map<DefaultRateLimiter.Demand, Long> rejections = new ConcurrentHashMap<>();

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
        return new DefaultFencedLock(
                leases, holds, new Leases.Resource(name, Permits.lockKey(name), 1), DefaultLockOptions.of(options));
    }

    public LeasedSemaphore semaphore(String name, int permits, LockOptions options) {
        PermitRequests.checkPermits(permits, Permits.MAX_SEMAPHORE_PERMITS);
        return new DefaultLeasedSemaphore(
                leases, new Leases.Resource(name, Permits.semaphoreKey(name), permits), DefaultLockOptions.of(options));
    }

    public RateLimiter rateLimiter(String name, int permits, Duration period) {
        PermitRequests.checkPermits(permits, Integer.MAX_VALUE);
        if (Objects.requireNonNull(period, "period").compareTo(Permits.MIN_PERIOD) < 0
                || period.compareTo(Permits.MAX_PERIOD) > 0) {
            throw new IllegalArgumentException("period must be from 1 ms to 366 days, not " + period);
        }
        return new DefaultRateLimiter(requests, rejections, Permits.limiterKey(name), permits, period.toNanos());
    }

    /** Fails all waiting threads, and reports all leases as lost. Call it before closing the router. */
    public void close() {
        requests.close();
        leases.close();
    }
}
