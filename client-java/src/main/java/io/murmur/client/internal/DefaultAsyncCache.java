package io.murmur.client.internal;

import io.murmur.client.AsyncCache;
import io.murmur.client.AsyncCacheLoader;
import io.murmur.client.AsyncLoadingCache;
import io.murmur.client.BatchResult;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConditionalResult;
import io.murmur.client.LoadingOptions;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestOptions;
import io.murmur.client.ScriptResult;
import io.murmur.client.TtlResult;
import io.murmur.client.WriteResult;
import io.murmur.client.internal.cache.AtomicOperations;
import io.murmur.client.internal.cache.BatchOperations;
import io.murmur.client.internal.cache.CacheCodec;
import io.murmur.client.internal.cache.CacheRequests;
import io.murmur.client.internal.cache.ClientScope;
import io.murmur.client.internal.cache.ComputeOperations;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.cache.KeyOperations;
import io.murmur.client.internal.cache.PrefixDeletion;
import io.murmur.client.internal.cache.ScriptCall;
import io.murmur.client.internal.codec.RawCodec;
import io.murmur.client.internal.loading.DefaultAsyncLoadingCache;
import io.murmur.client.internal.options.CacheOperation;
import io.murmur.client.internal.options.DefaultLoadingOptions;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Implements {@link AsyncCache}: validates the arguments of each operation, and delegates it. */
final class DefaultAsyncCache<K, V> implements InternalCache<K, V> {
    private final ClientScope scope;
    private final CacheRequests requests;
    private final Codec<K> keyCodec;
    private final Codec<V> valueCodec;
    private final CacheCodec<K, V> codec;
    private final KeyOperations<K, V> plain;
    private final AtomicOperations<K, V> atomics;
    private final BatchOperations<K, V> batches;
    private final ComputeOperations<K, V> computations;

    DefaultAsyncCache(ClientScope scope, CacheRequests requests, Codec<K> keyCodec, Codec<V> valueCodec) {
        this.scope = scope;
        this.requests = requests;
        this.keyCodec = keyCodec;
        this.valueCodec = valueCodec;
        this.codec = new CacheCodec<>(requests.cacheName(), keyCodec, valueCodec, requests.router()::leadMillis);
        this.plain = new KeyOperations<>(requests, codec);
        this.atomics = new AtomicOperations<>(requests, codec);
        this.batches = new BatchOperations<>(requests, codec);
        this.computations = new ComputeOperations<>(requests, codec, atomics, scope.computeQueue());
    }

    /** Returns this cache with other requests. */
    DefaultAsyncCache<K, V> with(CacheRequests other) {
        return new DefaultAsyncCache<>(scope, other, keyCodec, valueCodec);
    }

    @Override
    public String name() {
        return requests.cacheName();
    }

    @Override
    public Cache<K, V> synchronous() {
        return new DefaultCache<>(this);
    }

    @Override
    public CompletableFuture<Optional<V>> get(K key, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        return plain.get(key, CacheOperation.GET.check(options));
    }

    @Override
    public CompletableFuture<ReadResult<V>> read(K key, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        return plain.read(key, CacheOperation.READ.check(options));
    }

    @Override
    public CompletableFuture<WriteResult> put(K key, V value, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
        return plain.put(key, value, checkWrite(CacheOperation.PUT, options));
    }

    @Override
    public CompletableFuture<WriteResult> delete(K key, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        return plain.delete(key, checkWrite(CacheOperation.DELETE, options));
    }

    @Override
    public CompletableFuture<WriteResult> invalidateTag(String tag, RequestOptions options) {
        return plain.invalidateTag(
                DefaultRequestOptions.checkTag(tag), checkWrite(CacheOperation.INVALIDATE_TAG, options));
    }

    @Override
    public CompletableFuture<WriteResult> clear(RequestOptions options) {
        return plain.clear(checkWrite(CacheOperation.CLEAR, options));
    }

    @Override
    public CompletableFuture<ConditionalResult<V>> putIfAbsent(K key, V value, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
        return atomics.putIfAbsent(key, value, checkConditionalWrite(CacheOperation.PUT_IF_ABSENT, options));
    }

    @Override
    public CompletableFuture<ConditionalResult<V>> replace(K key, V value, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
        return atomics.replace(key, value, checkWrite(CacheOperation.REPLACE, options));
    }

    @Override
    public CompletableFuture<ConditionalResult<V>> compareAndSet(K key, V expected, V value, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(expected, "expected");
        Objects.requireNonNull(value, "value");
        return atomics.compareAndSet(
                key, expected, value, checkConditionalWrite(CacheOperation.COMPARE_AND_SET, options));
    }

    @Override
    public CompletableFuture<ConditionalResult<V>> compareAndDelete(K key, V expected, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(expected, "expected");
        return atomics.compareAndDelete(
                key, expected, checkConditionalWrite(CacheOperation.COMPARE_AND_DELETE, options));
    }

    @Override
    public CompletableFuture<Optional<V>> getAndPut(K key, V value, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
        return atomics.getAndPut(key, value, checkWrite(CacheOperation.GET_AND_PUT, options));
    }

    @Override
    public CompletableFuture<Optional<V>> getAndDelete(K key, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        return atomics.getAndDelete(key, checkWrite(CacheOperation.GET_AND_DELETE, options));
    }

    @Override
    public CompletableFuture<Long> increment(K key, long delta, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        return atomics.increment(key, delta, checkWrite(CacheOperation.INCREMENT, options));
    }

    @Override
    public CompletableFuture<OptionalLong> incrementWithin(
            K key, long delta, long min, long max, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        if (min > max) {
            throw new IllegalArgumentException("the minimum " + min + " is above the maximum " + max);
        }
        return atomics.incrementWithin(key, delta, min, max, checkWrite(CacheOperation.INCREMENT_WITHIN, options));
    }

    @Override
    public CompletableFuture<ScriptResult> eval(
            String script, List<? extends K> keys, List<?> arguments, RequestOptions options) {
        return new ScriptCall<>(requests, codec, script, keys, arguments)
                .run(scope.scriptSessions(), checkWrite(CacheOperation.EVAL, options));
    }

    @Override
    public CompletableFuture<ScriptResult> evalReadOnly(
            String script, List<? extends K> keys, List<?> arguments, RequestOptions options) {
        return new ScriptCall<>(requests, codec, script, keys, arguments)
                .runReadOnly(CacheOperation.EVAL_READ_ONLY.check(options));
    }

    @Override
    public CompletableFuture<TtlResult> ttl(K key, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        return plain.ttl(key, CacheOperation.TTL.check(options));
    }

    @Override
    public CompletableFuture<Boolean> expire(K key, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        return atomics.expire(key, checkWrite(CacheOperation.EXPIRE, options));
    }

    @Override
    public CompletableFuture<Optional<V>> getAndTouch(K key, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        return atomics.getAndTouch(key, checkWrite(CacheOperation.GET_AND_TOUCH, options));
    }

    @Override
    public CompletableFuture<Optional<V>> compute(
            K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function, RequestOptions options) {
        return compute(key, function, options, Runnable::run);
    }

    CompletableFuture<Optional<V>> compute(
            K key,
            BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function,
            RequestOptions options,
            Executor executor) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(function, "function");
        return computations.compute(
                "compute",
                key,
                current -> Optional.ofNullable(function.apply(key, current.orElse(null))),
                checkWrite(CacheOperation.COMPUTE, options),
                executor);
    }

    @Override
    public CompletableFuture<Optional<V>> merge(
            K key, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function, RequestOptions options) {
        return merge(key, value, function, options, Runnable::run);
    }

    CompletableFuture<Optional<V>> merge(
            K key,
            V value,
            BiFunction<? super V, ? super V, ? extends @Nullable V> function,
            RequestOptions options,
            Executor executor) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
        Objects.requireNonNull(function, "function");
        return computations.compute(
                "merge",
                key,
                current -> Optional.ofNullable(current.isEmpty() ? value : function.apply(current.get(), value)),
                checkWrite(CacheOperation.MERGE, options),
                executor);
    }

    @Override
    public CompletableFuture<BatchResult<K, WriteResult>> deleteAll(
            Collection<? extends K> keys, RequestOptions options) {
        Objects.requireNonNull(keys, "keys").forEach(key -> Objects.requireNonNull(key, "key"));
        return batches.deleteAll(keys, checkWrite(CacheOperation.DELETE_ALL, options));
    }

    @Override
    public CompletableFuture<Long> deleteByPrefix(K prefix, RequestOptions options) {
        return new PrefixDeletion(requests, codec.prefix(prefix), checkWrite(CacheOperation.DELETE_BY_PREFIX, options))
                .start();
    }

    @Override
    public CompletableFuture<BatchResult<K, V>> getAll(Collection<? extends K> keys, RequestOptions options) {
        Objects.requireNonNull(keys, "keys").forEach(key -> Objects.requireNonNull(key, "key"));
        return batches.getAll(keys, CacheOperation.GET_ALL.check(options));
    }

    @Override
    public CompletableFuture<BatchResult<K, WriteResult>> putAll(
            Map<? extends K, ? extends V> entries, RequestOptions options) {
        Objects.requireNonNull(entries, "entries").forEach((key, value) -> {
            Objects.requireNonNull(key, "key");
            Objects.requireNonNull(value, "value");
        });
        return batches.putAll(entries, checkWrite(CacheOperation.PUT_ALL, options));
    }

    @Override
    public CompletableFuture<Long> size(RequestOptions options) {
        return plain.size(CacheOperation.SIZE.check(options));
    }

    CompletableFuture<ClientReply.Keys> keys(
            int slot, @Nullable Key after, byte @Nullable [] prefix, DefaultRequestOptions options) {
        return plain.keys(slot, after, prefix, options);
    }

    @Override
    public AsyncLoadingCache<K, V> loading(LoadingOptions options) {
        return new DefaultAsyncLoadingCache<>(this, null, DefaultLoadingOptions.of(options));
    }

    @Override
    public AsyncLoadingCache<K, V> loading(AsyncCacheLoader<? super K, V> loader, LoadingOptions options) {
        Objects.requireNonNull(loader, "loader");
        return new DefaultAsyncLoadingCache<>(this, loader, DefaultLoadingOptions.of(options));
    }

    private DefaultRequestOptions checkWrite(CacheOperation operation, RequestOptions options) {
        requests.checkWriteAllowed();
        return operation.check(options);
    }

    /** Exempts the raw views, through which the read of a loading cache stores its lease and the loaded value. */
    private DefaultRequestOptions checkConditionalWrite(CacheOperation operation, RequestOptions options) {
        return valueCodec instanceof RawCodec ? operation.check(options) : checkWrite(operation, options);
    }

    ClientScope scope() {
        return scope;
    }

    @Override
    public CacheRequests requests() {
        return requests;
    }

    @Override
    public CacheCodec<K, V> codec() {
        return codec;
    }

    @Override
    public Codec<K> keyCodec() {
        return keyCodec;
    }

    @Override
    public Codec<V> valueCodec() {
        return valueCodec;
    }

    @Override
    public <W> InternalCache<Key, W> stored(Codec<W> values) {
        return new DefaultAsyncCache<>(scope, requests, Codec.of(Key::bytes, bytes -> new Key(name(), bytes)), values);
    }

    @Override
    public <Q> InternalCache<Q, TypedValue> entries(Codec<Q> keys) {
        return new DefaultAsyncCache<>(scope, requests, keys, RawCodec.ENTRIES);
    }

    @Override
    public CompletableFuture<BatchResult<K, ReadResult<V>>> readAll(
            Collection<? extends K> keys, RequestOptions options) {
        return batches.readAll(keys, CacheOperation.GET_ALL.check(options), true);
    }

    @Override
    public CompletableFuture<BatchResult<K, ReadResult<V>>> peekAll(
            Collection<? extends K> keys, RequestOptions options) {
        return batches.readAll(keys, CacheOperation.GET_ALL.check(options), false);
    }
}
