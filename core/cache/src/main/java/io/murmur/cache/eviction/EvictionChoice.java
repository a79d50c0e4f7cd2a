package io.murmur.cache.eviction;

import io.murmur.cache.eviction.ShardSample.Value;
import io.murmur.model.CacheBudget;
import io.murmur.model.ReservedKey;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Choice of the values that go from a cache which is past its budget, made on a sample of it. Pure.
 *
 * <p>The queues of S3-FIFO (Yang, Zhang, Qiu, Yue, Vigfusson, SOSP 2023, section 4.1) are kept nowhere: the order of versions is the order of all three. The small queue is the
 * values that nobody has wanted since they came. They go one by one, and leave their {@linkplain io.murmur.model.Cell#ghostExpiry ghosts}. The main queue is all other values. Its oldest part goes
 * by age, together with the ghosts that are as old.
 *
 * @param singles values that go one by one
 * @param shareByAge share of the cache that is to go by age, 0 to 1
 */
record EvictionChoice(List<Value> singles, double shareByAge) {

    /** Share of the budget from which on something has to go, and that which is left then. */
    static final double MAX_USED = 0.98;

    static final double USED_AFTER = 0.95;

    /** Of the small queue, as the paper has it. */
    private static final double SMALL_SHARE = 0.1;

    /** In one choice of S3-FIFO. Each costs an atomic operation, so under a flood of new keys the rest goes by age. */
    private static final int MAX_SINGLES = 512;

    /** For each value; then values go by age alone, which takes the ghosts away. */
    private static final int MAX_GHOSTS = 2;

    /** Where so many of the oldest values are in the small queue, to evict by age does the same for less. */
    private static final double NEARLY_ALL = 0.9;

    /** What expires within this time is chosen last: it makes room by itself, and may be a lease or a lock. */
    private static final long SOON_MILLIS = 10_000;

    private static final Comparator<Value> OLDEST_FIRST =
            (one, other) -> Long.compareUnsigned(one.timestamp(), other.timestamp());

    /**
     * Sample of one cache.
     *
     * @param isEnough whether it is enough to evict from these: they are all its values, or the samples follow each other fast enough
     * @param wallMillis when it was taken
     * @param weight of a value, in the measure of the budget that is passed most
     */
    record Sample(List<Value> values, int ghosts, boolean isEnough, long wallMillis, ToLongFunction<Value> weight) {

        /** Returns the oldest values, which make up a share of all. */
        List<Value> oldest(double share) {
            return first(values.stream().sorted(OLDEST_FIRST).toList(), share);
        }

        private List<Value> first(List<Value> ordered, double share) {
            double left = share * weightOf(values);
            int count = 0;
            while (count < ordered.size() && left > 0) {
                left -= weight.applyAsLong(ordered.get(count++));
            }
            return ordered.subList(0, count);
        }

        /** Returns which share of all these values are. */
        double shareOf(List<Value> some) {
            return (double) weightOf(some) / Math.max(1, weightOf(values));
        }

        private long weightOf(List<Value> some) {
            return some.stream().mapToLong(weight).sum();
        }

        /** What the cluster keeps for itself is not chosen. */
        private List<Value> candidates(Predicate<Value> isOne, Comparator<Value> order) {
            return values.stream()
                    .filter(value -> !ReservedKey.is(value.key()) && isOne.test(value))
                    .sorted(order)
                    .toList();
        }
    }

    /**
     * Chooses.
     *
     * @param used share of the budget, more than {@link #MAX_USED}
     * @param isOnProbation which values nobody has wanted since they came
     */
    static EvictionChoice of(
            CacheBudget.Eviction eviction, Sample sample, double used, Predicate<Value> isOnProbation) {
        return switch (eviction) {
            case LFU -> byQueues(sample, used, isOnProbation);
            case LRU -> new EvictionChoice(List.of(), excess(used));
            case TTL, NONE -> {
                List<Value> expiring = sample.candidates(
                        value -> eviction.mayEvict(value.expiresAtMillis()),
                        Comparator.comparing((Value value) -> value.expiresAtMillis() < sample.wallMillis + SOON_MILLIS)
                                .thenComparingLong(Value::expiresAtMillis));
                yield new EvictionChoice(sample.first(expiring, excess(used)), 0);
            }
        };
    }

    private static EvictionChoice byQueues(Sample sample, double used, Predicate<Value> isOnProbation) {
        List<Value> oldest = sample.oldest(Math.max(SMALL_SHARE, excess(used)));
        if (sample.ghosts > MAX_GHOSTS * sample.values.size()
                || oldest.stream().filter(isOnProbation).count() >= NEARLY_ALL * oldest.size()) {
            return new EvictionChoice(List.of(), excess(used));
        }
        List<Value> small = sample.candidates(isOnProbation, OLDEST_FIRST);
        double spare = sample.shareOf(small) - SMALL_SHARE / used;
        List<Value> singles = sample.first(small, Math.min(excess(used), spare)).stream()
                .limit(MAX_SINGLES)
                .toList();
        double left = sample.isEnough ? used * (1 - sample.shareOf(singles)) : used;
        return new EvictionChoice(singles, left > MAX_USED ? (left - USED_AFTER) / used : 0);
    }

    /** Returns whether the small queue has been taken out of these values: then they have had what their first use is worth. */
    static boolean areOfMainQueue(List<Value> values, Predicate<Value> isOnProbation) {
        return values.stream().filter(isOnProbation.negate()).count() >= NEARLY_ALL * values.size();
    }

    private static double excess(double used) {
        return 1 - USED_AFTER / used;
    }
}
