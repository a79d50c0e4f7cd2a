package io.murmur.storage.sstable;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.SampleRate;
import org.jspecify.annotations.Nullable;

/**
 * Describes the cells that a scan needs, so that it can skip others.
 *
 * @param cache the only cache of interest, or null for all
 * @param omitsValues whether the cache's values may be replaced with empty ones
 * @param rate the sample of the cache whose keys are needed, or null; replaces {@code omitsValues}
 * @param sinceMillis the time of the oldest version of interest, in epoch milliseconds; ignored if there is a cache
 */
public record ScanFilter(
        @Nullable String cache,
        boolean omitsValues,
        @Nullable SampleRate rate,
        long sinceMillis) {

    public static final ScanFilter NONE = new ScanFilter(null, false, null, 0);

    /** Returns false if a cell is outside the sample of {@link #rate}. */
    public boolean needs(Key key, Cell cell) {
        return rate == null
                || (key.cache().equals(cache) && rate.includes(KeyHash.of(key), KeyTrees.maxBytesOf(key, cell)));
    }
}
