package io.murmur.node.backup;

import io.murmur.storage.sstable.SavedFile;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;

/** Place for files that are written once: a local folder or a bucket. A name is a path with slashes, as {@code tables/x}, and is the same in both. All methods block. */
interface BackupStore {

    /** Returns the path or URL of a file or folder, for messages. The empty name stands for the whole store. */
    String locate(String name);

    /** Returns the names of the files and folders in a folder, sorted; none when the folder is not there. */
    List<String> list(String folder) throws IOException;

    /** Returns the sizes of the files in a folder, by their names there; none when the folder is not there. */
    SortedMap<String, Long> sizes(String folder) throws IOException;

    /** Returns whether a table's file is there already, so that a backup need not fetch it. */
    boolean has(String name, SavedFile file) throws IOException;

    /** Copies a file to a stream. Throws {@link NoSuchFileException} when the file is not there. */
    void read(String name, OutputStream to) throws IOException;

    /** Returns the bytes of a small file. */
    default byte[] read(String name) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        read(name, bytes);
        return bytes.toByteArray();
    }

    /** Makes a file readable at a local path, by a link or a copy. When the file is not there, the path cannot be read or {@link NoSuchFileException} is thrown. */
    void makeLocal(String name, Path at) throws IOException;

    /** Begins a file of this many bytes. */
    Draft create(String name, long bytes) throws IOException;

    /** Writes a small file, wholly or not at all. */
    default void write(String name, byte[] bytes) throws IOException {
        try (Draft draft = create(name, bytes.length)) {
            draft.append(bytes);
            draft.finish();
        }
    }

    /** Deletes those of these files that are there. */
    void delete(List<String> names) throws IOException;

    /** Makes this process the one that writes to a folder. */
    Lock lock(String folder) throws IOException;

    /** File that is being written. Readers do not see it before it is finished, and closing it earlier discards it. */
    interface Draft extends Closeable {
        void append(byte[] bytes) throws IOException;

        /** Makes the file durable, and gives it its name. */
        void finish() throws IOException;
    }

    /** Right to write to a folder. */
    interface Lock extends Closeable {
        /** Throws {@link TakenOverException} when another process has taken the folder over. To be called before each write. */
        default void check() throws IOException {}

        @Override
        default void close() throws IOException {}
    }

    /** Failure to reach or use the store, which says nothing about the state of a file. */
    final class Unavailable extends IOException {
        private static final long serialVersionUID = 1L;

        Unavailable(String message, Throwable cause) {
            super(message, cause);
        }
    }
}
