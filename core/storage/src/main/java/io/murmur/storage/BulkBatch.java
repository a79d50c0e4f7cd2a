package io.murmur.storage;

import com.google.common.collect.Lists;
import com.google.common.primitives.Longs;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.BulkWrites.Listener;
import io.murmur.spi.Storage.WriteOutcome;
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
 * Collects the bulk writes for one SSTable. They are encoded into a few large arrays, which the garbage collector copies
 * quickly. Confined to the shard's thread, except that another thread may write the SSTable while no cell is added or
 * completed.
 */
final class BulkBatch {

    /** Approximate memory of a row besides its bytes: its position and its listener. */
    private static final int ROW_OVERHEAD_BYTES = 16;

    private static final int CHUNK_BYTES = 64 << 10;

    /** A larger row that does not fit gets a chunk of its own size, so that little of any chunk stays unused. */
    private static final int SMALL_ROW_BYTES = CHUNK_BYTES / 8;

    private final NavigableMap<Integer, SlotRows> slots = new TreeMap<>();
    private final WireWriter encoder = new WireWriter();
    private final WireReader decoder = new WireReader(new byte[0]);
    private final List<byte[]> chunks = new ArrayList<>();

    /** The keys whose cells have also been stored through the commit log. */
    private final Set<Key> logged = new HashSet<>();

    private final List<Runnable> whenCompleted = new ArrayList<>();
    private int usedOfLastChunk;
    private long chunkBytes;
    private long entries;
    private long bytes;
    private int largestCellBytes;

    /** The rows of one slot in key order, and their listeners. */
    private static final class SlotRows {
        /** For each row, the index of its chunk in the high half, and its offset in the low half. */
        private long[] positions = {};

        private final List<Listener> listeners = new ArrayList<>();
        private @Nullable Key lastKey;
        private long oldestMillis = Long.MAX_VALUE;
        private int completed;

        void add(long position, Listener listener) {
            positions = Longs.ensureCapacity(positions, size() + 1, size() / 2);
            positions[size()] = position;
            listeners.add(listener);
        }

        int size() {
            return listeners.size();
        }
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
        slot.add(appendEncoded(), listener);
        slot.lastKey = key;
        slot.oldestMillis = Math.min(slot.oldestMillis, cell.version().wallMillis());
        entries++;
        bytes += encoder.size();
        largestCellBytes = Math.max(largestCellBytes, PackedCells.storedWeightBytes(cell));
        return true;
    }

    /** Copies the encoded row to a chunk, and returns its position. */
    private long appendEncoded() {
        if (chunks.isEmpty() || usedOfLastChunk + encoder.size() > chunks.getLast().length) {
            int rowBytes = encoder.size();
            chunks.add(new byte[rowBytes > SMALL_ROW_BYTES ? rowBytes : Math.clamp(bytes, rowBytes, CHUNK_BYTES)]);
            chunkBytes += chunks.getLast().length;
            usedOfLastChunk = 0;
        }
        int offset = usedOfLastChunk;
        System.arraycopy(encoder.array(), 0, chunks.getLast(), offset, encoder.size());
        usedOfLastChunk += encoder.size();
        return (long) (chunks.size() - 1) << Integer.SIZE | offset;
    }

    /** Moves a reader to a row, and returns the reader. */
    private WireReader at(WireReader reader, long position) {
        byte[] chunk = chunks.get((int) (position >>> Integer.SIZE));
        reader.reset(chunk, (int) position, chunk.length);
        return reader;
    }

    boolean isEmpty() {
        return slots.isEmpty();
    }

    /** Returns the approximate memory size. */
    long memoryBytes() {
        return chunkBytes + entries * ROW_OVERHEAD_BYTES;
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
                Lists.transform(
                        Longs.asList(slot.positions).subList(0, slot.size()),
                        row -> CellCodec.readKey(at(decoder, row))),
                key);
        if (index < slot.completed) {
            return null;
        }
        WireReader row = at(decoder, slot.positions[index]);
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
        WireReader reader = new WireReader(new byte[0]);
        try {
            for (SlotRows slot : slots.values()) {
                for (int index = 0; index < slot.size(); index++) {
                    WireReader row = at(reader, slot.positions[index]);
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
        if (slot.completed == slot.size()) {
            slots.pollFirstEntry();
        }
        WireReader row = at(decoder, slot.positions[index]);
        int start = row.position();
        Key key = CellCodec.readKey(row);
        Cell cell = CellCodec.readStoredCell(row);
        int length = row.position() - start;
        slot.listeners.get(index).onWritten(key, cell, outcomeOf.apply(key, cell));
        return length;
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
