package io.murmur.engine.size;

import com.google.common.collect.Iterables;
import java.util.List;

/**
 * An immutable measurement of a cache on one or more shards. While a shard scans its storage, the amounts may be too low.
 *
 * @param unevictable the values that the cache's policy may not evict
 * @param evictionTombstones the approximate number of {@linkplain io.murmur.model.Cell#isEvictionTombstone eviction tombstones}
 * @param sparseness the highest {@linkplain ThresholdSample#sparseness sparseness} of the shards' samples
 * @param isScanning whether any shard scans its storage
 * @param measuredNanos the monotonic time of the oldest measurement that has values, or {@code Long.MAX_VALUE}
 */
public record CacheSize(
        Iterable<SampledValue> sample,
        Amount total,
        Amount unevictable,
        double evictionTombstones,
        double sparseness,
        boolean isScanning,
        long measuredNanos) {

    public static final CacheSize EMPTY =
            new CacheSize(List.of(), Amount.ZERO, Amount.ZERO, 0, 0, false, Long.MAX_VALUE);

    /** The {@linkplain ThresholdSample#sparseness sparseness} up to which the standard error is below 3 %. */
    static final double RELIABLE_SPARSENESS = 3;

    CacheSize plus(CacheSize other) {
        return new CacheSize(
                Iterables.concat(sample, other.sample),
                total.plus(other.total),
                unevictable.plus(other.unevictable),
                evictionTombstones + other.evictionTombstones,
                Math.max(sparseness, other.sparseness),
                isScanning || other.isScanning,
                Math.min(measuredNanos, other.measuredNanos));
    }

    /** Returns whether the sample contains all values. */
    public boolean isExact() {
        return Iterables.all(sample, SampledValue::isCertain);
    }

    public double evictableBytes() {
        return total.bytes() - unevictable.bytes();
    }

    /** Returns whether the sample is dense enough to enforce a limit; see {@link ShardSizes#refine}. */
    public boolean isReliable() {
        return sparseness <= RELIABLE_SPARSENESS;
    }
}
