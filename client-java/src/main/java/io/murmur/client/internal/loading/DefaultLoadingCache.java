package io.murmur.client.internal.loading;

import io.murmur.client.Cache;
import io.murmur.client.CacheLoader;
import io.murmur.client.CacheWriter;
import io.murmur.client.Codec;
import io.murmur.client.ConditionalResult;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.LoadingCache;
import io.murmur.client.LoadingStats;
import io.murmur.client.MurmurException;
import io.murmur.client.NearCache;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestOptions;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.near.DefaultNearCache;
import io.murmur.client.internal.near.NearCacheSource;
import io.murmur.client.internal.near.NearCacheSource.Found;
import io.murmur.client.internal.options.DefaultLoadingOptions;
import io.murmur.model.Clock;
import io.murmur.model.Marker;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link LoadingCache}. */
public final class DefaultLoadingCache<K, V> implements LoadingCache<K, V> {

    private static final Logger LOG = LoggerFactory.getLogger(LoadingCache.class);

    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final InternalCache<byte[], byte[]> entries;

    /** A view of the entries with typed keys, for batch reads. */
    private final InternalCache<K, byte[]> entriesByKey;

    private final Cache<byte[], byte[]> stored;
    private final Codec<K> keys;
    private final Codec<V> values;
    private final @Nullable CacheLoader<? super K, V> loader;
    private final DefaultLoadingOptions options;
    private final @Nullable CacheWriter<? super K, ? super V> writer;
    private final SharedState<K, V> shared;

    public DefaultLoadingCache(
            InternalCache<K, V> cache, @Nullable CacheLoader<? super K, V> loader, DefaultLoadingOptions options) {
        this(
                cache.entries(Codec.bytes()),
                cache.entries(cache.keyCodec()),
                cache.keyCodec(),
                cache.valueCodec(),
                loader,
                options,
                null,
                new SharedState<>());
    }

    private DefaultLoadingCache(
            InternalCache<byte[], byte[]> entries,
            InternalCache<K, byte[]> entriesByKey,
            Codec<K> keys,
            Codec<V> values,
            @Nullable CacheLoader<? super K, V> loader,
            DefaultLoadingOptions options,
            @Nullable CacheWriter<? super K, ? super V> writer,
            SharedState<K, V> shared) {
        this.entries = entries;
        this.entriesByKey = entriesByKey;
        this.stored = entries.synchronous();
        this.keys = keys;
        this.values = values;
        this.loader = loader;
        this.options = options;
        this.writer = writer;
        this.shared = shared;
    }

    @Override
    public LoadingCache<K, V> writeThrough(CacheWriter<? super K, ? super V> to) {
        Objects.requireNonNull(to, "writer");
        return new DefaultLoadingCache<>(entries, entriesByKey, keys, values, loader, options, to, shared);
    }

    @Override
    public NearCache<K, V> near(long maxBytes, Duration maxStaleness) {
        Objects.requireNonNull(maxStaleness, "maxStaleness");
        return new DefaultNearCache<>(new LoadingSource(), maxBytes, maxStaleness);
    }

    private final class LoadingSource implements NearCacheSource<K, V> {
        @Override
        public Found<V> find(K key) {
            return DefaultLoadingCache.this.find(key, loader);
        }

        @Override
        public Found<V> find(K key, CacheLoader<? super K, V> by) {
            return DefaultLoadingCache.this.find(key, by);
        }

        @Override
        public Map<K, Found<V>> revalidate(Map<K, Found<V>> before) {
            return DefaultLoadingCache.this.renew(before);
        }

        @Override
        public int store(K key, V value) {
            return DefaultLoadingCache.this.store(key, value);
        }

        @Override
        public void delete(K key) {
            DefaultLoadingCache.this.delete(key);
        }

        @Override
        public void clear() {
            DefaultLoadingCache.this.clear();
        }
    }

    @Override
    public Optional<V> get(K key) {
        Objects.requireNonNull(key, "key");
        return find(key, loader).value();
    }

    @Override
    public Optional<V> get(K key, CacheLoader<? super K, V> by) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(by, "loader");
        return find(key, by).value();
    }

    @Override
    public Optional<V> getIfPresent(K key) {
        Objects.requireNonNull(key, "key");
        return find(key, null).value();
    }

    @Override
    public LoadingStats stats() {
        return shared.stats();
    }

    /** Looks up a key, and loads it on a miss unless the given loader is null. */
    private Found<V> find(K key, @Nullable CacheLoader<? super K, V> by) {
        return find(key, by, false);
    }

    /**
     * Returns the key's cached value, or loads it.
     *
     * @param hasWaited whether this caller has already waited for a load; any later load started after this call, so
     *     its result is fresh enough
     */
    private Found<V> find(K key, @Nullable CacheLoader<? super K, V> by, boolean hasWaited) {
        byte[] keyBytes = keys.encode(key);
        ReadResult<byte[]> read;
        try {
            shared.circuitBreaker.throwIfOpen(clock().monotonicNanos());
            read = stored.read(keyBytes);
            shared.circuitBreaker.recordSuccess();
        } catch (MurmurException e) {
            throwUnlessOutage(e, keyBytes);
            if (by == null) {
                throw e;
            }
            return loadOnce(
                    key, by, hasWaited, () -> new Outcome<>(loaded(key, by).found(), false));
        }
        byte[] entry = by == null && isStale(read) ? null : read.value().orElse(null);
        Found<V> found = entry == null ? null : found(keyBytes, entry);
        (found == null ? shared.misses : shared.hits).increment();
        if (by == null) {
            return found == null ? Found.nothing() : found;
        }
        if (entry == null || found == null) {
            return loadOnce(key, by, hasWaited, () -> load(key, keyBytes, by));
        }
        if (needsRefresh(read)) {
            refresh(key, keyBytes, entry, by);
        }
        return found;
    }

    /** Revalidates near-cache entries. Does not load missing values, because no caller is waiting for them. */
    private Map<K, Found<V>> renew(Map<K, Found<V>> before) {
        Map<K, ReadResult<byte[]>> reads = entriesByKey
                .readAll(before.keySet(), RequestOptions.defaults())
                .join()
                .succeeded();
        Map<K, Found<V>> now = new HashMap<>();
        before.forEach((key, previous) -> {
            ReadResult<byte[]> read = reads.get(key);
            if (read == null || (loader == null && isStale(read))) {
                return;
            }
            Found<V> found = previous.revalidated(read, entry -> found(keys.encode(key), entry));
            if (found != null) {
                now.put(key, found);
                if (loader != null && needsRefresh(read)) {
                    refresh(key, keys.encode(key), read.value().orElseThrow(), loader);
                }
            }
        });
        return now;
    }

    /** Records a failure, and rethrows it unless it is transient and loading without the cluster is enabled. */
    private void throwUnlessOutage(MurmurException e, byte[] keyBytes) {
        shared.circuitBreaker.recordFailure(e, keyBytes, clock().monotonicNanos());
        if (!e.isTransient() || !options.loadsWhenUnavailable()) {
            throw e;
        }
        LOG.debug("the cluster is unreachable; loading the value without caching it", e);
    }

    /** Decodes an entry. Returns null for a lease, and for an undecodable value, which it deletes. */
    private @Nullable Found<V> found(byte[] keyBytes, byte[] entry) {
        if (Marker.isMarker(entry)) {
            return Marker.isLease(entry) ? null : Found.nothing();
        }
        try {
            return new Found<>(Optional.of(values.decode(entry)), entry.length);
        } catch (RuntimeException e) {
            LOG.warn("cannot decode a cached value; removing it so that it is reloaded: {}", e.toString());
            stored.compareAndDelete(keyBytes, entry);
            return null;
        }
    }

    /**
     * Coalesces concurrent loads of a key in this process. A waiting caller starts over if the load times out, or if
     * the key may have been written during it.
     */
    private Found<V> loadOnce(K key, CacheLoader<? super K, V> by, boolean hasWaited, Supplier<Outcome<V>> load) {
        Load<V> newLoad = new Load<>(Thread.currentThread(), new CompletableFuture<>());
        Load<V> first = shared.loads.putIfAbsent(key, newLoad);
        if (first != null) {
            if (first.thread().equals(newLoad.thread())) {
                throw new IllegalStateException(
                        "the loader of '" + key + "' requested its own key from the cache, which would deadlock");
            }
            Outcome<V> outcome = awaitLoad(first.outcome());
            if (outcome != null && (outcome.isCurrent() || hasWaited)) {
                return outcome.found();
            }
            shared.loads.remove(key, first);
            return find(key, by, true);
        }
        try {
            Outcome<V> outcome = load.get();
            newLoad.outcome().complete(outcome);
            return outcome.found();
        } catch (Throwable e) {
            newLoad.outcome().completeExceptionally(e);
            throw e;
        } finally {
            shared.loads.remove(key, newLoad);
        }
    }

    /** Waits for another caller's load. Returns null if that load times out or was interrupted. */
    private @Nullable Outcome<V> awaitLoad(CompletableFuture<Outcome<V>> load) {
        try {
            return load.get(options.loadTimeout().toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            return null;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CompletionException(e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof CompletionException wrapped
                    && wrapped.getCause() instanceof InterruptedException) {
                return null;
            }
            if (e.getCause() instanceof RuntimeException unchecked) {
                throw unchecked;
            }
            throw new CompletionException(e.getCause());
        }
    }

    private Outcome<V> load(K key, byte[] keyBytes, CacheLoader<? super K, V> by) {
        LoadLease lease = new LoadLease(entries, keyBytes, options);
        try {
            Found<V> loadedElsewhere = awaitValueOrLease(lease);
            if (loadedElsewhere != null) {
                return new Outcome<>(loadedElsewhere, true);
            }
        } catch (MurmurException e) {
            throwUnlessOutage(e, keyBytes);
            return new Outcome<>(loaded(key, by).found(), false);
        }
        lease.startRenewing();
        Loaded<V> loaded;
        try {
            loaded = loaded(key, by);
        } catch (RuntimeException | Error e) {
            lease.release();
            throw e;
        }
        lease.stopRenewing();
        try {
            return new Outcome<>(loaded.found(), replace(keyBytes, lease.token(), loaded));
        } catch (MurmurException e) {
            LOG.warn("cannot cache a loaded value: {}", e.getMessage());
            lease.release();
            return new Outcome<>(loaded.found(), false);
        }
    }

    /**
     * Waits for the key's load lease. Returns null once this caller has acquired the lease, or the value if another
     * caller loads it first.
     */
    private @Nullable Found<V> awaitValueOrLease(LoadLease lease) {
        long pauseNanos = FIRST_PAUSE_NANOS;
        while (true) {
            ConditionalResult<byte[]> taken = stored.putIfAbsent(lease.name(), lease.token(), lease.options());
            if (taken.applied()) {
                return null;
            }
            byte[] entry = taken.currentValue().orElse(null);
            while (entry != null && Marker.isLease(entry)) {
                pause(pauseNanos);
                pauseNanos = Math.min(2 * pauseNanos, MAX_PAUSE_NANOS);
                entry = stored.get(lease.name()).orElse(null);
            }
            Found<V> found = entry == null ? null : found(lease.name(), entry);
            if (found != null) {
                return found;
            }
        }
    }

    private static void pause(long nanos) {
        LockSupport.parkNanos(nanos);
        if (Thread.currentThread().isInterrupted()) {
            throw new CompletionException(new InterruptedException("interrupted while waiting for a load lease"));
        }
    }

    /**
     * A loader's result.
     *
     * @param entry the encoded value; null if there is no value
     */
    private record Loaded<V>(Optional<V> value, byte @Nullable [] entry) {
        Found<V> found() {
            return new Found<>(value, entry == null ? 0 : entry.length);
        }
    }

    private Loaded<V> loaded(K key, CacheLoader<? super K, V> by) {
        Optional<V> value;
        try {
            value = by.load(key);
        } catch (RuntimeException e) {
            shared.failed.increment();
            throw e;
        } catch (Exception e) {
            shared.failed.increment();
            throw new CompletionException(e);
        }
        if (value == null) {
            throw new NullPointerException("the loader returned null; if there is no value, return Optional.empty()");
        }
        shared.loaded.increment();
        return new Loaded<>(value, value.map(values::encode).orElse(null));
    }

    private boolean needsRefresh(ReadResult<byte[]> read) {
        if (read.value().filter(Marker::isMarker).isPresent()) {
            return false;
        }
        Duration refresh = options.refreshAfterWrite();
        return isStale(read)
                || (refresh != null
                        && read.version()
                                .filter(version ->
                                        version.writtenAt().toEpochMilli() + refresh.toMillis() <= clock().wallMillis())
                                .isPresent());
    }

    /** Returns whether the value is past its TTL and within the stale-while-revalidate period. */
    private boolean isStale(ReadResult<byte[]> read) {
        long staleMillis = options.staleWhileRevalidate().toMillis();
        return staleMillis > 0
                && read.expiresAt()
                        .filter(end -> end.toEpochMilli() - clock().wallMillis() <= staleMillis)
                        .isPresent();
    }

    private Clock clock() {
        return entries.clock();
    }

    /** Reloads a value in the background, once across all clients. Readers get the previous value in the meantime. */
    private void refresh(K key, byte[] keyBytes, byte[] previous, CacheLoader<? super K, V> by) {
        if (!shared.refreshing.add(key)) {
            return;
        }
        try {
            options.executor().execute(() -> {
                try {
                    refreshNow(key, keyBytes, previous, by);
                } catch (RuntimeException e) {
                    LOG.warn("refresh failed; serving the previous value until it expires: {}", e.toString());
                } finally {
                    shared.refreshing.remove(key);
                }
            });
        } catch (RejectedExecutionException e) {
            shared.refreshing.remove(key);
            LOG.debug("the background executor has rejected a refresh; the next reader tries again", e);
        }
    }

    private void refreshNow(K key, byte[] keyBytes, byte[] previous, CacheLoader<? super K, V> by) {
        LoadLease lease = LoadLease.forRefresh(entries, keyBytes, options);
        if (!stored.putIfAbsent(lease.name(), lease.token(), lease.options()).applied()) {
            return;
        }
        lease.startRenewing();
        try {
            // Another client may have just refreshed the value.
            if (stillNeedsRefresh(keyBytes, previous)) {
                Loaded<V> loaded = loaded(key, by);
                // Compare-and-set alone would miss a concurrent write of identical bytes.
                if (stillNeedsRefresh(keyBytes, previous)) {
                    replace(keyBytes, previous, loaded);
                }
            }
        } catch (RuntimeException | Error e) {
            // Let the lease expire, so that readers do not retry the failed load immediately.
            lease.stopRenewing();
            throw e;
        }
        lease.release();
    }

    private boolean stillNeedsRefresh(byte[] keyBytes, byte[] previous) {
        ReadResult<byte[]> now = stored.read(keyBytes, RequestOptions.defaults().consistency(ConsistencyLevel.SERIAL));
        return now.value().filter(entry -> Arrays.equals(entry, previous)).isPresent() && needsRefresh(now);
    }

    /** Stores a loader's result if the key still has the previous entry, and returns whether it did. */
    private boolean replace(byte[] keyBytes, byte[] previous, Loaded<V> loaded) {
        boolean isStored;
        if (loaded.entry() != null) {
            isStored = stored.compareAndSet(keyBytes, previous, loaded.entry(), options.writeOptions())
                    .applied();
        } else if (options.missTtl().isZero()) {
            isStored = stored.compareAndDelete(keyBytes, previous).applied();
        } else {
            isStored = stored.compareAndSet(
                            keyBytes,
                            previous,
                            Marker.cachedMiss(),
                            RequestOptions.defaults().ttl(options.missTtl()))
                    .applied();
        }
        if (!isStored) {
            LOG.debug("not caching a loaded value, because its key was written or deleted during the load");
        }
        return isStored;
    }

    @Override
    public void put(K key, V value) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
        store(key, value);
    }

    private interface WriteAction {
        void run() throws Exception;
    }

    /** Writes a value and returns its encoded size in bytes. */
    private int store(K key, V value) {
        byte[] keyBytes = keys.encode(key);
        byte[] entry = values.encode(value);
        CacheWriter<? super K, ? super V> to = writer;
        if (to != null) {
            write(keyBytes, () -> to.write(key, value));
        }
        try {
            runGuarded(keyBytes, () -> stored.put(keyBytes, entry, options.writeOptions()));
        } catch (MurmurException e) {
            if (to != null) {
                invalidate(keyBytes, e);
            }
            throw e;
        } finally {
            // Later readers must not join a load that started before this write.
            shared.loads.remove(key);
        }
        shared.puts.increment();
        return entry.length;
    }

    @Override
    public void delete(K key) {
        Objects.requireNonNull(key, "key");
        byte[] keyBytes = keys.encode(key);
        CacheWriter<? super K, ? super V> to = writer;
        if (to != null) {
            write(keyBytes, () -> to.delete(key));
        }
        try {
            runGuarded(keyBytes, () -> stored.delete(keyBytes));
        } finally {
            shared.loads.remove(key);
        }
        shared.deletions.increment();
    }

    @Override
    public void clear() {
        runGuarded(new byte[0], stored::clear);
        shared.loads.clear();
    }

    /** Runs an operation through the circuit breaker, which fails fast during an outage. */
    private void runGuarded(byte[] keyBytes, Runnable call) {
        shared.circuitBreaker.throwIfOpen(clock().monotonicNanos());
        try {
            call.run();
            shared.circuitBreaker.recordSuccess();
        } catch (MurmurException e) {
            shared.circuitBreaker.recordFailure(e, keyBytes, clock().monotonicNanos());
            throw e;
        }
    }

    /** Runs the writer. If it fails, the database's state is unknown, so the key is invalidated to force a reload. */
    private void write(byte[] keyBytes, WriteAction action) {
        try {
            action.run();
        } catch (Exception e) {
            invalidate(keyBytes, e);
            throw e instanceof RuntimeException unchecked ? unchecked : new CompletionException(e);
        }
    }

    private void invalidate(byte[] keyBytes, Exception cause) {
        try {
            stored.delete(keyBytes);
        } catch (MurmurException deleteFailure) {
            cause.addSuppressed(deleteFailure);
        }
    }

    /**
     * The result of a load.
     *
     * @param isCurrent whether callers that arrived during the load may use it: the cluster has confirmed that the key
     *     was not written in the meantime
     */
    private record Outcome<V>(Found<V> found, boolean isCurrent) {}

    /** An in-flight load, and the thread that runs it. */
    private record Load<V>(Thread thread, CompletableFuture<Outcome<V>> outcome) {}

    /** State that a cache shares with its {@linkplain #writeThrough write-through views}. Thread-safe. */
    private static final class SharedState<K, V> {

        /** Loads that callers of this process wait for. */
        final ConcurrentMap<K, Load<V>> loads = new ConcurrentHashMap<>();

        /** Keys that are being refreshed in the background. */
        final Set<K> refreshing = ConcurrentHashMap.newKeySet();

        final CircuitBreaker circuitBreaker = new CircuitBreaker();
        final LongAdder hits = new LongAdder();
        final LongAdder misses = new LongAdder();
        final LongAdder loaded = new LongAdder();
        final LongAdder failed = new LongAdder();
        final LongAdder puts = new LongAdder();
        final LongAdder deletions = new LongAdder();

        LoadingStats stats() {
            return new DefaultLoadingStats(
                    hits.sum(), misses.sum(), loaded.sum(), failed.sum(), puts.sum(), deletions.sum());
        }
    }
}
