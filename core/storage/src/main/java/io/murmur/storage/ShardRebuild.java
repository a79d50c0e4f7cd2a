package io.murmur.storage;

import io.murmur.cluster.Rebuild;
import io.murmur.cluster.Storage.ScanOutcome;
import io.murmur.cluster.Storage.WriteOutcome;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Rebuilding of a shard's damaged slots from what the other owners hold. */
final class ShardRebuild implements Rebuild {

    private final ShardStore store;
    private final ShardScans scans;
    private final int index;
    private final SlotMetadata slotMetadata;
    private final SlotMetadataWriter ledgerWriter;
    private final StoreThreads threads;
    private final IntPredicate owns;
    private @Nullable Runnable whenDue;
    /** Who has rebuilt slots of a damaged table that still counts, and will have to once more when it has left. */
    private final List<Runnable> rebuiltInVain = new ArrayList<>();

    ShardRebuild(
            ShardStore store,
            ShardScans scans,
            int index,
            SlotMetadata slotMetadata,
            SlotMetadataWriter ledgerWriter,
            StoreThreads threads,
            IntPredicate owns) {
        this.store = store;
        this.scans = scans;
        this.index = index;
        this.slotMetadata = slotMetadata;
        this.ledgerWriter = ledgerWriter;
        this.threads = threads;
        this.owns = owns;
    }

    /** A damaged table has been set aside, and with it slots of this shard. */
    void hasLost() {
        if (whenDue != null) {
            whenDue.run();
        }
        List<Runnable> inVain = List.copyOf(rebuiltInVain);
        rebuiltInVain.clear();
        inVain.forEach(Runnable::run);
    }

    @Override
    public boolean isDue(int slot) {
        return slotMetadata.isDamaged(slot);
    }

    @Override
    public void whenDue(Runnable then) {
        whenDue = then;
        for (int slot = 0; slot < Slots.COUNT; slot++) {
            if (owns.test(slot) && slotMetadata.isDamaged(slot)) {
                then.run();
                return;
            }
        }
    }

    @Override
    public void write(Key key, Cell cell, Consumer<WriteOutcome> then) {
        // However old: of what the other owners hold, this slot's purge boundary says nothing.
        if (store.hasRoom(cell, then)) {
            store.log(key, cell, Durability.FSYNC, then);
        }
    }

    @Override
    public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> then) {
        scans.scanAll(firstSlot, lastSlot, after, limit, then);
    }

    @Override
    public void done(int firstSlot, int lastSlot, Runnable then) {
        store.settled(() -> {
            boolean isMended = slotMetadata.mend(
                    firstSlot, lastSlot, owns, () -> threads.toShard(index, () -> mended(firstSlot, lastSlot, then)));
            if (isMended) {
                ledgerWriter.writeSoon();
            } else {
                rebuiltInVain.add(() -> dueAgain(then));
            }
        });
    }

    private void mended(int firstSlot, int lastSlot, Runnable then) {
        boolean isDueAgain = slotMetadata.serve(firstSlot, lastSlot, owns);
        // Scans see them again.
        store.tellOfChange(firstSlot, lastSlot);
        if (isDueAgain) {
            dueAgain(then);
        } else {
            then.run();
        }
    }

    /** First the answer, so that whoever has rebuilt is free to begin once more. */
    private void dueAgain(Runnable then) {
        then.run();
        if (whenDue != null) {
            whenDue.run();
        }
    }
}
