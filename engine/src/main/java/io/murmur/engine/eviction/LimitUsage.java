package io.murmur.engine.eviction;

import io.murmur.engine.size.Amount;
import io.murmur.engine.size.CacheSize;
import io.murmur.engine.size.SampledValue;
import io.murmur.engine.size.ValueMetadata;
import io.murmur.model.CacheSizeLimit;
import java.util.Comparator;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The usage of the limit that constrains a cache most: its entries, its bytes, or its part of the node's limit.
 *
 * @param used the used fraction of that limit
 * @param perEntry the fraction that evicting an entry frees
 * @param perByte the fraction that evicting a byte frees
 */
record LimitUsage(double used, double perEntry, double perByte) {

    private static final double BEHIND_USAGE = 1.05;

    static LimitUsage of(CacheSize size, CacheSizeLimit limit, NodeUsage node) {
        return Stream.of(
                        new LimitUsage(size.total().entries() / limit.maxEntries(), 1.0 / limit.maxEntries(), 0),
                        new LimitUsage(size.total().bytes() / limit.maxBytes(), 0, 1.0 / limit.maxBytes()),
                        new LimitUsage(
                                size.evictableBytes() / node.maxEvictableBytes(), 0, 1 / node.maxEvictableBytes()))
                .max(Comparator.comparingDouble(LimitUsage::used))
                .orElseThrow();
    }

    /** Returns whether the cache is so far over the limit that eviction must not pause. */
    boolean isBehind() {
        return used > BEHIND_USAGE;
    }

    /**
     * Returns the fraction of the excess that must be evicted until eviction is no longer
     * {@linkplain #isBehind behind}.
     */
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
