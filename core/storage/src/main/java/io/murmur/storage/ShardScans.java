package io.murmur.storage;

import io.murmur.cluster.Storage.ScanOutcome;
import io.murmur.cluster.Storage.StorageFault;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Scans of a shard that are under way. */
final class ShardScans {

    private final WholeCells cells;
    private final Visibility visibility;
    private final SlotMetadata slotMetadata;
    private final IntPredicate owns;
    /** Scans that have passed over hidden cells and go on behind them. */
    private final List<ShardScan> passing = new ArrayList<>();

    ShardScans(WholeCells cells, Visibility visibility, SlotMetadata slotMetadata, IntPredicate owns) {
        this.cells = cells;
        this.visibility = visibility;
        this.slotMetadata = slotMetadata;
        this.owns = owns;
    }

    /** A key has changed, perhaps in what a scan has passed over. */
    void hasChanged(Key key) {
        if (!passing.isEmpty()) {
            passing.forEach(scan -> scan.hasChanged(key));
        }
    }

    /** Scans some slots, as {@link io.murmur.cluster.Storage#scan} has it. */
    void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> then) {
        if (firstSlot < 0 || lastSlot >= Slots.COUNT || firstSlot > lastSlot || limit < 1) {
            throw new IllegalArgumentException("scan of slots " + firstSlot + ".." + lastSlot + ", limit " + limit);
        }
        ScanOutcome.@Nullable Refused refused = refusedScan(firstSlot, lastSlot);
        if (refused != null) {
            then.accept(refused);
            return;
        }
        scanAll(firstSlot, lastSlot, after, limit, outcome -> then.accept(asSeen(firstSlot, lastSlot, outcome)));
    }

    /** Scans damaged slots as well. */
    void scanAll(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> then) {
        new ShardScan(cells, visibility, owns, passing, firstSlot, lastSlot, after, limit, then).step();
    }

    /** As of a read: what has been lost meanwhile may be missing from a page. */
    private ScanOutcome asSeen(int firstSlot, int lastSlot, ScanOutcome outcome) {
        ScanOutcome.@Nullable Refused refused = refusedScan(firstSlot, lastSlot);
        return refused == null ? outcome : refused;
    }

    private ScanOutcome.@Nullable Refused refusedScan(int firstSlot, int lastSlot) {
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            if (slotMetadata.isDamaged(slot) && owns.test(slot)) {
                return new ScanOutcome.Refused(StorageFault.DAMAGED, slotMetadata.lineOf(slot));
            }
        }
        return null;
    }
}
