package io.murmur.cli.backup;

import io.murmur.storage.sstable.SavedFile;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;

/**
 * Stores write-once backup files in a local directory or an S3 bucket. File names are slash-separated paths such as
 * {@code tables/x}. All methods block.
 */
interface BackupStore {

    /** Returns the path or URL of a file or directory, for messages. An empty name denotes the root. */
    String locate(String name);

    /** Returns the sorted names of a directory's entries, or an empty list if it does not exist. */
    List<String> list(String folder) throws IOException;

    /** Returns the name and size of each file in a directory, or an empty map if it does not exist. */
    SortedMap<String, Long> sizes(String folder) throws IOException;

    /** Returns whether an SSTable file is already stored, so that a backup can skip it. */
    boolean has(String name, SavedFile file) throws IOException;

    /** Copies a file to a stream. Throws {@link NoSuchFileException} if the file does not exist. */
    void read(String name, OutputStream to) throws IOException;

    /** Returns the bytes of a small file. */
    default byte[] read(String name) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        read(name, bytes);
        return bytes.toByteArray();
    }

    /**
     * Links or copies a file to a local path. If the file does not exist, this either creates a dangling link or throws
     * {@link NoSuchFileException}.
     */
    void linkOrCopy(String name, Path target) throws IOException;

    /** Starts writing a file of the given size. */
    PendingFile create(String name, long bytes) throws IOException;

    /** Writes a small file atomically. */
    default void write(String name, byte[] bytes) throws IOException {
        try (PendingFile pending = create(name, bytes.length)) {
            pending.append(bytes);
            pending.finish();
        }
    }

    /** Deletes files, ignoring any that do not exist. */
    void delete(List<String> names) throws IOException;

    /** Acquires the write lock of a directory for this process. */
    Lock lock(String folder) throws IOException;

    /**
     * A file that is being written. It is invisible to readers until {@link #finish}; closing it earlier discards it.
     */
    interface PendingFile extends Closeable {
        void append(byte[] bytes) throws IOException;

        /** Makes the file durable and visible under its final name. */
        void finish() throws IOException;
    }

    /** The write lock of a directory. */
    interface Lock extends Closeable {
        /** Throws {@link TakenOverException} if another process has taken the lock. Call it before each write. */
        default void check() throws IOException {}

        @Override
        default void close() throws IOException {}
    }

    /** Thrown when the store cannot be accessed. Does not imply that a file is damaged or missing. */
    final class Unavailable extends IOException {
        private static final long serialVersionUID = 1L;

        Unavailable(String message, Throwable cause) {
            super(message, cause);
        }
    }
}
