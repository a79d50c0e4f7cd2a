package io.murmur.client;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Options for {@link WriteBehind}. Immutable.
 *
 * @param maxDelay how long a change may wait for its batch to fill, from 1 ms to 30 minutes
 * @param batchSize the maximum number of entries per call of the writer, at least 1
 * @param timeToLive see {@link #withTimeToLiveOnceWritten}; null if written values get no TTL
 * @param mirrorsRemovals see {@link #mirroringRemovals}
 */
public record WriteBehindOptions(
        Duration maxDelay, int batchSize, @Nullable Duration timeToLive, boolean mirrorsRemovals) {

    public WriteBehindOptions {
        if (maxDelay.toMillis() < 1 || maxDelay.compareTo(CallOptions.MAX_TIMEOUT) > 0) {
            throw new IllegalArgumentException("maxDelay must be from 1 ms to 30 minutes, not " + maxDelay);
        }
        if (batchSize < 1) {
            throw new IllegalArgumentException("batchSize must be at least 1, not " + batchSize);
        }
        if (timeToLive != null && timeToLive.toMillis() < 1) {
            throw new IllegalArgumentException("a time to live must be at least 1 ms, not " + timeToLive);
        }
        if (timeToLive != null && mirrorsRemovals) {
            throw new IllegalArgumentException(
                    "every row would be deleted when its value expires: choose a time to live or mirrored removals");
        }
    }

    /**
     * Returns options with which written values stay in the cache, and only {@link WriteBehind#delete} deletes database
     * rows.
     */
    public static WriteBehindOptions of(Duration maxDelay, int batchSize) {
        return new WriteBehindOptions(maxDelay, batchSize, null, false);
    }

    /**
     * Returns a copy that gives each value this TTL once it is in the database. A cache with
     * {@link CacheOptions.Eviction#TTL} then evicts only written values. Costs one atomic operation per value.
     */
    public WriteBehindOptions withTimeToLiveOnceWritten(Duration time) {
        return new WriteBehindOptions(maxDelay, batchSize, time, mirrorsRemovals);
    }

    /**
     * Returns a copy that also deletes a database row when its key expires or any client deletes it. Use this only if
     * the cache holds all rows, because the row of any absent key may be deleted. Removals are missed after a clear,
     * and when write-behind lags by more than {@code hint-window}; both cases are logged as errors.
     */
    public WriteBehindOptions mirroringRemovals() {
        return new WriteBehindOptions(maxDelay, batchSize, timeToLive, true);
    }
}
