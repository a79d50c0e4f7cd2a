package io.murmur.storage.sstable;

import io.murmur.model.Slots;
import java.util.List;

/**
 * A range of slots whose size is a power of two, and which starts at a multiple of its size. Two such ranges are either
 * disjoint, or one contains the other.
 */
public record SlotRange(int first, int size) {
    public static final SlotRange ALL = new SlotRange(0, Slots.COUNT);

    /** Returns the smallest range that contains all cells of these SSTables, of which there must be at least one. */
    public static SlotRange of(List<SsTable> tables) {
        int first = tables.stream()
                .mapToInt(table -> table.stats().firstSlot())
                .min()
                .orElseThrow();
        int last = tables.stream()
                .mapToInt(table -> table.stats().lastSlot())
                .max()
                .orElseThrow();
        int size = first == last ? 1 : 2 * Integer.highestOneBit(first ^ last);
        return new SlotRange(first & -size, size);
    }

    public int last() {
        return first + size - 1;
    }

    public boolean contains(int slot) {
        return first <= slot && slot <= last();
    }
}
