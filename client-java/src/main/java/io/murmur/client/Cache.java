package io.murmur.client;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A named cache in a Murmur cluster. Each operation blocks until it completes or times out, and runs the codecs on the
 * calling thread; {@link #async} has the same operations with futures. Thread-safe.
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
 * <p>The other <i>serial level</i>, {@link ConsistencyLevel#LOCAL_SERIAL}, limits these guarantees to one region.
 *
 * <p><b>TTLs.</b> Unless the options set a TTL, a {@code put} uses the cache's default TTL. An atomic operation
 * keeps the expiry time of the value that it replaces, and uses the default TTL only if the key has no value.
 * The exception is a cache with {@link CacheOptions.Eviction#WRITTEN}.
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
     * Returns a handle to this cache whose operations and views have another default timeout than the client's.
     *
     * @param timeout from 1 ms to 30 minutes
     * @throws IllegalArgumentException if the timeout is out of range
     */
    Cache<K, V> withTimeout(Duration timeout);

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
     * @param ttl the TTL, from 1 ms to 36,525 days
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
     * @param options may set a consistency level, a TTL, tags, a sloppy quorum, tracing and a timeout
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
     * replicas; only those of one region if the write level needs no other. On success, all earlier writes are gone;
     * later writes are unaffected. The clear is atomic unless a node fails or the ring changes meanwhile. After a
     * failure, some entries may have been deleted. A cache that has {@linkplain WriteBehind write-behind} rejects a
     * clear.
     *
     * @param options may set a consistency level and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    WriteResult clear(RequestOptions options);

    /**
     * Invalidates all entries of this cache that have a tag. Uses the default options.
     *
     * @throws IllegalArgumentException if the tag is invalid
     * @throws MurmurException if the request fails
     * @see #invalidateTag(String, RequestOptions)
     */
    default WriteResult invalidateTag(String tag) {
        return invalidateTag(tag, RequestOptions.defaults());
    }

    /**
     * Invalidates all entries of this cache that have a {@linkplain RequestOptions#tags tag}, in a time that does not
     * depend on their number. Needs a majority of the tag's replicas; only those of one region if the write level needs
     * no other. No quorum read and no atomic operation on those replicas that starts afterwards finds such an entry.
     * Writes that start afterwards are unaffected. After a failure, either all of the entries or none are invalidated.
     *
     * @param tag 1 to 255 bytes in UTF-8; it need not be in use
     * @param options may set a consistency level, tracing and a timeout
     * @throws IllegalArgumentException if the tag is invalid or any other option is set
     * @throws MurmurException if the request fails
     */
    WriteResult invalidateTag(String tag, RequestOptions options);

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
     * @param ttl the TTL, from 1 ms to 36,525 days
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
     * @param options may set a serial level, a TTL, tags, tracing and a timeout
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
     * Keeps the expiry time unless the options set a TTL.
     *
     * @param options may set a serial level, a TTL, tags, tracing and a timeout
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
     * Keeps the expiry time unless the options set a TTL.
     *
     * @param options may set a serial level, a TTL, tags, tracing and a timeout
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
     * @param options may set a serial level, tracing and a timeout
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
     * Keeps the expiry time unless the options set a TTL.
     *
     * @param options may set a serial level, a TTL, tags, tracing and a timeout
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
     * @param options may set a serial level, tracing and a timeout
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
     * @param options may set a serial level, a TTL, tags, tracing and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    long increment(K key, long delta, RequestOptions options);

    /**
     * Atomically adds {@code delta} to a counter, unless the sum would be outside the bounds.
     * Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #incrementWithin(Object, long, long, long, RequestOptions)
     */
    default OptionalLong incrementWithin(K key, long delta, long min, long max) {
        return incrementWithin(key, delta, min, max, RequestOptions.defaults());
    }

    /**
     * Atomically adds {@code delta} to a {@linkplain #increment(Object, long, RequestOptions) counter}, and returns the
     * new value. Returns empty, and changes nothing, if the sum would be below {@code min} or above {@code max}. For
     * example, {@code incrementWithin("stock", -1, 0, Long.MAX_VALUE)} takes a unit unless none is left.
     *
     * @param options may set a serial level, a TTL, tags, tracing and a timeout
     * @throws IllegalArgumentException if {@code min} is above {@code max}, or any other option is set
     * @throws MurmurException if the request fails
     */
    OptionalLong incrementWithin(K key, long delta, long min, long max, RequestOptions options);

    /**
     * Runs a Lua script atomically, and exactly once. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #eval(String, List, List, RequestOptions)
     */
    default ScriptResult eval(String script, List<? extends K> keys, List<?> arguments) {
        return eval(script, keys, arguments, RequestOptions.defaults());
    }

    /**
     * Runs a Lua script on a node, as Redis' {@code EVAL} does. It can call the Redis commands on any keys of this
     * cache. It is strictly serializable, and takes effect exactly once, even if the client retries it. If it raises or
     * returns an error, that run changes nothing, and the operation fails with an {@link InvalidRequestException}. If
     * the {@linkplain MurmurException#effect effect} of a failure is unknown, the script takes effect at most once.
     *
     * <p>The script, its keys and its arguments may total 8 MiB, and its result 1 MiB.
     *
     * @param keys the script's {@code KEYS}; using other keys takes more round trips
     * @param arguments the script's {@code ARGV}: strings, numbers and byte arrays
     * @param options may set a serial level and a timeout
     * @throws IllegalArgumentException if an argument has another type, or any other option is set
     * @throws MurmurException if the request fails
     */
    ScriptResult eval(String script, List<? extends K> keys, List<?> arguments, RequestOptions options);

    /**
     * Runs a Lua script that only reads. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #evalReadOnly(String, List, List, RequestOptions)
     */
    default ScriptResult evalReadOnly(String script, List<? extends K> keys, List<?> arguments) {
        return evalReadOnly(script, keys, arguments, RequestOptions.defaults());
    }

    /**
     * Runs a script like {@link #eval(String, List, List, RequestOptions) eval}, but rejects commands that write or
     * publish. It needs only the read permission, and does not store its result, which may have 8 MiB.
     *
     * @param options may set a serial level and a timeout
     * @throws IllegalArgumentException if an argument has another type, or any other option is set
     * @throws MurmurException if the request fails
     */
    ScriptResult evalReadOnly(String script, List<? extends K> keys, List<?> arguments, RequestOptions options);

    /**
     * Returns whether the key has a value, and how long that value has left to live. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #ttl(Object, RequestOptions)
     */
    default TtlResult ttl(K key) {
        return ttl(key, RequestOptions.defaults());
    }

    /**
     * Returns whether the key has a value, and how long that value has left to live. Uses the cluster's clock, not the
     * local one. It costs as much as a {@code get}, but does not decode the value.
     *
     * @param options may set a consistency level, tracing and a timeout
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    TtlResult ttl(K key, RequestOptions options);

    /**
     * Atomically sets a value's TTL, counted from now. Returns false, and changes nothing, if the key has no value.
     *
     * @param ttl the TTL, from 1 ms to 36,525 days
     * @throws IllegalArgumentException if the TTL is out of range
     * @throws MurmurException if the request fails
     * @see #expire(Object, RequestOptions)
     */
    default boolean expire(K key, Duration ttl) {
        return expire(key, RequestOptions.defaults().ttl(ttl));
    }

    /**
     * Atomically sets a value's TTL, counted from now. Returns false, and changes nothing, if the key has no value.
     *
     * @param options must set {@code ttl}, {@code noExpiry} or {@code defaultTtl}, and may set a serial level, tracing
     *     and a timeout
     * @throws IllegalArgumentException if no TTL or any other option is set
     * @throws MurmurException if the request fails
     */
    boolean expire(K key, RequestOptions options);

    /**
     * Atomically removes a value's TTL, so that it never expires. Returns false if the key has no value.
     *
     * @throws MurmurException if the request fails
     * @see #expire(Object, RequestOptions)
     */
    default boolean persist(K key) {
        return expire(key, RequestOptions.defaults().noExpiry());
    }

    /**
     * Atomically returns the key's value, if any, and sets its TTL, counted from now.
     *
     * @param ttl the TTL, from 1 ms to 36,525 days
     * @throws IllegalArgumentException if the TTL is out of range
     * @throws MurmurException if the request fails
     * @see #getAndTouch(Object, RequestOptions)
     */
    default Optional<V> getAndTouch(K key, Duration ttl) {
        return getAndTouch(key, RequestOptions.defaults().ttl(ttl));
    }

    /**
     * Atomically returns the key's value, if any, and sets its TTL, counted from now. If a reply is lost, the TTL may
     * be set more than once before this method returns.
     *
     * @param options must set {@code ttl}, {@code noExpiry} or {@code defaultTtl}, and may set a serial level, tracing
     *     and a timeout
     * @throws IllegalArgumentException if no TTL or any other option is set
     * @throws MurmurException if the request fails
     */
    Optional<V> getAndTouch(K key, RequestOptions options);

    /**
     * Atomically replaces the key's value with the result of a function, and returns that result. Uses the default
     * options.
     *
     * @throws MurmurException if the request fails
     * @see #compute(Object, BiFunction, RequestOptions)
     */
    default Optional<V> compute(K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function) {
        return compute(key, function, RequestOptions.defaults());
    }

    /**
     * Atomically replaces the key's value with the result of a function, and returns that result. As with {@link
     * Map#compute}, the function receives null if the key has no value, and returns null to delete the key. An existing
     * value keeps its expiry time unless the options set a TTL.
     *
     * <p>The function runs on the calling thread. It runs again after a conflict with another writer, so it should have
     * no side effects, and it must not update the same key. At most one result is stored. If the function throws an
     * exception, nothing changes and the exception is rethrown.
     *
     * <p>If conflicts use up the timeout, the operation fails with a {@link RequestTimeoutException}. The old and the
     * new encoded value together must not exceed {@link #MAX_COMPARE_AND_SET_BYTES}.
     *
     * @param options may set a serial level, a TTL, tags, tracing and a timeout, which covers all attempts
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    Optional<V> compute(
            K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function, RequestOptions options);

    /**
     * Atomically stores {@code value} if the key has none, or else combines both values. Returns the new value. Uses
     * the default options.
     *
     * @throws MurmurException if the request fails
     * @see #merge(Object, Object, BiFunction, RequestOptions)
     */
    default Optional<V> merge(K key, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function) {
        return merge(key, value, function, RequestOptions.defaults());
    }

    /**
     * Atomically stores {@code value} if the key has none, or else combines both values. Returns the new value. As with
     * {@link Map#merge}, the function receives the current and the given value, and returns null to delete the key. The
     * rules of {@link #compute(Object, BiFunction, RequestOptions)} apply.
     *
     * @param options may set a serial level, a TTL, tags, tracing and a timeout, which covers all attempts
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    Optional<V> merge(
            K key, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function, RequestOptions options);

    /**
     * Deletes several keys. Uses the default options.
     *
     * @throws BatchException if any key fails
     * @see #deleteAll(Collection, RequestOptions)
     */
    default BatchResult<K, WriteResult> deleteAll(Collection<? extends K> keys) {
        return deleteAll(keys, RequestOptions.defaults());
    }

    /**
     * Deletes several keys. Each key succeeds or fails independently. Deleting a key that has no value succeeds.
     *
     * @param options may set a consistency level, a sloppy quorum and a timeout
     * @throws BatchException if any key fails
     * @throws IllegalArgumentException if any other option is set
     */
    BatchResult<K, WriteResult> deleteAll(Collection<? extends K> keys, RequestOptions options);

    /**
     * Deletes all keys that start with a non-empty prefix, and returns their number. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #deleteByPrefix(Object, RequestOptions)
     */
    default long deleteByPrefix(K prefix) {
        return deleteByPrefix(prefix, RequestOptions.defaults());
    }

    /**
     * Deletes all keys that start with a non-empty prefix, and returns their number. That number includes the cached
     * misses and load leases of a {@link LoadingCache}. Needs the read and write permissions.
     *
     * <p>The nodes scan all keys of the cache, so the time grows with its size. The operation is not atomic: keys that
     * are written while it runs may remain. After a failure, some keys may have been deleted; repeat the operation to
     * delete the rest.
     *
     * @param options may set a consistency level, for both the scan and the deletes, and a timeout, which applies to
     *     each request of about 1,000 keys
     * @throws IllegalArgumentException if the prefix is empty, the key codec does not {@linkplain Codec#encodePrefix
     *     support prefixes}, or any other option is set
     * @throws MurmurException if the request fails
     */
    long deleteByPrefix(K prefix, RequestOptions options);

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
     * Stores several entries. Uses the default options.
     *
     * @throws BatchException if any key fails
     * @see #putAll(Map, RequestOptions)
     */
    default BatchResult<K, WriteResult> putAll(Map<? extends K, ? extends V> entries) {
        return putAll(entries, RequestOptions.defaults());
    }

    /**
     * Stores several entries. Each entry succeeds or fails independently.
     *
     * @param options may set a consistency level, a TTL, tags, a sloppy quorum and a timeout
     * @throws BatchException if any key fails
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

    /**
     * Returns the keys that start with a prefix. Uses the default options.
     *
     * @see #keys(Object, RequestOptions)
     */
    default Iterable<K> keys(K prefix) {
        return keys(prefix, RequestOptions.defaults());
    }

    /**
     * Returns the keys that start with a prefix, like {@link #keys(RequestOptions)}. The nodes scan the whole cache.
     *
     * @param options may set a consistency level and a timeout, which applies to each fetch
     * @throws IllegalArgumentException if the key codec does not {@linkplain Codec#encodePrefix support prefixes}, or
     *     any other option is set
     */
    Iterable<K> keys(K prefix, RequestOptions options);

    /**
     * Returns all entries. Uses the default options.
     *
     * @see #entries(RequestOptions)
     */
    default Iterable<Map.Entry<K, V>> entries() {
        return entries(RequestOptions.defaults());
    }

    /**
     * Returns the entries of the {@linkplain #keys(RequestOptions) keys}, except for collections. They are not a
     * snapshot. If {@code next} throws an {@link UndecodableValueException}, the iteration can continue.
     *
     * @param options may set a consistency level and a timeout, which applies to each fetch
     * @throws IllegalArgumentException if any other option is set
     */
    Iterable<Map.Entry<K, V>> entries(RequestOptions options);

    /**
     * Returns the entries whose keys start with a prefix. Uses the default options.
     *
     * @see #entries(Object, RequestOptions)
     */
    default Iterable<Map.Entry<K, V>> entries(K prefix) {
        return entries(prefix, RequestOptions.defaults());
    }

    /**
     * Returns the entries whose keys start with a prefix, like {@link #entries(RequestOptions)}.
     *
     * @param options may set a consistency level and a timeout, which applies to each fetch
     * @throws IllegalArgumentException if the key codec does not {@linkplain Codec#encodePrefix support prefixes}, or
     *     any other option is set
     */
    Iterable<Map.Entry<K, V>> entries(K prefix, RequestOptions options);

    /**
     * Counts the keys. Uses the default options.
     *
     * @throws MurmurException if the request fails
     * @see #size(RequestOptions)
     */
    default long size() {
        return size(RequestOptions.defaults());
    }

    /**
     * Counts the {@linkplain #keys(RequestOptions) keys} exactly, as Redis' {@code DBSIZE} does. A key that is written
     * or deleted meanwhile may or may not count. The first call scans the cache, and later ones only its changes. Needs
     * the read permission on the whole cache.
     *
     * @param options may set a consistency level and a timeout, which applies to each sixteenth of the cache
     * @throws IllegalArgumentException if any other option is set
     * @throws MurmurException if the request fails
     */
    long size(RequestOptions options);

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
     * @param maxStaleness from 1 ms to 36,525 days; a read sees every write that completed at least this long ago
     * @throws IllegalArgumentException if an argument is out of range
     */
    NearCache<K, V> near(long maxBytes, Duration maxStaleness);

    /**
     * Returns a view of the Redis hash at a key, without contacting the cluster. Fields use the
     * {@linkplain Codec#canonical canonical} form of their codec. No view uses this cache's value codec.
     *
     * @throws InvalidRequestException if the key cannot be encoded
     */
    <F, T> MapView<F, T> mapView(K key, Codec<F> fieldCodec, Codec<T> valueCodec);

    /** Returns a view of the Redis set at a key, like {@link #mapView}. */
    <E> SetView<E> setView(K key, Codec<E> memberCodec);

    /** Returns a view of the Redis sorted set at a key, like {@link #mapView}. */
    <E> SortedSetView<E> sortedSetView(K key, Codec<E> memberCodec);

    /** Returns a view of the Redis list at a key, like {@link #mapView}. */
    <E> ListView<E> listView(K key, Codec<E> elementCodec);

    /**
     * Returns a view of the Redis stream at a key as a work queue, like {@link #mapView}.
     *
     * @throws IllegalArgumentException if the dead-letter queue is this queue, or belongs to another cache
     */
    <E> QueueView<E> queueView(K key, Codec<E> bodyCodec, QueueOptions options);

    /** Returns a queue view with the given {@linkplain QueueOptions#visibilityTimeout visibility timeout}. */
    default <E> QueueView<E> queueView(K key, Codec<E> bodyCodec, Duration visibilityTimeout) {
        return queueView(key, bodyCodec, QueueOptions.defaults().visibilityTimeout(visibilityTimeout));
    }

    /** Returns a queue view with the {@linkplain QueueOptions#defaults default options}. */
    default <E> QueueView<E> queueView(K key, Codec<E> bodyCodec) {
        return queueView(key, bodyCodec, QueueOptions.defaults());
    }

    /** Returns a feed of future changes to this cache. The feed starts at most one second after it is first polled. */
    ChangeFeed<K, V> changes();

    /**
     * Returns a change feed that joins a consumer group, whose members divide the keys among themselves. A new group
     * starts with a snapshot of all entries. An existing group resumes from its last committed position.
     *
     * @param group the group's name: 1 to 64 characters from {@code a-z A-Z 0-9 . _ - :}. A user who is limited to some
     *     keys must be allowed to write a key with this name, and receives only the changes of readable keys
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
     * @throws MurmurException if the cache's settings allow it to evict or expire unwritten values, or if the cluster
     *     does not respond
     */
    WriteBehind<K, V> writeBehind(CacheWriter<K, V> writer, WriteBehindOptions options);
}
