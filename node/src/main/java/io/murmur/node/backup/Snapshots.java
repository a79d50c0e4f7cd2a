package io.murmur.node.backup;

import io.murmur.storage.ReplicaStore;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Snapshots of this node's tables, one at a time, for a backup to fetch: links to their files in the data folder, which take no room until the store merges
 * these tables. From any thread; what reads or writes files blocks.
 */
public final class Snapshots {

    /** Whoever has not asked for so long has gone. */
    static final Duration PATIENCE = Duration.ofMinutes(2);

    /** Of one answer. */
    public static final int MAX_PART_BYTES = 4 << 20;

    private final ReplicaStore store;
    private final Path folder;
    private final LongSupplier nanos;
    private @Nullable Snapshot last;
    private long number;

    /** What is there to be fetched. */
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
     * A snapshot that has been made.
     *
     * @param files of all tables
     */
    public record Made(String id, List<SavedFile> files) {}

    /**
     * @param data the node's data folder
     * @param nanos a monotonic clock
     */
    public Snapshots(ReplicaStore store, Path data, LongSupplier nanos) {
        this.store = store;
        this.folder = data.resolve("snapshots");
        this.nanos = nanos;
        // Of a former life of this node.
        removeAll(folder);
    }

    /** Removes the snapshot if nobody has asked for it for long. Blocks. */
    public synchronized void endIfForgotten() {
        if (last != null && nanos.getAsLong() - last.usedNanos >= PATIENCE.toNanos()) {
            end(last.id);
        }
    }

    /**
     * Makes a snapshot, with all that this node has acknowledged by now.
     *
     * @throws IOException when another one is being fetched
     */
    public synchronized CompletableFuture<Made> make() throws IOException {
        Snapshot former = last;
        if (former != null && nanos.getAsLong() - former.usedNanos < PATIENCE.toNanos()) {
            throw new IOException("another backup is under way at this node; wait for it to end, or for "
                    + PATIENCE.toSeconds() + " s after it was given up");
        }
        removeAll(folder);
        String id = String.format(Locale.ROOT, "%x-%d", nanos.getAsLong(), ++number);
        Snapshot next = new Snapshot(id, Files.createDirectories(folder.resolve(id)), nanos.getAsLong());
        last = next;
        // After a failure the caller has no id by which it could end the snapshot.
        return save(next).whenComplete((made, failure) -> {
            if (failure != null) {
                end(id);
            }
        });
    }

    /** Makes a snapshot anew under its id, with all that this node has acknowledged by now. Throws when there is no such snapshot. After a failure the id stays valid, so that the backup can end its pause. */
    public synchronized CompletableFuture<Made> renew(String id) throws IOException {
        if (last == null || !last.id.equals(id)) {
            throw new IOException("there is no snapshot '" + id + "'");
        }
        last.usedNanos = nanos.getAsLong();
        removeAll(last.folder);
        Files.createDirectories(last.folder);
        return save(last);
    }

    private CompletableFuture<Made> save(Snapshot snapshot) {
        return store.save(snapshot.folder).thenApply(files -> new Made(snapshot.id, files));
    }

    /** Returns whether the snapshot of this id is there. */
    public synchronized boolean has(String id) {
        return last != null && last.id.equals(id);
    }

    /**
     * Returns a part of a file, {@link #MAX_PART_BYTES} at most; empty at its end. Blocks.
     *
     * @return null when there is no such snapshot or file
     */
    public byte @Nullable [] read(String id, String name, long from) throws IOException {
        Path file;
        synchronized (this) {
            if (last == null || !last.id.equals(id) || !name.matches("[0-9]+\\.[a-z]+")) {
                return null;
            }
            last.usedNanos = nanos.getAsLong();
            file = last.folder.resolve(name);
        }
        if (!Files.exists(file)) {
            return null;
        }
        try (FileChannel channel = FileChannel.open(file)) {
            ByteBuffer part = ByteBuffer.allocate((int) Math.max(0, Math.min(MAX_PART_BYTES, channel.size() - from)));
            while (part.hasRemaining() && channel.read(part, from + part.position()) >= 0) {
                // Until it is full.
            }
            return part.array();
        }
    }

    /** Removes a snapshot: it has been fetched. Blocks. */
    public synchronized void end(String id) {
        if (has(id)) {
            last = null;
            removeAll(folder);
        }
    }

    /** Removes a folder and all in it; without effect when there is none. */
    static void removeAll(Path folder) {
        if (!Files.exists(folder)) {
            return;
        }
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path path : all.sorted((a, b) -> b.compareTo(a)).toList()) {
                Files.delete(path);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(folder + " cannot be removed: " + e.getMessage(), e);
        }
    }
}
