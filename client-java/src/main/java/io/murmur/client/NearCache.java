package io.murmur.client;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.murmur.client.NearSource.Found;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cache of which this process holds what it has read lately. A value that is held costs no message, and its callers share one object, which they must not change. Safe from any
 * thread.
 *
 * <p>No answer is older than the {@linkplain Cache#near bound}, whatever is lost on the way: nodes send nothing that could be. Each value is dropped so long after its read
 * <em>began</em>, and before that it is read anew in the background while it is asked for. What this object itself has written it answers at once. The bound holds for caches that are read and
 * written at levels that overlap, as QUORUM and QUORUM.
 */
public final class NearCache<K, V> {

    private static final Logger LOG = LoggerFactory.getLogger(NearCache.class);

    /** What a value costs beside its own bytes, about. */
    private static final int OVERHEAD_BYTES = 150;

    /** So many keys are read at once at most. */
    private static final int MAX_RENEWED = 1000;

    /** Keys that become due within this share of the bound are read together. */
    private static final int GATHERING_SHARE = 12;

    private final NearSource<K, V> source;
    private final ConcurrentMap<K, Held<V>> held;
    private final long maxStalenessNanos;

    /** A value of this age is read anew when it is asked for. */
    private final long dueNanos;

    private final Queue<Map.Entry<K, Held<V>>> due = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isRenewing = new AtomicBoolean();
    private final Executor afterGathering;

    /** Nothing that was read before is held any more. */
    private volatile long clearedNanos = System.nanoTime();

    /** What was read, or written. */
    private static final class Held<V> {
        private final Found<V> found;

        /** What was found, two objects nearer: a hit waits for memory most of all. */
        private final @Nullable V value;

        /** Of two the later one is held. */
        private final long orderNanos;

        /** Nothing that was written later may be missing, or this is stale. */
        private volatile long sinceNanos;

        /** Whether it waits to be read anew. Two threads may both find that it does not, which does no harm. */
        private volatile boolean isDue;

        Held(Found<V> found, long sinceNanos, long orderNanos) {
            this.found = found;
            this.value = found.value().orElse(null);
            this.sinceNanos = sinceNanos;
            this.orderNanos = orderNanos;
        }
    }

    NearCache(NearSource<K, V> source, long maxBytes, Duration maxStaleness) {
        if (maxBytes < 1 || maxStaleness.toMillis() < 1) {
            throw new IllegalArgumentException(
                    "a near cache has at least 1 byte and 1 ms, not " + maxBytes + " bytes and " + maxStaleness);
        }
        this.source = source;
        this.maxStalenessNanos = maxStaleness.toNanos();
        this.dueNanos = maxStalenessNanos / 3 * 2;
        this.afterGathering = CompletableFuture.delayedExecutor(
                maxStalenessNanos / GATHERING_SHARE, TimeUnit.NANOSECONDS, LoadingOptions.DEFAULT.background());
        this.held = Caffeine.newBuilder()
                .maximumWeight(maxBytes)
                .weigher((K key, Held<V> one) -> one.found.bytes() + OVERHEAD_BYTES)
                .<K, Held<V>>build()
                .asMap();
    }

    /** Returns the value; empty where there is none. Fails as the cache behind it when that has to be asked. */
    public Optional<V> get(K key) {
        Held<V> one = held.get(key);
        return one != null && isFresh(key, one) ? Optional.ofNullable(one.value) : read(key, () -> source.find(key));
    }

    /**
     * As {@link #get(Object)}, with a loader of this call's own.
     *
     * @throws UnsupportedOperationException when this is no near cache of a {@link LoadingCache}
     */
    public Optional<V> get(K key, CacheLoader<? super K, V> by) {
        Held<V> one = held.get(key);
        // That there is nothing may just be for want of a loader.
        return one != null && one.value != null && isFresh(key, one)
                ? Optional.ofNullable(one.value)
                : read(key, () -> source.find(key, by));
    }

    /** Returns whether it is within the bound, and has it read anew when it is near that. */
    private boolean isFresh(K key, Held<V> one) {
        long ageNanos = System.nanoTime() - one.sinceNanos;
        if (ageNanos >= maxStalenessNanos) {
            return false;
        }
        if (ageNanos > dueNanos && !one.isDue) {
            one.isDue = true;
            due.add(Map.entry(key, one));
            renewSoon();
        }
        return true;
    }

    private Optional<V> read(K key, Supplier<Found<V>> finding) {
        long sinceNanos = System.nanoTime();
        Found<V> found = finding.get();
        hold(key, new Held<>(found, sinceNanos, sinceNanos));
        return found.value();
    }

    private void renewSoon() {
        if (!due.isEmpty() && isRenewing.compareAndSet(false, true)) {
            afterGathering.execute(this::renewDue);
        }
    }

    private void renewDue() {
        try {
            Map<K, Held<V>> some;
            do {
                some = takeDue();
                renew(some);
            } while (some.size() == MAX_RENEWED);
        } catch (RuntimeException e) {
            LOG.debug("values were not read anew, and will be when they are asked for", e);
        } finally {
            isRenewing.set(false);
            renewSoon();
        }
    }

    private Map<K, Held<V>> takeDue() {
        Map<K, Held<V>> some = new HashMap<>();
        while (some.size() < MAX_RENEWED && !due.isEmpty()) {
            Map.Entry<K, Held<V>> next = due.remove();
            some.put(next.getKey(), next.getValue());
        }
        return some;
    }

    @SuppressWarnings("ReferenceEquality") // What has not changed is the same object.
    private void renew(Map<K, Held<V>> some) {
        Map<K, Found<V>> before = new HashMap<>();
        some.forEach((key, one) -> before.put(key, one.found));
        long sinceNanos = System.nanoTime();
        source.renew(before).forEach((key, found) -> {
            Held<V> one = some.get(key);
            if (one != null && one.found == found) {
                one.sinceNanos = sinceNanos;
                one.isDue = false;
            } else {
                hold(key, new Held<>(found, sinceNanos, sinceNanos));
            }
        });
    }

    /** Returns the value if this process holds one within the bound. Sends no message, and never waits. */
    public Optional<V> getIfHeld(K key) {
        Held<V> one = held.get(key);
        return one != null && isFresh(key, one) ? Optional.ofNullable(one.value) : Optional.empty();
    }

    public void put(K key, V value) {
        long sinceNanos = System.nanoTime();
        int bytes = source.store(key, value);
        // A read that has begun before may bring the former value yet.
        hold(key, new Held<>(new Found<>(Optional.of(value), bytes), sinceNanos, System.nanoTime()));
    }

    public void delete(K key) {
        source.delete(key);
        invalidate(key);
    }

    /** Drops what this process holds of a key, and leaves the cluster as it is. For a key that was written past this object. */
    public void invalidate(K key) {
        // Nothing that was read before is held, and the next caller asks: a loader may find a new value.
        long now = System.nanoTime();
        hold(key, new Held<>(Found.nothing(), now - maxStalenessNanos, now));
    }

    /** As {@link Cache#clear}. */
    public void clear() {
        source.clear();
        clearedNanos = System.nanoTime();
        held.clear();
    }

    private void hold(K key, Held<V> latest) {
        held.compute(key, (ignored, before) -> {
            if (latest.orderNanos - clearedNanos < 0 || (before != null && latest.orderNanos - before.orderNanos < 0)) {
                return before;
            }
            return latest;
        });
    }
}
