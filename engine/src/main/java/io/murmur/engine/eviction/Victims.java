package io.murmur.engine.eviction;

import io.murmur.engine.size.Amount;
import io.murmur.engine.size.SampledValue;
import io.murmur.engine.size.ValueMetadata;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;

/**
 * The values that an eviction selects: all values up to a cutoff in some order, including those outside the sample.
 *
 * @param sample the sampled victims, sorted by {@code order}; the last is the cutoff
 * @param isSmallQueue whether only the values in S3-FIFO's small queue are selected, which are unused since insertion
 */
record Victims(List<SampledValue> sample, Comparator<ValueMetadata> order, boolean isSmallQueue) {

    boolean isEmpty() {
        return sample.isEmpty();
    }

    ValueMetadata cutoff() {
        return sample.getLast().value();
    }

    boolean isUpToCutoff(ValueMetadata value) {
        return order.compare(value, cutoff()) <= 0;
    }

    /** Returns the number of victims in some slots. */
    double countIn(BitSet slots) {
        return Amount.of(sample, sampled -> slots.get(sampled.value().slot())).entries();
    }
}
