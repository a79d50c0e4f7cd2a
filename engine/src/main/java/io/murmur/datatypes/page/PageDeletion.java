package io.murmur.datatypes.page;

import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.spi.atomic.UpdateFunction;
import org.jspecify.annotations.Nullable;

/**
 * Deletes a page unless it has been written again, and returns whether the page is gone.
 *
 * @param lastChange the version of the page's last write when the sweeper found it
 */
public record PageDeletion(Version lastChange) implements UpdateFunction<Boolean> {
    @Override
    public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
        return current != null && current.lastChange().equals(lastChange)
                ? new Update.Remove<>(true)
                : new Update.Keep<>(current == null);
    }
}
