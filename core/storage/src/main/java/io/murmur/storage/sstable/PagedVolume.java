package io.murmur.storage.sstable;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import io.murmur.storage.file.FileDisk;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import org.mapdb.DBException;
import org.mapdb.DataInput2;
import org.mapdb.volume.Volume;

/**
 * A MapDB volume that writes a new file through a small page cache. MapDB's own channel volume makes a system call for
 * every number that it reads or writes (docs/design/storage.md#sstables). I/O failures throw
 * {@link DBException.VolumeIOError}. Not thread-safe.
 */
final class PagedVolume extends Volume {
    static final int PAGE_BYTES = 32 << 10;

    /**
     * Maximum number of cached pages. A few suffice, because MapDB writes at the end of its data, at the end of its
     * index, and in its header.
     */
    static final int MAX_PAGES = 8;

    private static final byte[] ZEROS = new byte[PAGE_BYTES];

    private final Path path;
    private final FileChannel channel;

    /** Cached pages by number, in LRU order. A page is written when it is evicted. */
    private final Map<Long, byte[]> pages = new LinkedHashMap<>(2 * MAX_PAGES, 1, true);

    private final ByteBuffer number = ByteBuffer.allocate(Long.BYTES);
    private long length;

    /** End offset of the data written to the file so far. */
    private long writtenLength;

    private boolean isAbandoned;

    /** Creates the file, which must not exist. */
    PagedVolume(Path path) throws IOException {
        this.path = path;
        this.channel = FileChannel.open(
                Files.createFile(path, FileDisk.ownerOnly(path)), StandardOpenOption.READ, StandardOpenOption.WRITE);
    }

    /** Copies a range of the file from or to an array. */
    private void copy(long offset, byte[] bytes, int start, int size, boolean isWrite) {
        for (int done = 0; done < size; ) {
            byte[] page = page((offset + done) / PAGE_BYTES);
            int from = (int) ((offset + done) % PAGE_BYTES);
            int count = Math.min(size - done, PAGE_BYTES - from);
            if (isWrite) {
                System.arraycopy(bytes, start + done, page, from, count);
            } else {
                System.arraycopy(page, from, bytes, start + done, count);
            }
            done += count;
        }
    }

    private byte[] page(long pageNumber) {
        byte[] page = pages.get(pageNumber);
        if (page != null) {
            return page;
        }
        try {
            page = pages.size() < MAX_PAGES ? new byte[PAGE_BYTES] : evict();
            long offset = pageNumber * PAGE_BYTES;
            if (offset < writtenLength) {
                read(offset, ByteBuffer.wrap(page));
            }
        } catch (IOException e) {
            throw new DBException.VolumeIOError(e);
        }
        pages.put(pageNumber, page);
        return page;
    }

    private void read(long offset, ByteBuffer page) throws IOException {
        while (page.hasRemaining()) {
            if (channel.read(page, offset + page.position()) < 0) {
                throw new IOException(path + " is shorter than what was written to it");
            }
        }
    }

    /** Writes the least recently used page, and returns its zeroed buffer. */
    private byte[] evict() throws IOException {
        Map.Entry<Long, byte[]> oldest = pages.entrySet().iterator().next();
        byte[] page = oldest.getValue();
        write(oldest.getKey(), page);
        pages.remove(oldest.getKey());
        Arrays.fill(page, (byte) 0);
        return page;
    }

    private void write(long pageNumber, byte[] page) throws IOException {
        long offset = pageNumber * PAGE_BYTES;
        ByteBuffer bytes = ByteBuffer.wrap(page);
        while (!isAbandoned && bytes.hasRemaining()) {
            channel.write(bytes, offset + bytes.position());
            writtenLength = Math.max(writtenLength, offset + bytes.position());
        }
    }

    /** Discards all further writes, so that the volume can be closed on a full disk. */
    void abandon() {
        isAbandoned = true;
    }

    /** Writes all cached pages to the file. The caller is responsible for the fsync. */
    @Override
    public void sync() {
        try {
            if (length > writtenLength) {
                page((length - 1) / PAGE_BYTES);
            }
            while (!pages.isEmpty()) {
                evict();
            }
        } catch (IOException e) {
            throw new DBException.VolumeIOError(e);
        }
    }

    @Override
    public void close() {
        try (channel) {
            if (!closed.getAndSet(true)) {
                sync();
            }
        } catch (IOException e) {
            throw new DBException.VolumeIOError(e);
        }
    }

    @Override
    public void putData(long offset, byte[] bytes, int start, int size) {
        copy(offset, bytes, start, size, true);
    }

    @Override
    public void putData(long offset, ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        putData(offset, bytes, 0, bytes.length);
    }

    @Override
    public void getData(long offset, byte[] bytes, int start, int size) {
        copy(offset, bytes, start, size, false);
    }

    @Override
    public void clear(long start, long end) {
        for (long at = start; at < end; at += PAGE_BYTES) {
            putData(at, ZEROS, 0, (int) Math.min(end - at, PAGE_BYTES));
        }
    }

    @Override
    public void putLong(long offset, long value) {
        putData(offset, number.putLong(0, value).array(), 0, Long.BYTES);
    }

    @Override
    public void putInt(long offset, int value) {
        putData(offset, number.putInt(0, value).array(), 0, Integer.BYTES);
    }

    @Override
    public void putByte(long offset, byte value) {
        putData(offset, number.put(0, value).array(), 0, Byte.BYTES);
    }

    @Override
    public long getLong(long offset) {
        return Longs.fromByteArray(read(offset, Long.BYTES));
    }

    @Override
    public int getInt(long offset) {
        return Ints.fromByteArray(read(offset, Integer.BYTES));
    }

    @Override
    public byte getByte(long offset) {
        return read(offset, Byte.BYTES)[0];
    }

    private byte[] read(long offset, int size) {
        byte[] bytes = size <= Long.BYTES ? number.array() : new byte[size];
        getData(offset, bytes, 0, size);
        return bytes;
    }

    @Override
    public DataInput2 getDataInput(long offset, int size) {
        return new DataInput2.ByteArray(read(offset, size));
    }

    @Override
    public void ensureAvailable(long offset) {
        length = Math.max(length, offset);
    }

    @Override
    public long length() {
        return length;
    }

    /** Unsupported. MapDB truncates only during its own compaction, which is never used. */
    @Override
    public void truncate(long size) {
        throw new UnsupportedOperationException("an SSTable cannot be truncated");
    }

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
        return false;
    }

    @Override
    public File getFile() {
        return path.toFile();
    }

    @Override
    public boolean getFileLocked() {
        return false;
    }
}
