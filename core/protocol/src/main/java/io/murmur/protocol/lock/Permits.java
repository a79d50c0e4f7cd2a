package io.murmur.protocol.lock;

import io.murmur.model.Key;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.AtomicOperation.TakePermits;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;

/** Defines the keys and the valid parameters of locks, semaphores and rate limiters. Each kind has its own names. */
public final class Permits {
    /** Maximum number of permits of a semaphore. Every operation rewrites the list of its holders. */
    public static final int MAX_SEMAPHORE_PERMITS = 1000;

    public static final Duration MIN_LEASE = Duration.ofSeconds(1);
    public static final Duration MAX_LEASE = Duration.ofDays(1);
    public static final Duration MIN_PERIOD = Duration.ofMillis(1);
    public static final Duration MAX_PERIOD = Duration.ofDays(366);

    /** Maximum time for which a coordinator delays its reply to a queued claim. */
    public static final int MAX_WAIT_MILLIS = 250;

    private static final String LIMITER_PREFIX = "limiter:";

    private Permits() {}

    public static Key lockKey(String name) {
        return key("lock:", name);
    }

    public static Key semaphoreKey(String name) {
        return key("semaphore:", name);
    }

    public static Key limiterKey(String name) {
        return key(LIMITER_PREFIX, name);
    }

    private static Key key(String prefix, String name) {
        if (Objects.requireNonNull(name, "name must not be null").isEmpty()) {
            throw new IllegalArgumentException("name must not be empty");
        }
        return Key.of(Caches.LOCKS, prefix + name);
    }

    /** Returns whether the key is of the right kind for the operation, and all parameters are in range. */
    public static boolean isValid(Key key, PermitOperation operation) {
        boolean isLimiter = new String(key.bytes(), StandardCharsets.ISO_8859_1).startsWith(LIMITER_PREFIX);
        if (!key.cache().equals(Caches.LOCKS) || isLimiter != (operation instanceof TakePermits)) {
            return false;
        }
        if (operation instanceof AcquireLease acquire) {
            return isBetween(acquire.permits(), 1, acquire.limit())
                    && acquire.limit() <= MAX_SEMAPHORE_PERMITS
                    && isBetween(acquire.leaseMillis(), MIN_LEASE.toMillis(), MAX_LEASE.toMillis())
                    && isBetween(acquire.waitMillis(), 0, MAX_WAIT_MILLIS);
        }
        if (operation instanceof TakePermits take) {
            return isBetween(take.permits(), 1, take.limit())
                    && isBetween(take.periodNanos(), MIN_PERIOD.toNanos(), MAX_PERIOD.toNanos())
                    && take.maxWaitNanos() >= 0;
        }
        return true;
    }

    private static boolean isBetween(long value, long min, long max) {
        return value >= min && value <= max;
    }
}
