package io.murmur.cli.backup;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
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

    /** Returns the size of a file in this store, or -1 if it does not exist. */
    long size(String name) throws IOException;

    /** Returns the size that a file with content of the given size has in this store. */
    default long storedSize(long contentBytes) {
        return contentBytes;
    }

    /** Returns whether an existing file can be read now, and is not in an archive such as Glacier. */
    default boolean isReadable(String name) throws IOException {
        return true;
    }

    /** Returns whether files can be read without downloading them. */
    boolean isLocal();

    /** Opens a file. This method or the first read throws {@link NoSuchFileException} if the file does not exist. */
    InputStream newInputStream(String name) throws IOException;

    /** Copies a file to a stream. Throws {@link NoSuchFileException} if the file does not exist. */
    default void read(String name, OutputStream to) throws IOException {
        try (InputStream in = newInputStream(name)) {
            in.transferTo(to);
        }
    }

    /** Throws {@link Modified} if a file was not written under this name. Only an encrypted store can detect that. */
    default void authenticate(String name) throws IOException {}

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
    default void linkOrCopy(String name, Path target) throws IOException {
        try (OutputStream out = Files.newOutputStream(target)) {
            read(name, out);
        } catch (StoreUnavailableException | Modified | NoSuchFileException e) {
            throw e;
        } catch (IOException e) {
            throw new IOException(
                    "cannot copy " + locate(name) + " to " + target + " (" + e.getMessage()
                            + "); set --temp-folder to a directory with enough space for the whole backup",
                    e);
        }
    }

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

    /** Thrown when an encrypted file fails authentication. */
    final class Modified extends IOException {
        private static final long serialVersionUID = 1L;

        Modified(String location, Throwable cause) {
            super(
                    location
                            + " was modified, truncated or replaced after it was encrypted; put an intact copy in its place",
                    cause);
        }
    }
}
