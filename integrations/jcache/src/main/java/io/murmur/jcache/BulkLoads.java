package io.murmur.jcache;

import io.murmur.jcache.StoredEntries.Held;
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

/** Loads of many values in the background. Safe from any thread. */
final class BulkLoads<K, V> {

    private static final Logger LOG = LoggerFactory.getLogger(BulkLoads.class);

    private final StoredEntries<K, V> entries;
    private final Integration<K, V> integration;
    private final EntryChanges<K, V> changes;
    private final LeasedLoads<K, V> loads;
    private final Executor background;

    /** Shared by loads, and taken by whoever closes the loader. */
    private final ReadWriteLock loading = new ReentrantReadWriteLock();

    private volatile boolean isClosed;

    BulkLoads(
            StoredEntries<K, V> entries,
            Integration<K, V> integration,
            EntryChanges<K, V> changes,
            LeasedLoads<K, V> loads,
            Executor background) {
        this.entries = entries;
        this.integration = integration;
        this.changes = changes;
        this.loads = loads;
        this.background = background;
    }

    /** @param listener is told of the end; null for nobody */
    void begin(Set<? extends K> keys, boolean replacesExisting, @Nullable CompletionListener listener) {
        Set<K> wanted = new HashSet<>(keys);
        background.execute(() -> {
            RuntimeException failure = load(wanted, replacesExisting);
            if (listener == null) {
                if (failure != null) {
                    LOG.warn("values were not loaded", failure);
                }
            } else if (failure == null) {
                listener.onCompletion();
            } else {
                listener.onException(
                        failure instanceof CacheLoaderException ? failure : new CacheLoaderException(failure));
            }
        });
    }

    /** Returns why it has failed; null when it has not. */
    private @Nullable RuntimeException load(Set<K> wanted, boolean replacesExisting) {
        loading.readLock().lock();
        try {
            if (integration.hasLoader() && !isClosed) {
                Map<K, Held<V>> existing = entries.getAll(wanted);
                wanted.removeAll(existing.keySet());
                loads.loadAll(wanted);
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

    /** What was changed or removed while it loaded stays so. */
    private void replace(K key, @Nullable Held<V> former, V value) {
        changes.change(
                key,
                false,
                held -> held != null && former != null && Arrays.equals(held.bytes(), former.bytes())
                        ? EntryStep.load(value, true)
                        : EntryStep.keep(false));
    }

    /** Waits for loads on their way, and closes the loader then. */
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
