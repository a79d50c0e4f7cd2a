package io.murmur.model.ring;

import io.murmur.model.CacheSettings;

/**
 * A change to the cluster's cache definitions. Nodes agree on it as on a {@link RingChange}. It moves no data, so it is
 * allowed while nodes join or leave.
 */
public sealed interface CacheChange {

    /** Returns the name of the affected cache. */
    String cache();

    /** Creates a cache. */
    record Create(CacheSettings settings) implements CacheChange {
        @Override
        public String cache() {
            return settings.name();
        }
    }

    /**
     * Changes a cache's settings.
     *
     * @param expected the expected current settings, which prevents lost updates between concurrent changes
     */
    record Alter(CacheSettings expected, CacheSettings settings) implements CacheChange {
        @Override
        public String cache() {
            return settings.name();
        }
    }

    /** Makes a cache reject requests, so that it can be cleared and dropped. */
    record Close(String cache) implements CacheChange {}

    /** Removes a closed, empty cache and frees its name. */
    record Drop(String cache) implements CacheChange {}
}
