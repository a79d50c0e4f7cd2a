package io.murmur.cache.eviction;

import io.murmur.cache.size.Amount;
import io.murmur.cache.size.CacheSize;
import io.murmur.cache.size.SampledValue;
import io.murmur.cache.size.ValueMetadata;
import io.murmur.model.CacheSizeLimit;
import java.util.function.Predicate;

/**
 * The usage of the limit that constrains a cache most: its entries, its bytes, or the bytes of all caches on the node.
 *
 * @param used the used fraction of that limit
 * @param perEntry the fraction that evicting an entry frees
 * @param perByte the fraction that evicting a byte frees
 */
record LimitUsage(double used, double perEntry, double perByte) {

    private static final double BEHIND_USAGE = 1.05;

    /**
     * Selects the limit.
     *
     * @param ofNode the size of all caches' evictable values, as a fraction of the node's capacity for them. Each cache
     *     gives up the same fraction of its own.
     */
    static LimitUsage of(CacheSize size, CacheSizeLimit limit, double ofNode) {
        double used = size.total().shareOf(limit);
        if (ofNode > used) {
            return new LimitUsage(ofNode, 0, ofNode / Math.max(1, size.evictableBytes()));
        }
        return size.total().entries() / limit.maxEntries() >= used
                ? new LimitUsage(used, 1.0 / limit.maxEntries(), 0)
                : new LimitUsage(used, 0, 1.0 / limit.maxBytes());
    }

    /** Returns whether the cache is so far over the limit that eviction must not pause. */
    boolean isBehind() {
        return used > BEHIND_USAGE;
    }

    /** Returns the fraction of the excess by which eviction {@linkplain #isBehind is behind}. */
    double overdueFraction() {
        return (used - BEHIND_USAGE) / (used - 1);
    }

    /** Returns the fraction of the limit that a value takes. */
    double shareOf(ValueMetadata value) {
        return perEntry + perByte * value.bytes();
    }

    /** Returns the fraction of the limit that the matching values of a sample represent. */
    double shareOf(Iterable<SampledValue> sample, Predicate<SampledValue> filter) {
        Amount amount = Amount.of(sample, filter);
        return perEntry * amount.entries() + perByte * amount.bytes();
    }
}
