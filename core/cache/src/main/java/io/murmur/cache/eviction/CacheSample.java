package io.murmur.cache.eviction;

import io.murmur.cache.eviction.ShardSample.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * One cache's part of a {@link ShardSample} that is being taken, slot by slot.
 *
 * <p>Keys with the same hash tag crowd into one slot. A slot that has no equals says nothing of the slots that were not looked at, so it stands for
 * itself alone.
 */
final class CacheSample {

    /** A slot with no more values is never crowded. */
    private static final int FEW = 16;

    /** A slot is crowded that has more than one in so many of all values that were found. */
    private static final int SPREAD = 32;

    /** A crowded slot has no equals when a cache has no more slots than so many, or when it has so many times the values of their median. */
    private static final int FEW_SLOTS = 3;

    private static final int OUTLYING = 8;

    /** One of every {@code stride} that were added. */
    private List<Value> kept = new ArrayList<>();

    private long count;
    private int slot = -1;
    private long inSlot;
    private int fullestSlot;
    private long inFullestSlot;

    /**
     * Counts a value; those of one slot come in a row.
     *
     * @param stride one of so many is kept
     */
    void add(Value value, int stride) {
        if (count++ % stride == 0) {
            kept.add(value);
        }
        inSlot = value.key().slot() == slot ? inSlot + 1 : 1;
        slot = value.key().slot();
        if (inSlot > inFullestSlot) {
            inFullestSlot = inSlot;
            fullestSlot = slot;
        }
    }

    /** Drops every second value: the stride has doubled. */
    void halve() {
        List<Value> half = new ArrayList<>();
        for (int index = 0; index < kept.size(); index += 2) {
            half.add(kept.get(index));
        }
        kept = half;
    }

    boolean hasCrowdedSlot() {
        return isCrowded(inFullestSlot);
    }

    private boolean isCrowded(long values) {
        return values > FEW && values * SPREAD > count;
    }

    int fullestSlot() {
        return fullestSlot;
    }

    /**
     * Returns values of which each stands for {@code stride * times}.
     *
     * @param times how many slots there are for each that was looked at
     */
    List<Value> values(int stride, double times) {
        if (!hasCrowdedSlot()) {
            return kept;
        }
        Map<Integer, Long> bySlot =
                kept.stream().collect(Collectors.groupingBy(value -> value.key().slot(), Collectors.counting()));
        List<Long> sorted = bySlot.values().stream().sorted().toList();
        long usual = sorted.size() <= FEW_SLOTS ? 0 : OUTLYING * sorted.get(sorted.size() / 2);
        List<Value> values = new ArrayList<>();
        double due = 0.5;
        for (Value value : kept) {
            long ofSlot = bySlot.getOrDefault(value.key().slot(), 0L);
            due += ofSlot > usual && isCrowded(ofSlot * stride) ? 1 / times : 1;
            if (due >= 1) {
                due--;
                values.add(value);
            }
        }
        return values;
    }
}
