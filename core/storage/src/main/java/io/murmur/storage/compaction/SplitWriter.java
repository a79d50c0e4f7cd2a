package io.murmur.storage.compaction;

import com.google.common.math.LongMath;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.sstable.CellSample;
import io.murmur.storage.sstable.RecentCellIndex;
import io.murmur.storage.sstable.SlotRange;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import io.murmur.storage.sstable.SsTableWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Writes the output of a compaction as one SSTable for each of several equal slot ranges. Only one is open at a time, so
 * the memory for Bloom filters does not grow with the compaction. A slot is never split. Not thread-safe.
 */
final class SplitWriter {
    private final SsTableSet tables;
    private final List<SsTable> inputs;
    private final SlotRange whole;
    private final int slotsPerTable;
    private final OptionalLong recentSinceMillis;
    private final List<SsTable> finished = new ArrayList<>();
    private @Nullable SsTableWriter writer;
    private int lastSlotOfWriter;

    /** Creates a writer of at least {@code count} SSTables, unless the inputs have fewer slots with cells. */
    SplitWriter(SsTableSet tables, List<SsTable> inputs, long count) {
        this.tables = tables;
        this.inputs = inputs;
        this.whole = SlotRange.of(inputs);
        this.recentSinceMillis = RecentCellIndex.sinceMillisFor(inputs);
        this.slotsPerTable = (int) Math.max(1, whole.size() / LongMath.ceilingPowerOfTwo(Math.max(1, count)));
    }

    /** Appends an entry. Keys must be strictly increasing. */
    void add(KeyedCell entry) throws IOException {
        if (writer == null || entry.key().slot() > lastSlotOfWriter) {
            finishTable();
            SlotRange range = new SlotRange(entry.key().slot() & -slotsPerTable, slotsPerTable);
            lastSlotOfWriter = range.last();
            writer = new SsTableWriter(tables.disk(), tables.nextNumber(), estimate(range));
            recentSinceMillis.ifPresent(writer::listKeysSince);
        }
        writer.add(entry);
    }

    /** Assumes an equal share of the inputs, unless their samples show that a hash tag has filled the range. */
    private SsTableWriter.SizeEstimate estimate(SlotRange range) {
        SsTableWriter.SizeEstimate all = SsTableWriter.SizeEstimate.of(inputs);
        double sampledBytes = 0;
        for (SsTable input : inputs) {
            CellSample sample = input.stats().sample();
            sampledBytes += sample.strideBytes()
                    * (double) sample.points().stream()
                            .filter(it -> range.contains(it.key().slot()))
                            .count();
        }
        double share = Math.max((double) range.size() / whole.size(), sampledBytes / Math.max(1, all.bytes()));
        return new SsTableWriter.SizeEstimate(
                (long) Math.ceil(all.entries() * share), (long) (all.bytes() * share), all.largestCellBytes());
    }

    private void finishTable() throws IOException {
        if (writer != null) {
            finished.add(writer.finish());
            writer = null;
        }
    }

    /** Returns the new SSTables, which the caller must pass to {@link SsTableSet#replace}. */
    List<SsTable> finish() throws IOException {
        finishTable();
        List<SsTable> outputs = List.copyOf(finished);
        finished.clear();
        return outputs;
    }

    /** Deletes the SSTables that {@link #finish} has not returned. The next startup deletes any leftovers. */
    void abandon() {
        if (writer != null) {
            writer.abandon();
        }
        for (SsTable table : finished) {
            try {
                tables.discard(table);
            } catch (IOException ignored) {
                // The original failure has already been reported.
            }
        }
    }
}
