package io.murmur.engine.size;

import io.murmur.model.Cell;
import io.murmur.model.KeyKind;
import io.murmur.model.Slots;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * The exact or estimated number and size of a set of keys.
 *
 * @param bytes total size of keys and values, as counted against a cache's size limit
 * @param expiring number of keys with a TTL
 * @param totalTtlMillis sum of the remaining TTLs
 */
public record KeyCount(long keys, long bytes, long expiring, double totalTtlMillis) {

    public static final KeyCount NONE = new KeyCount(0, 0, 0, 0);

    /** A value with more than this fraction of the scanned bytes is not extrapolated. */
    private static final double OUTLIER_SHARE = 0.05;

    /**
     * Returns the count that a sample of some slots represents.
     *
     * @param endSlot the slot from which the sample is incomplete
     */
    static KeyCount of(Iterable<SampledValue> sample, int endSlot, IntPredicate slots, long wallMillis) {
        double scale = endSlot == Slots.COUNT
                ? 1
                : IntStream.range(0, Slots.COUNT).filter(slots).count()
                        / (double) Math.max(
                                1, IntStream.range(0, endSlot).filter(slots).count());
        double outlierBytes = OUTLIER_SHARE * Amount.of(sample, sampled -> true).bytes();
        double keys = 0;
        double bytes = 0;
        double expiring = 0;
        double totalTtlMillis = 0;
        for (SampledValue sampled : sample) {
            ValueMetadata value = sampled.value();
            double weight = sampled.weight();
            if (value.bytes() <= outlierBytes && value.slot() != endSlot) {
                weight *= value.slot() < endSlot ? scale : 0;
            }
            bytes += weight * value.bytes();
            if (value.kind() == KeyKind.ENTRY) {
                keys += weight;
                if (value.expiresAtMillis() != Cell.NEVER) {
                    expiring += weight;
                    totalTtlMillis += weight * (value.expiresAtMillis() - wallMillis);
                }
            }
        }
        return new KeyCount(Math.round(keys), Math.round(bytes), Math.round(expiring), totalTtlMillis);
    }

    public KeyCount plus(KeyCount other) {
        return new KeyCount(
                keys + other.keys,
                bytes + other.bytes,
                expiring + other.expiring,
                totalTtlMillis + other.totalTtlMillis);
    }

    /** Returns the mean remaining TTL of the keys that have one, or 0 if there are none. */
    public long meanTtlMillis() {
        return expiring == 0 ? 0 : Math.round(totalTtlMillis / expiring);
    }
}
