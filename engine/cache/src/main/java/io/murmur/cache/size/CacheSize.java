package io.murmur.cache.size;

import com.google.common.collect.Iterables;
import java.util.List;

/**
 * An immutable measurement of a cache on one or more shards. While a shard scans its storage, the amounts may be too low.
 *
 * @param unevictable the values that the cache's policy may not evict
 * @param evictionTombstones the approximate number of {@linkplain io.murmur.model.Cell#isEvictionTombstone eviction tombstones}
 * @param isAccurate whether the standard error of the total is below 2 %; see {@link ShardSizes#refine}
 */
public record CacheSize(
        Iterable<SampledValue> sample,
        Amount total,
        Amount unevictable,
        double evictionTombstones,
        boolean isAccurate) {

    public static final CacheSize EMPTY = new CacheSize(List.of(), Amount.ZERO, Amount.ZERO, 0, true);

    CacheSize plus(CacheSize other) {
        return new CacheSize(
                Iterables.concat(sample, other.sample),
                total.plus(other.total),
                unevictable.plus(other.unevictable),
                evictionTombstones + other.evictionTombstones,
                isAccurate && other.isAccurate);
    }

    /** Returns whether the sample contains all values. */
    public boolean isExact() {
        return Iterables.all(sample, SampledValue::isCertain);
    }

    public double evictableBytes() {
        return total.bytes() - unevictable.bytes();
    }
}
