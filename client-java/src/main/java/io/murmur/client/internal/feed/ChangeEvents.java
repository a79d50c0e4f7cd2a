package io.murmur.client.internal.feed;

import io.murmur.client.ChangeEvent;
import io.murmur.client.CollectionType;
import io.murmur.client.EntryVersion;
import io.murmur.client.MurmurException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** The implementations of {@link ChangeEvent}. */
final class ChangeEvents {
    private ChangeEvents() {}

    record Put<K, V>(K key, V value, EntryVersion version, Optional<Instant> expiresAt, Set<String> tags)
            implements ChangeEvent.Put<K, V> {}

    record Delete<K, V>(K key) implements ChangeEvent.Delete<K, V> {}

    record CollectionChange<K, V>(K key, CollectionType type, EntryVersion version)
            implements ChangeEvent.CollectionChange<K, V> {}

    record Unreadable<K, V>(String key, MurmurException cause) implements ChangeEvent.Unreadable<K, V> {}

    record SnapshotStart<K, V>(Reason reason, Predicate<K> keys) implements ChangeEvent.SnapshotStart<K, V> {}
}
