package io.murmur.model.ring;

import io.murmur.model.CacheSettings;

/**
 * Change of the caches that a cluster has. The nodes agree on it as on a {@link RingChange}; it moves nothing, and any number may follow one
 * another while nodes join or leave.
 */
public sealed interface CacheChange {

    /** Returns the name of the cache that it is about. */
    String cache();

    /** Creates a cache. */
    record Create(CacheSettings settings) implements CacheChange {
        @Override
        public String cache() {
            return settings.name();
        }
    }

    /**
     * A cache has other settings from now on.
     *
     * @param former what it had: two who change it at the same time do not undo each other's change unseen
     */
    record Alter(CacheSettings former, CacheSettings settings) implements CacheChange {
        @Override
        public String cache() {
            return settings.name();
        }
    }

    /** A cache takes no calls any more, and is cleared next. */
    record Close(String cache) implements CacheChange {}

    /** A closed cache is gone, and its name is free: nothing is left of it. */
    record Drop(String cache) implements CacheChange {}
}
