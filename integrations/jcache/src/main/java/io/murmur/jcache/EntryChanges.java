package io.murmur.jcache;

import io.murmur.jcache.StoredEntries.Held;
import java.time.Duration;
import java.util.function.Function;
import javax.cache.CacheException;
import javax.cache.event.EventType;
import org.jspecify.annotations.Nullable;

/**
 * Changes of a cache's entries. Each reads the entry, decides on an {@link EntryStep}, and takes it if the entry is still the same; if not, it begins anew. So all changes of one key have one
 * order, by whichever processes. The writer is called afterwards, and its calls have no such order. Safe from any thread.
 */
@SuppressWarnings("NullAway") // What a step puts is there; the others put nothing.
final class EntryChanges<K, V> {

    private final StoredEntries<K, V> entries;
    private final ExpiryRules expiry;
    private final Integration<K, V> integration;
    private final Listeners<K, V> listeners;
    private final CacheCounters counters;

    EntryChanges(
            StoredEntries<K, V> entries,
            ExpiryRules expiry,
            Integration<K, V> integration,
            Listeners<K, V> listeners,
            CacheCounters counters) {
        this.entries = entries;
        this.expiry = expiry;
        this.integration = integration;
        this.listeners = listeners;
        this.counters = counters;
    }

    /**
     * Changes an entry.
     *
     * @param isWritten whether the writer is to be told, once it is certain that the change is made
     * @param decide is asked anew when the entry was changed meanwhile
     */
    <R> R change(K key, boolean isWritten, Function<@Nullable Held<V>, EntryStep<V, R>> decide) {
        while (true) {
            Held<V> held = entries.get(key);
            EntryStep<V, R> step = decide.apply(held);
            if (isTaken(key, held, step, isWritten)) {
                return step.result();
            }
        }
    }

    private boolean isTaken(K key, @Nullable Held<V> held, EntryStep<V, ?> step, boolean isWritten) {
        switch (step.action()) {
            case KEEP -> {
                return true;
            }
            case READ -> {
                read(key, held);
                return true;
            }
            case PUT, LOAD -> {
                boolean isNew = held == null;
                Duration timeToLive = isNew ? expiry.ofNew() : expiry.ofChanged();
                boolean isExpired = timeToLive != null && timeToLive.isZero();
                boolean isNothing = isNew && isExpired;
                byte[] stored = isExpired ? null : entries.bytes(step.value());
                if (!swap(
                        key,
                        isNew ? null : held.bytes(),
                        stored,
                        timeToLive == null ? StoredEntries.left(held) : timeToLive)) {
                    return false;
                }
                if (isWritten && step.action() == EntryStep.Action.PUT) {
                    writeOrUndo(key, held, stored, () -> integration.write(key, step.value()));
                }
                if (!isNothing) {
                    counters.put();
                    listeners.tell(
                            isNew ? EventType.CREATED : EventType.UPDATED,
                            key,
                            step.value(),
                            isNew ? null : held.value());
                }
                return true;
            }
            case REMOVE -> {
                if (!(held == null ? entries.cancelLoad(key) : entries.remove(key, held.bytes()))) {
                    return false;
                }
                if (isWritten) {
                    writeOrUndo(key, held, null, () -> integration.delete(key));
                }
                if (held != null) {
                    counters.removed();
                    listeners.tell(EventType.REMOVED, key, null, held.value());
                }
                return true;
            }
        }
        throw new IllegalStateException("unexpected: " + step);
    }

    /** Changes an entry if it holds the expected bytes, and returns whether it did. Null stands for no value. */
    private boolean swap(K key, byte @Nullable [] expected, byte @Nullable [] bytes, Duration timeToLive) {
        if (expected == null) {
            return bytes == null || entries.create(key, bytes, timeToLive);
        }
        return bytes == null ? entries.remove(key, expected) : entries.replace(key, expected, bytes, timeToLive);
    }

    /**
     * Tells the writer of a change whose condition has held. When the writer fails, the entry is as it was before, unless others have changed it since.
     *
     * @param stored what the change has stored; null when it has left no value
     */
    private void writeOrUndo(K key, @Nullable Held<V> former, byte @Nullable [] stored, Runnable writing) {
        try {
            writing.run();
        } catch (RuntimeException e) {
            try {
                if (former == null) {
                    swap(key, stored, null, ExpiryRules.NEVER);
                } else {
                    swap(key, stored, former.bytes(), StoredEntries.left(former));
                }
            } catch (CacheException notUndone) {
                e.addSuppressed(notUndone);
            }
            throw e;
        }
    }

    /** Puts off a value's end, if the expiry policy wants that for one that is read. */
    void read(K key, Held<V> held) {
        Duration timeToLive = expiry.ofRead();
        if (timeToLive != null && timeToLive.isZero()) {
            entries.remove(key, held.bytes());
        } else if (timeToLive != null) {
            entries.touch(key, held, timeToLive);
        }
    }
}
