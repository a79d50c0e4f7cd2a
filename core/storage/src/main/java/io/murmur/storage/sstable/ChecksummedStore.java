package io.murmur.storage.sstable;

import com.google.common.primitives.Ints;
import io.murmur.model.Checksums;
import java.io.IOException;
import kotlin.collections.LongIterator;
import org.jspecify.annotations.Nullable;
import org.mapdb.DBException;
import org.mapdb.DataInput2;
import org.mapdb.DataOutput2;
import org.mapdb.Serializer;
import org.mapdb.Store;

/**
 * A MapDB store that appends a checksum to each record, and verifies it before any serializer sees the record. All
 * B-trees and MapDB's own catalog consist of such records. Reads are thread-safe if those of the underlying store are.
 *
 * <p>The checksum is the record's CRC32C, combined with its id and the salt of the file. A damaged index entry, or a
 * stale block of another file, therefore cannot substitute another valid record.
 */
final class ChecksummedStore implements Store {

    static final int CHECKSUM_BYTES = Integer.BYTES;

    private final Store store;
    private final int salt;

    ChecksummedStore(Store store, int salt) {
        this.store = store;
        this.salt = salt;
    }

    /**
     * Reads a record.
     *
     * @throws DBException.DataCorruption if the record is empty or has a wrong checksum
     */
    @Override
    public <R> R get(long recid, Serializer<R> serializer) {
        R record = store.get(recid, new Checksummed<>(recid, serializer));
        if (record == null) {
            throw new DBException.DataCorruption("record " + recid + " is missing");
        }
        return record;
    }

    @Override
    public <R> long put(@Nullable R record, Serializer<R> serializer) {
        long recid = store.preallocate();
        update(recid, record, serializer);
        return recid;
    }

    @Override
    public <R> void update(long recid, @Nullable R record, Serializer<R> serializer) {
        store.update(recid, record, new Checksummed<>(recid, serializer));
    }

    @Override
    public <R> boolean compareAndSwap(long recid, @Nullable R expected, @Nullable R record, Serializer<R> serializer) {
        return store.compareAndSwap(recid, expected, record, new Checksummed<>(recid, serializer));
    }

    @Override
    public <R> void delete(long recid, Serializer<R> serializer) {
        store.delete(recid, new Checksummed<>(recid, serializer));
    }

    /** Adds the checksum to the format of one record. */
    private final class Checksummed<R> implements Serializer<R> {
        private final long recid;
        private final Serializer<R> content;

        Checksummed(long recid, Serializer<R> content) {
            this.recid = recid;
            this.content = content;
        }

        @Override
        public void serialize(DataOutput2 out, R record) throws IOException {
            content.serialize(out, record);
            out.writeInt(checksum(out.buf, 0, out.pos));
        }

        @Override
        public R deserialize(DataInput2 stored, int available) throws IOException {
            DataInput2 in = stored.internalByteArray() == null ? copy(stored, available) : stored;
            byte[] bytes = in.internalByteArray();
            int end = in.getPos() + available - CHECKSUM_BYTES;
            if (available < CHECKSUM_BYTES
                    || checksum(bytes, in.getPos(), end)
                            != Ints.fromBytes(bytes[end], bytes[end + 1], bytes[end + 2], bytes[end + 3])) {
                throw new DBException.DataCorruption("record " + recid + " has a wrong checksum");
            }
            return content.deserialize(in, available - CHECKSUM_BYTES);
        }

        /** Copies a record from a mapped file, whose pages the kernel could read from the disk again after the check. */
        private static DataInput2 copy(DataInput2 mapped, int length) throws IOException {
            byte[] buffer = SourceVolume.threadBuffer();
            mapped.readFully(buffer, 0, length);
            return new DataInput2.ByteArray(buffer);
        }

        private int checksum(byte[] bytes, int from, int to) {
            return Checksums.crc32c(bytes, from, to) ^ salt ^ (int) recid;
        }
    }

    @Override
    public long preallocate() {
        return store.preallocate();
    }

    @Override
    public void commit() {
        store.commit();
    }

    @Override
    public void compact() {
        store.compact();
    }

    @Override
    public void close() {
        store.close();
    }

    @Override
    public boolean isClosed() {
        return store.isClosed();
    }

    @Override
    public void verify() {
        store.verify();
    }

    @Override
    public boolean isReadOnly() {
        return store.isReadOnly();
    }

    @Override
    public boolean isThreadSafe() {
        return store.isThreadSafe();
    }

    @Override
    public void checkThreadSafe() {
        store.checkThreadSafe();
    }

    @Override
    public boolean fileLoad() {
        return store.fileLoad();
    }

    @Override
    public LongIterator getAllRecids() {
        return store.getAllRecids();
    }

    @Override
    public Iterable<String> getAllFiles() {
        return store.getAllFiles();
    }
}
