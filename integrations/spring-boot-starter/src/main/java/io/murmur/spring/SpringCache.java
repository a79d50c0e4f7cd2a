package io.murmur.spring;

import io.murmur.client.BlockingCache;
import io.murmur.client.Cache;
import io.murmur.client.CacheLoader;
import io.murmur.client.CacheNames;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.LoadingCache;
import io.murmur.client.LoadingOptions;
import io.murmur.client.LoadingStatistics;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.NearCache;
import io.murmur.spring.MurmurProperties.CacheSettings;
import io.murmur.spring.MurmurProperties.OnFailure;
import java.time.Duration;
import java.util.Optional;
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

/** A cache behind {@code @Cacheable}. With {@code sync = true} one caller in the whole cluster calls the method for each miss. Safe from any thread. */
final class SpringCache extends AbstractValueAdaptingCache {

    private static final Logger LOG = LoggerFactory.getLogger(SpringCache.class);

    private static final long WARNING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final String name;
    private final MurmurClient client;
    private final LoadingOptions options;
    private final BlockingCache<Object, Object> atomic;
    private final SpringThreads threads;
    private final AtomicBoolean isMaking = new AtomicBoolean();
    private final AtomicLong warnedNanos = new AtomicLong(System.nanoTime() - WARNING_PAUSE_NANOS);
    private final LongAdder atomicPuts = new LongAdder();
    private final LoadingCache<Object, Object> cache;
    private final @Nullable NearCache<Object, Object> near;
    private final FailedEvictions failedEvictions;
    private final boolean doesWithout;
    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();

    SpringCache(String name, MurmurClient client, MurmurProperties properties, SpringThreads threads) {
        super(true);
        CacheSettings own = properties.of(name);
        this.name = name;
        this.client = client;
        this.threads = threads;
        this.doesWithout = properties.getOnFailure() == OnFailure.MISS;
        this.options = options(own);
        Cache<Object, Object> stored = client.cache(CacheNames.of(name), SpringKeys.CODEC, Codec.serialized(classes()));
        this.atomic = stored.blocking();
        this.cache = stored.loading(options);
        this.near = own.nearBytes() > 0 ? cache.near(own.nearBytes(), own.nearStaleness()) : null;
        this.failedEvictions = new FailedEvictions(name, this::delete, this::deleteAll, this::refused, threads::retry);
    }

    private static ClassLoader classes() {
        ClassLoader ofThread = Thread.currentThread().getContextClassLoader();
        return ofThread == null ? SpringCache.class.getClassLoader() : ofThread;
    }

    private LoadingOptions options(CacheSettings own) {
        LoadingOptions chosen = LoadingOptions.DEFAULT;
        Duration timeToLive = own.timeToLive();
        if (timeToLive != null) {
            chosen = chosen.withTimeToLive(timeToLive)
                    .withStaleWhileRevalidate(own.staleWhileRevalidate())
                    .withJitter(own.jitter());
        } else if (own.jitter() != 0 || !own.staleWhileRevalidate().isZero()) {
            throw new IllegalArgumentException("jitter and stale-while-revalidate of the cache '" + name
                    + "' need spring.murmur.caches." + name + ".time-to-live");
        }
        return doesWithout ? chosen : chosen.withoutLoadsWhenAway();
    }

    /** Makes the cache in the cluster, unless the cluster has it. Completes after one attempt, and never fails; tries again while the cluster is away. */
    CompletableFuture<Void> make() {
        return client.createCacheIfAbsent(CacheNames.of(name), CacheOptions.DEFAULT)
                .exceptionally(failure -> {
                    warn(
                            "the cluster has not made the cache '{}': {}",
                            failure.getCause() == null ? failure : failure.getCause());
                    if (failure.getCause() instanceof MurmurException named && named.isTransient()) {
                        threads.retry(this::make);
                    }
                    return null;
                });
    }

    /** Warns of a call that the cluster has refused, and makes the cache again if the cluster has none of its name. */
    private void refused(MurmurException e) {
        warn("the cluster refuses a call of the cache '{}': {}", e);
        if (e instanceof MurmurException.BadRequest && isMaking.compareAndSet(false, true)) {
            client.describeCache(CacheNames.of(name))
                    .thenCompose(found -> found.isPresent() ? CompletableFuture.<Void>completedFuture(null) : make())
                    .whenComplete((ignored, failure) -> isMaking.set(false));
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

    /** Calls that found something, be it in this process. */
    long hits() {
        return hits.sum();
    }

    long misses() {
        return misses.sum();
    }

    long puts() {
        LoadingStatistics statistics = cache.statistics();
        return statistics.puts() + statistics.loads() + atomicPuts.sum();
    }

    @Override
    protected @Nullable Object lookup(Object key) {
        if (failedEvictions.has(key)) {
            return null;
        }
        try {
            Object found = (near == null ? cache.getIfPresent(key) : near.get(key)).orElse(null);
            (found == null ? misses : hits).increment();
            return found;
        } catch (MurmurException e) {
            doWithout(e);
            misses.increment();
            return null;
        }
    }

    private void doWithout(MurmurException e) {
        if (!e.isTransient()) {
            refused(e);
        }
        if (!doesWithout) {
            throw e;
        }
        LOG.debug("the application does without its cache", e);
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T> @Nullable T get(Object key, Callable<T> valueLoader) {
        if (failedEvictions.has(key)) {
            return called(key, valueLoader);
        }
        boolean[] isCalled = {false};
        CacheLoader<Object, Object> loader = missing -> {
            isCalled[0] = true;
            return Optional.of(toStoreValue(valueLoader.call()));
        };
        try {
            Object found = (near == null ? cache.get(key, loader) : near.get(key, loader)).orElse(null);
            (isCalled[0] ? misses : hits).increment();
            return (T) fromStoreValue(found);
        } catch (MurmurException e) {
            if (isCalled[0]) {
                throw e;
            }
            // The cluster has yet to make the cache, or does not let this application in.
            doWithout(e);
            return called(key, valueLoader);
        } catch (CompletionException e) {
            throw new ValueRetrievalException(key, valueLoader, e.getCause() == null ? e : e.getCause());
        } catch (RuntimeException e) {
            throw new ValueRetrievalException(key, valueLoader, e);
        }
    }

    private static <T> T called(Object key, Callable<T> valueLoader) {
        try {
            return valueLoader.call();
        } catch (Exception e) {
            throw new ValueRetrievalException(key, valueLoader, e);
        }
    }

    @Override
    public CompletableFuture<?> retrieve(Object key) {
        Object held = nearHit(key);
        return held != null
                ? CompletableFuture.completedFuture(toValueWrapper(held))
                : CompletableFuture.supplyAsync(() -> get(key), threads.calls());
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> valueLoader) {
        Object held = nearHit(key);
        if (held != null) {
            return CompletableFuture.completedFuture((T) fromStoreValue(held));
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return get(key, () -> valueLoader.get().join());
                    } catch (ValueRetrievalException e) {
                        throw e.getCause() instanceof CompletionException ofMethod
                                ? ofMethod
                                : new CompletionException(e.getCause());
                    }
                },
                threads.calls());
    }

    /** Returns what the near cache holds, and counts the hit; null when the cluster has to be asked. Never waits. */
    private @Nullable Object nearHit(Object key) {
        Object held = near == null || failedEvictions.has(key)
                ? null
                : near.getIfHeld(key).orElse(null);
        if (held != null) {
            hits.increment();
        }
        return held;
    }

    /** Stores the value unless the key has one, as one atomic operation. Without the cluster it stores nothing, and returns null. */
    @Override
    public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
        if (failedEvictions.has(key)) {
            return null;
        }
        try {
            // The read fails at once during an outage, and removes a value that cannot be read any more.
            Optional<Object> found = cache.getIfPresent(key);
            if (found.isEmpty()) {
                found = atomic.putIfAbsent(key, toStoreValue(value), options.ofValues())
                        .found();
            }
            if (found.isEmpty()) {
                atomicPuts.increment();
            }
            return toValueWrapper(found.orElse(null));
        } catch (MurmurException e) {
            doWithout(e);
            return null;
        } finally {
            if (near != null) {
                near.invalidate(key);
            }
        }
    }

    @Override
    public void put(Object key, @Nullable Object value) {
        Object stored = toStoreValue(value);
        change(key, () -> {
            if (near == null) {
                cache.put(key, stored);
            } else {
                near.put(key, stored);
            }
        });
    }

    @Override
    public void evict(Object key) {
        change(key, () -> delete(key));
    }

    private void delete(Object key) {
        if (near == null) {
            cache.delete(key);
        } else {
            near.delete(key);
        }
    }

    /** When it fails, the cluster may go on to hold what was there before. */
    private void change(Object key, Runnable change) {
        try {
            change.run();
        } catch (MurmurException e) {
            doWithout(e);
            failedEvictions.add(key);
        }
    }

    @Override
    public void clear() {
        try {
            deleteAll();
        } catch (MurmurException e) {
            doWithout(e);
            failedEvictions.addAll();
        }
    }

    private void deleteAll() {
        if (near == null) {
            cache.clear();
        } else {
            near.clear();
        }
    }

    /** Tries once more the evictions that have failed. */
    void close() {
        failedEvictions.close();
    }
}
