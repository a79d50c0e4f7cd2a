package io.murmur.storage.sstable;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import org.mapdb.DBException;
import org.mapdb.DataInput2;
import org.mapdb.volume.Volume;

/**
 * New file that MapDB fills, through a few pages in memory. MapDB's own volume on a channel makes a system call for each number that it reads or
 * writes (docs/decisions/0003). What fails throws {@link DBException.VolumeIOError}. For one thread at a time.
 */
final class PagedVolume extends Volume {
    static final int PAGE_BYTES = 32 << 10;

    /** MapDB writes at the end of its data, at the end of its index, and in its header. */
    static final int MAX_PAGES = 8;

    private final Path path;
    private final FileChannel channel;

    /** By their numbers, the one used longest ago first. Each is written when it leaves. */
    private final Map<Long, byte[]> pages = new LinkedHashMap<>(2 * MAX_PAGES, 1, true);

    private final ByteBuffer number = ByteBuffer.allocate(Long.BYTES);
    private long length;

    /** Nothing has been written to the file from here on. */
    private long writtenLength;

    private boolean isAbandoned;

    /** Makes the file, which must not be there. */
    PagedVolume(Path path) throws IOException {
        this.path = path;
        this.channel = FileChannel.open(
                path, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE);
    }

    /** Does something with the part of a stretch that is in one page. */
    private interface Part {
        void of(byte[] page, int from, int done, int count);
    }

    private void forEachPart(long offset, int bytes, Part part) {
        for (int done = 0; done < bytes; ) {
            int from = (int) ((offset + done) % PAGE_BYTES);
            int count = Math.min(bytes - done, PAGE_BYTES - from);
            part.of(page((offset + done) / PAGE_BYTES), from, done, count);
            done += count;
        }
    }

    private byte[] page(long wanted) {
        byte[] page = pages.get(wanted);
        if (page != null) {
            return page;
        }
        try {
            page = pages.size() < MAX_PAGES ? new byte[PAGE_BYTES] : evict();
            long offset = wanted * PAGE_BYTES;
            ByteBuffer into = ByteBuffer.wrap(page);
            while (offset < writtenLength && into.hasRemaining()) {
                if (channel.read(into, offset + into.position()) < 0) {
                    throw new IOException(path + " is shorter than what was written to it");
                }
            }
        } catch (IOException e) {
            throw new DBException.VolumeIOError(e);
        }
        pages.put(wanted, page);
        return page;
    }

    /** Writes the page that was used longest ago, and returns it empty. */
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

    /** Has nothing more be written, so that it can be closed on a full disk. */
    void abandon() {
        isAbandoned = true;
    }

    /** Writes all to the file, and leaves making it durable to whoever has it made. */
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
        forEachPart(
                offset, size, (page, from, done, count) -> System.arraycopy(bytes, start + done, page, from, count));
    }

    @Override
    public void putData(long offset, ByteBuffer bytes) {
        forEachPart(offset, bytes.remaining(), (page, from, done, count) -> bytes.get(page, from, count));
    }

    @Override
    public void getData(long offset, byte[] bytes, int start, int size) {
        forEachPart(
                offset, size, (page, from, done, count) -> System.arraycopy(page, from, bytes, start + done, count));
    }

    @Override
    public void clear(long start, long end) {
        forEachPart(
                start,
                Math.toIntExact(end - start),
                (page, from, done, count) -> Arrays.fill(page, from, from + count, (byte) 0));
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
        return numberAt(offset, Long.BYTES).getLong(0);
    }

    @Override
    public int getInt(long offset) {
        return numberAt(offset, Integer.BYTES).getInt(0);
    }

    @Override
    public byte getByte(long offset) {
        return numberAt(offset, Byte.BYTES).get(0);
    }

    private ByteBuffer numberAt(long offset, int bytes) {
        getData(offset, number.array(), 0, bytes);
        return number;
    }

    @Override
    public DataInput2 getDataInput(long offset, int size) {
        byte[] bytes = new byte[size];
        getData(offset, bytes, 0, size);
        return new DataInput2.ByteArray(bytes);
    }

    @Override
    public void ensureAvailable(long offset) {
        length = Math.max(length, offset);
    }

    @Override
    public long length() {
        return length;
    }

    /** MapDB does that only to a store that it compacts. */
    @Override
    public void truncate(long size) {
        throw new UnsupportedOperationException("a table only grows");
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
