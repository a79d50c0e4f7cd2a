package io.murmur.storage.sstable;

import io.murmur.model.Checksums;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.Disk;
import io.murmur.storage.cell.OccupiedSlots;
import io.murmur.storage.cell.TombstoneTimes;
import io.murmur.storage.file.DiskFiles;
import io.murmur.storage.legacy.Format7;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.OptionalInt;

/**
 * The metadata file of an SSTable, with its statistics and Bloom filter. Sizes are in bytes:
 *
 * <pre>
 *   magic 8 | CRC32C of the rest 4 | entries 8 | first slot 4 | last slot 4 | highest timestamp 8 | largest cell 4
 *           | data file length 8 | data file CRC32C 4 | salt of its records 4
 *           | tombstones and expiring cells 8 | earliest deletion time 8 | samples 4 | each: slot 2, time 8
 *           | length of the next two 4 | {@link SsTableCaches} | {@link CellSample} | {@link BlockedBloomFilter}
 * </pre>
 */
record SsTableMetadata(SsTable.Stats stats, BlockedBloomFilter filter) {

    private static final long MAGIC = 0x4D75_726D_4661_6337L;
    private static final int HEADER_BYTES = 12;
    private static final int FIXED_BYTES = 80;
    private static final int SAMPLE_BYTES = Short.BYTES + Long.BYTES;

    static void write(Disk disk, String name, SsTable.Stats stats, BlockedBloomFilter filter) throws IOException {
        WireWriter section = new WireWriter();
        stats.caches().write(section);
        stats.sample().write(section);
        TombstoneTimes times = stats.tombstoneTimes();
        ByteBuffer out = ByteBuffer.allocate(
                FIXED_BYTES + times.slots().length * SAMPLE_BYTES + section.size() + filter.bytes());
        out.putLong(MAGIC).position(HEADER_BYTES);
        out.putLong(stats.entries()).putInt(stats.firstSlot()).putInt(stats.lastSlot());
        out.putLong(stats.greatestTimestamp()).putInt(stats.largestCellBytes());
        out.putLong(stats.fileBytes())
                .putInt(stats.fileChecksum())
                .putInt(stats.salt().orElseThrow());
        out.putLong(times.count()).putLong(times.oldest()).putInt(times.slots().length);
        for (int i = 0; i < times.slots().length; i++) {
            out.putShort(times.slots()[i]).putLong(times.deletionTimes()[i]);
        }
        section.copyTo(out.putInt(section.size()));
        filter.write(out);
        out.putInt(Long.BYTES, Checksums.crc32c(out.array(), HEADER_BYTES, out.capacity()));
        disk.writeAll(name, out.clear());
    }

    private static TombstoneTimes readTombstoneTimes(ByteBuffer in) {
        long count = in.getLong();
        long oldest = in.getLong();
        short[] slots = new short[in.getInt()];
        long[] deletionTimes = new long[slots.length];
        for (int i = 0; i < slots.length; i++) {
            slots[i] = in.getShort();
            deletionTimes[i] = in.getLong();
        }
        return new TombstoneTimes(count, oldest, slots, deletionTimes);
    }

    private static SsTable.Stats readStats(ByteBuffer in, boolean isFormat7) {
        long entries = in.getLong();
        int firstSlot = in.getInt();
        int lastSlot = in.getInt();
        long greatestTimestamp = in.getLong();
        int largestCellBytes = in.getInt();
        long fileBytes = in.getLong();
        int fileChecksum = in.getInt();
        OptionalInt salt = isFormat7 ? OptionalInt.empty() : OptionalInt.of(in.getInt());
        TombstoneTimes tombstoneTimes = readTombstoneTimes(in);
        byte[] bytes = new byte[in.getInt()];
        in.get(bytes);
        WireReader section = new WireReader(bytes);
        return new SsTable.Stats(
                entries,
                firstSlot,
                lastSlot,
                greatestTimestamp,
                largestCellBytes,
                fileBytes,
                fileChecksum,
                salt,
                tombstoneTimes,
                SsTableCaches.read(
                        section, isFormat7 ? ignored -> OccupiedSlots.range(firstSlot, lastSlot) : OccupiedSlots::read),
                CellSample.read(section));
    }

    static SsTableMetadata read(Disk disk, String name) throws IOException {
        return parse(name, disk.readAll(name));
    }

    /** Verifies and decodes the content of the named file. */
    static SsTableMetadata parse(String name, byte[] bytes) throws IOException {
        if (bytes.length < FIXED_BYTES) {
            throw new IOException(name + " is damaged: truncated");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        long magic = in.getLong();
        if (in.getInt() != Checksums.crc32c(bytes, HEADER_BYTES, bytes.length)) {
            throw new IOException(name + " is damaged: wrong checksum");
        }
        if (magic != MAGIC && magic != Format7.METADATA_MAGIC) {
            DiskFiles.checkVersion(name, magic, MAGIC);
            throw new IOException(name + " is damaged: wrong magic");
        }
        return new SsTableMetadata(readStats(in, magic != MAGIC), BlockedBloomFilter.read(in));
    }
}
