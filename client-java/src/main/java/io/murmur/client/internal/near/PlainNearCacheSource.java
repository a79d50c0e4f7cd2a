package io.murmur.client.internal.near;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.NearCache;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestOptions;
import io.murmur.client.internal.cache.CacheCodec;
import io.murmur.client.internal.cache.CacheRequests;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.near.NearCacheSource.Found;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Adapts a {@link Cache} without a loader as the source of a {@link NearCache}. */
public final class PlainNearCacheSource<K, V> implements NearCacheSource<K, V> {

    private final InternalCache<K, TypedValue> cache;
    private final Cache<K, TypedValue> entries;
    private final Codec<V> values;
    private final CacheCodec<K, V> codec;

    public PlainNearCacheSource(InternalCache<K, V> source) {
        this.cache = source.entries(source.keyCodec());
        this.entries = cache.synchronous();
        this.values = source.valueCodec();
        this.codec = source.codec();
    }

    @Override
    public CacheRequests requests() {
        return cache.requests();
    }

    @Override
    public Key encode(K key) {
        return cache.codec().key(key);
    }

    @Override
    public Found<V> find(K key) {
        return updated(key, Found.nothing(), entries.read(key));
    }

    private Found<V> updated(K key, Found<V> previous, ReadResult<TypedValue> read) {
        Found<V> found = previous.revalidated(read, entry -> found(key, entry));
        return found == null ? Found.<V>nothing().readAs(read) : found;
    }

    private Found<V> found(K key, TypedValue entry) {
        return entry.isPlaceholder()
                ? Found.nothing()
                : new Found<>(Optional.of(codec.decoded(key, entry)), entry.length());
    }

    @Override
    public Map<K, Found<V>> revalidate(Map<K, Found<V>> before) {
        Map<K, ReadResult<TypedValue>> reads =
                cache.readAll(before.keySet(), RequestOptions.defaults()).join().succeeded();
        Map<K, Found<V>> now = new HashMap<>();
        before.forEach((key, previous) -> {
            ReadResult<TypedValue> read = reads.get(key);
            if (read != null) {
                now.put(key, updated(key, previous, read));
            }
        });
        return now;
    }

    @Override
    public Found<V> store(K key, V value) {
        TypedValue entry = TypedValue.string(values.encode(value));
        return new Found<>(Optional.of(value), entry.length())
                .writtenAs(entries.put(key, entry).version());
    }

    @Override
    public void delete(K key) {
        entries.delete(key);
    }

    @Override
    public void clear() {
        entries.clear();
    }

    @Override
    public void invalidateTag(String tag) {
        entries.invalidateTag(tag);
    }
}
