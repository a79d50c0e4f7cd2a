package io.murmur.client.internal.near;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.murmur.client.CacheLoader;
import io.murmur.client.NearCache;
import io.murmur.client.internal.near.NearCacheSource.Found;
import io.murmur.client.internal.options.DefaultLoadingOptions;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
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

/** Implements {@link NearCache}. */
public final class DefaultNearCache<K, V> implements NearCache<K, V> {

    private static final Logger LOG = LoggerFactory.getLogger(NearCache.class);

    /** Approximate memory overhead per entry. */
    private static final int OVERHEAD_BYTES = 150;

    /** Maximum number of keys in one refresh batch. */
    private static final int MAX_REFRESH_BATCH = 1000;

    /** Refreshes are delayed by the staleness bound divided by this number, so that they can be batched. */
    private static final int BATCH_DELAY_DIVISOR = 12;

    private final NearCacheSource<K, V> source;
    private final ConcurrentMap<K, LocalEntry<V>> entries;
    private final long maxStalenessNanos;

    /** The age after which a hit triggers a background refresh. */
    private final long refreshAfterNanos;

    private final Queue<Map.Entry<K, LocalEntry<V>>> refreshQueue = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isRefreshing = new AtomicBoolean();
    private final Executor delayedExecutor;

    /** The time of the last clear. Results of reads that started earlier are not cached. */
    private volatile long clearedNanos = System.nanoTime();

    /** A locally cached result of a read or a write. */
    private static final class LocalEntry<V> {
        private final Found<V> found;

        /** The unwrapped value, which saves two pointer dereferences per hit. */
        private final @Nullable V value;

        /** Orders concurrent updates of a key: the later one wins. */
        private final long orderNanos;

        /** The entry reflects all writes before this time. Its age is measured from here. */
        private volatile long sinceNanos;

        /** Whether a refresh is queued. Two threads may both queue one, which is harmless. */
        private volatile boolean isRefreshQueued;

        LocalEntry(Found<V> found, long sinceNanos, long orderNanos) {
            this.found = found;
            this.value = found.value().orElse(null);
            this.sinceNanos = sinceNanos;
            this.orderNanos = orderNanos;
        }
    }

    public DefaultNearCache(NearCacheSource<K, V> source, long maxBytes, Duration maxStaleness) {
        if (maxBytes < 1 || maxStaleness.toMillis() < 1) {
            throw new IllegalArgumentException("maxBytes and maxStaleness must be at least 1 byte and 1 ms, not "
                    + maxBytes + " bytes and " + maxStaleness);
        }
        this.source = source;
        this.maxStalenessNanos = maxStaleness.toNanos();
        this.refreshAfterNanos = maxStalenessNanos / 3 * 2;
        this.delayedExecutor = CompletableFuture.delayedExecutor(
                maxStalenessNanos / BATCH_DELAY_DIVISOR,
                TimeUnit.NANOSECONDS,
                DefaultLoadingOptions.DEFAULTS.blockingExecutor());
        this.entries = Caffeine.newBuilder()
                .maximumWeight(maxBytes)
                .weigher((K key, LocalEntry<V> entry) -> entry.found.bytes() + OVERHEAD_BYTES)
                .<K, LocalEntry<V>>build()
                .asMap();
    }

    @Override
    public Optional<V> get(K key) {
        Objects.requireNonNull(key, "key");
        LocalEntry<V> entry = entries.get(key);
        return entry != null && isFresh(key, entry)
                ? Optional.ofNullable(entry.value)
                : read(key, () -> source.find(key));
    }

    @Override
    public Optional<V> get(K key, CacheLoader<? super K, V> loader) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(loader, "loader");
        LocalEntry<V> entry = entries.get(key);
        // A cached empty result may come from a lookup that had no loader.
        return entry != null && entry.value != null && isFresh(key, entry)
                ? Optional.ofNullable(entry.value)
                : read(key, () -> source.find(key, loader));
    }

    /** Returns whether an entry is within the staleness bound, and queues a refresh if it is close to it. */
    private boolean isFresh(K key, LocalEntry<V> entry) {
        long ageNanos = System.nanoTime() - entry.sinceNanos;
        if (ageNanos >= maxStalenessNanos) {
            return false;
        }
        if (ageNanos > refreshAfterNanos && !entry.isRefreshQueued) {
            entry.isRefreshQueued = true;
            refreshQueue.add(Map.entry(key, entry));
            scheduleRefresh();
        }
        return true;
    }

    private Optional<V> read(K key, Supplier<Found<V>> lookup) {
        long sinceNanos = System.nanoTime();
        Found<V> found = lookup.get();
        storeLocally(key, new LocalEntry<>(found, sinceNanos, sinceNanos));
        return found.value();
    }

    private void scheduleRefresh() {
        if (!refreshQueue.isEmpty() && isRefreshing.compareAndSet(false, true)) {
            delayedExecutor.execute(this::refreshQueued);
        }
    }

    private void refreshQueued() {
        try {
            Map<K, LocalEntry<V>> batch;
            do {
                batch = takeBatch();
                refresh(batch);
            } while (batch.size() == MAX_REFRESH_BATCH);
        } catch (RuntimeException e) {
            LOG.debug("near-cache refresh failed; the values will be read on demand", e);
        } finally {
            isRefreshing.set(false);
            scheduleRefresh();
        }
    }

    private Map<K, LocalEntry<V>> takeBatch() {
        Map<K, LocalEntry<V>> batch = new HashMap<>();
        while (batch.size() < MAX_REFRESH_BATCH && !refreshQueue.isEmpty()) {
            Map.Entry<K, LocalEntry<V>> next = refreshQueue.remove();
            batch.put(next.getKey(), next.getValue());
        }
        return batch;
    }

    @SuppressWarnings("ReferenceEquality") // An unchanged value is the same object.
    private void refresh(Map<K, LocalEntry<V>> batch) {
        Map<K, Found<V>> before = new HashMap<>();
        batch.forEach((key, entry) -> before.put(key, entry.found));
        long sinceNanos = System.nanoTime();
        source.revalidate(before).forEach((key, found) -> {
            LocalEntry<V> entry = batch.get(key);
            if (entry != null && entry.found == found) {
                entry.sinceNanos = sinceNanos;
                entry.isRefreshQueued = false;
            } else {
                storeLocally(key, new LocalEntry<>(found, sinceNanos, sinceNanos));
            }
        });
    }

    @Override
    public Optional<V> getIfPresent(K key) {
        Objects.requireNonNull(key, "key");
        LocalEntry<V> entry = entries.get(key);
        return entry != null && isFresh(key, entry) ? Optional.ofNullable(entry.value) : Optional.empty();
    }

    @Override
    public void put(K key, V value) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
        long sinceNanos = System.nanoTime();
        int bytes = source.store(key, value);
        // Order the entry by the write's end, because a read that started earlier may still return the previous value.
        storeLocally(key, new LocalEntry<>(new Found<>(Optional.of(value), bytes), sinceNanos, System.nanoTime()));
    }

    @Override
    public void delete(K key) {
        Objects.requireNonNull(key, "key");
        source.delete(key);
        evictLocal(key);
    }

    @Override
    public void evictLocal(K key) {
        Objects.requireNonNull(key, "key");
        // Store an expired entry: it overrides reads that are in flight, and makes the next caller read again.
        long now = System.nanoTime();
        storeLocally(key, new LocalEntry<>(Found.nothing(), now - maxStalenessNanos, now));
    }

    @Override
    public void clear() {
        source.clear();
        clearedNanos = System.nanoTime();
        entries.clear();
    }

    private void storeLocally(K key, LocalEntry<V> latest) {
        entries.compute(key, (ignored, before) -> {
            if (latest.orderNanos - clearedNanos < 0 || (before != null && latest.orderNanos - before.orderNanos < 0)) {
                return before;
            }
            return latest;
        });
    }
}
