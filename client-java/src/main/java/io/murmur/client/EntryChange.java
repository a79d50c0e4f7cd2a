package io.murmur.client;

import java.time.Instant;
import java.util.Optional;
import java.util.function.Predicate;

/** Change to a cache, as a {@link ChangeFeed} tells it: the state of an entry after its last change, not each step to it. */
public sealed interface EntryChange<K, V> {

    /**
     * An entry has this value.
     *
     * @param version tells apart what is told twice
     * @param expiresAt when it expires; empty when it does not
     */
    record Put<K, V>(K key, V value, EntryVersion version, Optional<Instant> expiresAt) implements EntryChange<K, V> {}

    /** There is no entry for this key any more: it was deleted, has expired, or was evicted after a change. */
    record Removed<K, V>(K key) implements EntryChange<K, V> {}

    /**
     * An entry has a value that cannot be read, as when its bytes are not of the cache's codec, or a Redis client has made it a hash.
     *
     * @param key as text
     */
    record Unreadable<K, V>(String key, MurmurException why) implements EntryChange<K, V> {}

    /**
     * All entries that there are now follow, as changes: whatever is not among them is gone, and no {@link Removed} comes for it.
     *
     * @param keys for which this holds: all, unless the follower shares them with other members of its group
     */
    record StartedOver<K, V>(Reason reason, Predicate<K> keys) implements EntryChange<K, V> {}

    /** Reason of a {@link StartedOver}. */
    enum Reason {
        /** The follower has no position. A group has none at its first start, after it was forgotten, and when the cache was cleared while it had no member. */
        NEW,
        /** The cache was cleared. */
        CLEARED,
        /** The follower was further behind than the cluster remembers deletions ({@code hint-window}), so it may have missed some. */
        FELL_BEHIND
    }
}
