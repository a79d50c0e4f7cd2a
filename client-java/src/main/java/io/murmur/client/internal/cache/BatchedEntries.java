package io.murmur.client.internal.cache;

import io.murmur.client.BatchResult;
import io.murmur.client.MurmurException;
import io.murmur.client.ReadResult;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.function.Function;

/** Iterates over the entries of listed keys, and reads their values in batches. Not thread-safe. */
public final class BatchedEntries<K, V> implements Iterator<Map.Entry<K, V>> {

    private static final int VALUES_PER_BATCH = 250;

    private final CacheCodec<K, V> codec;
    private final Iterator<Key> keys;
    private final Function<List<Key>, BatchResult<Key, ReadResult<TypedValue>>> reader;

    /** The listed keys whose values have yet to be read. They stay here if a request fails. */
    private final List<Key> unread = new ArrayList<>();

    private Iterator<Map.Entry<Key, TypedValue>> batch = Collections.emptyIterator();

    public BatchedEntries(
            CacheCodec<K, V> codec,
            Iterator<Key> keys,
            Function<List<Key>, BatchResult<Key, ReadResult<TypedValue>>> reader) {
        this.codec = codec;
        this.keys = keys;
        this.reader = reader;
    }

    @Override
    public boolean hasNext() {
        while (!batch.hasNext() && (!unread.isEmpty() || keys.hasNext())) {
            readBatch();
        }
        return batch.hasNext();
    }

    private void readBatch() {
        while (unread.size() < VALUES_PER_BATCH && keys.hasNext()) {
            unread.add(keys.next());
        }
        BatchResult<Key, ReadResult<TypedValue>> read = reader.apply(List.copyOf(unread));
        if (!read.failed().isEmpty()) {
            Map.Entry<Key, MurmurException> failure =
                    read.failed().entrySet().iterator().next();
            // A key that can never be read fails only once, so that the caller can continue.
            if (!failure.getValue().isTransient()) {
                unread.remove(failure.getKey());
            }
            throw failure.getValue();
        }
        unread.clear();
        batch = read.succeeded().entrySet().stream()
                .flatMap(entry -> entry.getValue().value().map(value -> Map.entry(entry.getKey(), value)).stream())
                .filter(entry -> !entry.getValue().isPlaceholder() && !codec.needsView(entry.getValue()))
                .iterator();
    }

    @Override
    public Map.Entry<K, V> next() {
        if (!hasNext()) {
            throw new NoSuchElementException("no more entries");
        }
        Map.Entry<Key, TypedValue> stored = batch.next();
        K key = codec.decodedKey(stored.getKey());
        return Map.entry(key, codec.decoded(key, stored.getValue()));
    }
}
