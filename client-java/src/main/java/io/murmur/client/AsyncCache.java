package io.murmur.client;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The asynchronous view of a {@link Cache}, with the same guarantees. Its methods never block. Thread-safe.
 *
 * <p>Futures complete on the client's event loop, so their callbacks must not block. Cancelling a future does not
 * cancel its request.
 *
 * <p>A failed request completes its future with a {@link MurmurException}. Programming errors are thrown immediately:
 * {@link NullPointerException} for a null argument, and {@link IllegalArgumentException} for an argument that is out of
 * range or an option that does not apply.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public interface AsyncCache<K, V> {

    /** Returns the cache's name. */
    String name();

    /** Returns the blocking view of this cache. */
    Cache<K, V> synchronous();

    /**
     * Returns the key's value, or empty if it was never written, was deleted, has expired or was evicted. Uses the
     * default options.
     */
    default CompletableFuture<Optional<V>> get(K key) {
        return get(key, RequestOptions.defaults());
    }

    /**
     * Returns the key's value, or empty if it was never written, was deleted, has expired or was evicted.
     *
     * @param level the consistency level, instead of the cache's default
     */
    default CompletableFuture<Optional<V>> get(K key, ConsistencyLevel level) {
        return get(key, RequestOptions.defaults().consistency(level));
    }

    /**
     * Returns the key's value, or empty if it was never written, was deleted, has expired or was evicted.
     *
     * @see Cache#get(Object, RequestOptions)
     */
    CompletableFuture<Optional<V>> get(K key, RequestOptions options);

    /** Returns the key's value together with its version and expiry time. Uses the default options. */
    default CompletableFuture<ReadResult<V>> read(K key) {
        return read(key, RequestOptions.defaults());
    }

    /**
     * Returns the key's value together with its version and expiry time.
     *
     * @see Cache#read(Object, RequestOptions)
     */
    CompletableFuture<ReadResult<V>> read(K key, RequestOptions options);

    /** Stores a value, replacing any previous value and its TTL. Uses the default options. */
    default CompletableFuture<WriteResult> put(K key, V value) {
        return put(key, value, RequestOptions.defaults());
    }

    /**
     * Stores a value, replacing any previous value and its TTL.
     *
     * @param ttl the TTL, from 1 ms to 36,525 days
     * @throws IllegalArgumentException if the TTL is out of range
     */
    default CompletableFuture<WriteResult> put(K key, V value, Duration ttl) {
        return put(key, value, RequestOptions.defaults().ttl(ttl));
    }

    /**
     * Stores a value, replacing any previous value and its TTL.
     *
     * @param level the consistency level, instead of the cache's default
     */
    default CompletableFuture<WriteResult> put(K key, V value, ConsistencyLevel level) {
        return put(key, value, RequestOptions.defaults().consistency(level));
    }

    /**
     * Stores a value, replacing any previous value and its TTL.
     *
     * @see Cache#put(Object, Object, RequestOptions)
     */
    CompletableFuture<WriteResult> put(K key, V value, RequestOptions options);

    /** Deletes a key. Uses the default options. */
    default CompletableFuture<WriteResult> delete(K key) {
        return delete(key, RequestOptions.defaults());
    }

    /**
     * Deletes a key.
     *
     * @param level the consistency level, instead of the cache's default
     */
    default CompletableFuture<WriteResult> delete(K key, ConsistencyLevel level) {
        return delete(key, RequestOptions.defaults().consistency(level));
    }

    /**
     * Deletes a key.
     *
     * @see Cache#delete(Object, RequestOptions)
     */
    CompletableFuture<WriteResult> delete(K key, RequestOptions options);

    /** Deletes all entries, in a time that does not depend on their number. Uses the default options. */
    default CompletableFuture<WriteResult> clear() {
        return clear(RequestOptions.defaults());
    }

    /**
     * Deletes all entries, in a time that does not depend on their number.
     *
     * @see Cache#clear(RequestOptions)
     */
    CompletableFuture<WriteResult> clear(RequestOptions options);

    /** Invalidates all entries of this cache that have a tag. Uses the default options. */
    default CompletableFuture<WriteResult> invalidateTag(String tag) {
        return invalidateTag(tag, RequestOptions.defaults());
    }

    /**
     * Invalidates all entries of this cache that have a tag, in a time that does not depend on their number.
     *
     * @see Cache#invalidateTag(String, RequestOptions)
     */
    CompletableFuture<WriteResult> invalidateTag(String tag, RequestOptions options);

    /** Atomically stores a value if the key has none. Uses the default options. */
    default CompletableFuture<ConditionalResult<V>> putIfAbsent(K key, V value) {
        return putIfAbsent(key, value, RequestOptions.defaults());
    }

    /**
     * Atomically stores a value if the key has none.
     *
     * @param ttl the TTL, from 1 ms to 36,525 days
     * @throws IllegalArgumentException if the TTL is out of range
     */
    default CompletableFuture<ConditionalResult<V>> putIfAbsent(K key, V value, Duration ttl) {
        return putIfAbsent(key, value, RequestOptions.defaults().ttl(ttl));
    }

    /**
     * Atomically stores a value if the key has none.
     *
     * @see Cache#putIfAbsent(Object, Object, RequestOptions)
     */
    CompletableFuture<ConditionalResult<V>> putIfAbsent(K key, V value, RequestOptions options);

    /** Atomically stores a value if the key already has one. Uses the default options. */
    default CompletableFuture<ConditionalResult<V>> replace(K key, V value) {
        return replace(key, value, RequestOptions.defaults());
    }

    /**
     * Atomically stores a value if the key already has one.
     *
     * @see Cache#replace(Object, Object, RequestOptions)
     */
    CompletableFuture<ConditionalResult<V>> replace(K key, V value, RequestOptions options);

    /** Atomically stores a value if the key has the expected value. Uses the default options. */
    default CompletableFuture<ConditionalResult<V>> compareAndSet(K key, V expected, V value) {
        return compareAndSet(key, expected, value, RequestOptions.defaults());
    }

    /**
     * Atomically stores a value if the key has the expected value.
     *
     * @see Cache#compareAndSet(Object, Object, Object, RequestOptions)
     */
    CompletableFuture<ConditionalResult<V>> compareAndSet(K key, V expected, V value, RequestOptions options);

    /** Atomically deletes a key if it has the expected value. Uses the default options. */
    default CompletableFuture<ConditionalResult<V>> compareAndDelete(K key, V expected) {
        return compareAndDelete(key, expected, RequestOptions.defaults());
    }

    /**
     * Atomically deletes a key if it has the expected value.
     *
     * @see Cache#compareAndDelete(Object, Object, RequestOptions)
     */
    CompletableFuture<ConditionalResult<V>> compareAndDelete(K key, V expected, RequestOptions options);

    /** Atomically stores a value and returns the previous one, if any. Uses the default options. */
    default CompletableFuture<Optional<V>> getAndPut(K key, V value) {
        return getAndPut(key, value, RequestOptions.defaults());
    }

    /**
     * Atomically stores a value and returns the previous one, if any.
     *
     * @see Cache#getAndPut(Object, Object, RequestOptions)
     */
    CompletableFuture<Optional<V>> getAndPut(K key, V value, RequestOptions options);

    /** Atomically deletes a key and returns its previous value, if any. Uses the default options. */
    default CompletableFuture<Optional<V>> getAndDelete(K key) {
        return getAndDelete(key, RequestOptions.defaults());
    }

    /**
     * Atomically deletes a key and returns its previous value, if any.
     *
     * @see Cache#getAndDelete(Object, RequestOptions)
     */
    CompletableFuture<Optional<V>> getAndDelete(K key, RequestOptions options);

    /**
     * Atomically adds {@code delta}, which may be negative, to a counter and returns the new value. Uses the default
     * options.
     */
    default CompletableFuture<Long> increment(K key, long delta) {
        return increment(key, delta, RequestOptions.defaults());
    }

    /**
     * Atomically adds {@code delta}, which may be negative, to a counter and returns the new value.
     *
     * @see Cache#increment(Object, long, RequestOptions)
     */
    CompletableFuture<Long> increment(K key, long delta, RequestOptions options);

    /** Atomically adds to a counter, unless the sum would be outside the bounds. Uses the default options. */
    default CompletableFuture<OptionalLong> incrementWithin(K key, long delta, long min, long max) {
        return incrementWithin(key, delta, min, max, RequestOptions.defaults());
    }

    /**
     * Atomically adds to a counter, unless the sum would be outside the bounds.
     *
     * @see Cache#incrementWithin(Object, long, long, long, RequestOptions)
     */
    CompletableFuture<OptionalLong> incrementWithin(K key, long delta, long min, long max, RequestOptions options);

    /** Runs a Lua script atomically, and exactly once. Uses the default options. */
    default CompletableFuture<ScriptResult> eval(String script, List<? extends K> keys, List<?> arguments) {
        return eval(script, keys, arguments, RequestOptions.defaults());
    }

    /**
     * Runs a Lua script atomically, and exactly once.
     *
     * @see Cache#eval(String, List, List, RequestOptions)
     */
    CompletableFuture<ScriptResult> eval(
            String script, List<? extends K> keys, List<?> arguments, RequestOptions options);

    /** Runs a Lua script that only reads. Uses the default options. */
    default CompletableFuture<ScriptResult> evalReadOnly(String script, List<? extends K> keys, List<?> arguments) {
        return evalReadOnly(script, keys, arguments, RequestOptions.defaults());
    }

    /**
     * Runs a Lua script that only reads.
     *
     * @see Cache#evalReadOnly(String, List, List, RequestOptions)
     */
    CompletableFuture<ScriptResult> evalReadOnly(
            String script, List<? extends K> keys, List<?> arguments, RequestOptions options);

    /** Counts the keys. Uses the default options. */
    default CompletableFuture<Long> size() {
        return size(RequestOptions.defaults());
    }

    /**
     * Counts the keys.
     *
     * @see Cache#size(RequestOptions)
     */
    CompletableFuture<Long> size(RequestOptions options);

    /** Returns whether the key has a value, and how long that value has left to live. Uses the default options. */
    default CompletableFuture<TtlResult> ttl(K key) {
        return ttl(key, RequestOptions.defaults());
    }

    /**
     * Returns whether the key has a value, and how long that value has left to live.
     *
     * @see Cache#ttl(Object, RequestOptions)
     */
    CompletableFuture<TtlResult> ttl(K key, RequestOptions options);

    /**
     * Atomically sets a value's TTL, counted from now. Returns false, and changes nothing, if the key has no value.
     *
     * @param ttl the TTL, from 1 ms to 36,525 days
     * @throws IllegalArgumentException if the TTL is out of range
     */
    default CompletableFuture<Boolean> expire(K key, Duration ttl) {
        return expire(key, RequestOptions.defaults().ttl(ttl));
    }

    /**
     * Atomically sets a value's TTL, counted from now. Returns false, and changes nothing, if the key has no value.
     *
     * @see Cache#expire(Object, RequestOptions)
     */
    CompletableFuture<Boolean> expire(K key, RequestOptions options);

    /** Atomically removes a value's TTL, so that it never expires. Returns false if the key has no value. */
    default CompletableFuture<Boolean> persist(K key) {
        return expire(key, RequestOptions.defaults().noExpiry());
    }

    /**
     * Atomically returns the key's value, if any, and sets its TTL, counted from now.
     *
     * @param ttl the TTL, from 1 ms to 36,525 days
     * @throws IllegalArgumentException if the TTL is out of range
     */
    default CompletableFuture<Optional<V>> getAndTouch(K key, Duration ttl) {
        return getAndTouch(key, RequestOptions.defaults().ttl(ttl));
    }

    /**
     * Atomically returns the key's value, if any, and sets its TTL, counted from now.
     *
     * @see Cache#getAndTouch(Object, RequestOptions)
     */
    CompletableFuture<Optional<V>> getAndTouch(K key, RequestOptions options);

    /**
     * Atomically replaces the key's value with the result of a function, and returns that result. The function may run
     * several times, usually on the client's event loop, and must not block. If it throws an exception, the future
     * fails with it. Uses the default options.
     */
    default CompletableFuture<Optional<V>> compute(
            K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function) {
        return compute(key, function, RequestOptions.defaults());
    }

    /**
     * Atomically replaces the key's value with the result of a function, and returns that result. The function may run
     * several times, usually on the client's event loop, and must not block. If it throws an exception, the future
     * fails with it.
     *
     * @see Cache#compute(Object, BiFunction, RequestOptions)
     */
    CompletableFuture<Optional<V>> compute(
            K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function, RequestOptions options);

    /**
     * Atomically stores {@code value} if the key has none, or else combines both values. Returns the new value. The
     * function may run several times, usually on the client's event loop, and must not block. If it throws an
     * exception, the future fails with it. Uses the default options.
     */
    default CompletableFuture<Optional<V>> merge(
            K key, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function) {
        return merge(key, value, function, RequestOptions.defaults());
    }

    /**
     * Atomically stores {@code value} if the key has none, or else combines both values. Returns the new value. The
     * function may run several times, usually on the client's event loop, and must not block. If it throws an
     * exception, the future fails with it.
     *
     * @see Cache#merge(Object, Object, BiFunction, RequestOptions)
     */
    CompletableFuture<Optional<V>> merge(
            K key, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function, RequestOptions options);

    /** Deletes several keys, and fails with a {@link BatchException} if any key does. Uses the default options. */
    default CompletableFuture<BatchResult<K, WriteResult>> deleteAll(Collection<? extends K> keys) {
        return deleteAll(keys, RequestOptions.defaults());
    }

    /**
     * Deletes several keys, and fails with a {@link BatchException} if any key does.
     *
     * @see Cache#deleteAll(Collection, RequestOptions)
     */
    CompletableFuture<BatchResult<K, WriteResult>> deleteAll(Collection<? extends K> keys, RequestOptions options);

    /** Deletes all keys that start with a non-empty prefix, and returns their number. Uses the default options. */
    default CompletableFuture<Long> deleteByPrefix(K prefix) {
        return deleteByPrefix(prefix, RequestOptions.defaults());
    }

    /**
     * Deletes all keys that start with a non-empty prefix, and returns their number.
     *
     * @see Cache#deleteByPrefix(Object, RequestOptions)
     */
    CompletableFuture<Long> deleteByPrefix(K prefix, RequestOptions options);

    /** Reads several keys, and reports failures per key in {@link BatchResult#failed}. Uses the default options. */
    default CompletableFuture<BatchResult<K, V>> getAll(Collection<? extends K> keys) {
        return getAll(keys, RequestOptions.defaults());
    }

    /**
     * Reads several keys, and reports failures per key in {@link BatchResult#failed}.
     *
     * @see Cache#getAll(Collection, RequestOptions)
     */
    CompletableFuture<BatchResult<K, V>> getAll(Collection<? extends K> keys, RequestOptions options);

    /** Stores several entries, and fails with a {@link BatchException} if any key does. Uses the default options. */
    default CompletableFuture<BatchResult<K, WriteResult>> putAll(Map<? extends K, ? extends V> entries) {
        return putAll(entries, RequestOptions.defaults());
    }

    /**
     * Stores several entries, and fails with a {@link BatchException} if any key does.
     *
     * @see Cache#putAll(Map, RequestOptions)
     */
    CompletableFuture<BatchResult<K, WriteResult>> putAll(
            Map<? extends K, ? extends V> entries, RequestOptions options);

    /** Calls {@link #loading(AsyncCacheLoader, LoadingOptions)} with {@link LoadingOptions#defaults()}. */
    default AsyncLoadingCache<K, V> loading(AsyncCacheLoader<? super K, V> loader) {
        return loading(loader, LoadingOptions.defaults());
    }

    /**
     * Returns a loading view that has no default loader. Only {@link AsyncLoadingCache#get(Object, AsyncCacheLoader)}
     * loads values.
     */
    AsyncLoadingCache<K, V> loading(LoadingOptions options);

    /**
     * Returns a read-through view of this cache, which loads each missing value once across all clients. Create one
     * instance and share it.
     */
    AsyncLoadingCache<K, V> loading(AsyncCacheLoader<? super K, V> loader, LoadingOptions options);
}
