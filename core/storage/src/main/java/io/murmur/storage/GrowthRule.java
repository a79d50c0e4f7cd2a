package io.murmur.storage;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import org.jspecify.annotations.Nullable;

/** Decides whether a write adds data, and must therefore be rejected below the free-disk floor. */
@FunctionalInterface
public interface GrowthRule {

    /**
     * Returns whether a write adds data. Called on the shards' threads.
     *
     * @param stored the key's cell, or null if it has none or is unknown
     */
    boolean grows(Key key, @Nullable Cell stored, Cell.Live written);
}
