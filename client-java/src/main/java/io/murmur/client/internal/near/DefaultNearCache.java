package io.murmur.client.internal.near;

import static io.murmur.model.Checks.checkArgument;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.murmur.client.CacheLoader;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.NearCache;
import io.murmur.client.NearCacheStats;
import io.murmur.client.internal.codec.RememberingCodec;
import io.murmur.client.internal.near.NearCacheSource.Found;
import io.murmur.client.internal.options.DefaultLoadingOptions;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.client.internal.options.Durations;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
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
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link NearCache}. Stores and refreshes the values; {@link LocalCopies} decides how stale they may be. */
public final class DefaultNearCache<K, V> implements NearCache<K, V> {

    private static final Logger LOG = LoggerFactory.getLogger(NearCache.class);

    /** Approximate memory overhead per entry. */
    private static final int OVERHEAD_BYTES = 450;

    /** Maximum number of keys in one refresh batch. */
    private static final int MAX_REFRESH_BATCH = 1000;

    /** Refreshes are delayed by the staleness bound divided by this number, so that they can be batched. */
    private static final int BATCH_DELAY_DIVISOR = 12;

    /** A copy in use is read once in this many staleness bounds, so that the cluster does not evict it as unused. */
    private static final int BOUNDS_PER_READ = 30;

    private final NearCacheSource<K, V> source;
    private final Clock clock;
    private final LocalCopies copies;
    private final InvalidationPoller poller;

    /** The entries by {@link #localKey}. An entry that leaves this map must be released. */
    private final ConcurrentMap<Object, LocalEntry<K, V>> entries;

    private final long maxStalenessNanos;

    /** The age after which a hit renews its entry, or else triggers a background refresh. */
    private final long refreshAfterNanos;

    private final Queue<LocalEntry<K, V>> refreshQueue = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isRefreshing = new AtomicBoolean();
    private final Executor delayedExecutor;

    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private final LongAdder invalidations = new LongAdder();
    private final LongAdder refreshes = new LongAdder();
    private final LongAdder evictions = new LongAdder();

    /** A locally cached result of a read or a write. The result is set before the entry is stored. */
    private static final class LocalEntry<K, V> extends LocalCopies.Copy {
        private final K key;
        private final int keyBytes;
        private final long startNanos;
        private Found<V> found = Found.nothing();

        /** The unwrapped value, which saves two pointer dereferences per hit. */
        private @Nullable V value;

        /** Whether a refresh was queued. Two threads may both queue one, which is harmless. */
        private volatile boolean isRefreshQueued;

        LocalEntry(LocalCopies copies, K key, Key encoded, long startNanos) {
            copies.super(encoded, startNanos);
            this.key = key;
            this.keyBytes = encoded.bytes().length;
            this.startNanos = startNanos;
        }

        int weight() {
            return OVERHEAD_BYTES + keyBytes + found.bytes();
        }
    }

    public DefaultNearCache(NearCacheSource<K, V> source, long maxBytes, Duration maxStaleness) {
        checkArgument(maxBytes >= 1, "maxBytes must be at least 1 byte, not %s", maxBytes);
        Durations.checkTtl("maxStaleness", maxStaleness);
        this.source = source;
        this.clock = source.requests().clock();
        this.copies = new LocalCopies(source.requests().cacheName(), maxStaleness);
        this.poller = new InvalidationPoller(source.requests(), copies, maxStaleness);
        this.maxStalenessNanos = maxStaleness.toNanos();
        this.refreshAfterNanos = maxStalenessNanos / 3 * 2;
        this.delayedExecutor = CompletableFuture.delayedExecutor(
                maxStalenessNanos / BATCH_DELAY_DIVISOR,
                TimeUnit.NANOSECONDS,
                DefaultLoadingOptions.DEFAULTS.blockingExecutor());
        this.entries = Caffeine.newBuilder()
                .maximumWeight(maxBytes)
                .weigher((Object key, LocalEntry<K, V> entry) -> entry.weight())
                .<Object, LocalEntry<K, V>>evictionListener((key, entry, cause) -> {
                    Objects.requireNonNull(entry).release();
                    evictions.increment();
                })
                .<Object, LocalEntry<K, V>>build()
                .asMap();
    }

    /** Returns the key itself, or its bytes if {@code equals} does not identify its entry. */
    private Object localKey(K key) {
        if (key instanceof byte[] bytes) {
            return ByteBuffer.wrap(bytes);
        }
        return RememberingCodec.isRemembered(Objects.requireNonNull(key, "key")) ? source.encode(key) : key;
    }

    @Override
    public Optional<V> get(K key) {
        LocalEntry<K, V> entry = entries.get(localKey(key));
        return entry != null && isFresh(entry) ? hit(entry) : read(key, () -> source.find(key));
    }

    @Override
    public Optional<V> get(K key, CacheLoader<? super K, V> loader) {
        Objects.requireNonNull(loader, "loader");
        LocalEntry<K, V> entry = entries.get(localKey(key));
        // A cached empty result may come from a lookup that had no loader.
        return entry != null && entry.value != null && isFresh(entry)
                ? hit(entry)
                : read(key, () -> source.find(key, loader));
    }

    @Override
    public Optional<V> getIfPresent(K key) {
        LocalEntry<K, V> entry = entries.get(localKey(key));
        return entry != null && isFresh(entry) ? hit(entry) : Optional.empty();
    }

    private Optional<V> hit(LocalEntry<K, V> entry) {
        hits.increment();
        return Optional.ofNullable(entry.value);
    }

    private boolean isFresh(LocalEntry<K, V> entry) {
        long now = clock.monotonicNanos();
        long limitNanos = entry.isRefreshQueued ? maxStalenessNanos : refreshAfterNanos;
        return entry.ageNanos(now) < limitNanos || renew(entry, now);
    }

    /** Tries to renew an old entry, and queues a refresh if needed. Returns whether it is within the bound. */
    private boolean renew(LocalEntry<K, V> entry, long now) {
        poller.markUsed(now);
        boolean isReadDue = (now - entry.startNanos) / BOUNDS_PER_READ > maxStalenessNanos;
        // The entry must expire if the periodic read fails or finds no value to replace it.
        if (!(isReadDue && entry.isRefreshQueued)) {
            entry.renew();
        }
        long ageNanos = entry.ageNanos(now);
        if (ageNanos == LocalCopies.Copy.INVALID && discard(entry)) {
            invalidations.increment();
        }
        if (ageNanos >= maxStalenessNanos) {
            return false;
        }
        if (ageNanos >= refreshAfterNanos || isReadDue) {
            queueRefresh(entry);
        }
        return true;
    }

    private boolean discard(LocalEntry<K, V> entry) {
        entry.release();
        return entries.remove(localKey(entry.key), entry);
    }

    private Optional<V> read(K key, Supplier<Found<V>> lookup) {
        misses.increment();
        return fill(newEntry(key), lookup).value();
    }

    /** Creates the entry for a request that is about to be sent. It must be stored or released. */
    private LocalEntry<K, V> newEntry(K key) {
        @SuppressWarnings("unchecked") // The copy has the key's type. The caller may reuse its array.
        K retained = key instanceof byte[] bytes ? (K) bytes.clone() : key;
        long now = clock.monotonicNanos();
        poller.markUsed(now);
        return new LocalEntry<>(copies, retained, source.encode(retained), now);
    }

    private Found<V> fill(LocalEntry<K, V> entry, Supplier<Found<V>> request) {
        try {
            Found<V> found = request.get();
            store(entry, found);
            return found;
        } catch (Throwable e) {
            entry.release();
            throw e;
        }
    }

    /** Stores an entry, unless its key has changed or a later request has stored a valid one. */
    private void store(LocalEntry<K, V> entry, Found<V> found) {
        long now = clock.monotonicNanos();
        entry.found = found;
        entry.value = found.value().orElse(null);
        entry.setTags(found.tags().isEmpty() ? source.tagsOf(entry.key) : found.tags());
        entry.complete(found.wireVersion(), clusterMillis(found.renewableUntil()), now);
        entries.compute(localKey(entry.key), (ignored, before) -> {
            if (!entry.isValid() || (before != null && before.isValid() && before.startNanos - entry.startNanos > 0)) {
                entry.release();
                return before;
            }
            if (before != null) {
                before.release();
            }
            return entry;
        });
    }

    private long clusterMillis(Instant time) {
        return time.equals(Instant.MAX)
                ? Cell.NEVER
                : time.toEpochMilli() + source.requests().router().leadMillis();
    }

    private void queueRefresh(LocalEntry<K, V> entry) {
        entry.isRefreshQueued = true;
        refreshQueue.add(entry);
        scheduleRefresh();
    }

    private void scheduleRefresh() {
        if (!refreshQueue.isEmpty() && isRefreshing.compareAndSet(false, true)) {
            delayedExecutor.execute(this::refreshQueued);
        }
    }

    private void refreshQueued() {
        try {
            Map<K, Found<V>> batch;
            do {
                batch = takeBatch();
                refresh(batch);
            } while (batch.size() == MAX_REFRESH_BATCH);
        } catch (Exception e) {
            LOG.debug("near-cache refresh failed; the values will be read on demand", e);
        } finally {
            isRefreshing.set(false);
            scheduleRefresh();
        }
    }

    private Map<K, Found<V>> takeBatch() {
        Map<K, Found<V>> batch = new HashMap<>();
        while (batch.size() < MAX_REFRESH_BATCH && !refreshQueue.isEmpty()) {
            LocalEntry<K, V> next = refreshQueue.remove();
            if (next.isValid()) {
                batch.put(next.key, next.found);
            }
        }
        return batch;
    }

    private void refresh(Map<K, Found<V>> batch) {
        Map<K, LocalEntry<K, V>> pending = new HashMap<>();
        try {
            batch.keySet().forEach(key -> pending.put(key, newEntry(key)));
            refreshes.add(batch.size());
            source.revalidate(batch).forEach((key, found) -> store(Objects.requireNonNull(pending.remove(key)), found));
        } finally {
            pending.values().forEach(LocalEntry::release);
        }
    }

    @Override
    public void put(K key, V value) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
        LocalEntry<K, V> entry = newEntry(key);
        fill(entry, () -> {
            try {
                return source.store(key, value);
            } finally {
                entry.invalidateOthers();
            }
        });
    }

    @Override
    public void delete(K key) {
        Objects.requireNonNull(key, "key");
        try {
            source.delete(key);
        } finally {
            evictLocal(key);
        }
    }

    @Override
    public void evictLocal(K key) {
        LocalEntry<K, V> entry = entries.get(localKey(key));
        try {
            copies.invalidate(source.encode(key));
        } catch (InvalidRequestException e) {
            LOG.debug("an invalid key has no local copy to discard", e);
        }
        if (entry != null) {
            discard(entry);
        }
    }

    @Override
    public void clear() {
        try {
            source.clear();
        } finally {
            evictAllLocal();
        }
    }

    @Override
    public void evictAllLocal() {
        copies.invalidateAll();
        entries.values().forEach(this::discard);
    }

    @Override
    public void invalidateTag(String tag) {
        DefaultRequestOptions.checkTag(tag);
        try {
            source.invalidateTag(tag);
        } finally {
            copies.invalidateTag(tag);
        }
    }

    @Override
    public NearCacheStats stats() {
        return new DefaultNearCacheStats(
                hits.sum(), misses.sum(), invalidations.sum(), refreshes.sum(), evictions.sum(), entries.size());
    }
}
