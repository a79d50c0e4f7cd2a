package io.murmur.engine.survey;

import io.murmur.model.Key;
import java.util.LinkedHashSet;
import java.util.List;

/** Remembers the most recently added keys, up to a fixed amount of memory. Not thread-safe. */
final class RecentKeys {

    private static final int MAX_BYTES = 96 << 10;
    private static final int OVERHEAD_BYTES = 128;

    private final LinkedHashSet<Key> keys = new LinkedHashSet<>();
    private int bytes;

    void add(Key key) {
        int before = keys.size();
        keys.addLast(key);
        bytes += keys.size() > before ? bytesOf(key) : 0;
        while (bytes > MAX_BYTES) {
            bytes -= bytesOf(keys.removeFirst());
        }
    }

    void remove(Key key) {
        bytes -= keys.remove(key) ? bytesOf(key) : 0;
    }

    /** Removes and returns all keys. */
    List<Key> drain() {
        List<Key> all = List.copyOf(keys);
        keys.clear();
        bytes = 0;
        return all;
    }

    private static int bytesOf(Key key) {
        return OVERHEAD_BYTES + key.bytes().length;
    }
}
