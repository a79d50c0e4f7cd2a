package io.murmur.storage.sstable;

import com.google.common.hash.Hashing;
import io.murmur.model.CellView;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.spi.Disk;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.cell.PackedCells;
import io.murmur.storage.cell.Timestamps;
import io.murmur.storage.cell.TombstoneTimes;
import java.io.IOException;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.mapdb.DB;
import org.mapdb.DBException;

/**
 * Writes an SSTable from entries in key order. Both files are synced under temporary names and then durably renamed, so
 * a file with its final name is always complete. Not thread-safe, but may be handed to another thread between calls.
 */
public final class SsTableWriter {

    /**
     * If any cell is larger than this, cells are stored outside the B-tree leaves. Otherwise reading one would load all
     * of its leaf's entries.
     */
    private static final int LARGE_CELL_BYTES = 16 << 10;

    /** Cells are also stored outside the leaves if they are larger than this on average. */
    private static final int LARGE_AVERAGE_BYTES = 1 << 10;

    /** Half of MapDB's default, because a lookup reads a whole leaf. */
    private static final int MAX_NODE_ENTRIES = 16;

    /**
     * Size estimates for a new SSTable.
     *
     * @param entries number of entries for which the Bloom filter is sized
     * @param bytes approximate size of all keys and cells
     * @param largestCellBytes upper bound on the size of any cell
     */
    public record SizeEstimate(long entries, long bytes, int largestCellBytes) {

        /** Returns the estimate for a merge of these SSTables. */
        public static SizeEstimate of(List<SsTable> inputs) {
            List<SsTable.Stats> all = inputs.stream().map(SsTable::stats).toList();
            return new SizeEstimate(
                    all.stream().mapToLong(SsTable.Stats::entries).sum(),
                    SsTable.cellBytes(inputs),
                    all.stream().mapToInt(SsTable.Stats::largestCellBytes).max().orElse(0));
        }

        boolean hasLargeCells() {
            return largestCellBytes > LARGE_CELL_BYTES || bytes > entries * LARGE_AVERAGE_BYTES;
        }
    }

    private final Disk disk;
    private final long number;
    private final SsTableImage image;
    private final DB.TreeMapSink<Object, Object> sink;
    private final KeyTrees keyTrees;
    private final DeadlineTree deadlines;
    private final BlockedBloomFilter filter;
    private final TombstoneTimes.Builder tombstoneTimes = new TombstoneTimes.Builder();
    private final SsTableCaches.Builder caches = new SsTableCaches.Builder();
    private final CellSample.Builder sample = new CellSample.Builder();
    private RecentCellIndex.@Nullable Writer recentKeys;
    private @Nullable Key lastKey;
    private long entries;
    private int firstSlot = -1;
    private long greatestTimestamp;
    private int largestCellBytes;
    private boolean finished;

    /** Starts writing an SSTable, whose number must be unused. */
    public SsTableWriter(Disk disk, long number, SizeEstimate expected) throws IOException {
        this.disk = disk;
        this.number = number;
        this.filter = BlockedBloomFilter.forKeys(expected.entries());
        this.image = SsTableImage.create(disk, temporary(SsTable.fileOf(number)), saltOf(number));
        RowSerializer rows = new RowSerializer();
        DB.TreeMapMaker<Object, Object> maker =
                image.db().treeMap(SsTable.MAP, rows, rows).maxNodeSize(MAX_NODE_ENTRIES);
        this.sink = (expected.hasLargeCells() ? maker.valuesOutsideNodesEnable() : maker).createFromSink();
        this.keyTrees = new KeyTrees(image.db(), rows, expected);
        this.deadlines = new DeadlineTree(image.db());
    }

    /** Spreads the number over all bits, so that no record id cancels the difference between two salts. */
    private static int saltOf(long number) {
        return Hashing.murmur3_32_fixed().hashLong(number).asInt();
    }

    private static String temporary(String name) {
        return name + ".tmp";
    }

    /** Adds {@link RecentCellIndex} from this time on, in epoch milliseconds. Call it before the first entry. */
    public void listKeysSince(long sinceMillis) {
        recentKeys = new RecentCellIndex.Writer(image.db(), new RowSerializer(), sinceMillis);
    }

    /** Appends an entry. Keys must be strictly increasing. */
    public void add(KeyedCell entry) throws IOException {
        add(entry.key(), entry.cell());
    }

    /** Appends an entry whose view stays valid until the SSTable is finished. */
    public void add(Key key, CellView cell) throws IOException {
        Invariants.check(lastKey == null || lastKey.compareTo(key) < 0, "the keys of a new SSTable are out of order");
        lastKey = key;
        int cellBytes = PackedCells.storedWeightBytes(cell);
        long hash = KeyHash.of(key);
        try {
            sink.put(key, LargeCells.split(cell, image.db().getStore()));
            keyTrees.add(key, hash, cell);
            deadlines.add(key, cell);
            if (recentKeys != null) {
                recentKeys.add(key, cell);
            }
            image.onWritten(key.bytes().length + cellBytes);
        } catch (DBException e) {
            throw new IOException("could not write SSTable " + number + ": " + e.getMessage(), e);
        }
        filter.add(hash);
        entries++;
        firstSlot = firstSlot < 0 ? key.slot() : firstSlot;
        greatestTimestamp = Timestamps.max(greatestTimestamp, cell.version().timestamp());
        largestCellBytes = Math.max(largestCellBytes, cellBytes);
        tombstoneTimes.add(key.slot(), cell);
        caches.add(key, cell);
        sample.add(key, cell);
    }

    /** Returns the number of entries added. */
    public long entries() {
        return entries;
    }

    /** Completes and opens the SSTable. It is not yet listed in the manifest. */
    public SsTable finish() throws IOException {
        String file = SsTable.fileOf(number);
        String metadataFile = SsTable.metadataFileOf(number);
        try {
            sink.create();
            keyTrees.finish();
            deadlines.finish();
            if (recentKeys != null) {
                recentKeys.finish();
            }
            image.finish();
        } catch (DBException e) {
            throw new IOException("could not write SSTable " + number + ": " + e.getMessage(), e);
        }
        SsTable.FileChecksum sum = SsTable.FileChecksum.of(disk, temporary(file));
        SsTable.Stats stats = new SsTable.Stats(
                entries,
                firstSlot,
                lastKey == null ? -1 : lastKey.slot(),
                greatestTimestamp,
                largestCellBytes,
                sum.bytes(),
                sum.checksum(),
                OptionalInt.of(saltOf(number)),
                tombstoneTimes.build(),
                caches.build(),
                sample.build());
        SsTableMetadata.write(disk, temporary(metadataFile), stats, filter);
        disk.rename(temporary(file), file);
        disk.rename(temporary(metadataFile), metadataFile);
        disk.syncFolder(SsTable.FOLDER);
        // The checksum was just computed from the file.
        SsTable table = SsTable.open(disk, number, SsTableMetadata.read(disk, metadataFile), true);
        finished = true;
        return table;
    }

    /** Deletes an unfinished SSTable on a best-effort basis. The next startup deletes any leftovers. */
    public void abandon() {
        if (finished) {
            // The manifest may already list the SSTable.
            return;
        }
        try {
            image.abandon();
            disk.delete(temporary(SsTable.metadataFileOf(number)));
            SsTable.delete(disk, number);
        } catch (IOException | DBException ignored) {
            // The original failure has already been reported.
        }
    }
}
