package io.murmur.client;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * A synchronous view of a {@link Cache}. Each operation blocks until it completes, and throws a {@link MurmurException}
 * if it fails.
 *
 * <p>Thread-safe. Operations throw {@link IllegalStateException} on the client's event loop, so do not call them from a
 * callback on a future returned by {@link Cache}.
 */
public final class BlockingCache<K, V> {

    private final Cache<K, V> cache;

    BlockingCache(Cache<K, V> cache) {
        this.cache = cache;
    }

    public Optional<V> get(K key) {
        return await(() -> cache.get(key));
    }

    public Optional<V> get(K key, CallOptions options) {
        return await(() -> cache.get(key, options));
    }

    public Read<V> read(K key) {
        return await(() -> cache.read(key));
    }

    /** Returns the key's value together with its version and expiry time. */
    public Read<V> read(K key, CallOptions options) {
        return await(() -> cache.read(key, options));
    }

    public Receipt put(K key, V value) {
        return await(() -> cache.put(key, value));
    }

    /** Stores a value. Returns once the write is durable on as many replicas as the consistency level requires. */
    public Receipt put(K key, V value, CallOptions options) {
        return await(() -> cache.put(key, value, options));
    }

    public Receipt delete(K key) {
        return await(() -> cache.delete(key));
    }

    public Receipt delete(K key, CallOptions options) {
        return await(() -> cache.delete(key, options));
    }

    public Receipt clear() {
        return await(cache::clear);
    }

    /** Deletes all entries. See {@link Cache#clear(CallOptions)}. */
    public Receipt clear(CallOptions options) {
        return await(() -> cache.clear(options));
    }

    public Change<V> putIfAbsent(K key, V value) {
        return await(() -> cache.putIfAbsent(key, value));
    }

    /**
     * Atomically stores a value if the key has none. See {@link Cache#putIfAbsent(Object, Object, CallOptions)} for the
     * guarantees of all atomic operations.
     */
    public Change<V> putIfAbsent(K key, V value, CallOptions options) {
        return await(() -> cache.putIfAbsent(key, value, options));
    }

    public Change<V> replace(K key, V value) {
        return await(() -> cache.replace(key, value));
    }

    /** Atomically stores a value if the key already has one. See {@link Cache#replace(Object, Object, CallOptions)}. */
    public Change<V> replace(K key, V value, CallOptions options) {
        return await(() -> cache.replace(key, value, options));
    }

    public Change<V> compareAndSet(K key, V expected, V value) {
        return await(() -> cache.compareAndSet(key, expected, value));
    }

    /**
     * Atomically stores a value if the key has the expected value. See
     * {@link Cache#compareAndSet(Object, Object, Object, CallOptions)}.
     */
    public Change<V> compareAndSet(K key, V expected, V value, CallOptions options) {
        return await(() -> cache.compareAndSet(key, expected, value, options));
    }

    public Change<V> remove(K key, V expected) {
        return await(() -> cache.remove(key, expected));
    }

    /** Atomically deletes a key if it has the expected value. See {@link Cache#remove(Object, Object, CallOptions)}. */
    public Change<V> remove(K key, V expected, CallOptions options) {
        return await(() -> cache.remove(key, expected, options));
    }

    public Optional<V> getAndPut(K key, V value) {
        return await(() -> cache.getAndPut(key, value));
    }

    /**
     * Atomically stores a value and returns the previous one. See {@link Cache#getAndPut(Object, Object, CallOptions)}.
     */
    public Optional<V> getAndPut(K key, V value, CallOptions options) {
        return await(() -> cache.getAndPut(key, value, options));
    }

    public Optional<V> getAndRemove(K key) {
        return await(() -> cache.getAndRemove(key));
    }

    /** Atomically deletes a key and returns its previous value. See {@link Cache#getAndRemove(Object, CallOptions)}. */
    public Optional<V> getAndRemove(K key, CallOptions options) {
        return await(() -> cache.getAndRemove(key, options));
    }

    public long increment(K key, long delta) {
        return await(() -> cache.increment(key, delta));
    }

    /**
     * Atomically adds to a counter and returns the new value. See {@link Cache#increment(Object, long, CallOptions)}.
     */
    public long increment(K key, long delta, CallOptions options) {
        return await(() -> cache.increment(key, delta, options));
    }

    public Batch<K, V> getAll(Collection<? extends K> keys) {
        return await(() -> cache.getAll(keys));
    }

    /** Reads several keys, and reports failures per key. See {@link Cache#getAll}. */
    public Batch<K, V> getAll(Collection<? extends K> keys, CallOptions options) {
        return await(() -> cache.getAll(keys, options));
    }

    public Batch<K, Receipt> putAll(Map<? extends K, ? extends V> entries) {
        return await(() -> cache.putAll(entries));
    }

    /** Stores several entries, and reports failures per key. See {@link Cache#putAll}. */
    public Batch<K, Receipt> putAll(Map<? extends K, ? extends V> entries, CallOptions options) {
        return await(() -> cache.putAll(entries, options));
    }

    public Iterable<K> keys() {
        return keys(CallOptions.DEFAULT);
    }

    /**
     * Returns all keys that have a value, in no particular order. The iterator fetches them lazily, 1,000 at a time. A
     * key that is written or deleted during the iteration may or may not be returned; every other key is returned
     * exactly once.
     */
    public Iterable<K> keys(CallOptions options) {
        return () -> new KeyIterator<>(
                cache.codec()::decodedKey, (slot, after) -> await(() -> cache.keys(slot, after, options)));
    }

    private <T> T await(Supplier<CompletableFuture<T>> call) {
        cache.checkBlockingAllowed();
        try {
            return call.get().join();
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof MurmurException failure)) {
                throw e;
            }
            // The exception was created on the event loop, so add the caller's stack trace.
            failure.addSuppressed(new RuntimeException("called from here"));
            throw failure;
        }
    }
}
