package io.murmur.client;

import io.murmur.model.Key;
import io.murmur.model.Marker;
import org.jspecify.annotations.Nullable;

/**
 * State of a key that a database is to get.
 *
 * @param stored a value or a {@link Marker}; null when the cache holds nothing
 */
record UnwrittenRow(Key key, byte @Nullable [] stored, boolean expires) {

    /** Returns the value; null when the row is to be deleted. */
    byte @Nullable [] value() {
        return stored == null || Marker.is(stored) ? null : stored;
    }

    /** Returns whether it is any business of the database. */
    boolean isWantedBy(WriteBehindOptions options) {
        return value() != null || (stored == null ? options.mirrorsRemovals() : Marker.isDeletion(stored));
    }
}
