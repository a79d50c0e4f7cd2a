package io.murmur.client.internal.cache;

import io.murmur.client.AsyncCache;
import io.murmur.client.BatchResult;
import io.murmur.client.Codec;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestOptions;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/** The extended cache interface that loading caches, near caches and feeds are built on. Thread-safe. */
public interface InternalCache<K, V> extends AsyncCache<K, V> {
    CacheRequests requests();

    CacheCodec<K, V> codec();

    Codec<K> keyCodec();

    Codec<V> valueCodec();

    /** Returns a view with raw keys, as the nodes store them. */
    <W> InternalCache<Key, W> stored(Codec<W> values);

    /**
     * Returns a view with undecoded values, which exposes load leases and other placeholders instead of treating
     * them as absent.
     */
    <Q> InternalCache<Q, TypedValue> entries(Codec<Q> keys);

    /** Reads several keys like {@link #getAll}, and includes their versions and expiry times. */
    CompletableFuture<BatchResult<K, ReadResult<V>>> readAll(Collection<? extends K> keys, RequestOptions options);

    /** Reads several keys like {@link #readAll}, without counting as an access for eviction. */
    CompletableFuture<BatchResult<K, ReadResult<V>>> peekAll(Collection<? extends K> keys, RequestOptions options);

    default Clock clock() {
        return requests().clock();
    }

    /** Returns whether the client has been closed. */
    default boolean isClosed() {
        return requests().router().isClosed();
    }

    /** Throws {@link IllegalStateException} on the client's event loop, where blocking would deadlock. */
    default void checkBlockingAllowed() {
        requests().router().checkBlockingAllowed();
    }
}
