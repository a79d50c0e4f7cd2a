package io.murmur.storage.sstable;

import io.murmur.cluster.Disk;
import io.murmur.cluster.Storage.Entry;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.storage.cell.Timestamps;
import io.murmur.storage.cell.TombstoneTimes;
import java.io.IOException;
import org.mapdb.DB;
import org.mapdb.DBException;
import org.mapdb.Serializer;

/**
 * Writer of a table from entries in key order: both files under temporary names, synced, then renamed, then the folder synced. Whoever finds
 * a table's final name finds all of it. Used by one background thread at a time; may be handed from one to the next between calls.
 */
public final class SsTableWriter {

    /**
     * With a cell larger than this, cells are kept outside the tree's leaves: a leaf has up to 32 entries, and a read of one would load
     * them all.
     */
    static final int LARGE_CELL_BYTES = 16 << 10;

    /**
     * What is to be written, as far as it is known before.
     *
     * @param entries what the Bloom filter is made for
     * @param largestCellBytes no cell is larger
     */
    public record Expected(long entries, int largestCellBytes) {}

    private final Disk disk;
    private final long number;
    private final SsTableImage image;
    private final DB.TreeMapSink<byte[], byte[]> sink;
    private final BlockedBloomFilter filter;
    private final WireWriter row = new WireWriter();
    private final TombstoneTimes.Census deaths = new TombstoneTimes.Census();
    private final SsTableCaches.Census caches = new SsTableCaches.Census();
    private long entries;
    private int firstSlot = -1;
    private int lastSlot = -1;
    private long greatestTimestamp;
    private int largestCellBytes;
    private boolean finished;

    /** Begins a table of this number, which no table may have had. */
    public SsTableWriter(Disk disk, long number, Expected expected) throws IOException {
        this.disk = disk;
        this.number = number;
        this.filter = BlockedBloomFilter.forKeys(expected.entries());
        this.image = SsTableImage.begin(disk, temporary(SsTable.fileOf(number)));
        DB.TreeMapMaker<byte[], byte[]> maker =
                image.db().treeMap(SsTable.MAP, Serializer.BYTE_ARRAY, Serializer.BYTE_ARRAY);
        this.sink = (expected.largestCellBytes() > LARGE_CELL_BYTES ? maker.valuesOutsideNodesEnable() : maker)
                .createFromSink();
    }

    private static String temporary(String name) {
        return name + ".tmp";
    }

    /** Adds an entry whose key is greater than all before. */
    public void add(Entry entry) throws IOException {
        row.clear();
        try {
            LongCells.write(row, entry.cell(), image.db().getStore());
            sink.put(SsTableKey.of(entry.key()), row.toByteArray());
            image.filled(entry.cell().weightBytes());
        } catch (DBException e) {
            throw new IOException("a table could not be written: " + e.getMessage(), e);
        }
        filter.add(entry.key());
        entries++;
        firstSlot = firstSlot < 0 ? entry.key().slot() : firstSlot;
        lastSlot = entry.key().slot();
        greatestTimestamp =
                Timestamps.max(greatestTimestamp, entry.cell().version().timestamp());
        largestCellBytes = Math.max(largestCellBytes, entry.cell().weightBytes());
        deaths.add(entry.key().slot(), entry.cell());
        caches.add(entry);
    }

    /** How many have been added. */
    public long entries() {
        return entries;
    }

    /** Completes the table and opens it; nobody refers to it yet. */
    public SsTable finish() throws IOException {
        String file = SsTable.fileOf(number);
        String factsFile = SsTable.factsFileOf(number);
        try {
            sink.create();
            image.finish();
        } catch (DBException e) {
            throw new IOException("a table could not be written: " + e.getMessage(), e);
        }
        SsTable.FileSum sum = SsTable.FileSum.of(disk, temporary(file));
        SsTable.Facts facts = new SsTable.Facts(
                entries,
                firstSlot,
                lastSlot,
                greatestTimestamp,
                largestCellBytes,
                sum.bytes(),
                sum.checksum(),
                deaths.deaths(),
                caches.caches());
        SsTableMetadata.write(disk, temporary(factsFile), facts, filter);
        disk.rename(temporary(file), file);
        disk.rename(temporary(factsFile), factsFile);
        disk.syncFolder(SsTable.FOLDER);
        SsTable table = SsTable.open(disk, number, Long.MAX_VALUE);
        finished = true;
        return table;
    }

    /**
     * Gives up an unfinished table; leaves nothing behind as far as the disk still does as it is told. What stays, goes at the next
     * start.
     */
    public void abandon() {
        if (finished) {
            // The manifest may name it by now.
            return;
        }
        try {
            image.abandon();
            disk.delete(temporary(SsTable.factsFileOf(number)));
            SsTable.delete(disk, number);
        } catch (IOException | DBException ignored) {
            // The reason to give up has been reported already.
        }
    }
}
