package io.murmur.storage.sstable;

import io.murmur.cluster.Disk;
import io.murmur.storage.cell.TombstoneTimes;
import io.murmur.storage.file.DiskFiles;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The small file beside a table, with what must be known without looking into the table:
 *
 * <pre>
 *   magic 8 | CRC32C of all behind 4 | entries 8 | first slot 4 | last slot 4 | greatest timestamp 8 | largest cell 4
 *           | bytes of the table's file 8 | CRC32C of the table's file 4
 *           | deaths 8 | oldest death 8 | how many are sampled 4 | each: slot 2, moment 8
 *           | how long what is known of the caches is 4 | that ({@link SsTableCaches}) | {@link BlockedBloomFilter}
 * </pre>
 */
record SsTableMetadata(SsTable.Facts facts, BlockedBloomFilter filter) {

    private static final long MAGIC = 0x4D75_726D_4661_6335L;
    private static final int CHECKED_FROM = 12;
    private static final int DEATHS_FROM = 52;

    static void write(Disk disk, String name, SsTable.Facts facts, BlockedBloomFilter filter) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeLong(facts.entries());
        out.writeInt(facts.firstSlot());
        out.writeInt(facts.lastSlot());
        out.writeLong(facts.greatestTimestamp());
        out.writeInt(facts.largestCellBytes());
        out.writeLong(facts.fileBytes());
        out.writeInt(facts.fileChecksum());
        write(out, facts.deaths());
        byte[] caches = facts.caches().toBytes();
        out.writeInt(caches.length);
        out.write(caches);
        filter.write(out);
        CRC32C crc = new CRC32C();
        crc.update(bytes.toByteArray());
        disk.delete(name);
        try (Disk.Appender file = disk.create(name)) {
            file.append(ByteBuffer.allocate(CHECKED_FROM)
                    .putLong(MAGIC)
                    .putInt((int) crc.getValue())
                    .flip());
            file.append(ByteBuffer.wrap(bytes.toByteArray()));
            file.sync();
        }
    }

    private static void write(DataOutputStream out, TombstoneTimes deaths) throws IOException {
        out.writeLong(deaths.count());
        out.writeLong(deaths.oldest());
        out.writeInt(deaths.slots().length);
        for (int i = 0; i < deaths.slots().length; i++) {
            out.writeShort(deaths.slots()[i]);
            out.writeLong(deaths.moments()[i]);
        }
    }

    private static TombstoneTimes readDeaths(ByteBuffer in) {
        long count = in.getLong();
        long oldest = in.getLong();
        short[] slots = new short[in.getInt()];
        long[] moments = new long[slots.length];
        for (int i = 0; i < slots.length; i++) {
            slots[i] = in.getShort();
            moments[i] = in.getLong();
        }
        return new TombstoneTimes(count, oldest, slots, moments);
    }

    private static SsTableCaches readCaches(ByteBuffer in) {
        byte[] bytes = new byte[in.getInt()];
        in.get(bytes);
        return SsTableCaches.of(bytes);
    }

    static SsTableMetadata read(Disk disk, String name) throws IOException {
        byte[] bytes = DiskFiles.readAll(disk, name);
        if (bytes.length < DEATHS_FROM) {
            throw new IOException(name + " is damaged: cut short");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CRC32C crc = new CRC32C();
        crc.update(bytes, CHECKED_FROM, bytes.length - CHECKED_FROM);
        long magic = in.getLong();
        if (in.getInt() != (int) crc.getValue()) {
            throw new IOException(name + " is damaged: wrong checksum");
        }
        DiskFiles.checkVersion(name, magic, MAGIC);
        if (magic != MAGIC) {
            throw new IOException(name + " is damaged: wrong magic");
        }
        SsTable.Facts facts = new SsTable.Facts(
                in.getLong(),
                in.getInt(),
                in.getInt(),
                in.getLong(),
                in.getInt(),
                in.getLong(),
                in.getInt(),
                readDeaths(in),
                readCaches(in));
        return new SsTableMetadata(facts, BlockedBloomFilter.read(in));
    }
}
