package io.murmur.jcache;

import io.murmur.jcache.StoredEntries.EntrySnapshot;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Consumer;
import javax.cache.Cache;
import org.jspecify.annotations.Nullable;

/** Iterates over a cache's entries, reading each value lazily. Not thread-safe. */
final class EntryIterator<K, V> implements Iterator<Cache.Entry<K, V>> {

    private final Iterator<K> keys;
    private final StoredEntries<K, V> entries;
    private final EntryUpdates<K, V> changes;
    private final CacheCounters counters;
    private final Consumer<K> removal;
    private @Nullable K nextKey;
    private @Nullable EntrySnapshot<V> next;
    private @Nullable K last;

    /** Creates an iterator whose {@code remove} method passes the last returned key to {@code removal}. */
    EntryIterator(
            StoredEntries<K, V> entries, EntryUpdates<K, V> changes, CacheCounters counters, Consumer<K> removal) {
        this.keys = entries.keys();
        this.entries = entries;
        this.changes = changes;
        this.counters = counters;
        this.removal = removal;
    }

    @Override
    public boolean hasNext() {
        while (next == null && keys.hasNext()) {
            nextKey = keys.next();
            next = entries.get(nextKey);
        }
        return next != null;
    }

    @Override
    public Cache.Entry<K, V> next() {
        if (!hasNext() || next == null || nextKey == null) {
            throw new NoSuchElementException("no more entries");
        }
        K key = nextKey;
        EntrySnapshot<V> snapshot = next;
        next = null;
        last = key;
        counters.recordLookup(true);
        changes.onAccess(key, snapshot);
        return new JCacheEntry<>(key, snapshot.value());
    }

    @Override
    public void remove() {
        if (last == null) {
            throw new IllegalStateException("call next() before each remove()");
        }
        removal.accept(last);
        last = null;
    }
}
