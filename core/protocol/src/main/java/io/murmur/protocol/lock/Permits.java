package io.murmur.protocol.lock;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.model.Key;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.LimiterOperation;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.AtomicOperation.SetRate;
import io.murmur.protocol.AtomicOperation.TakePermits;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;

/** Defines the keys and the valid parameters of locks, semaphores and rate limiters. Each kind has its own names. */
public final class Permits {
    /** The permits of a read-write lock, which is a semaphore: a reader takes one, and a writer takes all. */
    public static final int READ_WRITE_PERMITS = Integer.MAX_VALUE;

    public static final Duration MIN_LEASE = Duration.ofSeconds(1);
    public static final Duration MAX_LEASE = Duration.ofDays(1);
    public static final Duration MIN_PERIOD = Duration.ofMillis(1);
    public static final Duration MAX_PERIOD = Duration.ofDays(366);

    /** Maximum time for which a coordinator delays its reply to a queued claim. */
    public static final int MAX_WAIT_MILLIS = 250;

    private static final String LOCK_PREFIX = "lock:";
    private static final String READ_WRITE_LOCK_PREFIX = "read-write-lock:";
    private static final String LIMITER_PREFIX = "limiter:";
    private static final byte[] LIMITER_PREFIX_BYTES = LIMITER_PREFIX.getBytes(StandardCharsets.UTF_8);

    private Permits() {}

    public static Key lockKey(String name) {
        return key(LOCK_PREFIX, name);
    }

    public static Key readWriteLockKey(String name) {
        return key(READ_WRITE_LOCK_PREFIX, name);
    }

    public static Key semaphoreKey(String name) {
        return key("semaphore:", name);
    }

    public static Key limiterKey(String name) {
        return key(LIMITER_PREFIX, name);
    }

    private static Key key(String prefix, String name) {
        checkArgument(!Objects.requireNonNull(name, "name must not be null").isEmpty(), "name must not be empty");
        return Key.of(Caches.LOCKS, prefix + name);
    }

    /** Returns whether the key belongs to a lock, a read-write lock or a semaphore. */
    public static boolean hasLeases(Key key) {
        return key.cache().equals(Caches.LOCKS) && !isLimiter(key);
    }

    /** Returns what a lease of some permits holds: a lock, read-lock, write-lock or semaphore. */
    public static String describe(Key key, int permits) {
        String text = new String(key.bytes(), StandardCharsets.UTF_8);
        if (text.startsWith(READ_WRITE_LOCK_PREFIX)) {
            return permits == READ_WRITE_PERMITS ? "write-lock" : "read-lock";
        }
        return text.startsWith(LOCK_PREFIX) ? "lock" : "semaphore";
    }

    /** Returns the name in a key's bytes, without the prefix of its kind. */
    public static byte[] nameOf(byte[] bytes) {
        int start = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(':') + 1;
        return Arrays.copyOfRange(bytes, start, bytes.length);
    }

    /** Returns whether the key is of the right kind for the operation, and all parameters are in range. */
    public static boolean isValid(Key key, PermitOperation operation) {
        if (!key.cache().equals(Caches.LOCKS) || isLimiter(key) != (operation instanceof LimiterOperation)) {
            return false;
        }
        if (operation instanceof AcquireLease acquire) {
            return isBetween(acquire.permits(), 1, acquire.limit())
                    && isBetween(acquire.leaseMillis(), MIN_LEASE.toMillis(), MAX_LEASE.toMillis())
                    && isBetween(acquire.waitMillis(), 0, MAX_WAIT_MILLIS);
        }
        if (operation instanceof TakePermits take) {
            return take.permits() > 0 && isValidRate(take.limit(), take.periodNanos()) && take.maxWaitNanos() >= 0;
        }
        return !(operation instanceof SetRate rate) || isValidRate(rate.limit(), rate.periodNanos());
    }

    private static boolean isLimiter(Key key) {
        return key.startsWith(LIMITER_PREFIX_BYTES);
    }

    private static boolean isValidRate(int limit, long periodNanos) {
        return limit > 0 && isBetween(periodNanos, MIN_PERIOD.toNanos(), MAX_PERIOD.toNanos());
    }

    private static boolean isBetween(long value, long min, long max) {
        return value >= min && value <= max;
    }
}
