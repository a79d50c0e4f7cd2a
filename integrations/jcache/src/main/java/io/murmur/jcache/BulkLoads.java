package io.murmur.jcache;

import io.murmur.jcache.StoredEntries.EntrySnapshot;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import javax.cache.integration.CacheLoaderException;
import javax.cache.integration.CompletionListener;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@code Cache.loadAll}, which loads values in the background. Thread-safe. */
final class BulkLoads<K, V> {

    private static final Logger LOG = LoggerFactory.getLogger(BulkLoads.class);

    private final StoredEntries<K, V> entries;
    private final LoaderAndWriter<K, V> integration;
    private final EntryUpdates<K, V> changes;
    private final LeasedLoads<K, V> loads;
    private final Executor background;

    /** Loads hold the read lock, and closing the loader takes the write lock. */
    private final ReadWriteLock loading = new ReentrantReadWriteLock();

    private volatile boolean isClosed;

    BulkLoads(
            StoredEntries<K, V> entries,
            LoaderAndWriter<K, V> integration,
            EntryUpdates<K, V> changes,
            LeasedLoads<K, V> loads,
            Executor background) {
        this.entries = entries;
        this.integration = integration;
        this.changes = changes;
        this.loads = loads;
        this.background = background;
    }

    /** Starts loading the keys, and notifies the listener, if any, on completion. */
    void start(Set<? extends K> keys, boolean replacesExisting, @Nullable CompletionListener listener) {
        Set<K> keysToLoad = new HashSet<>(keys);
        background.execute(() -> {
            RuntimeException failure = load(keysToLoad, replacesExisting);
            if (listener == null) {
                if (failure != null) {
                    LOG.warn("Cache.loadAll failed", failure);
                }
            } else if (failure == null) {
                listener.onCompletion();
            } else {
                listener.onException(
                        failure instanceof CacheLoaderException ? failure : new CacheLoaderException(failure));
            }
        });
    }

    /** Loads the keys. Returns the failure, or null on success. */
    private @Nullable RuntimeException load(Set<K> keysToLoad, boolean replacesExisting) {
        loading.readLock().lock();
        try {
            if (integration.hasLoader() && !isClosed) {
                Map<K, EntrySnapshot<V>> existing = entries.getAll(keysToLoad);
                keysToLoad.removeAll(existing.keySet());
                loads.loadAll(keysToLoad);
                if (replacesExisting) {
                    integration
                            .loadAll(existing.keySet())
                            .forEach((key, value) -> replace(key, existing.get(key), value));
                }
            }
            return null;
        } catch (RuntimeException e) {
            return e;
        } finally {
            loading.readLock().unlock();
        }
    }

    /** Stores a loaded value unless the entry was changed or removed during the load. */
    private void replace(K key, @Nullable EntrySnapshot<V> previous, V value) {
        changes.update(
                key,
                false,
                current -> current != null && previous != null && Arrays.equals(current.bytes(), previous.bytes())
                        ? EntryStep.load(value, true)
                        : EntryStep.keep(false));
    }

    /** Waits for running loads, and then runs {@code closing}. */
    void close(Runnable closing) {
        isClosed = true;
        loading.writeLock().lock();
        try {
            closing.run();
        } finally {
            loading.writeLock().unlock();
        }
    }
}
