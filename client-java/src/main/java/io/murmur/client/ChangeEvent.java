package io.murmur.client;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** An event from a {@link ChangeFeed}. It carries an entry's latest state; intermediate states may be skipped. */
public sealed interface ChangeEvent<K, V> {

    /** An entry was created or updated. Immutable. */
    non-sealed interface Put<K, V> extends ChangeEvent<K, V> {

        /** Returns the entry's key. */
        K key();

        /** Returns the new value. */
        V value();

        /** Returns the value's version, which identifies duplicate deliveries. */
        EntryVersion version();

        /** Returns the expiry time; empty if the value does not expire. */
        Optional<Instant> expiresAt();

        /** Returns the value's {@linkplain RequestOptions#tags tags}; empty if it has none. */
        Set<String> tags();
    }

    /** An entry no longer exists: it was deleted, has expired, or was evicted after a change. Immutable. */
    non-sealed interface Delete<K, V> extends ChangeEvent<K, V> {

        /** Returns the entry's key. */
        K key();
    }

    /**
     * A collection was created or updated, and replaces any earlier value of its key. Read its elements with a
     * {@link CollectionView}. Removing its last element causes a {@link Delete}. A feed with {@link Codec#raw} reports
     * a {@link Put} instead. Immutable.
     */
    non-sealed interface CollectionChange<K, V> extends ChangeEvent<K, V> {
        /** Returns the collection's key. */
        K key();

        /** Returns the collection's type. */
        CollectionType type();

        /** Returns the collection's version, which identifies duplicate deliveries. */
        EntryVersion version();
    }

    /** An entry cannot be decoded, for example because it was written with another codec. Immutable. */
    non-sealed interface Unreadable<K, V> extends ChangeEvent<K, V> {

        /** Returns the key's bytes as UTF-8 text. */
        String key();

        /** Returns the reason why decoding failed. */
        MurmurException cause();
    }

    /**
     * A snapshot of all current entries follows. An entry that is not in the snapshot no longer exists, and no
     * {@link Delete} event is sent for it. Immutable.
     */
    non-sealed interface SnapshotStart<K, V> extends ChangeEvent<K, V> {

        /** Returns the reason for the snapshot. */
        Reason reason();

        /** Returns a predicate for the keys that the snapshot covers: all keys, or a subset in a consumer group. */
        Predicate<K> keys();
    }

    /** The reason for a {@link SnapshotStart} event. */
    enum Reason {
        /**
         * The consumer has no position. A group has none when it first starts, after it was deleted, and if the cache
         * was cleared while it had no members.
         */
        NEW,
        /** The cache was cleared. */
        CLEARED,
        /**
         * The consumer was behind for longer than the cluster retains tombstones ({@code hint-window}), so it may have
         * missed deletions.
         */
        FELL_BEHIND
    }
}
