package io.murmur.cache.size;

import io.murmur.cluster.AccessCounters;
import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A sample of values in which each is included with a probability proportional to its size (Duffield, Lund and Thorup,
 * "Learn more, sample less", 2005). Values above the threshold are always included, and so are all values of a small set.
 * A minimum probability lets the sample estimate the number of values too.
 *
 * <p>The relative standard error of both totals is at most {@code sqrt(sparseness / targetSize)}, for any distribution
 * of sizes. The hash of the key takes the place of a random number. A write therefore needs no lookup of the previous
 * value in storage, and replicas sample the same keys.
 *
 * <p>Not thread-safe.
 */
final class ThresholdSample {

    /** Longer keys are not retained, so that they do not determine the memory use. */
    private static final int MAX_KEY_BYTES = 160;

    /** Thinning leaves up to twice the target size: one part for the number of values, and one for their bytes. */
    private static final int MAX_SIZE_FACTOR = 3;

    private record Entry(@Nullable Key key, ValueMetadata value) {}

    private final int targetSize;
    private final Predicate<ValueMetadata> isGone;
    private final Map<Long, Entry> byHash = new LinkedHashMap<>();

    /** The maximum number of values that a sampled one represents. */
    private double maxWeight = 1;

    private double thresholdBytes;

    /**
     * Creates an empty sample.
     *
     * @param isGone selects the values that have disappeared without a write, for example by expiry
     */
    ThresholdSample(int targetSize, Predicate<ValueMetadata> isGone) {
        this.targetSize = targetSize;
        this.isGone = isGone;
    }

    private double weightOf(long bytes) {
        return Math.max(1, Math.min(maxWeight, thresholdBytes / bytes));
    }

    /** Returns whether a value belongs in the sample. */
    boolean admits(long hash, long bytes) {
        return (hash >>> 11) * 0x1p-53 * weightOf(bytes) < 1;
    }

    boolean contains(long hash) {
        return byHash.containsKey(hash);
    }

    /** Adds or replaces a value that the sample {@link #admits}. */
    void put(Key key, ValueMetadata value) {
        byHash.put(value.hash(), new Entry(key.bytes().length <= MAX_KEY_BYTES ? key : null, value));
        if (byHash.size() > MAX_SIZE_FACTOR * targetSize) {
            thin(total());
        }
    }

    void remove(long hash) {
        byHash.remove(hash);
    }

    void removeGone() {
        byHash.values().removeIf(entry -> isGone.test(entry.value));
    }

    Amount total() {
        return Amount.of(values(AccessCounters.NONE), sampled -> true);
    }

    /** Returns a snapshot of the values that still exist. */
    List<SampledValue> values(AccessCounters counters) {
        removeGone();
        List<SampledValue> values = new ArrayList<>(byHash.size());
        for (Entry entry : byHash.values()) {
            AccessCounters.AccessCount count = entry.key == null ? null : counters.of(entry.key);
            values.add(new SampledValue(
                    entry.key,
                    entry.value,
                    weightOf(entry.value.bytes()),
                    count != null && count.uses() > 0,
                    count == null || count.isOnProbation()));
        }
        return values;
    }

    /** Lowers the probabilities, if they are higher than a set of this size needs. The set may have other parts. */
    void thin(Amount total) {
        if (total.entries() > targetSize) {
            maxWeight = Math.max(maxWeight, total.entries() / targetSize);
            thresholdBytes = Math.max(thresholdBytes, total.bytes() / targetSize);
            byHash.values().removeIf(entry -> !admits(entry.value.hash(), entry.value.bytes()));
        }
    }

    /** Returns the factor by which the sample is too small for a set that has shrunk to this size, or 0 if it is complete. */
    double sparseness(Amount total) {
        return maxWeight == 1 ? 0 : targetSize * Math.max(maxWeight / total.entries(), thresholdBytes / total.bytes());
    }

    /** Raises the probabilities for a set of this size. The totals are too low until all values have been offered again. */
    void densify(Amount total) {
        maxWeight = 1;
        thresholdBytes = 0;
        thin(total);
    }
}
