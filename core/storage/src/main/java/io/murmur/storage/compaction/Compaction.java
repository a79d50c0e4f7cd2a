package io.murmur.storage.compaction;

import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.sstable.MergingIterator;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Merges SSTables into new ones, in bounded steps so that other work can run in between. {@link CompactionStrategy}
 * selects the inputs.
 *
 * <p>Writes the newest cell of each key, unless {@link TombstonePurge} allows dropping it. A tombstone or expired cell
 * is retained if an SSTable outside the compaction may contain its key. An expired value that is retained becomes
 * an {@link io.murmur.model.ExpiredStub}.
 */
final class Compaction {

    private static final long STEP_BYTES = 1 << 20;
    private static final int STEP_ENTRIES = 2_000;

    /**
     * The work of one compaction.
     *
     * @param others SSTables that are only searched, so that the cells that they supersede can be dropped
     * @param outputs the number of SSTables over which to spread the remaining cells
     */
    record Plan(List<SsTable> inputs, List<SsTable> others, long outputs) {
        private List<SsTable> all() {
            return Stream.concat(inputs.stream(), others.stream()).toList();
        }
    }

    private final SsTableSet tables;
    private final Plan plan;
    private final TombstonePurge purge;
    private final long expiryCutoffMillis;
    private final StoreCounters counters;
    private final Set<SsTable> overlapping = new LinkedHashSet<>();
    private long retainedTombstones;
    private long purged;
    private final SplitWriter writer;
    private final MergingIterator entries;

    /** Opens iterators over the SSTables, which {@link #start} has acquired and which stay open until the last step. */
    private Compaction(
            SsTableSet tables, Plan plan, TombstonePurge purge, long expiryCutoffMillis, StoreCounters counters) {
        this.tables = tables;
        this.plan = plan;
        this.purge = purge;
        this.expiryCutoffMillis = expiryCutoffMillis;
        this.counters = counters;
        this.writer = new SplitWriter(tables, plan.inputs(), plan.outputs());
        this.entries = new MergingIterator(plan.inputs(), SsTable::iterateAll);
    }

    /** Starts a compaction. Returns null if one of its SSTables has been quarantined meanwhile. */
    static @Nullable Compaction start(
            SsTableSet tables, Plan plan, TombstonePurge purge, long expiryCutoffMillis, StoreCounters counters) {
        List<SsTable> acquired = plan.all().stream().filter(SsTable::acquire).toList();
        Compaction compaction = null;
        try {
            if (acquired.size() == plan.all().size()) {
                compaction = new Compaction(tables, plan, purge, expiryCutoffMillis, counters);
            }
            return compaction;
        } finally {
            if (compaction == null) {
                acquired.forEach(SsTable::release);
            }
        }
    }

    /**
     * Merges the next batch of entries. Returns false once the outputs have replaced the inputs. Call {@link #abort}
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
            if (isSuperseded(entry)) {
                continue;
            }
            if (purge.isCleared(entry) || canPurge(entry)) {
                purged++;
            } else {
                writer.add(Garbage.withoutExpiredValue(entry, expiryCutoffMillis));
            }
        }
        return true;
    }

    /** Returns whether a lookup finds the same cell with and without this one, because of one of the other SSTables. */
    private boolean isSuperseded(KeyedCell entry) {
        Key key = entry.key();
        if (plan.others().isEmpty()) {
            return false;
        }
        long hash = KeyHash.of(key);
        for (SsTable table : plan.others()) {
            if (table.hasTimestampAtLeast(entry.cell().version().timestamp()) && table.mightContain(key, hash)) {
                try {
                    if (table.supersedes(key, entry.cell())) {
                        return true;
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
        return false;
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
        for (SsTable table : tables.near(entry.key())) {
            if (table.mightContain(entry.key(), hash)
                    && !plan.inputs().contains(table)
                    && contains(table, entry.key())) {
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
        List<SsTable> outputs = writer.finish();
        tables.replace(plan.inputs(), outputs, plan.others());
        purge.onRemoved(plan.inputs());
        outputs.forEach(purge::onWritten);
        purge.recordOverlap(outputs, overlapping, retainedTombstones);
        counters.add(StoreCounter.PURGED, purged);
        plan.all().forEach(SsTable::release);
    }

    /** Aborts the compaction. The inputs are unchanged and remain eligible. */
    void abort() {
        writer.abandon();
        plan.all().forEach(SsTable::release);
    }
}
