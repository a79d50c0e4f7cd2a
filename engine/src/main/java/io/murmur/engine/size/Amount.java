package io.murmur.engine.size;

import io.murmur.model.CacheSizeLimit;
import java.util.function.Predicate;

/** A number of values and their size in bytes. */
public record Amount(double entries, double bytes) {

    public static final Amount ZERO = new Amount(0, 0);

    /** Returns the amount that the matching values of a sample represent. */
    public static Amount of(Iterable<SampledValue> sample, Predicate<SampledValue> filter) {
        double entries = 0;
        double bytes = 0;
        for (SampledValue sampled : sample) {
            if (filter.test(sampled)) {
                entries += sampled.weight();
                bytes += sampled.bytes();
            }
        }
        return new Amount(entries, bytes);
    }

    public Amount plus(Amount other) {
        return new Amount(entries + other.entries, bytes + other.bytes);
    }

    /** Returns this amount as a fraction of a limit, in entries or in bytes, whichever is higher. */
    public double shareOf(CacheSizeLimit limit) {
        return Math.max(entries / limit.maxEntries(), bytes / limit.maxBytes());
    }
}
