package io.murmur.quorum.read;

import io.murmur.model.Key;
import io.murmur.model.Level;
import org.jspecify.annotations.Nullable;

/**
 * Question for some keys of a cache that hold a value, or have changed, in key order.
 *
 * @param firstSlot of a partition of the shard that is asked
 * @param lastSlot of the same partition
 * @param after only what is behind this key; null for all
 * @param most about so many, and at most {@link io.murmur.cluster.message.SyncRequest#MAX_HEADS}; those that hold no value any more count
 * @param level so many owners are asked as a read at this level asks; null for the cache's own
 * @param deadlineNanos on the monotonic clock
 * @param changedSinceMillis as of a {@link io.murmur.protocol.ClientRequest.GetKeys}
 */
public record KeysCall(
        String cache,
        int firstSlot,
        int lastSlot,
        @Nullable Key after,
        int most,
        @Nullable Level level,
        long deadlineNanos,
        long changedSinceMillis) {

    /** One for keys that hold a value. */
    public KeysCall(
            String cache,
            int firstSlot,
            int lastSlot,
            @Nullable Key after,
            int most,
            @Nullable Level level,
            long deadlineNanos) {
        this(cache, firstSlot, lastSlot, after, most, level, deadlineNanos, 0);
    }
}
