package io.murmur.cache.eviction;

import io.murmur.cache.eviction.ShardSample.Value;
import io.murmur.model.CacheSizeLimit;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Selects, from a sample, the values to evict from a cache that exceeds its size limit. Has no side effects.
 *
 * <p>The three queues of S3-FIFO (Yang, Zhang, Qiu, Yue, Vigfusson, SOSP 2023, section 4.1) are implicit, and ordered
 * by version. The small queue consists of the values unused since insertion. They are evicted individually, and leave
 * {@linkplain io.murmur.model.Cell#evictionTombstoneExpiry eviction tombstones}. All other values form the main queue,
 * whose oldest part is evicted by age, together with equally old eviction tombstones.
 *
 * @param singles values to evict individually
 * @param shareByAge fraction of the cache to evict by age, 0 to 1
 */
record EvictionChoice(List<Value> singles, double shareByAge) {

    /** Fraction of the size limit above which eviction starts. It evicts down to the low watermark. */
    static final double HIGH_WATERMARK = 0.98;

    static final double LOW_WATERMARK = 0.95;

    /** Size of the small queue as a fraction of the cache, as in the paper. */
    private static final double SMALL_QUEUE_SHARE = 0.1;

    /**
     * Maximum individual evictions per S3-FIFO selection. Each costs an atomic operation, so under a flood of new keys
     * the rest is evicted by age.
     */
    private static final int MAX_SINGLES = 512;

    /**
     * Maximum eviction tombstones per value. Above it, eviction is by age only, which also removes eviction tombstones.
     */
    private static final int MAX_EVICTION_TOMBSTONES_PER_VALUE = 2;

    /**
     * If this fraction of the oldest values is in the small queue, eviction by age has the same effect at lower cost.
     */
    private static final double NEARLY_ALL = 0.9;

    /** Values that expire within this time are evicted last: they free their space soon, and may be leases or locks. */
    private static final long EXPIRES_SOON_MILLIS = 10_000;

    private static final Comparator<Value> OLDEST_FIRST =
            (one, other) -> Long.compareUnsigned(one.timestamp(), other.timestamp());

    /**
     * A sample of one cache.
     *
     * @param isEnough whether evicting sampled values suffices, because the sample is complete or sampling is frequent
     *     enough
     * @param wallMillis when the sample was taken
     * @param weight weighs a value in entries or bytes, depending on which limit is exceeded most
     */
    record Sample(
            List<Value> values,
            int evictionTombstones,
            boolean isEnough,
            long wallMillis,
            ToLongFunction<Value> weight) {

        /** Returns the oldest unpinned values that together make up the given fraction of the sample's weight. */
        List<Value> oldest(double share) {
            return first(
                    values.stream()
                            .filter(value -> !value.isPinned())
                            .sorted(OLDEST_FIRST)
                            .toList(),
                    share);
        }

        private List<Value> first(List<Value> ordered, double share) {
            double left = share * weightOf(values);
            int count = 0;
            while (count < ordered.size() && left > 0) {
                left -= weight.applyAsLong(ordered.get(count++));
            }
            return ordered.subList(0, count);
        }

        /** Returns the weight of the given values as a fraction of the sample's weight. */
        double shareOf(List<Value> subset) {
            return (double) weightOf(subset) / Math.max(1, weightOf(values));
        }

        private long weightOf(List<Value> subset) {
            return subset.stream().mapToLong(weight).sum();
        }

        /** Returns the matching values that may be evicted, in the given order. */
        private List<Value> candidates(Predicate<Value> filter, Comparator<Value> order) {
            return values.stream()
                    .filter(value -> value.key().kind().isEvictable() && !value.isPinned() && filter.test(value))
                    .sorted(order)
                    .toList();
        }
    }

    /**
     * Selects the values to evict under the given policy.
     *
     * @param used used fraction of the size limit, above {@link #HIGH_WATERMARK}
     * @param isOnProbation tests whether a value is unused since insertion
     */
    static EvictionChoice of(
            CacheSizeLimit.Eviction eviction, Sample sample, double used, Predicate<Value> isOnProbation) {
        return switch (eviction) {
            case LFU -> selectByS3Fifo(sample, used, isOnProbation);
            case LRU -> new EvictionChoice(List.of(), excess(used));
            case TTL, WRITTEN, NONE -> {
                List<Value> expiring = sample.candidates(
                        value -> eviction.mayEvict(value.expiresAtMillis()),
                        Comparator.comparing((Value value) ->
                                        value.expiresAtMillis() < sample.wallMillis + EXPIRES_SOON_MILLIS)
                                .thenComparingLong(Value::expiresAtMillis));
                yield new EvictionChoice(sample.first(expiring, excess(used)), 0);
            }
        };
    }

    private static EvictionChoice selectByS3Fifo(Sample sample, double used, Predicate<Value> isOnProbation) {
        List<Value> oldest = sample.oldest(Math.max(SMALL_QUEUE_SHARE, excess(used)));
        if (sample.evictionTombstones > MAX_EVICTION_TOMBSTONES_PER_VALUE * sample.values.size()
                || oldest.stream().filter(isOnProbation).count() >= NEARLY_ALL * oldest.size()) {
            return new EvictionChoice(List.of(), excess(used));
        }
        List<Value> small = sample.candidates(isOnProbation, OLDEST_FIRST);
        double spare = sample.shareOf(small) - SMALL_QUEUE_SHARE / used;
        List<Value> singles = sample.first(small, Math.min(excess(used), spare)).stream()
                .limit(MAX_SINGLES)
                .toList();
        double left = sample.isEnough ? used * (1 - sample.shareOf(singles)) : used;
        return new EvictionChoice(singles, left > HIGH_WATERMARK ? (left - LOW_WATERMARK) / used : 0);
    }

    /**
     * Returns whether nearly all the values are in S3-FIFO's main queue, which means that they have been used since
     * insertion.
     */
    static boolean areInMainQueue(List<Value> values, Predicate<Value> isOnProbation) {
        return values.stream().filter(isOnProbation.negate()).count() >= NEARLY_ALL * values.size();
    }

    private static double excess(double used) {
        return 1 - LOW_WATERMARK / used;
    }
}
