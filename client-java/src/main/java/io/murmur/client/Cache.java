package io.murmur.client;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;

/**
 * A named cache in a Murmur cluster. Each operation blocks until it completes or times out; {@link #async} has the same
 * operations with futures. Thread-safe.
 *
 * <p><b>Errors.</b> A null argument throws {@link NullPointerException}. A failed request throws a
 * {@link MurmurException}, whose {@linkplain MurmurException#effect effect} says whether a write may have been applied.
 * A key or value that is too large, or that its codec rejects, causes an {@link InvalidRequestException}. Operations
 * throw {@link IllegalStateException} on the client's event loop, so do not use them in a callback of an
 * {@link AsyncCache} future. An interrupt does not cancel an operation.
 *
 * <p><b>Atomic operations</b> on a key are linearizable across all clients and nodes, as are reads at
 * {@link ConsistencyLevel#SERIAL}. They need a majority of the key's replicas, and take effect at most once, even if
 * the client retries them. An expected value matches if it has the stored bytes, or if it equals the stored value and
 * both have the same {@linkplain Codec#canonical canonical} bytes. The second case takes a second request, with its own
 * timeout.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public interface Cache<K, V> {

    /** Maximum combined size, in bytes, of the expected and the new value in {@code compareAndSet}. */
    int MAX_COMPARE_AND_SET_BYTES = 15 << 20;

    /** Returns the cache's name. */
    String name();

    /** Returns the asynchronous view of this cache. */
    AsyncCache<K, V> async();

    /**
     * Returns the key's value, or empty if it was never written, was deleted, has expired or was evicted. Uses the
     * default options.
     *
     * @throws MurmurException if the request fails
     * @see #get(Object, RequestOptions)
     */
    default Optional<V> get(K key) {
        return get(key, RequestOptions.defaults());
    }

    /**
     * Returns the key's value, or empty if it was never written, was deleted, has expired or was evicted.
     *
     * @param level the consistency level, instead of the cache's default
     * @throws MurmurException if the request fails
     * @see #get(Object, RequestOptions)
     */
    default Optional<V> get(K key, ConsistencyLevel level) {
        return get(key, RequestOptions.defaults().consistency(level));
    }

    /**
     * Returns the key's value, or empty if it was never written, was deleted, has expired or was evicted.
     *
     * @param options may set a consistency level, tracing and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    Optional<V> get(K key, RequestOptions options);

    /**
     * Returns the key's value together with its version and expiry time. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #read(Object, RequestOptions)
     */
    default ReadResult<V> read(K key) {
        return read(key, RequestOptions.defaults());
    }

    /**
     * Returns the key's value together with its version and expiry time.
     *
     * @param options may set a consistency level, tracing and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    ReadResult<V> read(K key, RequestOptions options);

    /**
     * Stores a value, replacing any previous value and its TTL. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #put(Object, Object, RequestOptions)
     */
    default WriteResult put(K key, V value) {
        return put(key, value, RequestOptions.defaults());
    }

    /**
     * Stores a value, replacing any previous value and its TTL.
     *
     * @param ttl the time to live, at least 1 ms
     * @throws IllegalArgumentException if the TTL is out of range
     * @throws MurmurException if the request fails
     * @see #put(Object, Object, RequestOptions)
     */
    default WriteResult put(K key, V value, Duration ttl) {
        return put(key, value, RequestOptions.defaults().ttl(ttl));
    }

    /**
     * Stores a value, replacing any previous value and its TTL.
     *
     * @param level the consistency level, instead of the cache's default
     * @throws MurmurException if the request fails
     * @see #put(Object, Object, RequestOptions)
     */
    default WriteResult put(K key, V value, ConsistencyLevel level) {
        return put(key, value, RequestOptions.defaults().consistency(level));
    }

    /**
     * Stores a value, replacing any previous value and its TTL. Succeeds once the write is durable on as many replicas
     * as the consistency level requires.
     *
     * @param options may set a consistency level, a TTL, a sloppy quorum, tracing and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    WriteResult put(K key, V value, RequestOptions options);

    /**
     * Deletes a key. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #delete(Object, RequestOptions)
     */
    default WriteResult delete(K key) {
        return delete(key, RequestOptions.defaults());
    }

    /**
     * Deletes a key.
     *
     * @param level the consistency level, instead of the cache's default
     * @throws MurmurException if the request fails
     * @see #delete(Object, RequestOptions)
     */
    default WriteResult delete(K key, ConsistencyLevel level) {
        return delete(key, RequestOptions.defaults().consistency(level));
    }

    /**
     * Deletes a key. Succeeds even if the key has no value.
     *
     * @param options may set a consistency level, a sloppy quorum, tracing and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    WriteResult delete(K key, RequestOptions options);

    /**
     * Deletes all entries, in a time that does not depend on their number. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #clear(RequestOptions)
     */
    default WriteResult clear() {
        return clear(RequestOptions.defaults());
    }

    /**
     * Deletes all entries, in a time that does not depend on their number. Always uses a majority of each key's
     * replicas. On success, all earlier writes are gone; later writes are unaffected. After a failure, some entries may
     * have been deleted.
     *
     * @param options may set a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    WriteResult clear(RequestOptions options);

    /**
     * Atomically stores a value if the key has none. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #putIfAbsent(Object, Object, RequestOptions)
     */
    default ConditionalResult<V> putIfAbsent(K key, V value) {
        return putIfAbsent(key, value, RequestOptions.defaults());
    }

    /**
     * Atomically stores a value if the key has none.
     *
     * @param ttl the time to live, at least 1 ms
     * @throws IllegalArgumentException if the TTL is out of range
     * @throws MurmurException if the request fails
     * @see #putIfAbsent(Object, Object, RequestOptions)
     */
    default ConditionalResult<V> putIfAbsent(K key, V value, Duration ttl) {
        return putIfAbsent(key, value, RequestOptions.defaults().ttl(ttl));
    }

    /**
     * Atomically stores a value if the key has none. Otherwise the result has the
     * {@linkplain ConditionalResult#currentValue current value}.
     *
     * @param options may set level SERIAL, a TTL, tracing and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    ConditionalResult<V> putIfAbsent(K key, V value, RequestOptions options);

    /**
     * Atomically stores a value if the key already has one. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #replace(Object, Object, RequestOptions)
     */
    default ConditionalResult<V> replace(K key, V value) {
        return replace(key, value, RequestOptions.defaults());
    }

    /**
     * Atomically stores a value if the key already has one.
     *
     * @param options may set level SERIAL, a TTL, tracing and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    ConditionalResult<V> replace(K key, V value, RequestOptions options);

    /**
     * Atomically stores a value if the key has the expected value. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #compareAndSet(Object, Object, Object, RequestOptions)
     */
    default ConditionalResult<V> compareAndSet(K key, V expected, V value) {
        return compareAndSet(key, expected, value, RequestOptions.defaults());
    }

    /**
     * Atomically stores a value if the key has the expected value. Otherwise the result has the
     * {@linkplain ConditionalResult#currentValue current value}. The two encoded values together must not exceed
     * {@link #MAX_COMPARE_AND_SET_BYTES}.
     *
     * @param options may set level SERIAL, a TTL, tracing and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    ConditionalResult<V> compareAndSet(K key, V expected, V value, RequestOptions options);

    /**
     * Atomically deletes a key if it has the expected value. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #compareAndDelete(Object, Object, RequestOptions)
     */
    default ConditionalResult<V> compareAndDelete(K key, V expected) {
        return compareAndDelete(key, expected, RequestOptions.defaults());
    }

    /**
     * Atomically deletes a key if it has the expected value. Otherwise the result has the
     * {@linkplain ConditionalResult#currentValue current value}.
     *
     * @param options may set level SERIAL, tracing and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    ConditionalResult<V> compareAndDelete(K key, V expected, RequestOptions options);

    /**
     * Atomically stores a value and returns the previous one, if any. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #getAndPut(Object, Object, RequestOptions)
     */
    default Optional<V> getAndPut(K key, V value) {
        return getAndPut(key, value, RequestOptions.defaults());
    }

    /**
     * Atomically stores a value and returns the previous one, if any.
     *
     * @param options may set level SERIAL, a TTL, tracing and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    Optional<V> getAndPut(K key, V value, RequestOptions options);

    /**
     * Atomically deletes a key and returns its previous value, if any. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #getAndDelete(Object, RequestOptions)
     */
    default Optional<V> getAndDelete(K key) {
        return getAndDelete(key, RequestOptions.defaults());
    }

    /**
     * Atomically deletes a key and returns its previous value, if any.
     *
     * @param options may set level SERIAL, tracing and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    Optional<V> getAndDelete(K key, RequestOptions options);

    /**
     * Atomically adds {@code delta}, which may be negative, to a counter and returns the new value. Uses the default
     * options.
     *
     * @throws MurmurException if the request fails
     * @see #increment(Object, long, RequestOptions)
     */
    default long increment(K key, long delta) {
        return increment(key, delta, RequestOptions.defaults());
    }

    /**
     * Atomically adds {@code delta}, which may be negative, to a counter and returns the new value. An absent key
     * counts as 0. The TTL applies only to a new counter; an existing one keeps its expiry time.
     *
     * <p>Regardless of the cache's codec, the counter is stored as decimal text, compatible with Redis' {@code INCR}.
     * Read it with {@link Codec#decimal}. If the current value is not such a number, or the sum overflows a
     * {@code long}, the operation fails with {@link InvalidRequestException} and changes nothing.
     *
     * @param options may set level SERIAL, a TTL, tracing and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    long increment(K key, long delta, RequestOptions options);

    /**
     * Reads several keys, and reports failures per key in {@link BatchResult#failed}. Uses the default options.
     *
     * @see #getAll(Collection, RequestOptions)
     */
    default BatchResult<K, V> getAll(Collection<? extends K> keys) {
        return getAll(keys, RequestOptions.defaults());
    }

    /**
     * Reads several keys, and reports failures per key in {@link BatchResult#failed}. Each key is read independently,
     * so the result is not a snapshot. Values that do not fit into one reply (8 MiB) are fetched with further requests,
     * all within the same timeout.
     *
     * @param options may set a consistency level and a timeout
     * @throws IllegalArgumentException if any other option is set
     */
    BatchResult<K, V> getAll(Collection<? extends K> keys, RequestOptions options);

    /**
     * Stores several entries, and reports failures per key in {@link BatchResult#failed}. Uses the default options.
     *
     * @see #putAll(Map, RequestOptions)
     */
    default BatchResult<K, WriteResult> putAll(Map<? extends K, ? extends V> entries) {
        return putAll(entries, RequestOptions.defaults());
    }

    /**
     * Stores several entries, and reports failures per key in {@link BatchResult#failed}. Each entry succeeds or fails
     * independently.
     *
     * @param options may set a consistency level, a TTL, a sloppy quorum and a timeout
     * @throws IllegalArgumentException if any other option is set
     */
    BatchResult<K, WriteResult> putAll(Map<? extends K, ? extends V> entries, RequestOptions options);

    /**
     * Returns all keys that have a value. Uses the default options.
     *
     * @see #keys(RequestOptions)
     */
    default Iterable<K> keys() {
        return keys(RequestOptions.defaults());
    }

    /**
     * Returns all keys that have a value, in no particular order. A key that is written or deleted during the iteration
     * may or may not be returned; every other key is returned exactly once. An iterator fetches 1,000 keys at a time,
     * throws a {@link MurmurException} if that fails, and is not thread-safe.
     *
     * @param options may set a consistency level and a timeout, which applies to each fetch
     * @throws IllegalArgumentException if any other option is set
     */
    Iterable<K> keys(RequestOptions options);

    /** Calls {@link #loading(CacheLoader, LoadingOptions)} with {@link LoadingOptions#defaults()}. */
    default LoadingCache<K, V> loading(CacheLoader<? super K, V> loader) {
        return loading(loader, LoadingOptions.defaults());
    }

    /**
     * Returns a loading view that has no default loader. Only {@link LoadingCache#get(Object, CacheLoader)} loads
     * values.
     */
    LoadingCache<K, V> loading(LoadingOptions options);

    /**
     * Returns a read-through view of this cache, which loads each missing value once across all clients. Create one
     * instance and share it.
     */
    LoadingCache<K, V> loading(CacheLoader<? super K, V> loader, LoadingOptions options);

    /**
     * Returns a near cache, which also stores recently read values in this process. Create one instance and share it.
     *
     * @param maxBytes the approximate size limit of the local copies, at least 1
     * @param maxStaleness at least 1 ms; a read sees every write that completed at least this long ago
     * @throws IllegalArgumentException if an argument is out of range
     */
    NearCache<K, V> near(long maxBytes, Duration maxStaleness);

    /** Returns a feed of future changes to this cache. The feed starts at most one second after it is first polled. */
    ChangeFeed<K, V> changes();

    /**
     * Returns a change feed that joins a consumer group, whose members divide the keys among themselves. A new group
     * starts with a snapshot of all entries. An existing group resumes from its last committed position.
     *
     * @param group the group's name: 1 to 64 characters from {@code a-z A-Z 0-9 . _ -}
     * @throws IllegalArgumentException if the name is invalid
     */
    ChangeFeed<K, V> changes(String group);

    /**
     * Returns a feed of all changes after a position.
     *
     * @param position a result of {@link ChangeFeed#position}, or {@link ChangeFeed#START}
     * @throws IllegalArgumentException if the position is malformed
     */
    ChangeFeed<K, V> changesAfter(String position);

    /**
     * Starts writing this cache's values to a database in the background.
     *
     * @param maxDelay how long a change may wait for its batch to fill, from 1 ms to 30 minutes
     * @param batchSize the maximum number of entries in a batch, at least 1
     * @throws IllegalArgumentException if an argument is out of range
     * @see #writeBehind(CacheWriter, WriteBehindOptions)
     */
    default WriteBehind<K, V> writeBehind(CacheWriter<K, V> writer, Duration maxDelay, int batchSize) {
        return writeBehind(
                writer, WriteBehindOptions.defaults().maxDelay(maxDelay).batchSize(batchSize));
    }

    /**
     * Starts writing this cache's values to a database in the background.
     *
     * @throws MurmurException if the cache's settings allow it to evict unwritten values, or if the cluster does not
     *     respond
     */
    WriteBehind<K, V> writeBehind(CacheWriter<K, V> writer, WriteBehindOptions options);
}
