package io.murmur.spring;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/**
 * Distinguishes the put of {@code @Cacheable}, which may fail silently, from that of {@code @CachePut}, which may not.
 * Spring gets a handle for each annotation of each invocation, so only the former follows a miss on the same handle.
 * Thread-safe.
 */
final class CacheHandle implements Cache {

    private final SpringCache cache;
    private volatile @Nullable Object missedKey;

    CacheHandle(SpringCache cache) {
        this.cache = cache;
    }

    @Override
    public String getName() {
        return cache.getName();
    }

    @Override
    public Object getNativeCache() {
        return cache.getNativeCache();
    }

    @Override
    public @Nullable ValueWrapper get(Object key) {
        return noteMiss(key, cache.get(key));
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
        ValueWrapper found = get(key);
        Object value = found == null ? null : found.get();
        if (value != null && type != null && !type.isInstance(value)) {
            throw new IllegalStateException(
                    "the cached value is a " + value.getClass().getName() + ", not a " + type.getName());
        }
        return (T) value;
    }

    @Override
    public <T> @Nullable T get(Object key, Callable<T> valueLoader) {
        return cache.get(key, valueLoader);
    }

    @Override
    public CompletableFuture<?> retrieve(Object key) {
        return cache.retrieve(key).thenApply(found -> noteMiss(key, found));
    }

    @Override
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> valueLoader) {
        return cache.retrieve(key, valueLoader);
    }

    private <T> @Nullable T noteMiss(Object key, @Nullable T found) {
        if (found == null) {
            missedKey = key;
        }
        return found;
    }

    @Override
    public void put(Object key, @Nullable Object value) {
        if (key.equals(missedKey)) {
            missedKey = null;
            cache.putAfterMiss(key, value);
        } else {
            cache.put(key, value);
        }
    }

    @Override
    public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
        return cache.putIfAbsent(key, value);
    }

    @Override
    public void evict(Object key) {
        cache.evict(key);
    }

    @Override
    public void clear() {
        cache.clear();
    }
}
