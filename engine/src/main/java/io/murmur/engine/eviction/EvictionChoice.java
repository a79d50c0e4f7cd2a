package io.murmur.engine.eviction;

import com.google.common.collect.Streams;
import io.murmur.engine.size.CacheSize;
import io.murmur.engine.size.SampledValue;
import io.murmur.engine.size.ValueMetadata;
import io.murmur.model.CacheSizeLimit;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/**
 * Selects the values to evict from the sample of a cache that exceeds a limit. The cutoff (the last value to evict)
 * depends on the values that remain, so shards and replicas that evict at the same time do not evict the excess twice.
 * Has no side effects.
 *
 * <p>The three queues of S3-FIFO (Yang, Zhang, Qiu, Yue, Vigfusson, SOSP 2023, section 4.1) are implicit, and ordered
 * by version. The small queue consists of the values unused since insertion. They are evicted individually, and leave
 * {@linkplain io.murmur.model.Cell#evictionTombstoneExpiry eviction tombstones}. All other values form the main queue,
 * whose oldest part is evicted by age, together with equally old eviction tombstones.
 */
final class EvictionChoice {

    /** The fraction of the limit that an eviction aims to leave. */
    private static final double TARGET_USAGE = 0.98;

    /**
     * How far below {@link #TARGET_USAGE} an eviction may end, because a value is large or the used values are not
     * renewed.
     */
    private static final double MAX_SHORTFALL = 0.08;

    /**
     * One eviction leaves at least this fraction of a cache, because the sample is too coarse to measure a smaller
     * remainder.
     */
    private static final double MIN_REST = 0.5;

    private static final double ROUNDING_ERROR = 1e-9;

    /** Size of the small queue as a fraction of the limit, as in the paper. */
    private static final double SMALL_QUEUE_SHARE = 0.1;

    /** Above this usage, individual evictions from the small queue have not kept up with the writes. */
    private static final double MAX_USAGE_FOR_SMALL_QUEUE = 1.1;

    /** Above this number of eviction tombstones per value, eviction is by age, which also removes those tombstones. */
    private static final int MAX_EVICTION_TOMBSTONES_PER_VALUE = 2;

    /** If this fraction of the oldest values is in the small queue, eviction by age has the same effect at lower cost. */
    private static final double NEARLY_ALL = 0.9;

    /** If this fraction of the values has been used, evicting one value requires renewing three others. */
    private static final double MAX_USED_SHARE = 0.75;

    /** Values that expire within this time are evicted last: they free their space soon, and may be leases or locks. */
    private static final long EXPIRES_SOON_MILLIS = 10_000;

    private static final Comparator<ValueMetadata> OLDEST_FIRST = Comparator.comparingLong(ValueMetadata::timestamp)
            // Reverse the bits, because values with low hashes are sampled, and would be sorted before all others.
            .thenComparingLong(value -> Long.reverse(value.hash()));

    private final CacheSizeLimit.Eviction policy;
    private final CacheSize size;
    private final LimitUsage usage;
    private final Comparator<ValueMetadata> order;

    /** The sampled values that may be evicted, sorted by {@link #order}. */
    private final List<SampledValue> candidates;

    EvictionChoice(CacheSizeLimit.Eviction policy, CacheSize size, LimitUsage usage, long wallMillis) {
        this.policy = policy;
        this.size = size;
        this.usage = usage;
        this.order = policy == CacheSizeLimit.Eviction.TTL || policy == CacheSizeLimit.Eviction.WRITTEN
                ? Comparator.comparing((ValueMetadata value) -> expiresSoon(value, wallMillis))
                        .thenComparingLong(ValueMetadata::expiresAtMillis)
                        .thenComparing(OLDEST_FIRST)
                : OLDEST_FIRST;
        this.candidates = Streams.stream(size.sample())
                .filter(sampled -> sampled.value().isEvictableBy(policy))
                .sorted(Comparator.comparing(SampledValue::value, order))
                .toList();
    }

    /** Selects the victims. The caller renews the used victims instead of evicting them. */
    Victims victims() {
        if (policy.isFrequencyBased() && usage.used() <= MAX_USAGE_FOR_SMALL_QUEUE && !isCheaperByAge()) {
            List<SampledValue> small = candidates.stream()
                    .filter(sampled ->
                            sampled.isOnProbation() && sampled.value().kind().isEvictable())
                    .toList();
            if (usage.shareOf(small, sampled -> true) > SMALL_QUEUE_SHARE) {
                return new Victims(excessOf(small), order, true);
            }
        }
        return new Victims(excessOf(candidates), order, false);
    }

    private boolean isCheaperByAge() {
        List<SampledValue> oldest = candidates.subList(0, (int) Math.ceil(SMALL_QUEUE_SHARE * candidates.size()));
        return policy.isForAllKeys()
                && (size.evictionTombstones()
                                > MAX_EVICTION_TOMBSTONES_PER_VALUE
                                        * size.total().entries()
                        || areNearlyAll(oldest, SampledValue::isOnProbation));
    }

    /**
     * Returns the shortest prefix of a list whose unused values free enough capacity to reach the target usage. The
     * prefix is shorter if evicting all its values would exceed {@link #MAX_SHORTFALL}.
     */
    private List<SampledValue> excessOf(List<SampledValue> ordered) {
        double target = Math.max(TARGET_USAGE, MIN_REST * usage.used());
        double withRenewals = usage.used();
        double withoutRenewals = usage.used();
        int count = 0;
        for (SampledValue sampled : ordered) {
            double share = sampled.weight() * usage.shareOf(sampled.value());
            boolean isNeeded = count == 0 || withoutRenewals > Math.max(1, target) + ROUNDING_ERROR;
            if (withRenewals <= target || (!isNeeded && withoutRenewals - share < target - MAX_SHORTFALL)) {
                break;
            }
            withRenewals -= sampled.isUsed() ? 0 : share;
            withoutRenewals -= share;
            count++;
        }
        return ordered.subList(0, count);
    }

    /**
     * Returns whether a range tombstone can evict the victims. It cannot if it would also delete many other values,
     * which have the same timestamp as the last victim.
     */
    boolean allowsRangeTombstone(Victims victims) {
        return policy.isForAllKeys()
                && !victims.isSmallQueue()
                && usage.shareOf(
                                candidates,
                                sampled -> sampled.value().timestamp()
                                                == victims.cutoff().timestamp()
                                        && !victims.isUpToCutoff(sampled.value()))
                        <= MAX_SHORTFALL / 2;
    }

    /** Returns whether nearly all victims are in S3-FIFO's main queue, because they have been used since insertion. */
    boolean areInMainQueue(Victims victims) {
        // Above MAX_USAGE_FOR_SMALL_QUEUE, the small queue is evicted by age too, and a value that was read once must
        // outlive the unread values in that queue.
        return policy.isFrequencyBased()
                && usage.used() <= MAX_USAGE_FOR_SMALL_QUEUE
                && areNearlyAll(victims.sample(), sampled -> !sampled.isOnProbation());
    }

    /** Returns whether more than {@link #MAX_USED_SHARE} of the evictable values have been used. */
    boolean areMostValuesUsed() {
        return usage.shareOf(candidates, SampledValue::isUsed)
                > MAX_USED_SHARE * usage.shareOf(candidates, sampled -> true);
    }

    static boolean expiresSoon(ValueMetadata value, long wallMillis) {
        return value.expiresAtMillis() < wallMillis + EXPIRES_SOON_MILLIS;
    }

    private static boolean areNearlyAll(List<SampledValue> values, Predicate<SampledValue> filter) {
        return values.stream().filter(filter).count() >= NEARLY_ALL * values.size();
    }
}
