package io.murmur.antientropy;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncRequest;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.atomic.PinnedCells;
import io.murmur.spi.scan.SteppedScan;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds a cache's {@linkplain PinnedCells pinned} cells (docs/design/eviction.md#queues-and-eviction). A slot is
 * scanned when it is first listed, and skipped from then on while it has no pinned cell. Confined to the shard's
 * thread.
 */
final class PinnedSlots implements CellObserver {

    private final CacheScan scan;
    private final Map<String, @Nullable SlotState[]> byCache = new HashMap<>();

    /** The state of one slot of a cache. */
    private static final class SlotState {
        /** Whether a pinned cell has been found by the scan, or written since the scan began. */
        private boolean hasPinnedCell;

        /** Whether the whole slot has been scanned, which may take several requests. */
        private boolean isComplete;

        /** The key up to which the slot has been scanned. */
        private @Nullable Key scannedUpTo;

        void add(Key key, Cell cell) {
            hasPinnedCell = hasPinnedCell || (key.isEntry() && PinnedCells.isPinned(cell));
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
    public void overwritten(Key key, Cell written, boolean isVisible) {
        @Nullable SlotState[] states = byCache.get(key.cache());
        SlotState state = states == null ? null : states[key.slot()];
        if (state != null) {
            state.add(key, written);
        }
    }

    /** Does nothing, because removing cells adds no pinned one. */
    @Override
    public void changed(int firstSlot, int lastSlot) {}

    /** Discards the states of all caches except the given ones. */
    void retain(Set<String> caches) {
        byCache.keySet().retainAll(caches);
    }

    /**
     * Visits the cells of those slots that may have a pinned cell.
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
        @Nullable SlotState[] states = byCache.computeIfAbsent(request.cache(), cache -> new SlotState[Slots.COUNT]);
        Key after = request.after();
        BitSet due = new BitSet();
        Map<Integer, SlotState> recomputed = new HashMap<>();
        for (int slot = slots.next(after == null ? 0 : after.slot()); slot < Slots.COUNT; slot = slots.next(slot + 1)) {
            SlotState state = states[slot];
            if (state != null && state.isComplete && !state.hasPinnedCell) {
                continue;
            }
            due.set(slot);
            if (after == null || after.slot() != slot) {
                // An incomplete state is kept, so that concurrent listings do not undo each other's progress.
                state = state == null || state.isComplete ? new SlotState() : state;
                states[slot] = state;
                recomputed.put(slot, state);
            } else if (state != null && state.hasScanned(after)) {
                recomputed.put(slot, state);
            }
        }
        if (due.isEmpty()) {
            callback.accept(new SteppedScan.Result.Completed(), Slots.COUNT);
            return;
        }
        Predicate<KeyedCell> recorder = entry -> {
            SlotState state = recomputed.get(entry.key().slot());
            if (state != null) {
                state.addScanned(entry);
            }
            return visitor.test(entry);
        };
        scan.run(
                ring,
                request.cache(),
                KeyKind.ENTRY,
                true,
                SlotSet.of(due),
                after,
                isActive,
                recorder,
                (result, endSlot) -> {
                    recomputed.forEach((slot, state) -> {
                        if (slot < endSlot) {
                            state.complete();
                        }
                    });
                    callback.accept(result, endSlot);
                });
    }
}
