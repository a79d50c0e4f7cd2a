package io.murmur.cache.eviction;

import io.murmur.cache.eviction.ShardSample.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Collects one cache's values for a {@link ShardSample}, slot by slot.
 *
 * <p>Keys with the same hash tag crowd into one slot. Such an outlier is not representative of the unsampled slots, so
 * it is not extrapolated.
 */
final class CacheSample {

    /** A slot with at most this many values is never crowded. */
    private static final int FEW_VALUES = 16;

    /** A slot is crowded if it has more than {@code 1 / SPREAD} of the values found. */
    private static final int SPREAD = 32;

    /**
     * A crowded slot is an outlier if the sample has at most this many slots, or if the slot exceeds the median by the
     * factor below.
     */
    private static final int FEW_SLOTS = 3;

    private static final int OUTLIER_FACTOR = 8;

    /** Every n-th added value, where n is the stride. */
    private List<Value> retained = new ArrayList<>();

    private long count;
    private int slot = -1;
    private long inSlot;
    private int fullestSlot;
    private long inFullestSlot;

    /**
     * Counts a value. Values of the same slot must be added consecutively.
     *
     * @param stride one in this many values is retained
     */
    void add(Value value, int stride) {
        if (count++ % stride == 0) {
            retained.add(value);
        }
        inSlot = value.key().slot() == slot ? inSlot + 1 : 1;
        slot = value.key().slot();
        if (inSlot > inFullestSlot) {
            inFullestSlot = inSlot;
            fullestSlot = slot;
        }
    }

    /** Drops every second retained value. Call it when the sampling stride doubles. */
    void halve() {
        List<Value> half = new ArrayList<>();
        for (int index = 0; index < retained.size(); index += 2) {
            half.add(retained.get(index));
        }
        retained = half;
    }

    boolean hasCrowdedSlot() {
        return isCrowded(inFullestSlot);
    }

    private boolean isCrowded(long values) {
        return values > FEW_VALUES && values * SPREAD > count;
    }

    int fullestSlot() {
        return fullestSlot;
    }

    /**
     * Returns the sampled values, each of which represents {@code stride * times} stored values.
     *
     * @param scale ratio of all slots to sampled slots
     */
    List<Value> values(int stride, double scale) {
        if (!hasCrowdedSlot()) {
            return retained;
        }
        Map<Integer, Long> bySlot = retained.stream()
                .collect(Collectors.groupingBy(value -> value.key().slot(), Collectors.counting()));
        List<Long> sorted = bySlot.values().stream().sorted().toList();
        long outlierThreshold = sorted.size() <= FEW_SLOTS ? 0 : OUTLIER_FACTOR * sorted.get(sorted.size() / 2);
        List<Value> values = new ArrayList<>();
        double credit = 0.5;
        for (Value value : retained) {
            long valuesInSlot = bySlot.getOrDefault(value.key().slot(), 0L);
            credit += valuesInSlot > outlierThreshold && isCrowded(valuesInSlot * stride) ? 1 / scale : 1;
            if (credit >= 1) {
                credit--;
                values.add(value);
            }
        }
        return values;
    }
}
