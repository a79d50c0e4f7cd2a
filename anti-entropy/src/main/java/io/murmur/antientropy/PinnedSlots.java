package io.murmur.antientropy;

import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@linkplain Cell#isPinned pinned} cells that an eviction by age would hide (decision 0073). For each cache
 * that evicts, it keeps a lower bound on the timestamps of each slot's pinned cells. A slot is scanned when it is first
 * listed, and again only when a cutoff reaches its bound. Confined to the shard's thread.
 */
final class PinnedSlots implements CellObserver {

    private final CacheScan scan;
    private final Map<String, @Nullable Bound[]> byCache = new HashMap<>();

    /** The oldest pinned cell among those that one slot's scans have found, and those written since the first began. */
    private static final class Bound {
        private long timestamp = Long.MAX_VALUE;

        /** Whether the whole slot has been scanned, which may take several requests. */
        private boolean isComplete;

        /** The key up to which the slot has been scanned. */
        private @Nullable Key scannedUpTo;

        void add(Key key, Cell cell) {
            if (key.isEntry() && Cell.isPinned(cell)) {
                timestamp = Math.min(timestamp, cell.version().timestamp());
            }
        }

        void addScanned(KeyedCell entry) {
            add(entry.key(), entry.cell());
            if (!hasScanned(entry.key())) {
                scannedUpTo = entry.key();
            }
        }

        boolean hasScanned(Key key) {
            return scannedUpTo != null && scannedUpTo.compareTo(key) >= 0;
        }

        void complete() {
            isComplete = true;
            scannedUpTo = null;
        }
    }

    PinnedSlots(CacheScan scan) {
        this.scan = scan;
    }

    @Override
    public void changed(Key key, @Nullable Cell previous, Cell current) {
        overwritten(key, current, true);
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isVisible) {
        @Nullable Bound[] bounds = Cell.isPinned(written) ? byCache.get(key.cache()) : null;
        Bound bound = bounds == null ? null : bounds[key.slot()];
        if (bound != null) {
            bound.add(key, written);
        }
    }

    /** Does nothing, because a lower bound stays valid when cells are removed. */
    @Override
    public void changed(int firstSlot, int lastSlot) {}

    /** Discards the bounds of all caches except the given ones. */
    void retain(Set<String> caches) {
        byCache.keySet().retainAll(caches);
    }

    /**
     * Visits the cells of those slots that may have a pinned cell up to the request's cutoff.
     *
     * @see CacheScan#run
     */
    void scan(
            Ring ring,
            SyncRequest.Heads request,
            SlotSet slots,
            BooleanSupplier isActive,
            Predicate<KeyedCell> visitor,
            CacheScan.Callback callback) {
        @Nullable Bound[] bounds = byCache.computeIfAbsent(request.cache(), cache -> new Bound[Slots.COUNT]);
        Key after = request.after();
        BitSet due = new BitSet();
        Map<Integer, Bound> recomputed = new HashMap<>();
        for (int slot = slots.next(after == null ? 0 : after.slot()); slot < Slots.COUNT; slot = slots.next(slot + 1)) {
            Bound bound = bounds[slot];
            if (bound != null && bound.isComplete && bound.timestamp > request.cutoff()) {
                continue;
            }
            due.set(slot);
            if (after == null || after.slot() != slot) {
                // An incomplete bound is kept, so that concurrent listings do not undo each other's progress.
                bound = bound == null || bound.isComplete ? new Bound() : bound;
                bounds[slot] = bound;
                recomputed.put(slot, bound);
            } else if (bound != null && bound.hasScanned(after)) {
                recomputed.put(slot, bound);
            }
        }
        if (due.isEmpty()) {
            callback.accept(new SteppedScan.Result.Completed(), Slots.COUNT);
            return;
        }
        Predicate<KeyedCell> recorder = entry -> {
            Bound bound = recomputed.get(entry.key().slot());
            if (bound != null) {
                bound.addScanned(entry);
            }
            return visitor.test(entry);
        };
        scan.run(
                ring, request.cache(), KeyKind.ENTRY, SlotSet.of(due), after, isActive, recorder, (result, endSlot) -> {
                    recomputed.forEach((slot, bound) -> {
                        if (slot < endSlot) {
                            bound.complete();
                        }
                    });
                    callback.accept(result, endSlot);
                });
    }
}
