package io.murmur.client.internal.lock;

import io.murmur.client.RateLimiter;
import io.murmur.client.internal.connection.Futures;
import io.murmur.model.Key;
import io.murmur.protocol.AtomicOperation.TakePermits;
import io.murmur.protocol.lock.PermitResult;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Implements {@link RateLimiter}. After a rejection, equal requests that cannot succeed yet are rejected locally. */
final class DefaultRateLimiter implements RateLimiter {
    /** How long a rejection is cached at most, which bounds the size of the cache. */
    private static final long MAX_CACHED_NANOS = TimeUnit.SECONDS.toNanos(1);

    record Demand(Key key, int permits, int limit, long periodNanos) {}

    private record Result(boolean isAcquired, Duration retryAfter) implements Attempt {}

    private final PermitRequests requests;

    /** The monotonic time at which each recently rejected demand can be met. All limiters of a client share it. */
    private final Map<Demand, Long> rejections;

    private final Key key;
    private final int limit;
    private final long periodNanos;

    DefaultRateLimiter(PermitRequests requests, Map<Demand, Long> rejections, Key key, int limit, long periodNanos) {
        this.requests = requests;
        this.rejections = rejections;
        this.key = key;
        this.limit = limit;
        this.periodNanos = periodNanos;
    }

    @Override
    public Attempt attempt(int permits) {
        PermitResult result = Futures.await(take(permits, 0));
        return new Result(result.isGranted(), Duration.ofNanos(result.value()));
    }

    @Override
    public boolean tryAcquire(int permits, Duration timeout) throws InterruptedException {
        long maxWaitNanos = Math.max(0, TimeUnit.NANOSECONDS.convert(timeout));
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        PermitResult result = PermitRequests.awaitInterruptibly(take(permits, maxWaitNanos));
        if (result.isGranted()) {
            requests.sleep(result.value());
        }
        return result.isGranted();
    }

    @Override
    public void acquire(int permits) throws InterruptedException {
        tryAcquire(permits, Duration.ofNanos(Long.MAX_VALUE));
    }

    private CompletableFuture<PermitResult> take(int permits, long maxWaitNanos) {
        PermitRequests.checkPermits(permits, limit);
        requests.router().checkBlockingAllowed();
        if (requests.isClosed()) {
            throw PermitRequests.closedException();
        }
        Demand demand = new Demand(key, permits, limit, periodNanos);
        long now = requests.nowNanos();
        long waitNanos = rejections.getOrDefault(demand, now) - now;
        if (waitNanos > maxWaitNanos) {
            return CompletableFuture.completedFuture(new PermitResult(false, waitNanos));
        }
        return requests.send(key, new TakePermits(permits, limit, periodNanos, maxWaitNanos), Long.MAX_VALUE)
                .thenApply(reply -> {
                    if (!reply.result().isGranted()) {
                        cacheRejection(demand, reply.result().value());
                    }
                    return reply.result();
                });
    }

    private void cacheRejection(Demand demand, long waitNanos) {
        if (rejections.put(demand, requests.nowNanos() + waitNanos) == null) {
            requests.execute(() -> requests.schedule(MAX_CACHED_NANOS, () -> rejections.remove(demand)));
        }
    }
}
