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

    /** Returns whether this change must be written to the database. A collection is not a row. */
    boolean shouldWrite(DefaultWriteBehindOptions options) {
        if (stored == null) {
            return options.propagatesDeletes();
        }
        return stored.isPlaceholder() ? stored.kind() == TypedValue.Kind.PENDING_DELETION : !stored.isCollection();
    }
}
