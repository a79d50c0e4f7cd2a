package io.murmur.quorum.call;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.SystemCache;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Caches;
import org.jspecify.annotations.Nullable;

/** Compresses the values that a coordinator writes, if their cache allows it (docs/design/storage.md#compression). */
public record ValueCompressor(Caches caches) {

    /** Returns a new value in the form in which replicas store it. */
    public TypedValue compress(Key key, TypedValue value) {
        return shouldCompress(key, value) ? value.compress() : value;
    }

    /** Compresses the value of a new cell. If the previous cell has the same value, reuses its stored form instead. */
    public Cell compress(Key key, @Nullable Cell previous, Cell next) {
        if (!(next instanceof Cell.Live live) || !shouldCompress(key, live.value())) {
            return next;
        }
        TypedValue value = live.value();
        return live.withValue(
                previous instanceof Cell.Live old && old.value().equals(value) ? old.value() : value.compress());
    }

    private boolean shouldCompress(Key key, TypedValue value) {
        if (!value.isCompressionCandidate()) {
            return false;
        }
        // Internal records change too often to be worth compressing. Collection pages never change, so they use the
        // setting of their parent cache.
        String name = SystemCache.isPage(key) ? SystemCache.parentOf(key.cache()) : key.cache();
        CacheSettings cache = caches.getForClient(name);
        return cache != null && cache.isCompressed();
    }
}
