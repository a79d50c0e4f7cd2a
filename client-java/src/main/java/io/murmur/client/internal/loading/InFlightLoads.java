package io.murmur.client.internal.loading;

import io.murmur.client.internal.near.NearCacheSource.Found;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Coalesces the concurrent loads of a key in this process. A logical clock orders requests and results, so that no
 * caller accepts a result that may have been outdated when its request started. Thread-safe.
 */
final class InFlightLoads<K, V> {

    private final ConcurrentMap<EncodedKey<K>, Load<V>> loads = new ConcurrentHashMap<>();
    private final AtomicLong clock = new AtomicLong();

    /**
     * The result of a load.
     *
     * @param tick a {@link #tick} after which the loader returned the result or the cluster confirmed it
     */
    record LoadResult<V>(Found<V> found, long tick) {

        /** Returns an outcome that is too old for every waiting caller, so that they load the key themselves. */
        static <V> LoadResult<V> abandoned() {
            return new LoadResult<>(Found.nothing(), 0);
        }
    }

    /**
     * An in-flight load.
     *
     * @param thread the thread that runs a blocking load; null for an asynchronous one
     */
    record Load<V>(@Nullable Thread thread, CompletableFuture<LoadResult<V>> outcome) {}

    /** Returns a positive number that is greater than all earlier ones. */
    long tick() {
        return clock.incrementAndGet();
    }

    /**
     * Registers a load and returns null, or returns the load that is already in flight.
     *
     * @throws IllegalStateException if the two loads block the same thread
     */
    @Nullable
    Load<V> register(EncodedKey<K> key, Load<V> load) {
        Load<V> first = loads.putIfAbsent(key, load);
        if (first != null && first.thread() != null && first.thread().equals(load.thread())) {
            throw new IllegalStateException(
                    "the loader of '" + key.key() + "' requested its own key from the cache, which would deadlock");
        }
        return first;
    }

    void remove(EncodedKey<K> key, Load<V> load) {
        loads.remove(key, load);
    }

    /** Keeps later readers from waiting for a load that a write has made obsolete. */
    void remove(EncodedKey<K> key) {
        loads.remove(key);
    }

    void clear() {
        loads.clear();
    }
}
