package io.murmur.spi;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Lists the {@linkplain Deadline deadlines} of a shard's cells in time order. Use it only on the shard's thread. */
@FunctionalInterface
public interface DeadlineIndex {

    /**
     * Lists the first deadlines of a partition, {@code firstSlot..lastSlot}, after a position. The list includes those of
     * all cells that are visible when the callback runs. It may also include those of replaced cells, so the caller must
     * read each key.
     *
     * @param index a cache name, or {@link Deadline#CONTENTS}
     * @param callback receives fewer than {@code limit} deadlines only if no more follow, and null after a failure
     */
    void list(
            String index,
            int firstSlot,
            int lastSlot,
            Deadline after,
            int limit,
            Consumer<@Nullable List<Deadline>> callback);
}
