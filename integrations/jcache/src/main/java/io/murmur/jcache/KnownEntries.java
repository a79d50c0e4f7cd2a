package io.murmur.jcache;

import io.murmur.model.Key;
import io.murmur.model.Marker;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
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
 * Entries of a cache as its listeners have last heard of them. The cluster tells only what an entry holds now; the difference from this record is the event. Changes by this process
 * are recorded as they are made, so they make no difference and are not told twice. Safe from any thread.
 */
final class KnownEntries {

    private static final int STRIPES = 256;

    private final Map<Key, Known> known = new ConcurrentHashMap<>();
    private final List<Stripe> stripes =
            Stream.generate(Stripe::new).limit(STRIPES).toList();
    private final AtomicLong turn = new AtomicLong();
    private volatile boolean keepsValues;

    /** A value or a {@link Marker}, as it is stored. */
    record Stored(byte[] bytes, Optional<Instant> expiresAt) {}

    /**
     * A change that the listeners have not heard of.
     *
     * @param value null when the entry is gone
     * @param former null when there was none, or it was not kept
     */
    record Difference(EventType type, byte @Nullable [] value, byte @Nullable [] former) {}

    /** @param bytes null unless values are kept */
    private record Known(long digest, byte @Nullable [] bytes, Optional<Instant> expiresAt) {}

    /** Some keys, of which one at a time is changed or compared. */
    private static final class Stripe {
        private final Lock lock = new ReentrantLock();

        /** The turn in which this process has last changed one of these keys. */
        private long changedInTurn = -1;
    }

    /** Says whether values are kept from now on, to be told as old values. */
    void keepValues(boolean keeps) {
        keepsValues = keeps;
    }

    /** Returns a view of the keys. */
    Set<Key> keys() {
        return known.keySet();
    }

    /**
     * Makes a change of this process, and records it if it has taken effect. Returns whether it has.
     *
     * @param result null for a removal
     */
    boolean change(Key key, @Nullable Stored result, BooleanSupplier change) {
        Known next = known(result);
        Stripe stripe = lock(key);
        try {
            boolean isApplied = change.getAsBoolean();
            if (isApplied) {
                store(key, next);
                stripe.changedInTurn = turn.get();
            }
            return isApplied;
        } finally {
            stripe.lock.unlock();
        }
    }

    /** Records what a key holds after this process may have changed it. Returns the difference, as {@link #compare} does. */
    @Nullable
    Difference refresh(Key key, Supplier<@Nullable Stored> read) {
        Stripe stripe = lock(key);
        try {
            Stored found = read.get();
            stripe.changedInTurn = turn.get();
            return compare(key, found, () -> found);
        } finally {
            stripe.lock.unlock();
        }
    }

    /** Begins a turn: what is compared from now on was read after this call. */
    void beginTurn() {
        turn.incrementAndGet();
    }

    /**
     * Records what a key was found to hold in this turn. Returns the difference; null when there is none, and while the value is being loaded.
     *
     * @param found null for nothing
     * @param readAgain is asked when this process may have changed the key after it was read
     */
    @Nullable
    Difference compare(Key key, @Nullable Stored found, Supplier<@Nullable Stored> readAgain) {
        Stripe stripe = lock(key);
        try {
            Known before = known.get(key);
            Stored stored = found;
            Known now = known(stored);
            if (!isSame(before, now) && stripe.changedInTurn == turn.get()) {
                stored = readAgain.get();
                now = known(stored);
            }
            if (stored != null && Marker.isLease(stored.bytes())) {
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
        byte[] value = now == null || Marker.is(now.bytes()) ? null : now.bytes();
        if (before == null) {
            return new Difference(EventType.CREATED, value, null);
        }
        if (value != null) {
            return new Difference(EventType.UPDATED, value, before.bytes());
        }
        boolean isOver = before.expiresAt().filter(Instant.now()::isAfter).isPresent();
        return new Difference(isOver ? EventType.EXPIRED : EventType.REMOVED, null, before.bytes());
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
        return stored == null || Marker.is(stored.bytes())
                ? null
                : new Known(digest(stored.bytes()), keepsValues ? stored.bytes() : null, stored.expiresAt());
    }

    private static long digest(byte[] bytes) {
        try {
            return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(bytes))
                    .getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }
}
