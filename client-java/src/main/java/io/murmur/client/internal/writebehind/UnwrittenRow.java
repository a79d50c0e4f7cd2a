package io.murmur.client.internal.writebehind;

import io.murmur.client.internal.options.DefaultWriteBehindOptions;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import org.jspecify.annotations.Nullable;

/**
 * The state of a key that write-behind has yet to write to the database.
 *
 * @param stored a value or a placeholder; null if the key is absent from the cache
 */
record UnwrittenRow(Key key, @Nullable TypedValue stored, boolean expires) {

    /** Returns the value; null when the row is to be deleted. */
    @Nullable
    TypedValue value() {
        return stored == null || stored.isPlaceholder() ? null : stored;
    }

    /** Returns whether this change must be written to the database. */
    boolean shouldWrite(DefaultWriteBehindOptions options) {
        return value() != null
                || (stored == null ? options.propagatesDeletes() : stored.kind() == TypedValue.Kind.PENDING_DELETION);
    }
}
