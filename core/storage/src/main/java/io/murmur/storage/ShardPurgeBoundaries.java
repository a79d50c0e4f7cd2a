package io.murmur.storage;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Invariants;
import io.murmur.model.Slots;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.storage.compaction.TombstonePurge;
import io.murmur.storage.runtime.StoreThreads;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.slot.SlotMetadataWriter;
import java.util.function.IntPredicate;

/**
 * Holds the purge boundaries of a shard's slots: the times before which tombstones may be dropped (invariant 5). A
 * raised boundary applies to reads and writes once it is durable, and to compaction only after a {@link PurgeCycle}
 * round.
 */
final class ShardPurgeBoundaries implements PurgeBoundaries {

    private final int index;
    private final SlotMetadata slotMetadata;
    private final SlotMetadataWriter metadataWriter;
    private final TombstonePurge purge;
    private final StoreThreads threads;
    private final IntPredicate owns;
    private final Host host;
    private final long[] effective = new long[Slots.COUNT];
    private final long[] snapshot = new long[Slots.COUNT];

    /** Upper bound on all effective boundaries. Most cells need only this check, which avoids a CPU cache miss. */
    private long highestEver = NONE;

    /** Callbacks into the shard's store. */
    interface Host {
        /** Calls back once all earlier writes are applied and durable. */
        void whenAllDurable(Runnable callback);

        /** Called after boundaries were raised, with the highest new boundary. */
        void raised(int firstSlot, int lastSlot, long highest);
    }

    ShardPurgeBoundaries(
            int index,
            SlotMetadata slotMetadata,
            SlotMetadataWriter metadataWriter,
            TombstonePurge purge,
            StoreThreads threads,
            IntPredicate owns,
            Host host) {
        this.index = index;
        this.slotMetadata = slotMetadata;
        this.metadataWriter = metadataWriter;
        this.purge = purge;
        this.threads = threads;
        this.owns = owns;
        this.host = host;
    }

    /** Loads the durable purge boundaries. */
    void load() {
        if (!slotMetadata.hasPurgeBoundaries()) {
            return;
        }
        for (int slot = 0; slot < Slots.COUNT; slot++) {
            effective[slot] = owns.test(slot) ? slotMetadata.purgeBoundary(slot) : NONE;
            highestEver = Math.max(highestEver, effective[slot]);
        }
    }

    long highestEver() {
        return highestEver;
    }

    @Override
    public long of(int slot) {
        return slotMetadata.isDamaged(slot) ? NONE : effective[slot];
    }

    /**
     * Returns whether the cell was deleted or expired before its slot's purge boundary; see
     * {@link PurgeBoundaries#isPurgeable}.
     */
    boolean isPurgeable(int slot, CellView cell) {
        return PurgeBoundaries.isPurgeable(cell, highestEver) && PurgeBoundaries.isPurgeable(cell, of(slot));
    }

    /** Returns whether the cell was written before its slot's purge boundary; see {@link PurgeBoundaries#isOlder}. */
    boolean isOlder(int slot, Cell cell) {
        return PurgeBoundaries.isOlder(cell, highestEver) && PurgeBoundaries.isOlder(cell, of(slot));
    }

    @Override
    public void raise(int firstSlot, int lastSlot, long wallMillis, Runnable callback) {
        // Apply earlier writes first, so that it is clear which boundary they were checked against. Also sync them,
        // regardless of their cache's durability: if a power failure lost a tombstone but kept the boundary, the
        // deleted value would reappear here, and no other replica could correct it (invariant 5).
        host.whenAllDurable(() -> {
            slotMetadata.raise(
                    firstSlot,
                    lastSlot,
                    owns,
                    wallMillis,
                    () -> threads.runOnShard(index, () -> {
                        activate(firstSlot, lastSlot);
                        callback.run();
                    }));
            metadataWriter.writeSoon();
        });
    }

    /** Puts the durable boundaries of these slots into effect. */
    private void activate(int firstSlot, int lastSlot) {
        long highest = NONE;
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            long durable = owns.test(slot) ? slotMetadata.purgeBoundary(slot) : NONE;
            Invariants.check(
                    durable >= effective[slot] || slotMetadata.isDamaged(slot),
                    "the purge boundary of an intact slot went back from %s to %s",
                    effective[slot],
                    durable);
            if (durable > effective[slot]) {
                effective[slot] = durable;
                highest = Math.max(highest, durable);
            }
        }
        if (highest > NONE) {
            highestEver = Math.max(highestEver, highest);
            host.raised(firstSlot, lastSlot, highest);
        }
    }

    /** Takes a snapshot of the current boundaries for {@link #allowPurge}. */
    void takeSnapshot() {
        for (int slot = 0; slot < Slots.COUNT; slot++) {
            snapshot[slot] = of(slot);
        }
    }

    /** Lets compaction use the boundaries in the snapshot. */
    void allowPurge() {
        for (int slot = 0; slot < Slots.COUNT; slot++) {
            if (owns.test(slot)) {
                Invariants.check(
                        snapshot[slot] <= effective[slot],
                        "compaction would purge up to %s, but writes are checked only up to %s",
                        snapshot[slot],
                        effective[slot]);
                purge.allow(slot, snapshot[slot]);
            }
        }
    }

    /** Resets the boundary of a slot that has lost data. */
    void reset(int slot) {
        effective[slot] = NONE;
        snapshot[slot] = NONE;
        purge.allow(slot, NONE);
    }
}
