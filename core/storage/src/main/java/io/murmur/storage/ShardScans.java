package io.murmur.storage;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.storage.count.KeyCounts;
import io.murmur.storage.memtable.Memtables;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.sstable.ScanFilter;
import io.murmur.storage.sstable.SsTableReads;
import io.murmur.storage.sstable.SsTableSet;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Runs the scans of one shard: merges a page of the SSTables with the memtables, and omits hidden cells. */
final class ShardScans implements KeyCounts.Scans {

    private final Memtables memtables;
    private final SsTableReads reads;
    private final Visibility visibility;
    private final SlotMetadata slotMetadata;
    private final IntPredicate owns;
    /** Running scans that have skipped hidden cells. */
    private final List<Scan> skippingScans = new ArrayList<>();

    ShardScans(
            Memtables memtables,
            SsTableReads reads,
            Visibility visibility,
            SlotMetadata slotMetadata,
            IntPredicate owns) {
        this.memtables = memtables;
        this.reads = reads;
        this.visibility = visibility;
        this.slotMetadata = slotMetadata;
        this.owns = owns;
    }

    /** Restarts any scan that has already skipped the changed key. */
    void onKeyChanged(Key key) {
        if (!skippingScans.isEmpty()) {
            skippingScans.forEach(scan -> scan.onKeyChanged(key));
        }
    }

    /** Implements {@link io.murmur.spi.Storage#scanSince}. */
    void scanSince(
            long sinceMillis,
            int firstSlot,
            int lastSlot,
            @Nullable Key after,
            int limit,
            Consumer<ScanOutcome> callback) {
        if (firstSlot < 0 || lastSlot >= Slots.COUNT || firstSlot > lastSlot || limit < 1) {
            throw new IllegalArgumentException(
                    "invalid scan: slots " + firstSlot + ".." + lastSlot + ", limit " + limit);
        }
        scan(
                new ScanFilter(null, false, null, sinceMillis),
                SlotSet.range(firstSlot, lastSlot),
                after,
                limit,
                callback);
    }

    @Override
    public void scanKeys(String cache, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
        scan(new ScanFilter(cache, true, null, 0), slots, after, limit, callback);
    }

    /** Returns one page of a scan, unless a slot is damaged. */
    void scan(ScanFilter filter, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
        ScanOutcome.@Nullable Refused refused = checkDamage(slots);
        if (refused != null) {
            callback.accept(refused);
            return;
        }
        new Scan(filter, slots, after, limit, outcome -> callback.accept(rejectIfDamaged(slots, outcome))).step();
    }

    /** Scans a range of slots, including damaged ones. */
    void scanIncludingDamaged(
            int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
        new Scan(ScanFilter.NONE, SlotSet.range(firstSlot, lastSlot), after, limit, callback).step();
    }

    /** Rejects a page if one of its slots became damaged during the scan, since cells may be missing. */
    private ScanOutcome rejectIfDamaged(SlotSet slots, ScanOutcome outcome) {
        ScanOutcome.@Nullable Refused refused = checkDamage(slots);
        return refused == null ? outcome : refused;
    }

    @Override
    public ScanOutcome.@Nullable Refused checkDamage(SlotSet slots) {
        for (int slot = slots.first(); slotMetadata.wasEverDamaged() && slot <= slots.last(); slot++) {
            if (slotMetadata.isDamaged(slot) && slots.contains(slot) && owns.test(slot)) {
                return new ScanOutcome.Refused(StorageFault.DAMAGED, slotMetadata.damageMessage(slot));
            }
        }
        return null;
    }

    /**
     * Produces one page of a scan. If all cells read so far are hidden (purged or cleared), it reads on, because an
     * empty page would give the caller no cursor. It restarts if a skipped key changes, because a page must reflect the
     * state at the time it is returned.
     */
    private final class Scan {

        private final ScanFilter filter;
        private final SlotSet slots;
        private final @Nullable Key after;
        private final int limit;
        private final Consumer<ScanOutcome> callback;
        private @Nullable Key cursor;
        private long restarts;

        Scan(ScanFilter filter, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
            this.filter = filter;
            this.slots = slots;
            this.after = after;
            this.limit = limit;
            this.callback = callback;
            this.cursor = after;
        }

        void step() {
            if (reads.isFull(0)) {
                complete(new ScanOutcome.Refused(StorageFault.OVERLOADED, reads.backlog()));
                return;
            }
            Key from = cursor;
            long flushesBefore = memtables.flushCount();
            long lostBefore = reads.lostTables();
            long restartsBefore = restarts;
            reads.submit(
                    // SSTables hold the cells of all shards, but only the owning shard knows of newer cells.
                    tables -> tables.scan(filter, slots, owns, from, limit),
                    inTables -> {
                        if (reads.lostTables() != lostBefore) {
                            cursor = after;
                            step();
                        } else if (memtables.flushCount() != flushesBefore || restarts != restartsBefore) {
                            step();
                        } else {
                            onEntries(mergeWithMemtables(inTables, from), inTables.isTruncated());
                        }
                    },
                    (fault, detail) -> complete(new ScanOutcome.Refused(fault, detail)));
        }

        private List<KeyedCell> mergeWithMemtables(SsTableSet.TableScanPage inTables, @Nullable Key from) {
            if (!inTables.isTruncated() && inTables.entries().size() < limit) {
                return memtables.mergeWith(inTables.entries(), filter.cache(), slots, from, limit, filter::needs);
            }
            // After the last key read, the SSTables may hold cells that are not in memory.
            Key last = inTables.entries().getLast().key();
            List<KeyedCell> merged = memtables.mergeWith(
                    inTables.entries(), filter.cache(), slots.within(0, last.slot()), from, limit, filter::needs);
            int end = merged.size();
            while (merged.get(end - 1).key().compareTo(last) > 0) {
                end--;
            }
            return merged.subList(0, end);
        }

        /** Completes the scan with the visible entries, or continues it if all entries found are hidden. */
        private void onEntries(List<KeyedCell> found, boolean isTruncated) {
            List<KeyedCell> visible = new ArrayList<>(found.size());
            for (KeyedCell entry : found) {
                cursor = entry.key();
                if (!visibility.isHidden(entry.key(), entry.cell())) {
                    visible.add(entry);
                }
            }
            boolean mayBeMore = isTruncated || found.size() == limit;
            if (!visible.isEmpty() || !mayBeMore) {
                complete(new ScanOutcome.CellPage(visible, mayBeMore));
            } else if (filter.cache() != null) {
                // A cleared cache may have millions of hidden cells, so the caller decides whether to read on.
                KeyedCell position = new KeyedCell(found.getLast().key(), new Cell.Tombstone(Version.ZERO));
                complete(new ScanOutcome.CellPage(List.of(position), true));
            } else {
                if (!skippingScans.contains(this)) {
                    skippingScans.add(this);
                }
                step();
            }
        }

        private void complete(ScanOutcome outcome) {
            skippingScans.remove(this);
            callback.accept(outcome);
        }

        void onKeyChanged(Key key) {
            if (cursor != null && key.compareTo(cursor) <= 0 && (after == null || key.compareTo(after) > 0)) {
                cursor = after;
                restarts++;
            }
        }
    }
}
