package io.murmur.client;

import io.murmur.client.internal.options.DefaultWriteBehindOptions;
import java.time.Duration;

/**
 * Options for {@link WriteBehind}. By default, written values stay in the cache, and only {@link WriteBehind#delete}
 * deletes database rows.
 *
 * <p>Immutable and thread-safe: each setter returns a modified copy. Applications must not implement this interface.
 */
public interface WriteBehindOptions {

    /** Returns the options with nothing set. */
    static WriteBehindOptions defaults() {
        return DefaultWriteBehindOptions.DEFAULTS;
    }

    /**
     * Sets how long a change may wait for its batch to fill. The default is 1 s.
     *
     * @param duration from 1 ms to 30 minutes
     * @throws IllegalArgumentException if the argument is out of range
     */
    WriteBehindOptions maxDelay(Duration duration);

    /**
     * Sets the maximum size of a batch. The default is 500.
     *
     * @param entries at least 1
     * @throws IllegalArgumentException if the argument is out of range
     */
    WriteBehindOptions batchSize(int entries);

    /**
     * Gives each value a TTL once it is in the database. The cache must use {@link CacheOptions.Eviction#WRITTEN}, even
     * without a size limit, so that only written values expire or are evicted. Costs one atomic operation per value,
     * and cannot be combined with {@link #propagateDeletes}.
     *
     * @param ttl from 1 ms to 36,525 days
     * @throws IllegalArgumentException if the argument is out of range
     */
    WriteBehindOptions ttlAfterWrite(Duration ttl);

    /**
     * Also deletes a database row when its key expires or any client deletes it. Use this only if the cache holds all
     * rows, because the row of any absent key may be deleted. Deletions are missed when write-behind lags by more than
     * {@code hint-window}, which is logged as an error.
     *
     * @throws IllegalArgumentException if {@link #ttlAfterWrite} is set
     */
    WriteBehindOptions propagateDeletes();
}
