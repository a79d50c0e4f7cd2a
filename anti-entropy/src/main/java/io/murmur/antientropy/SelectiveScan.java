package io.murmur.antientropy;

import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.peer.SyncReply.SlotDigest;
import io.murmur.peer.SyncRequest.Selection;
import io.murmur.peer.WireBytes;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.spi.scan.SteppedScan;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Scans the cells of a {@link Selection}, and computes their Merkle tree. No level of the tree is stored:
 *
 * <pre>
 *   partition root       sum of its slots               compared in batches of partitions
 *     slot               sum of its cells' hashes       compared if the roots differ
 *       leaf             a few dozen keys               compared if the slots differ
 *         key, version                                  compared if the leaves differ
 * </pre>
 *
 * <p>A result includes every write applied before the call, and may omit concurrent writes.
 *
 * @param largeSteps the steps of a selection without a time limit, which take turns in {@code pace}
 */
record SelectiveScan(
        SteppedScan steps, SteppedScan largeSteps, PacedScans pace, Cells cells, ReplicationFactors replicas) {
    /** The underlying scan operation; see {@link io.murmur.spi.Storage#scanSince}. */
    @FunctionalInterface
    interface Cells {
        void scan(
                long sinceMillis,
                int firstSlot,
                int lastSlot,
                @Nullable Key after,
                int limit,
                Consumer<ScanOutcome> callback);
    }

    /** Visits the selected cells of some slots in key order; see {@link SteppedScan#run}. */
    void run(
            Selection selection,
            int firstSlot,
            int lastSlot,
            @Nullable Key after,
            BooleanSupplier isActive,
            Predicate<KeyedCell> visitor,
            Consumer<SteppedScan.Result> callback) {
        run(selection, pagesOf(selection, firstSlot, lastSlot), after, isActive, visitor, callback);
    }

    /** Adds the selected cells of some slots to a page, and reads few more than fit. */
    void fill(
            BoundedPage<KeyedCell> page,
            Selection selection,
            int firstSlot,
            int lastSlot,
            @Nullable Key after,
            BooleanSupplier isActive,
            Consumer<SteppedScan.Result> callback) {
        SteppedScan.Pages pages = pagesOf(selection, firstSlot, lastSlot);
        run(
                selection,
                (from, limit, onPage) -> pages.read(
                        from, Math.min(limit, Math.max(SteppedScan.MAX_ENTRIES, page.remainingOffers())), onPage),
                after,
                isActive,
                entry -> page.offer(entry, WireBytes.of(entry)),
                callback);
    }

    private SteppedScan.Pages pagesOf(Selection selection, int firstSlot, int lastSlot) {
        SteppedScan.Pages pages =
                (from, limit, onPage) -> cells.scan(selection.sinceMillis(), firstSlot, lastSlot, from, limit, onPage);
        return selection.sinceMillis() > 0
                ? pages
                : (from, limit, onPage) -> pace.submit(onRead -> pages.read(from, limit, onRead), onPage);
    }

    private void run(
            Selection selection,
            SteppedScan.Pages pages,
            @Nullable Key after,
            BooleanSupplier isActive,
            Predicate<KeyedCell> visitor,
            Consumer<SteppedScan.Result> callback) {
        SteppedScan scan = selection.sinceMillis() > 0 ? steps : largeSteps;
        scan.run(pages, after, isActive, entry -> !isSelected(entry, selection) || visitor.test(entry), callback);
    }

    private boolean isSelected(KeyedCell entry, Selection selection) {
        return (entry.cell().version().wallMillis() >= selection.sinceMillis() || RangeTombstone.isKey(entry.key()))
                && replicas.of(entry.key().cache()) >= selection.minReplicas();
    }

    /** Computes the digest of each slot. The digests are valid only if the scan has completed. */
    void digests(
            Selection selection,
            int firstSlot,
            int lastSlot,
            BooleanSupplier isActive,
            BiConsumer<SteppedScan.Result, List<SlotDigest>> callback) {
        List<SlotDigest> digests = new ArrayList<>(Collections.nCopies(lastSlot - firstSlot + 1, SlotDigest.EMPTY));
        Predicate<KeyedCell> add = entry -> {
            Digests.add(digests, entry.key().slot() - firstSlot, entry);
            return true;
        };
        run(selection, firstSlot, lastSlot, null, isActive, add, end -> callback.accept(end, List.copyOf(digests)));
    }
}
