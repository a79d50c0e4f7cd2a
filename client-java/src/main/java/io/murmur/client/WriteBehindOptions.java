package io.murmur.client;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Options of {@link WriteBehind}.
 *
 * @param maxDelay how long a change waits for others to fill its batch; 1 ms to half an hour
 * @param batchSize entries in one call of the writer, at most; at least 1
 * @param timeToLive see {@link #withTimeToLiveOnceWritten}; null when values stay
 * @param mirrorsRemovals see {@link #mirroringRemovals}
 */
public record WriteBehindOptions(
        Duration maxDelay, int batchSize, @Nullable Duration timeToLive, boolean mirrorsRemovals) {

    public WriteBehindOptions {
        if (maxDelay.toMillis() < 1 || maxDelay.compareTo(CallOptions.MAX_TIMEOUT) > 0) {
            throw new IllegalArgumentException("maxDelay is 1 ms to 30 minutes, not " + maxDelay);
        }
        if (batchSize < 1) {
            throw new IllegalArgumentException("batchSize is at least 1, not " + batchSize);
        }
        if (timeToLive != null && timeToLive.toMillis() < 1) {
            throw new IllegalArgumentException("a time to live is at least 1 ms, not " + timeToLive);
        }
        if (timeToLive != null && mirrorsRemovals) {
            throw new IllegalArgumentException(
                    "every row would be deleted when its value expires: choose a time to live or mirrored removals");
        }
    }

    /** Returns the options by which values stay in the cache, and only {@link WriteBehind#delete} deletes from the database. */
    public static WriteBehindOptions of(Duration maxDelay, int batchSize) {
        return new WriteBehindOptions(maxDelay, batchSize, null, false);
    }

    /** Returns the same for values that get this time to live once the database has them. A cache with {@link CacheOptions.Eviction#TTL} then evicts only what has been written. Costs an atomic operation for each. */
    public WriteBehindOptions withTimeToLiveOnceWritten(Duration time) {
        return new WriteBehindOptions(maxDelay, batchSize, time, mirrorsRemovals);
    }

    /** Returns the same for a database that also loses what any client deletes from the cache, and what expires. Only for a cache that holds all rows: any key that is absent from it may be deleted. Removals are missed after a clear, and when write-behind is more than {@code hint-window} behind; that is logged as an error. */
    public WriteBehindOptions mirroringRemovals() {
        return new WriteBehindOptions(maxDelay, batchSize, timeToLive, true);
    }
}
