package io.murmur.storage.compaction;

import io.murmur.cluster.Storage.Entry;
import io.murmur.model.KeyHash;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.sstable.MergingIterator;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableKey;
import io.murmur.storage.sstable.SsTableSet;
import io.murmur.storage.sstable.SsTableWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tables merged into one, a bounded step at a time, so that look-ups get their turn between. Size-tiered: tables of about the same size
 * are merged when there are enough of them, so that each cell is rewritten a number of times that grows with the logarithm of the data.
 * Keeps the merge of each key, but for those that are dead, past their slot's purge boundary, and may go ({@link Purge}). What a cell is judged by
 * is the merge of all there is: so it stays if any table outside the merge may hold that key.
 */
final class Compaction {

    private static final int FAN_IN = 4;
    private static final int MAX_AT_ONCE = 16;

    /**
     * Small tables of long cells are merged when there are as many as one merge takes. There are never many of them for what they hold, and each merge
     * costs as much as it took to write them.
     */
    private static final long SMALL_TABLE_BYTES = 64 << 20;

    private static final long LONG_CELL_BYTES = 64 << 10;

    /** Tables smaller than this are all of one size. */
    private static final long SMALLEST_TIER_BYTES = 4 << 20;

    private static final long STEP_BYTES = 1 << 20;
    private static final int STEP_ENTRIES = 2_000;

    private final SsTableSet tables;
    private final List<SsTable> merged;
    private final Purge purge;
    private final StoreCounters counters;
    private final Set<SsTable> keptFor = new HashSet<>();
    private long kept;
    private long purged;
    private final SsTableWriter writer;
    private final MergingIterator entries;

    /**
     * What is to be merged must stay open until the last step.
     *
     * @param merged opened by {@link #begin}
     */
    private Compaction(SsTableSet tables, List<SsTable> merged, Purge purge, StoreCounters counters)
            throws IOException {
        this.tables = tables;
        this.merged = merged;
        this.purge = purge;
        this.counters = counters;
        long expectedEntries = 0;
        int largestCellBytes = 0;
        for (SsTable table : merged) {
            expectedEntries += table.facts().entries();
            largestCellBytes = Math.max(largestCellBytes, table.facts().largestCellBytes());
        }
        this.writer = new SsTableWriter(
                tables.disk(), tables.nextNumber(), new SsTableWriter.Expected(expectedEntries, largestCellBytes));
        boolean isOpen = false;
        try {
            this.entries = new MergingIterator(merged, SsTableKey.startOf(0), true);
            isOpen = true;
        } finally {
            if (!isOpen) {
                writer.abandon();
            }
        }
    }

    /** Begins to merge these; null when one of them has been set aside meanwhile. */
    static @Nullable Compaction begin(SsTableSet tables, List<SsTable> merged, Purge purge, StoreCounters counters)
            throws IOException {
        List<SsTable> acquired = new ArrayList<>();
        boolean isBegun = false;
        try {
            for (SsTable table : merged) {
                if (!table.acquire()) {
                    return null;
                }
                acquired.add(table);
            }
            Compaction compaction = new Compaction(tables, merged, purge, counters);
            isBegun = true;
            return compaction;
        } finally {
            if (!isBegun) {
                acquired.forEach(SsTable::release);
            }
        }
    }

    /** The tables to merge now, by their sizes; empty when there is nothing to do. */
    static List<SsTable> choose(List<SsTable> tables) {
        List<SsTable> bySize = tables.stream()
                .sorted(Comparator.comparingLong(
                                (SsTable table) -> table.facts().fileBytes())
                        .thenComparingLong(SsTable::number))
                .toList();
        for (int first = 0; first + FAN_IN <= bySize.size(); first++) {
            long tier = Math.max(SMALLEST_TIER_BYTES, bySize.get(first).facts().fileBytes());
            int end = first;
            while (end < bySize.size() && bySize.get(end).facts().fileBytes() <= 2 * tier) {
                end++;
            }
            if (end - first >= fanIn(bySize.get(first).facts())) {
                return bySize.subList(first, Math.min(end, first + MAX_AT_ONCE));
            }
        }
        return List.of();
    }

    private static int fanIn(SsTable.Facts facts) {
        // Files of few short cells are large for what they hold as well.
        boolean isOfLongCells =
                facts.largestCellBytes() > LONG_CELL_BYTES && facts.fileBytes() > facts.entries() * LONG_CELL_BYTES;
        return isOfLongCells && facts.fileBytes() <= SMALL_TABLE_BYTES ? MAX_AT_ONCE : FAN_IN;
    }

    /**
     * Merges a little more; false when the merged table has taken the others' place. After a throw, {@link #abandon} it.
     *
     * @throws IOException when the merged table cannot be written
     * @throws java.io.UncheckedIOException when one of the tables is broken
     */
    boolean step() throws IOException {
        long bytes = 0;
        for (int count = 0; count < STEP_ENTRIES && bytes < STEP_BYTES; count++) {
            if (!entries.hasNext()) {
                end();
                return false;
            }
            Entry entry = entries.next();
            bytes += entry.cell().weightBytes();
            if (purge.isCleared(entry) || mayGo(entry)) {
                purged++;
            } else {
                writer.add(entry);
            }
        }
        return true;
    }

    /** The purge boundary first, then the tables: what was in memory before the purge boundary counted is in those. */
    private boolean mayGo(Entry entry) {
        if (!purge.isPast(entry)) {
            return false;
        }
        long hash = KeyHash.of(entry.key());
        for (SsTable table : tables.tables()) {
            if (table.mayHold(entry.key(), hash) && !merged.contains(table)) {
                keptFor.add(table);
                kept++;
                return false;
            }
        }
        return true;
    }

    private void end() throws IOException {
        if (writer.entries() == 0) {
            writer.abandon();
            tables.replace(merged, null);
            purge.merged(merged);
        } else {
            SsTable fresh = writer.finish();
            tables.replace(merged, fresh);
            purge.merged(merged);
            purge.written(fresh);
            purge.keptFor(fresh, keptFor, kept);
        }
        counters.recordPurged(purged);
        merged.forEach(SsTable::release);
    }

    /** Gives up before the end; the tables stay as they are, and what they were chosen for stays due. */
    void abandon() {
        writer.abandon();
        merged.forEach(SsTable::release);
    }
}
