package io.murmur.client.internal.loading;

import io.murmur.client.AsyncCacheLoader;
import io.murmur.client.AsyncLoadingCache;
import io.murmur.client.LoadingCache;
import io.murmur.client.LoadingStats;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.options.DefaultLoadingOptions;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Implements {@link AsyncLoadingCache}. */
public final class DefaultAsyncLoadingCache<K, V> implements AsyncLoadingCache<K, V> {

    private final ReadThrough<K, V> cache;
    private final @Nullable Loader<K, V> singleLoader;
    private final @Nullable Loader<K, V> bulkLoader;
    private final Executor executor;

    public DefaultAsyncLoadingCache(
            InternalCache<K, V> cache, @Nullable AsyncCacheLoader<? super K, V> loader, DefaultLoadingOptions options) {
        this(
                new ReadThrough<>(cache, options),
                loader == null ? null : Loader.asyncSingle(loader),
                loader == null ? null : Loader.asyncBulk(loader));
    }

    private DefaultAsyncLoadingCache(
            ReadThrough<K, V> cache, @Nullable Loader<K, V> singleLoader, @Nullable Loader<K, V> bulkLoader) {
        this.cache = cache;
        this.singleLoader = singleLoader;
        this.bulkLoader = bulkLoader;
        this.executor = cache.store().options().asyncExecutor();
    }

    @Override
    public CompletableFuture<Optional<V>> get(K key) {
        return find(key, singleLoader);
    }

    @Override
    public CompletableFuture<Optional<V>> get(K key, AsyncCacheLoader<? super K, V> loader) {
        return find(key, Loader.asyncSingle(Objects.requireNonNull(loader, "loader")));
    }

    @Override
    public CompletableFuture<Optional<V>> getIfPresent(K key) {
        return find(key, null);
    }

    private CompletableFuture<Optional<V>> find(K key, @Nullable Loader<K, V> loader) {
        return deliver(cache.getAll(Collections.singleton(key), loader, executor)
                .thenApply(values -> values.values().stream().findAny()));
    }

    @Override
    public CompletableFuture<Map<K, V>> getAll(Collection<? extends K> keys) {
        return deliver(cache.getAll(keys, bulkLoader, executor));
    }

    @Override
    public CompletableFuture<Void> put(K key, V value) {
        return deliver(cache.put(cache.encode(key), cache.store().encode(Objects.requireNonNull(value, "value")))
                .thenAccept(written -> {}));
    }

    @Override
    public CompletableFuture<Void> delete(K key) {
        return deliver(cache.delete(cache.encode(key)));
    }

    @Override
    public CompletableFuture<Void> clear() {
        return deliver(cache.clear());
    }

    @Override
    public AsyncLoadingCache<K, V> tagged(Function<? super K, ? extends Collection<String>> tags) {
        return new DefaultAsyncLoadingCache<>(cache.tagged(tags), singleLoader, bulkLoader);
    }

    @Override
    public CompletableFuture<Void> invalidateTag(String tag) {
        return deliver(cache.invalidateTag(tag));
    }

    @Override
    public LoadingStats stats() {
        return cache.stats();
    }

    @Override
    public LoadingCache<K, V> synchronous() {
        return new DefaultLoadingCache<>(cache, singleLoader, bulkLoader, null);
    }

    /** Returns a future that completes on the executor, and whose cancellation does not affect the operation. */
    private <T> CompletableFuture<T> deliver(CompletableFuture<T> operation) {
        CompletableFuture<T> result = new CompletableFuture<>();
        operation
                .handleAsync(
                        (value, failure) -> failure == null
                                ? result.complete(value)
                                : result.completeExceptionally(Futures.unwrap(failure)),
                        executor)
                .exceptionally(rejection -> result.completeExceptionally(Futures.unwrap(rejection)));
        return result;
    }
}
