package io.murmur.spi;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The file system as the storage engine sees it. Names are relative paths such as {@code log/0000000001.log}. A
 * directory is created with its first file.
 *
 * <p>Durability follows POSIX: appended bytes survive a crash only after {@link Appender#sync()}, and a creation,
 * rename or deletion only after {@link #syncFolder}. A crash may leave any part of an unsynced change, torn at any
 * byte.
 *
 * <p>All methods block. Call them on the log thread or the background pool, never on an event loop, and do not
 * interrupt the calling thread.
 */
public interface Disk {

    /**
     * Maximum number of bytes written to a large file between fsyncs. On some file systems (ext4), an fsync also waits
     * for the unsynced data of other files, which would stall the commit log.
     */
    int MAX_UNSYNCED_BYTES = 4 << 20;

    /** Creates an empty file for appending. Fails if the file exists. */
    Appender create(String name) throws IOException;

    /**
     * Opens an existing file for appending from its start. The old content remains after the appended bytes until the
     * file is closed, and after a crash. After a crash, unsynced bytes may also revert to it.
     */
    Appender overwrite(String name) throws IOException;

    /** Opens an existing file for reading. */
    Source open(String name) throws IOException;

    /** Writes a whole file and fsyncs it, but not its directory. Deletes an existing file first, which is not atomic. */
    default void writeAll(String name, ByteBuffer content) throws IOException {
        delete(name);
        try (Appender file = create(name)) {
            file.append(content);
            file.sync();
        }
    }

    /** Reads a whole file. */
    default byte[] readAll(String name) throws IOException {
        try (Source source = open(name)) {
            ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(source.size()));
            source.read(0, bytes);
            return bytes.array();
        }
    }

    /**
     * Returns the sorted names of a directory's files, prefixed with the directory, or an empty list if it does not
     * exist.
     */
    List<String> list(String folder) throws IOException;

    /** Renames a file, replacing any existing target. After a move between directories, the caller must sync both. */
    void rename(String from, String to) throws IOException;

    /** Deletes a file if it exists. */
    void delete(String name) throws IOException;

    /** Makes the content of an existing file durable, even if it was not written through this interface. */
    void sync(String name) throws IOException;

    /** Makes file creations, renames and deletions in a directory durable. */
    void syncFolder(String folder) throws IOException;

    /** Returns the free disk space in bytes. */
    long freeBytes() throws IOException;

    /** Returns the disk's capacity in bytes. */
    long totalBytes() throws IOException;

    /** Returns an estimate of how many bytes of files the operating system can keep in memory. */
    default long cacheBytes() {
        return Long.MAX_VALUE;
    }

    /** Returns the file's path for memory mapping, or empty if the file is not in a real file system. */
    Optional<Path> path(String name);

    /** A file being appended to. */
    interface Appender extends Closeable {
        /** Appends all remaining bytes. After an exception, the file may contain any part of them. */
        void append(ByteBuffer bytes) throws IOException;

        /**
         * Hints that many small appends will follow, each with an fsync. The implementation may preallocate the file
         * with zeros, which halves the fsync time because no metadata changes. The zeros remain after the data until
         * the file is closed, and after a crash.
         */
        default void expectSmallSyncs() {}

        /**
         * Makes all appended bytes durable (fdatasync). After an exception, the file's state is unknown and it must not
         * be used again.
         */
        void sync() throws IOException;

        /**
         * Appends all remaining bytes, with an fsync after every {@link #MAX_UNSYNCED_BYTES} bytes and at the end.
         * After an exception, the file must not be used again.
         */
        default void appendDurably(ByteBuffer bytes) throws IOException {
            int end = bytes.limit();
            while (bytes.position() < end) {
                bytes.limit(Math.min(end, bytes.position() + MAX_UNSYNCED_BYTES));
                append(bytes);
                sync();
            }
        }

        /** Continues at the start of the file, like {@link Disk#overwrite}. Append at least as many bytes as before. */
        void rewind() throws IOException;

        /** Returns the number of bytes appended. */
        long size();
    }

    /** A file that is open for reading. Thread-safe. */
    interface Source extends Closeable {
        /**
         * Reads from {@code position} until the buffer is full or the file ends. Returns the number of bytes read,
         * which is 0 at the end of the file.
         */
        int read(long position, ByteBuffer into) throws IOException;

        long size() throws IOException;
    }
}
