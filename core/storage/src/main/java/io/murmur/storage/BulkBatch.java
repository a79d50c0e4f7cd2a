package io.murmur.storage;

import com.google.common.collect.Lists;
import io.murmur.cluster.BulkWrites.Listener;
import io.murmur.cluster.Storage.WriteOutcome;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.storage.cell.PackedCells;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import io.murmur.storage.sstable.SsTableWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects the bulk writes for one SSTable. Each is encoded as one array, which is cheap for the garbage collector.
 * Confined to the shard's thread, except that another thread may write the SSTable while no cell is added or completed.
 */
final class BulkBatch {

    /** Approximate memory of a row besides its bytes: the array header and two references. */
    private static final int ROW_OVERHEAD_BYTES = 32;

    private final NavigableMap<Integer, SlotRows> slots = new TreeMap<>();
    private final WireWriter encoder = new WireWriter();

    /** The keys whose cells have also been stored through the commit log. */
    private final Set<Key> logged = new HashSet<>();

    private final List<Runnable> whenCompleted = new ArrayList<>();
    private long entries;
    private long bytes;
    private int largestCellBytes;

    /** The rows of one slot in key order, and their listeners. */
    private static final class SlotRows {
        private final List<byte[]> rows = new ArrayList<>();
        private final List<Listener> listeners = new ArrayList<>();
        private @Nullable Key lastKey;
        private long oldestMillis = Long.MAX_VALUE;
        private int completed;
    }

    /** Adds a write, unless its slot already has the same or a greater key. Returns whether it was added. */
    boolean add(Key key, Cell cell, Listener listener) {
        SlotRows slot = slots.computeIfAbsent(key.slot(), number -> new SlotRows());
        if (slot.lastKey != null && slot.lastKey.compareTo(key) >= 0) {
            return false;
        }
        encoder.clear();
        CellCodec.writeKey(encoder, key);
        CellCodec.writeStoredCell(encoder, cell);
        slot.rows.add(encoder.toByteArray());
        slot.listeners.add(listener);
        slot.lastKey = key;
        slot.oldestMillis = Math.min(slot.oldestMillis, cell.version().wallMillis());
        entries++;
        bytes += encoder.size();
        largestCellBytes = Math.max(largestCellBytes, PackedCells.storedWeightBytes(cell));
        return true;
    }

    boolean isEmpty() {
        return slots.isEmpty();
    }

    /** Returns the approximate memory size. */
    long memoryBytes() {
        return bytes + entries * ROW_OVERHEAD_BYTES;
    }

    boolean overlaps(int firstSlot, int lastSlot) {
        return !slots.subMap(firstSlot, true, lastSlot, true).isEmpty();
    }

    /** Returns the key's cell, or null if it is absent, completed or {@linkplain #onLogged logged}. */
    @Nullable
    Cell pendingCell(Key key) {
        SlotRows slot = slots.isEmpty() ? null : slots.get(key.slot());
        if (slot == null || logged.contains(key)) {
            return null;
        }
        int index = Collections.binarySearch(
                Lists.transform(slot.rows, row -> CellCodec.readKey(new WireReader(row))), key);
        if (index < slot.completed) {
            return null;
        }
        WireReader row = new WireReader(slot.rows.get(index));
        CellCodec.skipKey(row);
        return CellCodec.readStoredCell(row);
    }

    /** Records that the key's cell is already durable and visible. */
    void onLogged(Key key) {
        logged.add(key);
    }

    /** Passes each slot, and the time of its oldest version in epoch milliseconds, to an action. */
    void forEachSlot(ObjLongConsumer<Integer> action) {
        slots.forEach((number, slot) -> action.accept(number, slot.oldestMillis));
    }

    /** Writes an SSTable, which the caller must pass to {@link SsTableSet#replace}. Performs blocking I/O. */
    SsTable writeTable(SsTableSet tables) throws IOException {
        SsTableWriter writer = new SsTableWriter(
                tables.disk(), tables.nextNumber(), new SsTableWriter.SizeEstimate(entries, bytes, largestCellBytes));
        try {
            for (SlotRows slot : slots.values()) {
                for (byte[] encoded : slot.rows) {
                    WireReader row = new WireReader(encoded);
                    writer.add(CellCodec.readKey(row), CellCodec.readStoredCell(row));
                }
            }
            return writer.finish();
        } finally {
            writer.abandon();
        }
    }

    /** Reports the outcome of the first remaining write to its listener, and returns the size of the write. */
    int completeNext(BiFunction<Key, Cell, WriteOutcome> outcomeOf) {
        SlotRows slot = slots.firstEntry().getValue();
        int index = slot.completed++;
        if (slot.completed == slot.rows.size()) {
            slots.pollFirstEntry();
        }
        WireReader row = new WireReader(slot.rows.get(index));
        Key key = CellCodec.readKey(row);
        Cell cell = CellCodec.readStoredCell(row);
        slot.listeners.get(index).onWritten(key, cell, outcomeOf.apply(key, cell));
        return slot.rows.get(index).length;
    }

    /** Adds a task for {@link #onCompleted}. */
    void whenCompleted(Runnable task) {
        whenCompleted.add(task);
    }

    /** Runs the tasks that wait for all writes of this batch. */
    void onCompleted() {
        whenCompleted.forEach(Runnable::run);
    }
}
