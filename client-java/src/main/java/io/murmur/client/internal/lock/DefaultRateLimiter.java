package io.murmur.client.internal.lock;

import io.murmur.client.RateLimiter;
import io.murmur.client.internal.connection.Futures;
import io.murmur.model.Key;
import io.murmur.model.Units;
import io.murmur.protocol.AtomicOperation.GetRate;
import io.murmur.protocol.AtomicOperation.LimiterOperation;
import io.murmur.protocol.AtomicOperation.SetRate;
import io.murmur.protocol.AtomicOperation.TakePermits;
import io.murmur.protocol.lock.LeaseClaim.Reply;
import io.murmur.protocol.lock.PermitResult;
import io.murmur.protocol.lock.Permits;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Implements {@link RateLimiter}. After a rejection, equal requests that cannot succeed yet are rejected locally. */
final class DefaultRateLimiter implements RateLimiter {
    /** How long a rejection is cached at most, which bounds the size of the cache. */
    private static final long MAX_CACHED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE);

    record Demand(Key key, int permits, CheckedRate rate) {}

    /** The monotonic time at which a demand can be met, and the permits that were left when it was rejected. */
    record Rejection(long endNanos, int remaining) {}

    record CheckedRate(int permits, Duration period) implements Rate {
        CheckedRate {
            PermitRequests.checkPermits(permits);
            if (Objects.requireNonNull(period, "period").compareTo(Permits.MIN_PERIOD) < 0
                    || period.compareTo(Permits.MAX_PERIOD) > 0) {
                throw new IllegalArgumentException(
                        "period must be from 1 ms to 366 days, not " + Units.duration(period));
            }
        }
    }

    private record Result(boolean isAcquired, Duration retryAfter, int remaining) implements Attempt {}

    private final PermitRequests requests;

    /** The recently rejected demands. All limiters of a client share them. */
    private final Map<Demand, Rejection> rejections;

    private final Key key;
    private final CheckedRate ownRate;

    DefaultRateLimiter(PermitRequests requests, Map<Demand, Rejection> rejections, Key key, CheckedRate ownRate) {
        this.requests = requests;
        this.rejections = rejections;
        this.key = key;
        this.ownRate = ownRate;
    }

    @Override
    public Attempt attempt(int permits) {
        requests.router().checkBlockingAllowed();
        return Futures.await(acquire(permits, Duration.ZERO));
    }

    @Override
    public boolean tryAcquire(int permits, Duration timeout) throws InterruptedException {
        requests.router().checkBlockingAllowed();
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        CompletableFuture<Attempt> attempt = acquire(permits, timeout);
        try {
            return Futures.awaitInterruptibly(attempt).isAcquired();
        } finally {
            attempt.cancel(false);
        }
    }

    @Override
    public void acquire(int permits) throws InterruptedException {
        tryAcquire(permits, FOREVER);
    }

    @Override
    public CompletableFuture<Attempt> attemptAsync(int permits) {
        return acquireAsync(permits, Duration.ZERO, Function.identity());
    }

    @Override
    public CompletableFuture<Boolean> tryAcquireAsync(int permits, Duration timeout) {
        return acquireAsync(permits, timeout, Attempt::isAcquired);
    }

    @Override
    @SuppressWarnings("NullAway") // Null is the only value of Void.
    public CompletableFuture<Void> acquireAsync(int permits) {
        return acquireAsync(permits, FOREVER, attempt -> null);
    }

    private <T extends @Nullable Object> CompletableFuture<T> acquireAsync(
            int permits, Duration timeout, Function<Attempt, T> toResult) {
        CompletableFuture<Attempt> attempt = acquire(permits, timeout);
        CompletableFuture<T> result = PermitRequests.inCommonPool(attempt.thenApply(toResult));
        result.whenComplete((value, failure) -> attempt.cancel(false));
        return result;
    }

    /** Reserves permits. The future completes on an internal thread, once they are available or were rejected. */
    private CompletableFuture<Attempt> acquire(int permits, Duration timeout) {
        PermitRequests.checkPermits(permits);
        long maxWaitNanos = Math.max(0, TimeUnit.NANOSECONDS.convert(timeout));
        CompletableFuture<Attempt> attempt = requests.observed("limiter_acquire", new CompletableFuture<>());
        CompletableFuture<Void> reserved = take(permits, maxWaitNanos).thenAccept(result -> {
            if (result.isGranted()) {
                requests.completeAfter(result.value(), attempt, new Result(true, Duration.ZERO, result.permits()));
            } else {
                attempt.complete(new Result(false, Duration.ofNanos(result.value()), result.permits()));
            }
        });
        Futures.forwardFailure(reserved, attempt);
        return attempt;
    }

    private CompletableFuture<PermitResult> take(int permits, long maxWaitNanos) {
        if (requests.isClosed()) {
            return CompletableFuture.failedFuture(PermitRequests.closedException());
        }
        Demand demand = new Demand(key, permits, ownRate);
        long now = requests.nowNanos();
        Rejection rejection = rejections.getOrDefault(demand, new Rejection(now, 0));
        long waitNanos = rejection.endNanos() - now;
        if (waitNanos > maxWaitNanos) {
            return CompletableFuture.completedFuture(new PermitResult(false, waitNanos, rejection.remaining()));
        }
        return send(new TakePermits(permits, ownRate.permits(), ownRate.period().toNanos(), maxWaitNanos))
                .thenApply(result -> {
                    if (!result.isGranted()) {
                        cacheRejection(demand, result);
                    }
                    return result;
                });
    }

    @Override
    public void setRate(int permits, Duration period) {
        changeRate("limiter_set_rate", new CheckedRate(permits, period), true);
    }

    @Override
    public void resetRate() {
        changeRate("limiter_reset_rate", ownRate, false);
    }

    private void changeRate(String name, Rate rate, boolean isPinned) {
        await(name, new SetRate(rate.permits(), rate.period().toNanos(), isPinned));
        rejections.keySet().removeIf(demand -> demand.key().equals(key));
    }

    @Override
    public Rate rate() {
        PermitResult pinned = await("limiter_get_rate", new GetRate());
        return pinned.isGranted() ? new CheckedRate(pinned.permits(), Duration.ofNanos(pinned.value())) : ownRate;
    }

    private PermitResult await(String name, LimiterOperation operation) {
        requests.router().checkBlockingAllowed();
        CompletableFuture<PermitResult> result = requests.observed(name, new CompletableFuture<>());
        Futures.forward(send(operation), result, Runnable::run);
        return Futures.await(result);
    }

    private CompletableFuture<PermitResult> send(LimiterOperation operation) {
        return requests.send(key, operation, Long.MAX_VALUE).thenApply(Reply.Decided::result);
    }

    private void cacheRejection(Demand demand, PermitResult result) {
        if (rejections.put(demand, new Rejection(requests.nowNanos() + result.value(), result.permits())) == null) {
            requests.execute(() -> requests.schedule(MAX_CACHED_NANOS, () -> rejections.remove(demand)));
        }
    }
}
