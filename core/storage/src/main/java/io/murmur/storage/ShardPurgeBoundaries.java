package io.murmur.storage;

import io.murmur.cluster.PurgeBoundaries;
import io.murmur.model.Cell;
import io.murmur.model.Slots;
import io.murmur.storage.compaction.Purge;
import io.murmur.storage.runtime.StoreThreads;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.slot.SlotMetadataWriter;
import java.util.function.IntPredicate;

/**
 * Purge boundaries of a shard's own slots: since when nobody remembers what was deleted (invariant 5). Those that count for reads and writes, and those that
 * compactions go by, which come later.
 */
final class ShardPurgeBoundaries implements PurgeBoundaries {

    private final int index;
    private final SlotMetadata slotMetadata;
    private final SlotMetadataWriter metadataWriter;
    private final Purge purge;
    private final StoreThreads threads;
    private final IntPredicate owns;
    private final Host host;
    private final long[] counting = new long[Slots.COUNT];
    private final long[] noted = new long[Slots.COUNT];

    /** None that counts is higher. Most cells are judged by this alone, and so without waiting for memory. */
    private long highestEver = NONE;

    /** Whose purge boundaries they are. */
    interface Host {
        /** Calls back when all that came before has its effect, and is durable. */
        void whenAllDurable(Runnable then);

        /** Hears that purge boundaries have been raised, the highest of them to this. */
        void raised(int firstSlot, int lastSlot, long highest);
    }

    ShardPurgeBoundaries(
            int index,
            SlotMetadata slotMetadata,
            SlotMetadataWriter metadataWriter,
            Purge purge,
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

    /** Takes the purge boundaries that are on disk. */
    void begin() {
        for (int slot = 0; slot < Slots.COUNT; slot++) {
            counting[slot] = owns.test(slot) ? slotMetadata.purgeBoundary(slot) : NONE;
            highestEver = Math.max(highestEver, counting[slot]);
        }
    }

    @Override
    public long of(int slot) {
        return slotMetadata.isDamaged(slot) ? NONE : counting[slot];
    }

    /** As {@link PurgeBoundaries#isPast}, of a cell of a slot. */
    boolean isPast(int slot, Cell cell) {
        return PurgeBoundaries.isPast(cell, highestEver) && PurgeBoundaries.isPast(cell, of(slot));
    }

    /** As {@link PurgeBoundaries#isOlder}, of a cell of a slot. */
    boolean isOlder(int slot, Cell cell) {
        return PurgeBoundaries.isOlder(cell, highestEver) && PurgeBoundaries.isOlder(cell, of(slot));
    }

    @Override
    public void raise(int firstSlot, int lastSlot, long wallMillis, Runnable then) {
        // What was written before and waits for the log has its effect first: nobody has to ask which purge boundary it
        // was
        // judged by. And it is durable
        // first, whatever its cache's durability: were a deletion lost by a power cut that the purge boundary survives,
        // the
        // value before it would live
        // again here, and nobody else could tell (invariant 5).
        host.whenAllDurable(() -> {
            slotMetadata.raise(
                    firstSlot,
                    lastSlot,
                    owns,
                    wallMillis,
                    () -> threads.toShard(index, () -> {
                        count(firstSlot, lastSlot);
                        then.run();
                    }));
            metadataWriter.writeSoon();
        });
    }

    /** Purge boundaries that are durable count from now on. */
    private void count(int firstSlot, int lastSlot) {
        long highest = NONE;
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            long durable = owns.test(slot) ? slotMetadata.purgeBoundary(slot) : NONE;
            if (durable > counting[slot]) {
                counting[slot] = durable;
                highest = Math.max(highest, durable);
            }
        }
        if (highest > NONE) {
            highestEver = Math.max(highestEver, highest);
            host.raised(firstSlot, lastSlot, highest);
        }
    }

    /** Notes the purge boundaries of now, which compactions are to go by when {@link #allowPurge} is called. */
    void note() {
        for (int slot = 0; slot < Slots.COUNT; slot++) {
            noted[slot] = of(slot);
        }
    }

    /** What was noted counts for compactions. */
    void allowPurge() {
        for (int slot = 0; slot < Slots.COUNT; slot++) {
            if (owns.test(slot)) {
                purge.allow(slot, noted[slot]);
            }
        }
    }

    /** Forgets the purge boundary of a slot of which something has been lost. */
    void forget(int slot) {
        counting[slot] = NONE;
        noted[slot] = NONE;
        purge.allow(slot, NONE);
    }
}
