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
     * All entries that there are now follow, as changes: whatever is not among them is gone. So a follower begins, and so it goes on when the cache was cleared, and when it was away for so long that the cluster
     * has forgotten which entries were deleted meanwhile.
     *
     * @param keys for which this holds: all, unless the follower shares them with other members of its group
     */
    record StartedOver<K, V>(Predicate<K> keys) implements EntryChange<K, V> {}
}
