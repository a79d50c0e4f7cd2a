package io.murmur.client.internal.lock;

import io.murmur.client.LeasedSemaphore;
import io.murmur.client.internal.options.DefaultLockOptions;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Implements {@link LeasedSemaphore}. */
record DefaultLeasedSemaphore(Leases leases, Leases.Resource resource, DefaultLockOptions options)
        implements LeasedSemaphore {
    @Override
    public Permit acquire(int permits) throws InterruptedException {
        return Objects.requireNonNull(leases.acquire(resource, permits, options, Leases.FOREVER_NANOS));
    }

    @Override
    public Optional<Permit> tryAcquire(int permits) {
        return Optional.ofNullable(leases.acquireUninterruptibly(resource, permits, options, 0));
    }

    @Override
    public Optional<Permit> tryAcquire(int permits, Duration timeout) throws InterruptedException {
        return Optional.ofNullable(leases.acquire(resource, permits, options, TimeUnit.NANOSECONDS.convert(timeout)));
    }

    @Override
    public String toString() {
        return "LeasedSemaphore[" + resource.name() + "]";
    }
}
