package io.murmur.client;

import java.time.Instant;
import java.util.Optional;
import java.util.function.Predicate;

/** An event from a {@link ChangeFeed}. It carries an entry's latest state; intermediate states may be skipped. */
public sealed interface EntryChange<K, V> {

    /**
     * An entry was created or updated.
     *
     * @param version the value's version, which identifies duplicate deliveries
     * @param expiresAt the expiry time; empty if the value does not expire
     */
    record Put<K, V>(K key, V value, EntryVersion version, Optional<Instant> expiresAt) implements EntryChange<K, V> {}

    /** An entry no longer exists: it was deleted, has expired, or was evicted after a change. */
    record Removed<K, V>(K key) implements EntryChange<K, V> {}

    /**
     * An entry cannot be decoded, for example because it was written with another codec or is a Redis hash.
     *
     * @param key the key's bytes as UTF-8 text
     */
    record Unreadable<K, V>(String key, MurmurException why) implements EntryChange<K, V> {}

    /**
     * A snapshot of all current entries follows. An entry that is not in the snapshot no longer exists, and no
     * {@link Removed} event is sent for it.
     *
     * @param keys matches the keys that the snapshot covers: all keys, or a subset in a consumer group
     */
    record StartedOver<K, V>(Reason reason, Predicate<K> keys) implements EntryChange<K, V> {}

    /** The reason for a {@link StartedOver} event. */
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
