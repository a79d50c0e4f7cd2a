package io.murmur.storage.sstable;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import io.murmur.spi.Disk;
import java.io.EOFException;
import java.io.File;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;
import org.mapdb.DBException;
import org.mapdb.DataInput2;
import org.mapdb.volume.Volume;

/**
 * A read-only MapDB volume over an open file. Unlike MapDB's channel volume, it allocates no buffer for each record. I/O
 * failures throw {@link DBException.VolumeIOError}. Thread-safe.
 */
final class SourceVolume extends Volume {

    /** Has space for any record that MapDB does not split. */
    private static final ThreadLocal<byte[]> BUFFER = ThreadLocal.withInitial(() -> new byte[64 << 10]);

    private static final int INDEX_PAGE_BYTES = 512;

    /** The index of the B-tree takes a little over half a byte for each entry, and so fits. */
    private static final int ENTRIES_PER_INDEX_PAGE = 640;

    private final Disk.Source file;

    /**
     * A direct-mapped cache of MapDB's index, in which each read of a record first looks up its offset. A wrong offset
     * cannot give a wrong result, because the checksum of a record covers its id. The reference is soft, because the
     * memory plan does not count this cache.
     */
    private volatile SoftReference<AtomicReferenceArray<@Nullable IndexPage>> indexPages = new SoftReference<>(null);

    private final int maxIndexPages;

    private record IndexPage(long number, ByteBuffer bytes) {}

    /** Creates the volume of an SSTable with this number of entries. */
    SourceVolume(Disk.Source file, long entries) {
        this.file = file;
        this.maxIndexPages = Math.toIntExact(entries / ENTRIES_PER_INDEX_PAGE + 2);
    }

    /** Returns the array that holds the record that this thread has read last. */
    static byte[] threadBuffer() {
        return BUFFER.get();
    }

    @Override
    public void getData(long offset, byte[] bytes, int start, int size) {
        try {
            if (file.read(offset, ByteBuffer.wrap(bytes, start, size)) < size) {
                throw new EOFException("the file ends before byte " + (offset + size));
            }
        } catch (IOException e) {
            throw new DBException.VolumeIOError(e);
        }
    }

    private byte[] read(long offset, int size) {
        byte[] buffer = threadBuffer();
        getData(offset, buffer, 0, size);
        return buffer;
    }

    @Override
    public long getLong(long offset) {
        int from = (int) (offset % INDEX_PAGE_BYTES);
        // Only the links within a split record can be unaligned.
        return from > INDEX_PAGE_BYTES - Long.BYTES
                ? Longs.fromByteArray(read(offset, Long.BYTES))
                : indexPage(offset / INDEX_PAGE_BYTES).getLong(from);
    }

    private ByteBuffer indexPage(long number) {
        AtomicReferenceArray<@Nullable IndexPage> pages = indexPages.get();
        if (pages == null) {
            pages = new AtomicReferenceArray<>(maxIndexPages);
            indexPages = new SoftReference<>(pages);
        }
        int place = Math.floorMod(number, maxIndexPages);
        IndexPage page = pages.get(place);
        if (page == null || page.number() != number) {
            page = new IndexPage(number, ByteBuffer.allocate(INDEX_PAGE_BYTES));
            getData(number * INDEX_PAGE_BYTES, page.bytes().array(), 0, INDEX_PAGE_BYTES);
            pages.set(place, page);
        }
        return page.bytes();
    }

    @Override
    public int getInt(long offset) {
        return Ints.fromByteArray(read(offset, Integer.BYTES));
    }

    @Override
    public byte getByte(long offset) {
        return read(offset, Byte.BYTES)[0];
    }

    /** Returns a record, which is valid until this thread's next read. */
    @Override
    public DataInput2 getDataInput(long offset, int size) {
        return new DataInput2.ByteArray(read(offset, size));
    }

    @Override
    public long length() {
        try {
            return file.size();
        } catch (IOException e) {
            throw new DBException.VolumeIOError(e);
        }
    }

    @Override
    public void close() {
        try {
            if (!closed.getAndSet(true)) {
                file.close();
            }
        } catch (IOException e) {
            throw new DBException.VolumeIOError(e);
        }
    }

    @Override
    public void sync() {}

    @Override
    public int sliceSize() {
        return -1;
    }

    @Override
    public boolean isSliced() {
        return false;
    }

    @Override
    public boolean isReadOnly() {
        return true;
    }

    @Override
    public @Nullable File getFile() {
        return null;
    }

    @Override
    public boolean getFileLocked() {
        return false;
    }

    @Override
    public void ensureAvailable(long offset) {
        throw immutable();
    }

    @Override
    public void truncate(long size) {
        throw immutable();
    }

    @Override
    public void putLong(long offset, long value) {
        throw immutable();
    }

    @Override
    public void putInt(long offset, int value) {
        throw immutable();
    }

    @Override
    public void putByte(long offset, byte value) {
        throw immutable();
    }

    @Override
    public void putData(long offset, byte[] bytes, int start, int size) {
        throw immutable();
    }

    @Override
    public void putData(long offset, ByteBuffer buffer) {
        throw immutable();
    }

    @Override
    public void clear(long start, long end) {
        throw immutable();
    }

    private static UnsupportedOperationException immutable() {
        return new UnsupportedOperationException("an SSTable is immutable");
    }
}
