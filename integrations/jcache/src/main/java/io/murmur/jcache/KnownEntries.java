package io.murmur.jcache;

import io.murmur.model.Checksums;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.cache.event.EventType;
import org.jspecify.annotations.Nullable;

/**
 * Records the last state of each entry that was reported to the listeners. The change feed delivers only current
 * states, so events are derived by comparison with this record. Local changes are recorded immediately, so that they
 * are not reported twice. Thread-safe.
 */
final class KnownEntries {

    private static final int STRIPES = 256;

    private final Map<Key, Known> known = new ConcurrentHashMap<>();
    private final List<Stripe> stripes =
            Stream.generate(Stripe::new).limit(STRIPES).toList();
    private final AtomicLong pollNumber = new AtomicLong();
    private volatile boolean keepsValues;

    /** A value as it is stored. Only a string counts as an entry. */
    record Stored(TypedValue value, Optional<Instant> expiresAt) {}

    /**
     * A change that has not been reported to the listeners.
     *
     * @param value the new value; null if the entry was removed
     * @param previous the previous value; null if there was none or it was not retained
     */
    record Difference(EventType type, byte @Nullable [] value, byte @Nullable [] previous) {}

    /**
     * The last known state of an entry.
     *
     * @param bytes the value; null unless old values are retained
     */
    private record Known(long digest, byte @Nullable [] bytes, Optional<Instant> expiresAt) {}

    /** A lock stripe, which serializes changes and comparisons of its keys. */
    private static final class Stripe {
        private final Lock lock = new ReentrantLock();

        /** The poll during which this process last changed a key of this stripe. */
        private long changedInPoll = -1;
    }

    /** Sets whether values are retained, for listeners that require old values. */
    void keepValues(boolean keeps) {
        keepsValues = keeps;
    }

    /** Returns a view of the keys. */
    Set<Key> keys() {
        return known.keySet();
    }

    /**
     * Runs a local change, records it if it was applied, and returns whether it was.
     *
     * @param result the entry after the change; null for a removal
     */
    boolean change(Key key, @Nullable Stored result, BooleanSupplier change) {
        Known next = known(result);
        Stripe stripe = lock(key);
        try {
            boolean isApplied = change.getAsBoolean();
            if (isApplied) {
                store(key, next);
                stripe.changedInPoll = pollNumber.get();
            }
            return isApplied;
        } finally {
            stripe.lock.unlock();
        }
    }

    /**
     * Rereads and records a key that this process may have changed. Returns the change to report to the listeners, or
     * null.
     */
    @Nullable
    Difference refresh(Key key, Supplier<@Nullable Stored> read) {
        Stripe stripe = lock(key);
        try {
            Stored found = read.get();
            stripe.changedInPoll = pollNumber.get();
            return compare(key, found, () -> found);
        } finally {
            stripe.lock.unlock();
        }
    }

    /**
     * Marks the start of a change-feed poll, so that {@link #compare} can detect local changes that raced with the
     * poll.
     */
    void startPoll() {
        pollNumber.incrementAndGet();
    }

    /**
     * Records a key's state from the change feed, and returns the change to report to the listeners. Returns null if
     * the key is unchanged or its value is being loaded.
     *
     * @param found the polled state; null if the key is absent
     * @param readAgain rereads the key if this process may have changed it after the poll started
     */
    @Nullable
    Difference compare(Key key, @Nullable Stored found, Supplier<@Nullable Stored> readAgain) {
        Stripe stripe = lock(key);
        try {
            Known before = known.get(key);
            Stored stored = found;
            Known now = known(stored);
            if (!isSame(before, now) && stripe.changedInPoll == pollNumber.get()) {
                stored = readAgain.get();
                now = known(stored);
            }
            if (stored != null && stored.value().kind() == TypedValue.Kind.LOAD_LEASE) {
                return null;
            }
            store(key, now);
            return isSame(before, now) ? null : difference(before, stored);
        } finally {
            stripe.lock.unlock();
        }
    }

    private static boolean isSame(@Nullable Known one, @Nullable Known other) {
        return one == null ? other == null : other != null && one.digest() == other.digest();
    }

    private static Difference difference(@Nullable Known before, @Nullable Stored now) {
        byte[] value =
                now == null || !now.value().isString() ? null : now.value().bytes();
        if (before == null) {
            return new Difference(EventType.CREATED, value, null);
        }
        if (value != null) {
            return new Difference(EventType.UPDATED, value, before.bytes());
        }
        boolean hasExpired = before.expiresAt().filter(Instant.now()::isAfter).isPresent();
        return new Difference(hasExpired ? EventType.EXPIRED : EventType.REMOVED, null, before.bytes());
    }

    private Stripe lock(Key key) {
        Stripe stripe = stripes.get(Math.floorMod(key.hashCode(), STRIPES));
        stripe.lock.lock();
        return stripe;
    }

    private void store(Key key, @Nullable Known entry) {
        if (entry == null) {
            known.remove(key);
        } else {
            known.put(key, entry);
        }
    }

    private @Nullable Known known(@Nullable Stored stored) {
        return stored == null || !stored.value().isString()
                ? null
                : new Known(
                        digest(stored.value().bytes()),
                        keepsValues ? stored.value().bytes() : null,
                        stored.expiresAt());
    }

    private static long digest(byte[] bytes) {
        return ByteBuffer.wrap(Checksums.newSha256().digest(bytes)).getLong();
    }
}
