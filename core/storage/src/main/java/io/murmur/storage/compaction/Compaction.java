package io.murmur.storage.compaction;

import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.sstable.MergingIterator;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import io.murmur.storage.sstable.SsTableWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Merges SSTables into one, in bounded steps so that other work can run in between. {@link CompactionStrategy} selects
 * the inputs.
 *
 * <p>Writes the newest cell of each key, unless {@link TombstonePurge} allows dropping it. A tombstone or expired cell
 * is retained if an SSTable outside the compaction may contain its key. An expired value that is retained becomes
 * an {@link io.murmur.model.ExpiredStub}.
 */
final class Compaction {

    private static final long STEP_BYTES = 1 << 20;
    private static final int STEP_ENTRIES = 2_000;

    private final SsTableSet tables;
    private final List<SsTable> inputs;
    private final TombstonePurge purge;
    private final long expiryCutoffMillis;
    private final StoreCounters counters;
    private final Set<SsTable> overlapping = new HashSet<>();
    private long retainedTombstones;
    private long purged;
    private final SsTableWriter writer;
    private final MergingIterator entries;

    /**
     * Opens the output SSTable and an iterator over the inputs.
     *
     * @param inputs the input SSTables, which {@link #start} has acquired and which stay open until the last step
     */
    private Compaction(
            SsTableSet tables,
            List<SsTable> inputs,
            TombstonePurge purge,
            long expiryCutoffMillis,
            StoreCounters counters)
            throws IOException {
        this.tables = tables;
        this.inputs = inputs;
        this.purge = purge;
        this.expiryCutoffMillis = expiryCutoffMillis;
        this.counters = counters;
        this.writer = new SsTableWriter(tables.disk(), tables.nextNumber(), SsTableWriter.SizeEstimate.of(inputs));
        boolean isOpen = false;
        try {
            this.entries =
                    new MergingIterator(inputs.stream().map(SsTable::iterateAll).toList());
            isOpen = true;
        } finally {
            if (!isOpen) {
                writer.abandon();
            }
        }
    }

    /** Starts compacting the given SSTables. Returns null if one of them has been quarantined meanwhile. */
    static @Nullable Compaction start(
            SsTableSet tables,
            List<SsTable> inputs,
            TombstonePurge purge,
            long expiryCutoffMillis,
            StoreCounters counters)
            throws IOException {
        List<SsTable> acquired = new ArrayList<>();
        boolean isStarted = false;
        try {
            for (SsTable table : inputs) {
                if (!table.acquire()) {
                    return null;
                }
                acquired.add(table);
            }
            Compaction compaction = new Compaction(tables, inputs, purge, expiryCutoffMillis, counters);
            isStarted = true;
            return compaction;
        } finally {
            if (!isStarted) {
                acquired.forEach(SsTable::release);
            }
        }
    }

    /**
     * Merges the next batch of entries. Returns false once the output has replaced the inputs. Call {@link #abort}
     * after an exception.
     *
     * @throws IOException if the output cannot be written
     * @throws UncheckedIOException if an input cannot be read
     */
    boolean step() throws IOException {
        long bytes = 0;
        for (int count = 0; count < STEP_ENTRIES && bytes < STEP_BYTES; count++) {
            if (!entries.hasNext()) {
                finish();
                return false;
            }
            KeyedCell entry = entries.next();
            bytes += entry.cell().weightBytes();
            if (purge.isCleared(entry) || canPurge(entry)) {
                purged++;
            } else {
                writer.add(Garbage.withoutExpiredValue(entry, expiryCutoffMillis));
            }
        }
        return true;
    }

    /**
     * Returns whether a cell can be purged. Reads the purge boundary before the SSTable list, so that the list includes
     * everything flushed before the boundary took effect.
     */
    private boolean canPurge(KeyedCell entry) {
        if (!purge.isPurgeable(entry)) {
            return false;
        }
        long hash = KeyHash.of(entry.key());
        for (SsTable table : tables.tables()) {
            if (table.mightContain(entry.key(), hash) && !inputs.contains(table) && contains(table, entry.key())) {
                overlapping.add(table);
                retainedTombstones++;
                return false;
            }
        }
        return true;
    }

    /** Rules out a false positive of the Bloom filter, which would retain the same tombstone in every round. */
    private static boolean contains(SsTable table, Key key) {
        if (!table.acquire()) {
            return true;
        }
        try {
            return table.versionOf(key) != null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            table.release();
        }
    }

    private void finish() throws IOException {
        if (writer.entries() == 0) {
            writer.abandon();
            tables.replace(inputs, null);
            purge.onRemoved(inputs);
        } else {
            SsTable output = writer.finish();
            tables.replace(inputs, output);
            purge.onRemoved(inputs);
            purge.onWritten(output);
            purge.recordOverlap(output, overlapping, retainedTombstones);
        }
        counters.add(StoreCounter.PURGED, purged);
        inputs.forEach(SsTable::release);
    }

    /** Aborts the compaction. The inputs are unchanged and remain eligible. */
    void abort() {
        writer.abandon();
        inputs.forEach(SsTable::release);
    }
}
