package io.murmur.client.internal.lock;

import io.murmur.client.LeasedSemaphore;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Implements {@link LeasedSemaphore}. */
record DefaultLeasedSemaphore(Leases leases, LeaseRequest request) implements LeasedSemaphore {
    @Override
    public Permit acquire(int permits) throws InterruptedException {
        return Objects.requireNonNull(async(permits).await(DefaultLease.FOREVER_NANOS));
    }

    @Override
    public Optional<Permit> tryAcquire(int permits) {
        return Optional.ofNullable(async(permits).awaitUninterruptibly(0));
    }

    @Override
    public Optional<Permit> tryAcquire(int permits, Duration timeout) throws InterruptedException {
        return Optional.ofNullable(async(permits).await(TimeUnit.NANOSECONDS.convert(timeout)));
    }

    @Override
    public DefaultAsyncLock async(int permits) {
        return new DefaultAsyncLock(leases, request.withPermits(permits));
    }

    @Override
    public String toString() {
        return "LeasedSemaphore[" + request.name() + "]";
    }
}
