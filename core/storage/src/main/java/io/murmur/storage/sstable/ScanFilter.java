package io.murmur.storage.sstable;

import io.murmur.model.KeySample;
import org.jspecify.annotations.Nullable;

/**
 * Describes the cells that a scan needs, so that it can skip others.
 *
 * @param cache the only cache of interest, or null for all
 * @param keys the cache's keys that are needed without their values, or null if values are needed
 * @param sinceMillis the time of the oldest version of interest, in epoch milliseconds; ignored if there is a cache
 */
public record ScanFilter(@Nullable String cache, @Nullable KeySample keys, long sinceMillis) {

    public static final ScanFilter NONE = new ScanFilter(null, null, 0);
}
