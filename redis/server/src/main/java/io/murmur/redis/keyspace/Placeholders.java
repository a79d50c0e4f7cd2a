package io.murmur.redis.keyspace;

import io.murmur.cluster.atomic.UpdateFunction;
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

    /** Wraps a function so that it sees no placeholder. A deletion still removes one, which cancels a load. */
    static <R> UpdateFunction<R> hideFrom(UpdateFunction<R> function) {
        return new UpdateFunction.OfCell<>() {
            @Override
            public boolean isDeletion() {
                return function.isDeletion();
            }

            @Override
            public Update<R> applyToCell(Cell current, long wallMillis) {
                Update<R> update = function.applyToCell(toTombstone(current), wallMillis);
                return isPlaceholder(current) && isDeletion() ? new Update.Remove<>(update.result()) : update;
            }
        };
    }

    private static boolean isPlaceholder(@Nullable Cell cell) {
        return cell instanceof Cell.Live live && live.value().isPlaceholder();
    }
}
