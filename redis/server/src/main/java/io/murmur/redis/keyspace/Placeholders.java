package io.murmur.redis.keyspace;

import io.murmur.model.Cell;
import org.jspecify.annotations.Nullable;

/** Makes the Java client's placeholders, such as load leases, appear to Redis commands as absent keys. */
final class Placeholders {

    private Placeholders() {}

    /** Returns null for a placeholder, and otherwise its argument. */
    static Cell.@Nullable Live toNull(Cell.@Nullable Live cell) {
        return isPlaceholder(cell) ? null : cell;
    }

    /** Returns a tombstone for a placeholder, and otherwise its argument. */
    static Cell toTombstone(Cell cell) {
        return isPlaceholder(cell) ? new Cell.Tombstone(cell.lastChange()) : cell;
    }

    static boolean isPlaceholder(@Nullable Cell cell) {
        return cell instanceof Cell.Live live && live.value().isPlaceholder();
    }
}
