package io.murmur.simulation;

import io.murmur.spi.Disk;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory disk with only the durability that POSIX guarantees.
 *
 * <p>A crash preserves a random prefix of each file's unsynced bytes, possibly with a range of zeros or of overwritten
 * content, and a random subset of the unsynced directory changes, each atomically. Data whose fsync failed never becomes durable, even if the
 * next fsync succeeds, because Linux marks the pages clean ("Can applications recover from fsync failures?", 2020).
 *
 * <p>After {@link #crash()} or {@link #kill()}, open file handles are invalid, and the next process sees the remaining
 * data.
 */
public final class SimulatedDisk implements Disk {

    private static final String DAMAGED = "faults/damaged";
    private static final long TOTAL_BYTES = 1L << 30;
    private static final double HOLE_PROBABILITY = 0.25;

    private final RandomGenerator random;
    private final TreeMap<String, SimulatedFile> names = new TreeMap<>();
    private final TreeMap<String, SimulatedFile> durableNames = new TreeMap<>();
    private final List<DirectoryChange> unsyncedChanges = new ArrayList<>();
    private int currentGeneration;
    private int callsToCrash;
    private boolean full;
    private long foreignBytes;
    private boolean failsNextSync;

    /** An atomic directory change that removes an entry, adds one, or both (a rename). */
    private record DirectoryChange(
            String folder,
            @Nullable String removedName,
            @Nullable String name,
            @Nullable SimulatedFile file) {
        void applyTo(Map<String, SimulatedFile> names) {
            if (removedName != null) {
                names.remove(removedName);
            }
            if (name != null && file != null) {
                names.put(name, file);
            }
        }
    }

    public SimulatedDisk(RandomGenerator random) {
        this.random = random;
    }

    // ---- faults

    /** Simulates a process kill. Written data stays readable, and unsynced data stays unsynced. */
    public void kill() {
        currentGeneration++;
        callsToCrash = 0;
        failsNextSync = false;
    }

    /** Simulates a power loss, which discards a random part of the unsynced data. */
    public void crash() {
        kill();
        for (DirectoryChange change : unsyncedChanges) {
            if (random.nextBoolean()) {
                change.applyTo(durableNames);
            }
        }
        unsyncedChanges.clear();
        names.clear();
        names.putAll(durableNames);
        names.values().forEach(file -> file.crash(random, HOLE_PROBABILITY));
    }

    /** Makes the n-th modifying operation from now throw {@link SimulatedCrash}. Pass 1 for the next operation. */
    public void crashInside(int call) {
        callsToCrash = call;
    }

    /** Sets whether the disk is full. Appends to a full disk fail after a partial write. */
    public void setFull(boolean isFull) {
        full = isFull;
    }

    /** Lets the files of another program take all but {@code freeBytes} of the free space. */
    public void fillUpTo(long freeBytes) {
        foreignBytes = TOTAL_BYTES - usedBytes() - freeBytes;
    }

    /** Frees the space that {@link #fillUpTo} has taken. */
    public void deleteForeignFiles() {
        foreignBytes = 0;
    }

    /** Makes the next fsync of a file fail. */
    public void failNextSync() {
        failsNextSync = true;
    }

    /** Returns a map from each file name to its current content, like a volume snapshot. */
    public Map<String, byte[]> snapshot() {
        Map<String, byte[]> files = new TreeMap<>();
        names.forEach((name, file) -> {
            ByteBuffer bytes = ByteBuffer.allocate(file.size());
            file.read(0, bytes);
            files.put(name, bytes.array());
        });
        return files;
    }

    /** Durably replaces all files. Call it while no process uses the disk. */
    public void restore(Map<String, byte[]> files) {
        unsyncedChanges.clear();
        names.clear();
        names.put(DAMAGED, new SimulatedFile());
        files.forEach((name, bytes) -> {
            SimulatedFile file = new SimulatedFile();
            file.append(ByteBuffer.wrap(bytes));
            file.sync();
            names.put(name, file);
        });
        durableNames.clear();
        durableNames.putAll(names);
    }

    /** Returns whether {@link #restore} or {@link #rot} was called on a disk, or on the one to which it forwards. */
    public static boolean wasDamaged(Disk disk) {
        try {
            return disk.list(folderOf(DAMAGED)).contains(DAMAGED);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Flips one bit of a file, durably. */
    public void flipBit(String name, long position, int bit) throws IOException {
        existing(name).flipBit(position, bit);
    }

    /** Like {@link #flipBit}, for an existing file, and records that the disk {@linkplain #wasDamaged was damaged}. */
    public void rot(String name, long position, int bit) {
        Objects.requireNonNull(names.get(name)).flipBit(position, bit);
        durableNames.put(DAMAGED, names.computeIfAbsent(DAMAGED, any -> new SimulatedFile()));
    }

    /** Cancels the faults set by {@link #setFull}, {@link #fillUpTo}, {@link #failNextSync} and {@link #crashInside}. */
    public void heal() {
        full = false;
        deleteForeignFiles();
        failsNextSync = false;
        callsToCrash = 0;
    }

    private boolean shouldCrashNow() {
        return callsToCrash > 0 && --callsToCrash == 0;
    }

    private void maybeCrash(String operation) {
        if (shouldCrashNow()) {
            throw new SimulatedCrash(operation);
        }
    }

    // ---- Disk implementation

    @Override
    public Appender create(String name) throws IOException {
        if (names.containsKey(name)) {
            throw new FileAlreadyExistsException(name);
        }
        SimulatedFile file = new SimulatedFile();
        change(new DirectoryChange(folderOf(name), null, name, file));
        maybeCrash("create of " + name);
        return new OpenAppender(name, file);
    }

    @Override
    public Appender overwrite(String name) throws IOException {
        SimulatedFile file = existing(name);
        file.rewind();
        return new OpenAppender(name, file);
    }

    @Override
    public Source open(String name) throws IOException {
        return new OpenSource(existing(name));
    }

    @Override
    public List<String> list(String folder) {
        String prefix = folder.isEmpty() ? "" : folder + "/";
        return names.keySet().stream()
                .filter(name -> name.startsWith(prefix) && name.indexOf('/', prefix.length()) < 0)
                .toList();
    }

    @Override
    public void rename(String from, String to) throws IOException {
        change(new DirectoryChange(folderOf(from), from, to, existing(from)));
        maybeCrash("rename of " + from);
    }

    @Override
    public void delete(String name) {
        if (names.containsKey(name)) {
            change(new DirectoryChange(folderOf(name), name, null, null));
            maybeCrash("delete of " + name);
        }
    }

    private void change(DirectoryChange change) {
        change.applyTo(names);
        unsyncedChanges.add(change);
    }

    @Override
    public void sync(String name) throws IOException {
        sync(name, existing(name));
    }

    private void sync(String name, SimulatedFile file) throws IOException {
        maybeCrash("sync of " + name);
        if (failsNextSync) {
            failsNextSync = false;
            file.failSync();
            throw new IOException("Input/output error: " + name);
        }
        file.sync();
    }

    @Override
    public void syncFolder(String folder) {
        maybeCrash("sync of folder " + folder);
        Iterator<DirectoryChange> changes = unsyncedChanges.iterator();
        while (changes.hasNext()) {
            DirectoryChange change = changes.next();
            if (change.folder().equals(folder)) {
                change.applyTo(durableNames);
                changes.remove();
            }
        }
    }

    @Override
    public long freeBytes() {
        return full ? 0 : Math.max(0, TOTAL_BYTES - foreignBytes - usedBytes());
    }

    private long usedBytes() {
        long used = 0;
        for (SimulatedFile file : names.values()) {
            used += file.size();
        }
        return used;
    }

    @Override
    public long totalBytes() {
        return TOTAL_BYTES;
    }

    @Override
    public Optional<Path> path(String name) {
        return Optional.empty();
    }

    private SimulatedFile existing(String name) throws IOException {
        SimulatedFile file = names.get(name);
        if (file == null) {
            throw new FileNotFoundException(name);
        }
        return file;
    }

    private static String folderOf(String name) {
        return name.substring(0, Math.max(0, name.lastIndexOf('/')));
    }

    private void requireGeneration(int generation) {
        if (generation != currentGeneration) {
            throw new IllegalStateException("a file handle was used after its process exited");
        }
    }

    private final class OpenAppender implements Appender {
        private final String name;
        private final SimulatedFile file;
        private final int generation = currentGeneration;
        private boolean closed;

        OpenAppender(String name, SimulatedFile file) {
            this.name = name;
            this.file = file;
        }

        @Override
        public void append(ByteBuffer bytes) throws IOException {
            requireUsable();
            boolean crashes = shouldCrashNow();
            if (crashes || full) {
                bytes.limit(bytes.position() + random.nextInt(bytes.remaining() + 1));
            }
            file.append(bytes);
            if (crashes) {
                throw new SimulatedCrash("append to " + name);
            }
            if (full) {
                throw new IOException("No space left on device: " + name);
            }
        }

        @Override
        public void sync() throws IOException {
            requireUsable();
            SimulatedDisk.this.sync(name, file);
        }

        private void requireUsable() throws IOException {
            requireGeneration(generation);
            if (closed) {
                throw new IOException("file is closed: " + name);
            }
        }

        @Override
        public long size() {
            return file.appendedSize();
        }

        @Override
        public void rewind() throws IOException {
            requireUsable();
            file.rewindUnsynced();
        }

        @Override
        public void close() {
            if (!closed && generation == currentGeneration) {
                file.truncate();
            }
            closed = true;
        }
    }

    private final class OpenSource implements Source {
        private final SimulatedFile file;
        private final int generation = currentGeneration;

        OpenSource(SimulatedFile file) {
            this.file = file;
        }

        @Override
        public int read(long position, ByteBuffer into) {
            requireGeneration(generation);
            return file.read(position, into);
        }

        @Override
        public long size() {
            return file.size();
        }

        @Override
        public void close() {
            // There are no resources to release.
        }
    }
}
