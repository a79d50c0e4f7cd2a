package io.murmur.engine.size;

import io.murmur.model.Key;
import io.murmur.model.SampleRate;
import io.murmur.spi.AccessCounters;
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

    private record Entry(@Nullable Key key, ValueMetadata value) {}

    private final Predicate<ValueMetadata> isGone;
    private final Map<Long, Entry> byHash = new LinkedHashMap<>();

    /**
     * The rate at which values are stored. While the sample is being made denser, it includes more values than
     * {@link #counted}, the rate from which the totals are estimated.
     */
    private SampleRate admitted = SampleRate.ALL;

    private SampleRate counted = SampleRate.ALL;

    /**
     * Creates an empty sample, which admits all values until it is thinned.
     *
     * @param isGone selects the values that have disappeared without a write, for example by expiry
     */
    ThresholdSample(Predicate<ValueMetadata> isGone) {
        this.isGone = isGone;
    }

    /** Returns whether a value belongs in the sample. */
    boolean admits(long hash, long bytes) {
        return admitted.includes(hash, bytes) || counted.includes(hash, bytes);
    }

    /** Returns a rate that includes all values that the sample admits. */
    SampleRate rate() {
        return admitted.union(counted);
    }

    boolean contains(long hash) {
        return byHash.containsKey(hash);
    }

    int size() {
        return byHash.size();
    }

    /** Adds or replaces a value that the sample {@link #admits}. */
    void put(Key key, ValueMetadata value) {
        byHash.put(value.hash(), new Entry(key.bytes().length <= MAX_KEY_BYTES ? key : null, value));
    }

    void remove(long hash) {
        byHash.remove(hash);
    }

    /** Removes the values that are gone or no longer admitted. */
    void prune() {
        byHash.values().removeIf(entry -> isGone.test(entry.value) || !admits(entry.value.hash(), entry.value.bytes()));
    }

    /** Returns a snapshot of the values that still exist. */
    List<SampledValue> values(AccessCounters counters) {
        prune();
        List<SampledValue> values = new ArrayList<>(byHash.size());
        for (Entry entry : byHash.values()) {
            if (counted.includes(entry.value.hash(), entry.value.bytes())) {
                AccessCounters.AccessCount count = entry.key == null ? null : counters.of(entry.key);
                values.add(new SampledValue(
                        entry.key,
                        entry.value,
                        counted.weightOf(entry.value.bytes()),
                        count != null && count.uses() > 0,
                        count != null && count.isOnProbation()));
            }
        }
        return values;
    }

    /**
     * Lowers the sampling rates if they are higher than necessary for a set of size {@code total}. If the set is
     * divided among several samples, they together then have between one and two times {@code targetSize} values.
     */
    void thin(Amount total, double targetSize) {
        admitted = thinned(admitted, total, targetSize);
        counted = thinned(counted, total, targetSize);
    }

    private static SampleRate thinned(SampleRate rate, Amount total, double targetSize) {
        return total.entries() <= targetSize
                ? rate
                : new SampleRate(
                        Math.max(rate.maxWeight(), total.entries() / targetSize),
                        Math.max(rate.thresholdBytes(), total.bytes() / targetSize));
    }

    /**
     * Returns the factor by which the sample is smaller than {@code targetSize}, given that the set has shrunk to
     * {@code total}. Returns 0 if the sample contains all values.
     */
    double sparseness(Amount total, double targetSize) {
        return counted.equals(SampleRate.ALL)
                ? 0
                : targetSize
                        * Math.max(counted.maxWeight() / total.entries(), counted.thresholdBytes() / total.bytes());
    }

    /**
     * Raises the rate at which values are admitted to the rate that a set of size {@code total} needs. The additional
     * values do not count until {@link #countAdmitted}.
     */
    void densify(Amount total, double targetSize) {
        admitted = thinned(SampleRate.ALL, total, targetSize);
    }

    /**
     * Counts all admitted values from now on. After {@link #densify}, the totals are too low until a scan has added the
     * newly admitted values.
     */
    void countAdmitted() {
        counted = admitted;
    }
}
