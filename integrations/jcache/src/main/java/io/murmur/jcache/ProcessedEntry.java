package io.murmur.jcache;

import javax.cache.processor.MutableEntry;
import org.jspecify.annotations.Nullable;

/** An entry in the hands of an entry processor, which may run again when the entry was changed meanwhile. Not for use by several threads. */
final class ProcessedEntry<K, V> implements MutableEntry<K, V> {

    private final K key;
    private final @Nullable V former;
    private final Integration<K, V> integration;
    private @Nullable V value;
    private EntryStep.Action action = EntryStep.Action.KEEP;

    /** @param former what the key holds; null where it holds nothing */
    ProcessedEntry(K key, @Nullable V former, Integration<K, V> integration) {
        this.key = key;
        this.former = former;
        this.value = former;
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

    /** Null where there is none, and none is loaded. */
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
            throw new NullPointerException("a cache holds no null; remove() removes the entry");
        }
        value = newValue;
        action = EntryStep.Action.PUT;
    }

    @Override
    public void remove() {
        // What was only here is gone without a trace.
        action = former == null && (action == EntryStep.Action.PUT || action == EntryStep.Action.LOAD)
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
