package io.murmur.jcache;

import org.jspecify.annotations.Nullable;

/**
 * Decision on one entry: what is to become of it, and what the caller gets for it.
 *
 * @param value to be put; null for the other actions
 */
record EntryStep<V, R>(Action action, @Nullable V value, R result) {

    enum Action {
        /** It stays as it is. */
        KEEP,
        /** It has been read, which may put off its end. */
        READ,
        PUT,
        /** The value comes from the loader, and is not written anywhere else. */
        LOAD,
        REMOVE
    }

    static <V, R> EntryStep<V, R> keep(R result) {
        return new EntryStep<>(Action.KEEP, null, result);
    }

    static <V, R> EntryStep<V, R> read(R result) {
        return new EntryStep<>(Action.READ, null, result);
    }

    static <V, R> EntryStep<V, R> put(V value, R result) {
        return new EntryStep<>(Action.PUT, value, result);
    }

    static <V, R> EntryStep<V, R> load(V value, R result) {
        return new EntryStep<>(Action.LOAD, value, result);
    }

    static <V, R> EntryStep<V, R> remove(R result) {
        return new EntryStep<>(Action.REMOVE, null, result);
    }
}
