package io.murmur.model;

/**
 * The probabilities with which a sample includes values: in proportion to their size, but at least one in
 * {@code maxWeight}. The {@link KeyHash} of a value's key takes the place of a random number.
 *
 * @param maxWeight the maximum number of values that a sampled one represents, at least 1
 * @param thresholdBytes the size, as in {@link CacheSizeLimit#bytesOf}, from which all values are included
 */
public record SampleRate(double maxWeight, double thresholdBytes) {

    public static final SampleRate ALL = new SampleRate(1, 0);

    /** The lowest threshold for which SSTables have an index. */
    public static final long INDEXED_THRESHOLD_BYTES = 16 << 10;

    /** Returns the number of values that a sampled one of this size represents. */
    public double weightOf(long bytes) {
        return Math.max(1, Math.min(maxWeight, thresholdBytes / bytes));
    }

    /** Returns whether a value is included. If it is, then so is any larger value of its key. */
    public boolean includes(long hash, long bytes) {
        return (hash >>> 11) * 0x1p-53 * weightOf(bytes) < 1;
    }

    /** Returns the lowest rate that includes the values of both rates. */
    public SampleRate union(SampleRate other) {
        return new SampleRate(Math.min(maxWeight, other.maxWeight), Math.min(thresholdBytes, other.thresholdBytes));
    }

    /** Returns whether the storage can find the included values without reading the others. */
    public boolean isIndexed() {
        return thresholdBytes >= INDEXED_THRESHOLD_BYTES;
    }

    /** Returns the sparsest sample with all keys that are included regardless of their size. */
    public KeySample keys() {
        KeySample sparsest = KeySample.ALL;
        for (KeySample sample : KeySample.values()) {
            sparsest = sample.weight() <= maxWeight ? sample : sparsest;
        }
        return sparsest;
    }
}
