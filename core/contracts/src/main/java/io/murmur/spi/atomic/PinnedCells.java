package io.murmur.spi.atomic;

import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import org.jspecify.annotations.Nullable;

/** Recognizes the cells that eviction must not remove (docs/design/eviction.md#queues-and-eviction). Thread-safe. */
public final class PinnedCells {

    private PinnedCells() {}

    /** Returns whether a cell is a stream without a TTL, which may be a queue. */
    public static boolean isPinned(@Nullable Cell cell) {
        return cell instanceof Cell.Live live
                && live.kind() == TypedValue.Kind.STREAM
                && live.expiresAtMillis() == Cell.NEVER;
    }
}
