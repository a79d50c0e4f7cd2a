package io.murmur.storage.snapshot;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.murmur.model.Units;
import io.murmur.storage.ReplicaStore;
import io.murmur.storage.file.FileDisk;
import io.murmur.storage.sstable.SavedFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Manages the snapshot of this node's SSTables that a backup downloads. At most one snapshot exists at a time. It
 * consists of hard links in the data directory, so it uses no extra space until the SSTables are compacted.
 *
 * <p>Thread-safe. Methods that access files block.
 */
public final class Snapshots {

    /** A snapshot that is not accessed for this time is considered abandoned. */
    static final Duration IDLE_TIMEOUT = Duration.ofMinutes(2);

    /** Maximum size of the chunk returned by one read. */
    public static final int MAX_PART_BYTES = 4 << 20;

    private final ReplicaStore store;
    private final Path folder;
    private final LongSupplier nanos;
    private @Nullable Snapshot current;
    private long number;

    private static final class Snapshot {
        final String id;
        final Path folder;
        long usedNanos;

        Snapshot(String id, Path folder, long nanos) {
            this.id = id;
            this.folder = folder;
            this.usedNanos = nanos;
        }
    }

    /**
     * Describes a newly created snapshot.
     *
     * @param files the files of all its SSTables
     */
    public record SnapshotInfo(String id, List<SavedFile> files) {}

    /**
     * Creates the snapshot manager. Performs blocking I/O.
     *
     * @param data the node's data directory
     * @param nanos a monotonic clock in nanoseconds
     */
    public Snapshots(ReplicaStore store, Path data, LongSupplier nanos) {
        this.store = store;
        this.folder = data.resolve("snapshots");
        this.nanos = nanos;
        // Delete snapshots left over from a previous run.
        deleteRecursively(folder);
    }

    /** Deletes the snapshot if it has not been accessed for {@link #IDLE_TIMEOUT}. Blocks. */
    public synchronized void releaseIfIdle() {
        if (current != null && nanos.getAsLong() - current.usedNanos >= IDLE_TIMEOUT.toNanos()) {
            release(current.id);
        }
    }

    /**
     * Creates a snapshot that contains every write this node has acknowledged so far.
     *
     * @throws IOException if another snapshot is in use
     */
    public synchronized CompletableFuture<SnapshotInfo> create() throws IOException {
        Snapshot previous = current;
        if (previous != null && nanos.getAsLong() - previous.usedNanos < IDLE_TIMEOUT.toNanos()) {
            throw new IOException("another backup is in progress on this node; wait until it finishes, or for "
                    + Units.duration(IDLE_TIMEOUT) + " if it was aborted");
        }
        deleteRecursively(folder);
        String id = String.format(Locale.ROOT, "%x-%d", nanos.getAsLong(), ++number);
        Snapshot next = new Snapshot(id, folder.resolve(id), nanos.getAsLong());
        FileDisk.createDirectory(next.folder);
        current = next;
        // Clean up on failure, because the caller has no id with which to release the snapshot.
        return save(next).whenComplete((info, failure) -> {
            if (failure != null) {
                release(id);
            }
        });
    }

    /**
     * Recreates a snapshot under the same id, with every write acknowledged so far. The id stays valid after a failure,
     * because the backup needs it to resume the transactions that it paused.
     *
     * @throws IOException if the snapshot does not exist
     */
    public synchronized CompletableFuture<SnapshotInfo> renew(String id) throws IOException {
        if (current == null || !current.id.equals(id)) {
            throw new IOException("there is no snapshot '" + id + "'");
        }
        current.usedNanos = nanos.getAsLong();
        deleteRecursively(current.folder);
        Files.createDirectories(current.folder);
        return save(current);
    }

    private CompletableFuture<SnapshotInfo> save(Snapshot snapshot) {
        return store.snapshot(snapshot.folder).thenApply(files -> new SnapshotInfo(snapshot.id, files));
    }

    /** Returns whether a snapshot with this id exists. */
    public synchronized boolean has(String id) {
        return current != null && current.id.equals(id);
    }

    /**
     * Reads up to {@link #MAX_PART_BYTES} of a snapshot file. Blocks.
     *
     * @return the bytes, an empty array at the end of the file, or null if the snapshot or file does not exist
     */
    public byte @Nullable [] read(String id, String name, long from) throws IOException {
        Path file;
        synchronized (this) {
            if (current == null || !current.id.equals(id) || !name.matches("[0-9]+\\.[a-z]+")) {
                return null;
            }
            current.usedNanos = nanos.getAsLong();
            file = current.folder.resolve(name);
        }
        if (!Files.exists(file)) {
            return null;
        }
        try (FileChannel channel = FileChannel.open(file)) {
            ByteBuffer part = ByteBuffer.allocate((int) Math.max(0, Math.min(MAX_PART_BYTES, channel.size() - from)));
            while (part.hasRemaining() && channel.read(part, from + part.position()) >= 0) {
                // Read until the buffer is full.
            }
            return part.array();
        }
    }

    /** Deletes a snapshot that is no longer needed. Blocks. */
    public synchronized void release(String id) {
        if (has(id)) {
            current = null;
            deleteRecursively(folder);
        }
    }

    /** Deletes a directory recursively, if it exists. */
    public static void deleteRecursively(Path folder) {
        if (!Files.exists(folder)) {
            return;
        }
        try {
            MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
        } catch (IOException e) {
            throw new UncheckedIOException(folder + " cannot be removed: " + e.getMessage(), e);
        }
    }
}
