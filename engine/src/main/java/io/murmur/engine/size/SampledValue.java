package io.murmur.engine.size;

import io.murmur.model.Key;
import org.jspecify.annotations.Nullable;

/**
 * A value in the sample of a cache.
 *
 * @param key its key, or null if that is too long to retain
 * @param weight the number of values that it represents, at least 1
 * @param isUsed whether it has been accessed since it was inserted or renewed
 * @param isOnProbation whether it has not been accessed since it was inserted
 */
public record SampledValue(
        @Nullable Key key, ValueMetadata value, double weight, boolean isUsed, boolean isOnProbation) {

    /** Returns whether this value is in the sample regardless of its hash, and so represents only itself. */
    public boolean isCertain() {
        return weight == 1;
    }

    /** Returns the total size of the values that this value represents. */
    public double bytes() {
        return weight * value.bytes();
    }
}
