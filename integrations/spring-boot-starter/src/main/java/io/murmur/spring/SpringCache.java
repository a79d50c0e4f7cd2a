package io.murmur.spring;

import io.murmur.client.Cache;
import io.murmur.client.CacheLoader;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.LoadingCache;
import io.murmur.client.LoadingOptions;
import io.murmur.client.LoadingStats;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.NearCache;
import io.murmur.client.RequestOptions;
import io.murmur.spring.MurmurProperties.CacheSettings;
import io.murmur.spring.MurmurProperties.OnFailure;
import io.murmur.spring.serializer.Serializers;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cache.support.AbstractValueAdaptingCache;

/**
 * The cache implementation for {@code @Cacheable}. With {@code sync = true}, each miss invokes the method once across
 * all application instances. Thread-safe.
 */
final class SpringCache extends AbstractValueAdaptingCache {

    private static final Logger LOG = LoggerFactory.getLogger(SpringCache.class);

    private static final long WARNING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final Set<ConsistencyLevel> SINGLE_REPLICA = Set.of(
            ConsistencyLevel.ANY, ConsistencyLevel.ONE, ConsistencyLevel.LOCAL_ONE, ConsistencyLevel.replicas(1));

    private final String name;
    private final MurmurClient client;
    private final CacheSettings settings;
    private final LoadingOptions options;
    private final VariantCodec values;
    private final VariantWrites variantWrites;
    private final Duration timeout;
    private final Cache<Object, Object> atomic;
    private final SpringThreads threads;
    private final CompletableFuture<Void> creationWait = new CompletableFuture<>();
    private final AtomicBoolean isCreating = new AtomicBoolean();
    private final AtomicLong warnedNanos = new AtomicLong(System.nanoTime() - WARNING_PAUSE_NANOS);
    private final LongAdder atomicPuts = new LongAdder();
    private final LoadingCache<Object, Object> cache;
    private final @Nullable NearCache<Object, Object> near;
    private final FailedEvictions failedEvictions;
    private final boolean treatsFailureAsMiss;
    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();

    SpringCache(
            String name,
            MurmurClient client,
            MurmurProperties properties,
            Serializers serializers,
            SpringThreads threads) {
        super(true);
        this.settings = properties.of(name);
        this.name = name;
        this.client = client;
        this.threads = threads;
        this.treatsFailureAsMiss = properties.getOnFailure() == OnFailure.MISS;
        this.options = options(settings);
        this.values = new VariantCodec(new NullValueCodec(serializers.getForCache(settings.serializer())));
        this.timeout = properties.getTimeout();
        Codec<Object> keys = SpringKeys.withPrefix(settings.keyPrefix());
        Cache<Object, Object> stored =
                client.cache(MurmurClient.sanitizeCacheName(name), keys, values).withTimeout(timeout);
        Duration ttl = settings.timeToLive();
        this.variantWrites = new VariantWrites(
                client.cache(stored.name(), keys, Codec.bytes()).withTimeout(timeout),
                values,
                options,
                ttl == null ? null : ttl.plus(settings.staleWhileRevalidate()));
        this.atomic = stored;
        this.cache = stored.loading(options);
        this.near = settings.nearBytes() > 0 ? cache.near(settings.nearBytes(), settings.nearStaleness()) : null;
        this.failedEvictions =
                new FailedEvictions(name, this::delete, this::deleteAll, this::onRejected, threads::retry);
    }

    private LoadingOptions options(CacheSettings settings) {
        LoadingOptions chosen = LoadingOptions.defaults();
        chosen = settings.readConsistency().map(chosen::readConsistency).orElse(chosen);
        chosen = settings.writeConsistency().map(chosen::writeConsistency).orElse(chosen);
        Duration timeToLive = settings.timeToLive();
        if (timeToLive != null) {
            chosen = chosen.ttl(timeToLive)
                    .staleWhileRevalidate(settings.staleWhileRevalidate())
                    .ttlJitter(settings.jitter());
        } else if (settings.jitter() != 0 || !settings.staleWhileRevalidate().isZero()) {
            throw new IllegalArgumentException("jitter and stale-while-revalidate of the cache '" + name
                    + "' need spring.murmur.caches." + name + ".time-to-live");
        }
        return treatsFailureAsMiss ? chosen : chosen.failWhenUnavailable();
    }

    /** Starts to create the cache in the cluster. The timeout limits only {@link #awaitCreation}, not the attempts. */
    void startCreation() {
        creationWait.completeOnTimeout(null, timeout.toMillis(), TimeUnit.MILLISECONDS);
        create().thenRun(() -> creationWait.complete(null));
    }

    /** Waits until the first attempt to create the cache has ended or timed out. */
    void awaitCreation() {
        creationWait.join();
    }

    /**
     * Creates the cache in the cluster if it is absent, and applies the configured options. The future completes
     * normally after the first attempt; transient failures are retried in the background.
     */
    private CompletableFuture<Void> create() {
        return CompletableFuture.runAsync(this::createOrAlter, threads.calls()).exceptionally(failure -> {
            warn(
                    "cannot create or configure the cache '{}': {}",
                    failure.getCause() == null ? failure : failure.getCause());
            if (failure.getCause() instanceof MurmurException cause && cause.isTransient()) {
                threads.retry(this::create);
            }
            return null;
        });
    }

    private void createOrAlter() {
        CacheOptions others = settings.clusterOptions().orElse(CacheOptions.defaults());
        client.createCacheIfAbsent(
                atomic.name(), settings.replicas().map(others::replicas).orElse(others));
        settings.clusterOptions().ifPresent(configured -> client.alterCache(atomic.name(), configured));
        // The cluster changes the replicas only on their own.
        settings.replicas()
                .ifPresent(count ->
                        client.alterCache(atomic.name(), CacheOptions.defaults().replicas(count)));
    }

    /** Logs a rejected request, and recreates the cache if it no longer exists in the cluster. */
    private void onRejected(MurmurException e) {
        warn("the cluster rejected a request for cache '{}': {}", e);
        if (e instanceof InvalidRequestException && isCreating.compareAndSet(false, true)) {
            CompletableFuture.supplyAsync(() -> client.describeCache(atomic.name()), threads.calls())
                    .thenCompose(found -> found.isPresent() ? CompletableFuture.<Void>completedFuture(null) : create())
                    .whenComplete((ignored, failure) -> isCreating.set(false));
        }
    }

    /** Logs a warning once a minute at most. */
    private void warn(String format, Throwable failure) {
        long now = System.nanoTime();
        long last = warnedNanos.get();
        if (now - last >= WARNING_PAUSE_NANOS && warnedNanos.compareAndSet(last, now)) {
            LOG.warn(format, name, failure.getMessage());
        } else {
            LOG.debug(format, name, failure.getMessage());
        }
    }

    @Override
    public String getName() {
        return name;
    }

    @Override
    public Object getNativeCache() {
        return cache;
    }

    /** Returns the near cache, or null if it is disabled. */
    @Nullable
    NearCache<?, ?> near() {
        return near;
    }

    /** Returns the number of hits, including near-cache hits. */
    long hits() {
        return hits.sum();
    }

    long misses() {
        return misses.sum();
    }

    long puts() {
        LoadingStats statistics = cache.stats();
        return statistics.putCount() + statistics.loadSuccessCount() + atomicPuts.sum();
    }

    @Override
    protected @Nullable Object lookup(Object key) {
        if (failedEvictions.has(key)) {
            return null;
        }
        try {
            long failuresBefore = values.failureCount();
            Object found = (near == null ? cache.getIfPresent(key) : near.get(key)).orElse(null);
            if (found == null && values.failureCount() != failuresBefore) {
                variantWrites.expectPut(key);
                evictLocal(key);
            }
            (found == null ? misses : hits).increment();
            return found;
        } catch (MurmurException e) {
            handleFailure(e);
            misses.increment();
            return null;
        }
    }

    /** Reports a permanent failure, and returns the argument. */
    private MurmurException reported(MurmurException e) {
        if (!e.isTransient()) {
            onRejected(e);
        }
        return e;
    }

    private void handleFailure(MurmurException e) {
        MurmurException failure = reported(e);
        if (!treatsFailureAsMiss) {
            throw failure;
        }
        LOG.debug("cache operation failed; continuing without the cache", e);
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T> @Nullable T get(Object key, Callable<T> valueLoader) {
        if (failedEvictions.has(key)) {
            return invokeLoader(key, valueLoader);
        }
        boolean[] isCalled = {false};
        CacheLoader<Object, Object> loader = missing -> {
            isCalled[0] = true;
            return Optional.of(toStoreValue(valueLoader.call()));
        };
        try {
            Object found = (near == null ? cache.get(key, loader) : near.get(key, loader)).orElse(null);
            (isCalled[0] ? misses : hits).increment();
            if (isCalled[0]) {
                evictOnRollback(key);
            }
            return (T) fromStoreValue(found);
        } catch (MurmurException e) {
            if (isCalled[0]) {
                throw e;
            }
            // The cache does not exist yet, or the cluster denies this application access.
            handleFailure(e);
            return invokeLoader(key, valueLoader);
        } catch (CompletionException e) {
            throw new ValueRetrievalException(key, valueLoader, e.getCause() == null ? e : e.getCause());
        } catch (RuntimeException e) {
            throw new ValueRetrievalException(key, valueLoader, e);
        }
    }

    private static <T> T invokeLoader(Object key, Callable<T> valueLoader) {
        try {
            return valueLoader.call();
        } catch (Exception e) {
            throw new ValueRetrievalException(key, valueLoader, e);
        }
    }

    @Override
    public CompletableFuture<?> retrieve(Object key) {
        Object localValue = nearHit(key);
        return localValue != null
                ? CompletableFuture.completedFuture(toValueWrapper(localValue))
                : CompletableFuture.supplyAsync(() -> get(key), threads.calls());
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> valueLoader) {
        Object localValue = nearHit(key);
        if (localValue != null) {
            return CompletableFuture.completedFuture((T) fromStoreValue(localValue));
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return get(key, () -> valueLoader.get().join());
                    } catch (ValueRetrievalException e) {
                        throw e.getCause() instanceof CompletionException methodFailure
                                ? methodFailure
                                : new CompletionException(e.getCause());
                    }
                },
                threads.calls());
    }

    /** Returns the near cache's value and counts the hit, or returns null on a local miss. Never blocks. */
    private @Nullable Object nearHit(Object key) {
        Object localValue = near == null || failedEvictions.has(key)
                ? null
                : near.getIfPresent(key).orElse(null);
        if (localValue != null) {
            hits.increment();
        }
        return localValue;
    }

    /**
     * Atomically stores the value if the key is absent. With {@code on-failure=miss}, returns null if the cluster is
     * unavailable.
     */
    @Override
    public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
        if (failedEvictions.has(key)) {
            return null;
        }
        try {
            long failuresBefore = values.failureCount();
            // The read fails fast during an outage.
            Optional<Object> found = cache.getIfPresent(key);
            if (found.isEmpty()) {
                // Throw a serialization error here, because the request would report it as a cluster failure.
                byte[] encoded = values.encode(toStoreValue(value));
                if (values.failureCount() == failuresBefore || !variantWrites.putIfUndecodable(key, encoded)) {
                    found = atomic.putIfAbsent(key, toStoreValue(value), options.writeOptions())
                            .currentValue();
                }
            }
            if (found.isEmpty()) {
                atomicPuts.increment();
                evictOnRollback(key);
            }
            return toValueWrapper(found.orElse(null));
        } catch (MurmurException e) {
            handleFailure(e);
            return null;
        } finally {
            evictLocal(key);
        }
    }

    private void evictLocal(Object key) {
        if (near != null) {
            near.evictLocal(key);
        }
    }

    /** Replaces a value, or throws if the previous one may remain. */
    @Override
    public void put(Object key, @Nullable Object value) {
        try {
            store(key, value);
        } catch (MurmurException e) {
            if (e.isTransient()) {
                throw e;
            }
            // The value itself may be the cause, for example by its size.
            evictNow(key);
        }
    }

    /** Caches the result of a method. It replaces no value that is known to be stale, so it may fail like a lookup. */
    void putAfterMiss(Object key, @Nullable Object value) {
        try {
            store(key, value);
        } catch (MurmurException e) {
            if (!treatsFailureAsMiss) {
                throw e;
            }
        }
    }

    private void store(Object key, @Nullable Object value) {
        Object stored = toStoreValue(value);
        evictOnRollback(key);
        change(key, () -> {
            if (variantWrites.putIfExpected(key, stored)) {
                atomicPuts.increment();
                evictLocal(key);
            } else if (near == null) {
                cache.put(key, stored);
            } else {
                near.put(key, stored);
            }
        });
    }

    @Override
    public void evict(Object key) {
        // Until the commit, other threads can cache the previous state of the database again.
        TransactionEnd.onCompletion(() -> evictNow(key));
        evictNow(key);
    }

    /** Evicts a value later if it may have been computed from changes that are never committed. */
    private void evictOnRollback(Object key) {
        TransactionEnd.onRollback(() -> evictNow(key));
    }

    private void evictNow(Object key) {
        change(key, () -> delete(key));
    }

    private void delete(Object key) {
        if (near == null) {
            cache.delete(key);
        } else {
            near.delete(key);
        }
    }

    /**
     * Runs a write. If it fails, queues the key for eviction, because the cluster may still hold the previous value.
     * The queue does not survive this process, so the failure is rethrown.
     */
    private void change(Object key, Runnable change) {
        try {
            change.run();
        } catch (MurmurException e) {
            failedEvictions.add(key);
            throw reported(e);
        }
    }

    @Override
    public void clear() {
        TransactionEnd.onCompletion(this::clearNow);
        clearNow();
    }

    private void clearNow() {
        try {
            deleteAll();
        } catch (MurmurException e) {
            failedEvictions.addAll();
            throw reported(e);
        }
    }

    private void deleteAll() {
        try {
            if (settings.keyPrefix().isEmpty()) {
                cache.clear();
            } else {
                deleteByPrefix();
            }
        } finally {
            if (near != null) {
                near.evictAllLocal();
            }
        }
    }

    private void deleteByPrefix() {
        // The level also applies to the scan, which could miss keys if it read a single replica.
        RequestOptions level = settings.writeConsistency()
                .filter(write -> !SINGLE_REPLICA.contains(write))
                .map(RequestOptions.defaults()::consistency)
                .orElse(RequestOptions.defaults());
        client.cache(atomic.name(), Codec.string(), Codec.bytes())
                .withTimeout(timeout)
                .deleteByPrefix(settings.keyPrefix(), level);
    }

    /** Retries the failed evictions one last time. */
    void close() {
        failedEvictions.close();
    }
}
