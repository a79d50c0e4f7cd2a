package io.murmur.jcache;

import io.murmur.jcache.StoredEntries.EntrySnapshot;
import java.time.Duration;
import java.util.function.Function;
import javax.cache.CacheException;
import javax.cache.event.EventType;
import org.jspecify.annotations.Nullable;

/**
 * Updates entries in a compare-and-set loop: reads the entry, chooses an {@link EntryStep}, applies it if the entry is
 * unchanged, and otherwise retries. All changes to a key are therefore totally ordered across processes. The cache
 * writer is called afterwards, under the key's lock. Thread-safe.
 */
@SuppressWarnings("NullAway") // Steps that store a value always have one, and the others do not use it.
final class EntryUpdates<K, V> {

    private final StoredEntries<K, V> entries;
    private final ExpiryRules expiry;
    private final LoaderAndWriter<K, V> integration;
    private final WriterLocks<K> locks;
    private final EntryListeners<K, V> listeners;
    private final CacheCounters counters;

    EntryUpdates(
            StoredEntries<K, V> entries,
            ExpiryRules expiry,
            LoaderAndWriter<K, V> integration,
            WriterLocks<K> locks,
            EntryListeners<K, V> listeners,
            CacheCounters counters) {
        this.entries = entries;
        this.expiry = expiry;
        this.integration = integration;
        this.locks = locks;
        this.listeners = listeners;
        this.counters = counters;
    }

    /**
     * Updates an entry atomically.
     *
     * @param writesThrough whether to call the cache writer once the change has been applied
     * @param decide chooses the step; called again after a concurrent change
     */
    <R> R update(K key, boolean writesThrough, Function<@Nullable EntrySnapshot<V>, EntryStep<V, R>> decide) {
        return writesThrough ? locks.change(key, () -> retry(key, true, decide)) : retry(key, false, decide);
    }

    private <R> R retry(K key, boolean writesThrough, Function<@Nullable EntrySnapshot<V>, EntryStep<V, R>> decide) {
        while (true) {
            EntrySnapshot<V> current = entries.get(key);
            EntryStep<V, R> step = decide.apply(current);
            if (tryApply(key, step.basis() == null ? current : step.basis(), step, writesThrough)) {
                return step.result();
            }
            if (current == null) {
                entries.removeIfUndecodable(key);
            }
        }
    }

    private boolean tryApply(K key, @Nullable EntrySnapshot<V> current, EntryStep<V, ?> step, boolean writesThrough) {
        return switch (step.action()) {
            case KEEP -> true;
            case READ -> {
                onAccess(key, current);
                yield true;
            }
            case PUT, MODIFY, LOAD -> tryPut(key, current, step, writesThrough);
            case REMOVE -> tryRemove(key, current, writesThrough);
        };
    }

    private boolean tryPut(K key, @Nullable EntrySnapshot<V> current, EntryStep<V, ?> step, boolean writesThrough) {
        boolean isNew = current == null;
        Duration timeToLive = isNew ? expiry.forCreation() : expiry.forUpdate();
        boolean isExpired = timeToLive != null && timeToLive.isZero();
        boolean isNoOp = isNew && isExpired;
        byte[] stored = isExpired
                ? null
                : entries.bytes(step.value(), step.action() == EntryStep.Action.MODIFY ? current : null);
        if (!swap(
                key,
                isNew ? null : current.bytes(),
                stored,
                timeToLive == null ? StoredEntries.remainingTtl(current) : timeToLive)) {
            return false;
        }
        if (writesThrough && step.action() != EntryStep.Action.LOAD) {
            writeOrUndo(key, current, stored, () -> integration.write(key, step.value()));
        }
        if (!isNoOp) {
            counters.recordPut();
            listeners.dispatch(
                    isNew ? EventType.CREATED : EventType.UPDATED, key, step.value(), isNew ? null : current.value());
        }
        return true;
    }

    private boolean tryRemove(K key, @Nullable EntrySnapshot<V> current, boolean writesThrough) {
        if (!(current == null ? entries.cancelLoad(key) : entries.remove(key, current.bytes()))) {
            return false;
        }
        if (writesThrough) {
            writeOrUndo(key, current, null, () -> integration.delete(key));
        }
        if (current != null) {
            counters.recordRemoval();
            listeners.dispatch(EventType.REMOVED, key, null, current.value());
        }
        return true;
    }

    /** Changes an entry if it holds the expected bytes, and returns whether it did. Null stands for no value. */
    private boolean swap(K key, byte @Nullable [] expected, byte @Nullable [] bytes, Duration timeToLive) {
        if (expected == null) {
            return bytes == null || entries.create(key, bytes, timeToLive);
        }
        return bytes == null ? entries.remove(key, expected) : entries.replace(key, expected, bytes, timeToLive);
    }

    /**
     * Calls the cache writer for an applied change. If it fails, restores the previous entry unless that key has
     * changed again.
     *
     * @param stored the bytes that the change stored; null if it left no value
     */
    private void writeOrUndo(K key, @Nullable EntrySnapshot<V> previous, byte @Nullable [] stored, Runnable writing) {
        try {
            writing.run();
        } catch (RuntimeException e) {
            try {
                if (previous == null) {
                    swap(key, stored, null, ExpiryRules.NEVER);
                } else {
                    swap(key, stored, previous.bytes(), StoredEntries.remainingTtl(previous));
                }
            } catch (CacheException undoFailure) {
                e.addSuppressed(undoFailure);
            }
            throw e;
        }
    }

    /** Applies the expiry policy to an entry that has been accessed. */
    void onAccess(K key, EntrySnapshot<V> current) {
        Duration timeToLive = expiry.forAccess();
        if (timeToLive != null && timeToLive.isZero()) {
            entries.remove(key, current.bytes());
        } else if (timeToLive != null) {
            entries.touch(key, current, timeToLive);
        }
    }
}
