package io.murmur.quorum.read;

import io.murmur.model.Consistency;
import org.jspecify.annotations.Nullable;

/**
 * A request for the number of a cache's live keys in a range of slots.
 *
 * @param firstSlot the first slot, in a partition of the receiving shard
 * @param lastSlot the last slot, inclusive, in the same partition
 * @param level the consistency level, or null for the cache's read level
 * @param deadlineNanos the deadline, on the monotonic clock
 */
public record CountCall(
        String cache, int firstSlot, int lastSlot, @Nullable Consistency level, long deadlineNanos) {}
