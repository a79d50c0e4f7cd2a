package io.murmur.jcache;

import javax.cache.processor.MutableEntry;
import org.jspecify.annotations.Nullable;

/**
 * The mutable entry for one run of an entry processor. The processor runs again after a concurrent change. Not
 * thread-safe.
 */
final class ProcessedEntry<K, V> implements MutableEntry<K, V> {

    private final K key;
    private final @Nullable V original;
    private final LoaderAndWriter<K, V> integration;
    private @Nullable V value;
    private EntryStep.Action action = EntryStep.Action.KEEP;

    /**
     * Creates the entry that is passed to an entry processor.
     *
     * @param original the key's value before processing; null if absent
     */
    ProcessedEntry(K key, @Nullable V original, LoaderAndWriter<K, V> integration) {
        this.key = key;
        this.original = original;
        this.value = original;
        this.integration = integration;
    }

    @Override
    public K getKey() {
        return key;
    }

    @Override
    public boolean exists() {
        return value != null;
    }

    /** Returns the value, loading it if read-through is enabled; null if there is none. */
    @Override
    @SuppressWarnings("NullAway")
    public V getValue() {
        if (action == EntryStep.Action.KEEP) {
            if (value != null) {
                action = EntryStep.Action.READ;
            } else if (integration.readsThrough()) {
                value = integration.load(key);
                action = value == null ? EntryStep.Action.KEEP : EntryStep.Action.LOAD;
            }
        }
        return value;
    }

    @Override
    public void setValue(V newValue) {
        if (newValue == null) {
            throw new NullPointerException("value must not be null; use remove() to delete the entry");
        }
        value = newValue;
        boolean wasRead = action == EntryStep.Action.READ || action == EntryStep.Action.MODIFY;
        action = wasRead ? EntryStep.Action.MODIFY : EntryStep.Action.PUT;
    }

    @Override
    public void remove() {
        // Removing a value that this processor created or loaded has no net effect.
        action = original == null && (action == EntryStep.Action.PUT || action == EntryStep.Action.LOAD)
                ? EntryStep.Action.KEEP
                : EntryStep.Action.REMOVE;
        value = null;
    }

    <R> EntryStep<V, R> step(R result) {
        return new EntryStep<>(action, value, result);
    }

    @Override
    public <T> T unwrap(Class<T> type) {
        return Unwrapping.unwrap(this, type);
    }
}
