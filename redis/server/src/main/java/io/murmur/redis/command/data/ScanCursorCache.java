package io.murmur.redis.command.data;

import io.murmur.model.Key;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Caches the key that each SCAN cursor issued by this node refers to. On a miss the cursor is still valid, but the key
 * must be found by searching its slot. Thread-safe.
 */
final class ScanCursorCache {

    private static final int MAX_ENTRIES = 4096;
    private static final int MAX_KEY_BYTES = 1024;

    private final Map<KeyScanCursor, Key> keys = new ConcurrentHashMap<>();

    void put(KeyScanCursor cursor, Key key) {
        if (keys.size() >= MAX_ENTRIES) {
            keys.clear();
        }
        if (key.bytes().length <= MAX_KEY_BYTES) {
            keys.put(cursor, key);
        }
    }

    /** Returns the key last recorded for the cursor, or null if there is none or it belongs to another cache. */
    @Nullable
    Key find(KeyScanCursor cursor, String cache) {
        Key key = keys.get(cursor);
        return key != null && key.cache().equals(cache) ? key : null;
    }
}
