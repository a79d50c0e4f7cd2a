package io.murmur.storage.count;

import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ScanOutcome.CellPage;
import io.murmur.storage.compaction.RangeTombstoneIndex;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The counts of one cache in the partitions of a shard, which it builds from scanned pages. Not thread-safe. */
final class CountedCache {

    private final String cache;
    private final int slotsPerPartition;
    private final RangeTombstoneIndex clears;
    private final @Nullable PartitionCount[] byPartition;

    CountedCache(String cache, int slotsPerPartition, RangeTombstoneIndex clears) {
        this.cache = cache;
        this.slotsPerPartition = slotsPerPartition;
        this.clears = clears;
        this.byPartition = new PartitionCount[Slots.COUNT / slotsPerPartition];
    }

    /** Returns the count of a slot's partition, or null if there is none. */
    @Nullable
    PartitionCount of(int slot) {
        PartitionCount count = byPartition[slot / slotsPerPartition];
        return count == null || count.isDiscarded() ? null : count;
    }

    /** Returns the count of a slot's partition, or null if none is valid at this time. */
    @Nullable
    PartitionCount validAt(int slot, long wallMillis) {
        PartitionCount count = of(slot);
        return count != null && count.isValidAt(wallMillis) ? count : null;
    }

    Stream<PartitionCount> all() {
        return Arrays.stream(byPartition).filter(Objects::nonNull);
    }

    /** Returns the approximate number of counted keys. */
    long keys() {
        return all().mapToLong(count -> count.tally().keys()).sum();
    }

    void discard(int firstSlot, int lastSlot) {
        for (int partition = firstSlot / slotsPerPartition; partition <= lastSlot / slotsPerPartition; partition++) {
            replace(partition, null);
        }
    }

    private void replace(int partition, @Nullable PartitionCount count) {
        PartitionCount previous = byPartition[partition];
        if (previous != null) {
            previous.discard();
        }
        byPartition[partition] = count;
    }

    /** Returns the counts of the first partitions that need no scan, with about {@code maxOverwrites} at most. */
    List<PartitionCount> scanned(SlotSet slots, long wallMillis, int maxOverwrites) {
        List<PartitionCount> counts = new ArrayList<>();
        int overwrites = 0;
        for (int slot = slots.first(); slot < Slots.COUNT && overwrites < maxOverwrites; slot = next(slots, slot)) {
            PartitionCount count = validAt(slot, wallMillis);
            if (count == null || count.cursor() != null) {
                break;
            }
            counts.add(count);
            overwrites += count.queuedOverwrites();
        }
        return counts;
    }

    /** Returns the slots of the first partition, and of those that follow it before the next valid count. */
    SlotSet toScan(SlotSet slots, long wallMillis) {
        int slot = next(slots, slots.first());
        while (slot < Slots.COUNT && validAt(slot, wallMillis) == null) {
            slot = next(slots, slot);
        }
        return slots.within(0, slot - 1);
    }

    private int next(SlotSet slots, int firstSlotOfPartition) {
        return slots.next(firstSlotOfPartition + slotsPerPartition);
    }

    /**
     * Adds a page that has just been read. Skips the partitions that a concurrent count has scanned meanwhile.
     *
     * @param after the key of the first partition after which the page starts, or null
     */
    void add(SlotSet slots, @Nullable Key after, CellPage page, long wallMillis) {
        List<KeyedCell> entries = page.entries();
        Key last = page.continueAfter();
        int lastSlot = last == null ? slots.last() : last.slot();
        int index = 0;
        for (int slot = slots.first(); slot <= lastSlot; slot = next(slots, slot)) {
            PartitionCount count = toExtend(slot, slot == slots.first() ? after : null, wallMillis);
            int endSlot = slot + slotsPerPartition;
            for (; index < entries.size() && entries.get(index).key().slot() < endSlot; index++) {
                Key key = entries.get(index).key();
                if (count != null && key.slot() >= slot && key.isEntryOf(cache)) {
                    long untilMillis =
                            Overwrite.liveUntilMillis(key, entries.get(index).cell(), clears);
                    count.tally().replace(KeyHash.of(key), 0, untilMillis);
                    count.checkForTags(entries.get(index).cell(), wallMillis);
                }
            }
            if (count != null) {
                count.scannedUpTo(lastSlot < endSlot ? last : null);
            }
        }
    }

    /** Returns the count that ends exactly where a page starts, or null if the page is of no use for the partition. */
    private @Nullable PartitionCount toExtend(int slot, @Nullable Key after, long wallMillis) {
        PartitionCount count = validAt(slot, wallMillis);
        if (after != null) {
            return count != null && Objects.equals(after, count.cursor()) ? count : null;
        }
        if (count != null) {
            return null;
        }
        PartitionCount fresh = new PartitionCount(wallMillis);
        replace(slot / slotsPerPartition, fresh);
        return fresh;
    }
}
