package io.murmur.storage.file;

import io.murmur.model.Checksums;
import io.murmur.peer.LogPosition;
import io.murmur.spi.CurrentVersion;
import io.murmur.spi.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Records what a node's other files must contain, so that a start detects if one of them was deleted, shortened or
 * replaced by an older version (R. Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018).
 * The layout, in bytes, is:
 *
 * <pre>
 *   magic 8 | first log segment 8 | last log segment 8 | its synced length 8
 *   | checksum of each {@link Metadata} file, or -1 if unknown 8 | CRC32C of these 4
 * </pre>
 *
 * <p>The file claims only what is already durable, and durably withdraws a claim before it becomes false. A crash
 * therefore causes no false alarm, whichever version survives it, and a new claim needs no fsync. The file is
 * overwritten in place. If it is torn or missing, it claims nothing.
 *
 * <p>Thread-safe. Performs blocking I/O.
 */
public final class ProgressFile {
    public static final String FOLDER = "progress";

    private static final String NAME = FOLDER + "/store";
    private static final long MAGIC = 0x4D75_726D_5072_6F31L;
    private static final int BODY_BYTES = 56;
    private static final long UNKNOWN = -1;

    /** The files whose current version is recorded. */
    public enum Metadata {
        MANIFEST,
        SLOTS,
        VOTES
    }

    private final Disk disk;
    private final Map<Metadata, Long> checksums =
            new EnumMap<>(Map.of(Metadata.MANIFEST, UNKNOWN, Metadata.SLOTS, UNKNOWN, Metadata.VOTES, UNKNOWN));
    private long firstSegment;
    private volatile LogPosition logEnd = LogPosition.START;
    private Disk.@Nullable Appender file;

    /** Reads the file, if there is one. */
    public ProgressFile(Disk disk) throws IOException {
        this.disk = disk;
        // The previous process may have deleted the file without an fsync. It must not reappear.
        syncFolder();
        ByteBuffer in = ByteBuffer.wrap(exists() ? disk.readAll(NAME) : new byte[0]);
        if (in.remaining() >= BODY_BYTES + Integer.BYTES
                && in.getInt(BODY_BYTES) == checksum(in)
                && in.getLong() == MAGIC) {
            firstSegment = in.getLong();
            logEnd = new LogPosition(in.getLong(), in.getLong());
            checksums.replaceAll((metadata, unknown) -> in.getLong());
        }
    }

    /** Returns the oldest log segment that must exist, or 0 if there is none. */
    public synchronized long firstSegment() {
        return firstSegment;
    }

    /** Returns the position up to which the log has been synced. Does not block. */
    public LogPosition logEnd() {
        return logEnd;
    }

    /** Records that the log has been synced up to a position. */
    public synchronized void extendLog(LogPosition end) {
        firstSegment = firstSegment == 0 ? end.segment() : firstSegment;
        logEnd = end;
        tryWrite();
    }

    /** Durably records the extent of the log. Segments before {@code first} may be deleted if this method succeeds. */
    public void setLog(long first, LogPosition end) throws IOException {
        synchronized (this) {
            firstSegment = first;
            logEnd = end;
        }
        writeDurably();
    }

    /** Returns the record of a file's current version. */
    public CurrentVersion versionOf(Metadata metadata) {
        return new CurrentVersion() {
            @Override
            public boolean adopt(int checksum) {
                return adoptChecksum(metadata, Integer.toUnsignedLong(checksum));
            }

            @Override
            public void forget() throws IOException {
                synchronized (ProgressFile.this) {
                    checksums.put(metadata, UNKNOWN);
                }
                writeDurably();
            }
        };
    }

    private synchronized boolean adoptChecksum(Metadata metadata, long checksum) {
        if (checksums.replace(metadata, UNKNOWN, checksum)) {
            tryWrite();
        }
        return Objects.equals(checksums.get(metadata), checksum);
    }

    private boolean exists() throws IOException {
        return disk.list(FOLDER).contains(NAME);
    }

    /** Returns whether the file was written. A failure leaves it torn or with its earlier claims. */
    private synchronized boolean tryWrite() {
        ByteBuffer out = ByteBuffer.allocate(BODY_BYTES + Integer.BYTES);
        LogPosition end = logEnd;
        out.putLong(MAGIC).putLong(firstSegment).putLong(end.segment()).putLong(end.offset());
        checksums.values().forEach(out::putLong);
        out.putInt(checksum(out)).flip();
        try {
            if (file == null) {
                file = exists() ? disk.overwrite(NAME) : disk.create(NAME);
                file.appendDurably(out);
                disk.syncFolder(FOLDER);
            } else {
                file.rewind();
                file.append(out);
            }
            return true;
        } catch (IOException e) {
            close();
            return false;
        }
    }

    /** Deletes the file if it cannot be updated, so that a full disk does not prevent the deletion of other files. */
    private void writeDurably() throws IOException {
        if (!tryWrite() || !trySync()) {
            delete();
        }
    }

    /** Syncs without the lock, so that the log thread does not wait for a flush. */
    private boolean trySync() {
        try {
            disk.sync(NAME);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private synchronized void delete() throws IOException {
        close();
        disk.delete(NAME);
        syncFolder();
    }

    private void syncFolder() throws IOException {
        try {
            disk.syncFolder(FOLDER);
        } catch (NoSuchFileException ignored) {
            // The file has never been created.
        }
    }

    /** Closes the file until the next write. */
    public synchronized void close() {
        try {
            if (file != null) {
                file.close();
            }
        } catch (IOException ignored) {
            // Each withdrawn claim has been synced.
        }
        file = null;
    }

    private static int checksum(ByteBuffer bytes) {
        return Checksums.crc32c(bytes.array(), bytes.arrayOffset(), BODY_BYTES);
    }
}
