package io.murmur.storage;

import io.murmur.cluster.Storage.Entry;
import io.murmur.cluster.Storage.ScanOutcome;
import io.murmur.cluster.Storage.StorageFault;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.storage.memtable.Memtables;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.sstable.SsTableReads;
import io.murmur.storage.sstable.SsTableSet;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Runs the scans of one shard: merges a page of the SSTables with the memtables, and omits hidden cells. */
final class ShardScans {

    private final Memtables memory;
    private final SsTableReads reads;
    private final Visibility visibility;
    private final SlotMetadata slotMetadata;
    private final IntPredicate owns;
    /** Scans that have passed over hidden cells and go on behind them. */
    private final List<Scan> passing = new ArrayList<>();

    ShardScans(
            Memtables memory, SsTableReads reads, Visibility visibility, SlotMetadata slotMetadata, IntPredicate owns) {
        this.memory = memory;
        this.reads = reads;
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
        new Scan(firstSlot, lastSlot, after, limit, then).step();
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

    /**
     * One scan, until it has a page. An empty page would not show the caller where to continue, so the scan itself
     * continues after a run of hidden cells. A page must show the state at the time of the answer, so the scan restarts
     * if a key changes in the range that it has skipped.
     */
    private final class Scan {

        private final int firstSlot;
        private final int lastSlot;
        private final @Nullable Key after;
        private final int limit;
        private final Consumer<ScanOutcome> then;
        private @Nullable Key passed;
        private long restarts;

        Scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> then) {
            this.firstSlot = firstSlot;
            this.lastSlot = lastSlot;
            this.after = after;
            this.limit = limit;
            this.then = then;
            this.passed = after;
        }

        void step() {
            if (reads.isFull(0)) {
                answer(new ScanOutcome.Refused(StorageFault.OVERLOADED, reads.backlog()));
                return;
            }
            Key from = passed;
            long dropsBefore = memory.drops();
            long lostBefore = reads.lostTables();
            long restartsBefore = restarts;
            reads.submit(
                    // SSTables hold the cells of all shards, but only the owning shard knows of newer cells.
                    tables -> tables.scan(firstSlot, lastSlot, owns, from, limit),
                    inTables -> {
                        if (reads.lostTables() != lostBefore) {
                            passed = after;
                            step();
                        } else if (memory.drops() != dropsBefore || restarts != restartsBefore) {
                            step();
                        } else {
                            stepped(mergeWithMemtables(inTables, from), inTables.isCut());
                        }
                    },
                    (fault, detail) -> answer(new ScanOutcome.Refused(fault, detail)));
        }

        private TreeMap<Key, Cell> mergeWithMemtables(SsTableSet.Page inTables, @Nullable Key from) {
            TreeMap<Key, Cell> found = new TreeMap<>();
            inTables.entries().forEach(entry -> found.merge(entry.key(), entry.cell(), Cell::mergePresent));
            memory.joinFirst(found, firstSlot, lastSlot, from, limit);
            if (inTables.isCut()) {
                // After the last key read, the SSTables may hold cells that are not in memory.
                found.tailMap(inTables.entries().getLast().key(), false).clear();
            }
            return found;
        }

        /** The first entries of all there is, of which some may be hidden. */
        private void stepped(TreeMap<Key, Cell> found, boolean isCut) {
            List<Entry> seen = new ArrayList<>();
            int count = 0;
            for (var entry : found.entrySet()) {
                if (count == limit) {
                    break;
                }
                count++;
                passed = entry.getKey();
                if (!visibility.isHidden(entry.getKey(), entry.getValue())) {
                    seen.add(new Entry(entry.getKey(), entry.getValue()));
                }
            }
            boolean mayBeMore = isCut || count == limit;
            if (!seen.isEmpty() || !mayBeMore) {
                answer(new ScanOutcome.Page(seen, mayBeMore));
            } else {
                if (!passing.contains(this)) {
                    passing.add(this);
                }
                step();
            }
        }

        private void answer(ScanOutcome outcome) {
            passing.remove(this);
            then.accept(outcome);
        }

        void hasChanged(Key key) {
            if (passed != null && key.compareTo(passed) <= 0 && (after == null || key.compareTo(after) > 0)) {
                passed = after;
                restarts++;
            }
        }
    }
}
