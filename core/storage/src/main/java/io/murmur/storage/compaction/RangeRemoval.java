package io.murmur.storage.compaction;

import io.murmur.model.CacheRange;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Units;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.runtime.DiskSpace;
import io.murmur.storage.sstable.CellSample;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import io.murmur.storage.sstable.SsTableWriter;
import java.io.IOException;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites SSTables without the cells of some ranges, in bounded steps. Takes one SSTable at a time, smallest first, so
 * that it needs little free disk space.
 *
 * <p>An unfinished removal may have dropped a key's newest cell, such as a tombstone, and left an older one. That is
 * the state of a replica that has missed writes, which a catch-up repairs. The stored cells must not change back during
 * that catch-up, so no SSTable is replaced after {@link #stop} has returned.
 */
public final class RangeRemoval {

    private static final long STEP_BYTES = 1 << 20;
    private static final int STEP_ENTRIES = 2_000;

    private final List<CacheRange> ranges;
    private final Map<String, BitSet> slotsByCache = new HashMap<>();
    private final SsTableSet tables;
    private final DiskSpace space;
    private final TombstonePurge purge;
    private @Nullable Iterator<SsTable> remaining;
    private @Nullable Rewrite rewrite;
    private volatile boolean isStopped;
    private volatile long freedBytes;

    private record Rewrite(SsTable input, Iterator<SsTable.LazyEntry> entries, SsTableWriter writer) {}

    public RangeRemoval(List<CacheRange> ranges, SsTableSet tables, DiskSpace space, TombstonePurge purge) {
        this.ranges = ranges;
        this.tables = tables;
        this.space = space;
        this.purge = purge;
        for (CacheRange range : ranges) {
            slotsByCache
                    .computeIfAbsent(range.cache(), cache -> new BitSet())
                    .set(range.firstSlot(), range.lastSlot() + 1);
        }
    }

    /** Returns whether the key is in one of the ranges. Thread-safe. */
    public boolean covers(Key key) {
        BitSet slots = slotsByCache.get(key.cache());
        return slots != null && slots.get(key.slot());
    }

    /**
     * Stops the removal. Blocks only while an SSTable is being replaced in the manifest. Thread-safe.
     *
     * @return false if it was already stopped
     */
    public synchronized boolean stop() {
        boolean wasRunning = !isStopped;
        isStopped = true;
        return wasRunning;
    }

    /** Returns whether {@link #stop} has been called. Thread-safe. */
    public boolean isStopped() {
        return isStopped;
    }

    /** Returns the number of bytes by which the SSTables have shrunk. Thread-safe. */
    public long freedBytes() {
        return freedBytes;
    }

    /**
     * Performs the next step, and returns false if none was left. Compaction must be paused from the first step on.
     *
     * @throws IOException if an SSTable cannot be written
     * @throws java.io.UncheckedIOException if an SSTable cannot be read
     */
    public boolean step() throws IOException {
        if (remaining == null) {
            remaining = tables.tables().stream()
                    .sorted(Comparator.comparing(
                            SsTable::stats,
                            Comparator.comparingLong(SsTable.Stats::fileBytes)
                                    .thenComparingLong(SsTable.Stats::entries)))
                    .iterator();
        }
        if (rewrite != null) {
            copy(rewrite);
        } else if (remaining.hasNext()) {
            open(remaining.next());
        } else {
            return false;
        }
        return true;
    }

    private void open(SsTable input) throws IOException {
        if (!input.acquire()) {
            // The SSTable has been quarantined.
            return;
        }
        try {
            if (ranges.stream().anyMatch(input::hasCellsIn)) {
                checkFreeSpace(input);
                var size = SsTableWriter.SizeEstimate.of(List.of(input));
                rewrite = new Rewrite(
                        input, input.iterateAll(), new SsTableWriter(tables.disk(), tables.nextNumber(), size));
            }
        } finally {
            if (rewrite == null) {
                input.release();
            }
        }
    }

    /** Fails if the output will probably not fit. Otherwise each attempt would cause writes to be rejected. */
    private void checkFreeSpace(SsTable input) throws IOException {
        List<CellSample.Point> points = input.stats().sample().points();
        long keptPoints = points.stream().filter(point -> !covers(point.key())).count();
        long outputBytes = input.stats().fileBytes() * keptPoints / Math.max(1, points.size());
        if (outputBytes > Math.max(0, space.spareBytes())) {
            throw new IOException("rewriting " + SsTable.fileOf(input.number()) + " needs about "
                    + Units.bytes(outputBytes) + " above storage.free-disk-floor");
        }
    }

    private void copy(Rewrite current) throws IOException {
        long bytes = 0;
        for (int count = 0; count < STEP_ENTRIES && bytes < STEP_BYTES; count++) {
            if (!current.entries().hasNext()) {
                replace(
                        current.input(),
                        current.writer().entries() == 0
                                ? List.of()
                                : List.of(current.writer().finish()));
                closeFiles();
                return;
            }
            SsTable.LazyEntry entry = current.entries().next();
            if (!covers(entry.key())) {
                Cell cell = entry.cell().get();
                bytes += cell.weightBytes();
                current.writer().add(new KeyedCell(entry.key(), cell));
            }
        }
    }

    private synchronized void replace(SsTable input, List<SsTable> outputs) throws IOException {
        if (!isStopped) {
            tables.replace(List.of(input), outputs);
            purge.onRemoved(List.of(input));
            freedBytes += Math.max(0, input.stats().fileBytes() - SsTable.fileBytes(outputs));
        } else if (!outputs.isEmpty()) {
            tables.discard(outputs.getFirst());
        }
    }

    /** Releases the SSTable that is being rewritten, and deletes an unfinished output. Call it after the last step. */
    public void closeFiles() {
        if (rewrite != null) {
            rewrite.writer().abandon();
            rewrite.input().release();
            rewrite = null;
        }
    }
}
