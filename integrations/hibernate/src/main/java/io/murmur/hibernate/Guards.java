package io.murmur.hibernate;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConditionalResult;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.model.Units;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.hibernate.cache.CacheException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and updates the {@link Guard} records that lock and invalidate Hibernate's cache entries. A cluster-wide
 * counter issues the logical timestamps (stamps) that order loads and commits. Wall clocks are used only to expire the
 * locks of dead JVMs and to initialize the counter. Thread-safe.
 */
final class Guards {

    private static final Logger LOG = LoggerFactory.getLogger(Guards.class);

    private static final RequestOptions READ = RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM);
    private static final RequestOptions WRITE =
            RequestOptions.defaults().consistency(ConsistencyLevel.SERIAL).noExpiry();
    private static final String COUNTER = "counter";

    /** The lowest valid counter value. A lower value means that the counter is new or was cleared. */
    private static final long MIN_STAMP = 1L << 40;

    private final Cache<String, Guard> cache;
    private final Cache<String, Long> counter;
    private final InstantSource clock;
    private final long leaseMillis;
    private final AtomicLong highestSeen = new AtomicLong();

    Guards(MurmurClient client, String name, InstantSource clock, Duration lease) {
        this.cache = client.cache(name, Codec.string(), Guard.CODEC);
        this.counter = client.cache(name, Codec.string(), Codec.decimal());
        this.clock = clock;
        this.leaseMillis = lease.toMillis();
    }

    /**
     * Returns the timestamp for a transaction that begins now, without I/O. Every change with a lower timestamp is
     * already in the database. A JVM that has not seen the latest timestamps has more misses, but no stale hits.
     */
    long timestamp() {
        return highestSeen.get() + 1;
    }

    /** Returns a logical timestamp that is higher than all those issued before this call, by any JVM. */
    long nextStamp() {
        long stamp;
        while ((stamp = counter.increment(COUNTER, 1, WRITE)) < MIN_STAMP) {
            // Starting at the time in microseconds keeps a cleared counter above the stamps that JVMs remember.
            counter.compareAndSet(COUNTER, stamp, MIN_STAMP + clock.millis() * 1000, WRITE);
        }
        highestSeen.accumulateAndGet(stamp, Math::max);
        return stamp;
    }

    /**
     * Returns the logical time of the last change to an entry's data, or {@link Guard#LOCKED}. A missing group guard
     * counts as a change, because the row guards may have been cleared with it.
     *
     * @param group the guard of all entries of one entity, collection role or query region
     * @param row the guard of the entry itself, if it has one
     */
    long changedAt(String group, @Nullable String row) {
        CompletableFuture<Optional<Guard>> ofGroup = cache.async().get(group, READ);
        long rowChangedAt = row == null ? 0 : changedAt(row);
        return Math.max(rowChangedAt, observe(group, ofGroup.join().orElseGet(() -> invalidate(group))));
    }

    /**
     * Returns the logical time of the last change that a {@link Guard} records, 0 if there was none, or
     * {@link Guard#LOCKED}.
     */
    long changedAt(String name) {
        return observe(name, cache.get(name, READ).orElse(Guard.UNUSED));
    }

    private long observe(String name, Guard guard) {
        highestSeen.accumulateAndGet(guard.stamp(), Math::max);
        return (guard.hasExpiredLease(clock.millis()) ? invalidate(name) : guard).changedAt();
    }

    /**
     * Acquires or renews a lock.
     *
     * @throws CacheException if the cluster fails; the transaction must not commit then
     */
    Guard.Lease lock(String name, UUID owner) {
        Guard.Lease lease = new Guard.Lease(owner, clock.millis() + leaseMillis);
        try {
            update(name, guard -> guard.locked(lease));
            return lease;
        } catch (RuntimeException e) {
            throw new CacheException(
                    "cannot lock '" + name + "' in Murmur, so other JVMs would read stale data; "
                            + "roll back and retry the transaction: " + e.getMessage(),
                    e);
        }
    }

    boolean needsRenewal(Guard.Lease lease) {
        return lease.expiresAtMillis() - clock.millis() < leaseMillis / 2;
    }

    /** Releases the locks of a transaction that has ended. Only logs a failure: the locks then expire. */
    void unlock(Collection<String> names, UUID owner) {
        try {
            long now = clock.millis();
            long stamp = nextStamp();
            names.forEach(name -> update(name, guard -> guard.released(owner, now, stamp)));
        } catch (RuntimeException e) {
            LOG.warn(
                    "cannot release {} locks; reads of the locked data bypass the cache until the locks expire,"
                            + " in at most {}: {}",
                    names.size(),
                    Units.millis(leaseMillis),
                    e.toString());
        }
    }

    /**
     * Invalidates all entries that a {@link Guard} covers, including loads in progress, and removes the guard's expired
     * locks.
     *
     * @throws CacheException if the cluster fails
     */
    Guard invalidate(String name) {
        try {
            long now = clock.millis();
            long stamp = nextStamp();
            return update(name, guard -> guard.released(null, now, stamp));
        } catch (RuntimeException e) {
            throw new CacheException("cannot invalidate '" + name + "' in Murmur: " + e.getMessage(), e);
        }
    }

    private Guard update(String name, UnaryOperator<Guard> change) {
        Cache<String, Guard> guards = cache;
        Optional<Guard> current = guards.get(name, READ);
        while (true) {
            Guard next = change.apply(current.orElse(Guard.UNUSED));
            ConditionalResult<Guard> result = current.isEmpty()
                    ? guards.putIfAbsent(name, next, WRITE)
                    : guards.compareAndSet(name, current.get(), next, WRITE);
            if (result.applied()) {
                return next;
            }
            current = result.currentValue();
        }
    }
}
