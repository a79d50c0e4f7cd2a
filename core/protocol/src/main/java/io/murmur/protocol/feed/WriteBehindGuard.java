package io.murmur.protocol.feed;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.protocol.Failure;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a cache may be cleared. With write-behind, a clear would lose the values that are not yet written.
 */
public final class WriteBehindGuard {

    private WriteBehindGuard() {}

    /** Returns the key of the record that {@link #rejection} needs. */
    public static Key keyOf(String cache) {
        return ConsumerStateEntry.groups(cache).key();
    }

    /** Returns the failure of a clear, or null if the cache has no write-behind, or its group has been deleted. */
    public static @Nullable Failure rejection(String cache, Cell.@Nullable Live record) {
        List<String> groups = ConsumerStateEntry.groups(cache).decode(record == null ? null : record.bytes());
        return !groups.contains(ConsumerStateEntry.WRITE_BEHIND_GROUP)
                ? null
                : new Failure.BadRequest("cache '" + cache + "' has write-behind, so a clear could lose values that"
                        + " are not in the database yet; stop write-behind, and run './murmur changes " + cache
                        + " --group " + ConsumerStateEntry.WRITE_BEHIND_GROUP + " --forget' first");
    }
}
