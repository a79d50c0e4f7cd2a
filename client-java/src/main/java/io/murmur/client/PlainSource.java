package io.murmur.client;

import io.murmur.kernel.data.Marker;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Cache as it is, behind a {@link NearCache}. */
final class PlainSource<K, V> implements NearSource<K, V> {

    private final BlockingCache<K, byte[]> entries;
    private final Codec<V> values;

    PlainSource(Cache<K, byte[]> entries, Codec<V> values) {
        this.entries = entries.blocking();
        this.values = values;
    }

    @Override
    public Found<V> find(K key) {
        return found(entries.get(key));
    }

    private Found<V> found(Optional<byte[]> entry) {
        return entry.filter(held -> !Marker.is(held))
                .map(held -> new Found<>(Optional.of(values.decode(held)), held.length))
                .orElseGet(Found::nothing);
    }

    @Override
    public Map<K, Found<V>> findAll(Collection<K> keys) {
        Batch<K, byte[]> read = entries.getAll(keys);
        Map<K, Found<V>> found = new HashMap<>();
        for (K key : keys) {
            if (!read.failed().containsKey(key)) {
                found.put(key, found(Optional.ofNullable(read.done().get(key))));
            }
        }
        return found;
    }

    @Override
    public int store(K key, V value) {
        byte[] entry = values.encode(value);
        entries.put(key, entry);
        return entry.length;
    }

    @Override
    public void delete(K key) {
        entries.delete(key);
    }

    @Override
    public void clear() {
        entries.clear();
    }
}
