package io.murmur.antientropy;

import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.cluster.Storage.ScanOutcome;
import io.murmur.cluster.message.SyncReply.SlotDigest;
import io.murmur.cluster.message.SyncRequest.Selection;
import io.murmur.cluster.scan.SteppedScan;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import java.util.Arrays;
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
 */
record SelectiveScan(SteppedScan steps, Cells cells, ReplicationFactors replicas) {
    /** The underlying scan operation; see {@link io.murmur.cluster.Storage#scanSince}. */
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
        steps.run(
                (from, limit, onPage) -> cells.scan(selection.sinceMillis(), firstSlot, lastSlot, from, limit, onPage),
                after,
                isActive,
                entry -> !isSelected(entry, selection) || visitor.test(entry),
                callback);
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
        SlotDigest[] digests = new SlotDigest[lastSlot - firstSlot + 1];
        Arrays.fill(digests, SlotDigest.EMPTY);
        Predicate<KeyedCell> add = entry -> {
            int index = entry.key().slot() - firstSlot;
            digests[index] = Digests.plus(digests[index], Digests.of(entry));
            return true;
        };
        run(selection, firstSlot, lastSlot, null, isActive, add, end -> callback.accept(end, List.of(digests)));
    }
}
