package io.murmur.storage.legacy;

import io.murmur.model.Checksums;
import io.murmur.spi.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Reads an SSTable that has only a checksum of the whole file. Verifies the file once, and keeps a checksum of each block
 * in memory, so that a read also detects later damage. Thread-safe.
 */
public final class Format7Source implements Disk.Source {

    /** The checksums take a thousandth of the file's size. */
    private static final int BLOCK_BYTES = 4 << 10;

    private static final int CHUNK_BYTES = 64 * BLOCK_BYTES;

    private final Disk.Source file;
    private final long size;
    private final int[] checksums;

    private Format7Source(Disk.Source file, long size) {
        this.file = file;
        this.size = size;
        this.checksums = new int[Math.toIntExact(Math.ceilDiv(size, BLOCK_BYTES))];
    }

    /**
     * Reads and verifies a whole file, and keeps it open.
     *
     * @param size the expected length in bytes
     * @param checksum the expected CRC32C
     * @throws IOException if the file is unreadable, or has another length or checksum
     */
    public static Disk.Source open(Disk disk, String name, long size, int checksum) throws IOException {
        Format7Source source = new Format7Source(disk.open(name), size);
        try {
            if (source.file.size() != size || source.computeChecksums() != checksum) {
                throw new IOException(name + " is damaged: wrong checksum or length");
            }
            return source;
        } catch (IOException e) {
            source.close();
            throw e;
        }
    }

    /** Computes the checksums of the blocks, and returns that of the file. */
    private int computeChecksums() throws IOException {
        CRC32C whole = new CRC32C();
        for (long start = 0; start < size; start += CHUNK_BYTES) {
            byte[] chunk = readRange(start, start + CHUNK_BYTES);
            whole.update(chunk);
            for (int at = 0; at < chunk.length; at += BLOCK_BYTES) {
                checksums[blockOf(start + at)] = checksumOfBlock(chunk, at);
            }
        }
        return (int) whole.getValue();
    }

    @Override
    public int read(long position, ByteBuffer into) throws IOException {
        int count = Math.clamp(size - position, 0, into.remaining());
        if (count == 0) {
            return 0;
        }
        long start = position - position % BLOCK_BYTES;
        byte[] blocks = readRange(start, Math.ceilDiv(position + count, BLOCK_BYTES) * BLOCK_BYTES);
        for (int at = 0; at < blocks.length; at += BLOCK_BYTES) {
            if (checksumOfBlock(blocks, at) != checksums[blockOf(start + at)]) {
                throw new IOException("wrong checksum of the block at byte " + (start + at));
            }
        }
        into.put(blocks, (int) (position - start), count);
        return count;
    }

    /** Reads a range up to the expected end of the file. Missing bytes are zeros. */
    private byte[] readRange(long start, long end) throws IOException {
        byte[] bytes = new byte[(int) (Math.min(end, size) - start)];
        file.read(start, ByteBuffer.wrap(bytes));
        return bytes;
    }

    private static int blockOf(long position) {
        return (int) (position / BLOCK_BYTES);
    }

    private static int checksumOfBlock(byte[] bytes, int from) {
        return Checksums.crc32c(bytes, from, Math.min(bytes.length, from + BLOCK_BYTES));
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
