package io.murmur.spring;

import io.murmur.client.CacheLoader;
import io.murmur.client.CacheNames;
import io.murmur.client.Codec;
import io.murmur.client.LoadingCache;
import io.murmur.client.LoadingOptions;
import io.murmur.client.LoadingStatistics;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.NearCache;
import io.murmur.spring.MurmurProperties.CacheProperties;
import io.murmur.spring.MurmurProperties.OnFailure;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cache.support.AbstractValueAdaptingCache;

/** A cache behind {@code @Cacheable}. With {@code sync = true} one caller in the whole cluster calls the method for each miss. Safe from any thread. */
final class SpringCache extends AbstractValueAdaptingCache {

    private static final Logger LOG = LoggerFactory.getLogger(SpringCache.class);

    private final String name;
    private final LoadingCache<Object, Object> cache;
    private final @Nullable NearCache<Object, Object> near;
    private final FailedEvictions failedEvictions;
    private final boolean doesWithout;
    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();

    SpringCache(String name, MurmurClient client, MurmurProperties properties, FailedEvictions failedEvictions) {
        super(true);
        CacheProperties own = properties.of(name);
        this.name = name;
        this.failedEvictions = failedEvictions;
        this.doesWithout = properties.getOnFailure() == OnFailure.MISS;
        this.cache = client.cache(CacheNames.of(name), SpringKeys.CODEC, Codec.<Object>serialized(classes()))
                .loading(options(own));
        this.near = own.getNearBytes() > 0 ? cache.near(own.getNearBytes(), own.getNearStaleness()) : null;
    }

    private static ClassLoader classes() {
        ClassLoader ofThread = Thread.currentThread().getContextClassLoader();
        return ofThread == null ? SpringCache.class.getClassLoader() : ofThread;
    }

    private LoadingOptions options(CacheProperties own) {
        LoadingOptions options = LoadingOptions.DEFAULT;
        Duration timeToLive = own.getTimeToLive();
        if (timeToLive != null) {
            options = options.withTimeToLive(timeToLive)
                    .withStaleWhileRevalidate(own.getStaleWhileRevalidate())
                    .withJitter(own.getJitter());
        } else if (own.getJitter() != 0 || !own.getStaleWhileRevalidate().isZero()) {
            throw new IllegalArgumentException("jitter and stale-while-revalidate of the cache '" + name
                    + "' need spring.murmur.caches." + name + ".time-to-live");
        }
        return doesWithout ? options : options.withoutLoadsWhenAway();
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
        return statistics.puts() + statistics.loads();
    }

    @Override
    protected @Nullable Object lookup(Object key) {
        if (failedEvictions.has(name, key)) {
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
        if (!doesWithout) {
            throw e;
        }
        if (e instanceof MurmurException.Forbidden || e instanceof MurmurException.NotAuthenticated) {
            LOG.warn("the application does without the cache '{}': {}", name, e.getMessage());
        } else {
            LOG.debug("the application does without its cache", e);
        }
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T> @Nullable T get(Object key, Callable<T> valueLoader) {
        if (failedEvictions.has(name, key)) {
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
        return CompletableFuture.supplyAsync(() -> get(key));
    }

    @Override
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> valueLoader) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                return get(key, () -> valueLoader.get().join());
            } catch (ValueRetrievalException e) {
                throw new CompletionException(e.getCause());
            }
        });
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
            if (failedEvictions.isFull()) {
                failedEvictions.addAll(name, this::deleteAll);
            } else {
                failedEvictions.add(name, key, () -> delete(key));
            }
        }
    }

    @Override
    public void clear() {
        try {
            deleteAll();
        } catch (MurmurException e) {
            doWithout(e);
            failedEvictions.addAll(name, this::deleteAll);
        }
    }

    private void deleteAll() {
        if (near == null) {
            cache.clear();
        } else {
            near.clear();
        }
    }
}
