package io.murmur.storage.log;

import io.murmur.spi.Disk;
import io.murmur.storage.runtime.DiskSpace;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the files of obsolete log segments, so that new segments can overwrite them. An fsync of an overwritten file
 * changes no metadata, so the file needs no preallocation with zeros. A new file is created only if there is no spare,
 * so the log never takes more space than it once needed. Confined to the log thread.
 */
final class SpareSegments {

    private static final String SUFFIX = ".spare";

    private final Disk disk;
    private final DiskSpace space;
    private final long segmentBytes;
    private final IntSupplier maxFiles;
    private final Deque<String> names = new ArrayDeque<>();

    SpareSegments(Disk disk, DiskSpace space, int segmentBytes, IntSupplier maxFiles) {
        this.disk = disk;
        this.space = space;
        this.segmentBytes = segmentBytes;
        this.maxFiles = maxFiles;
    }

    /** Deletes the spares of an earlier process, whose last fsync may have failed. */
    static void deleteLeftovers(Disk disk) throws IOException {
        for (String name : disk.list(CommitLog.FOLDER)) {
            if (name.endsWith(SUFFIX)) {
                disk.delete(name);
            }
        }
    }

    /** Returns whether the disk has enough free space that no write or flush needs the space of the spares. */
    private boolean hasSpace(long freeBytes) {
        return freeBytes - space.requiredBytes(DiskSpace.Use.GROWTH) >= maxFiles.getAsInt() * segmentBytes;
    }

    /**
     * Durably removes a segment from the log. May be repeated after an exception.
     *
     * @param segments the number of segments, including this one
     * @param mayKeep whether its file may become a spare
     */
    void retire(String segment, int segments, boolean mayKeep) throws IOException {
        String spare = segment + SUFFIX;
        boolean isKept = mayKeep
                && segments + names.size() <= maxFiles.getAsInt()
                && hasSpace(disk.freeBytes())
                && tryRename(segment, spare);
        if (!isKept) {
            disk.delete(segment);
            disk.delete(spare);
        }
        // After a crash, a gap between segments must mean damage, and an overwritten file must not have its old name.
        disk.syncFolder(CommitLog.FOLDER);
        if (isKept) {
            names.push(spare);
        }
    }

    private boolean tryRename(String from, String to) {
        try {
            disk.rename(from, to);
            return true;
        } catch (IOException e) {
            // The disk is full, or an earlier attempt has renamed the file.
            return false;
        }
    }

    /** Returns the name of the spare to use next, or null if there is none. */
    @Nullable
    String next() {
        return names.peek();
    }

    /** Gives the file that {@link #next} has returned the name of a segment. The caller must sync the directory. */
    void renameNext(String segment) throws IOException {
        disk.rename(names.element(), segment);
        names.pop();
    }

    /** Deletes all spares if the disk is nearly full, and returns whether that has freed space. */
    boolean deleteIfShortOfSpace(long freeBytes) {
        if (names.isEmpty() || hasSpace(freeBytes)) {
            return false;
        }
        deleteAll();
        return true;
    }

    void deleteAll() {
        while (!names.isEmpty()) {
            try {
                disk.delete(names.pop());
            } catch (IOException ignored) {
                // The next startup deletes the file.
            }
        }
    }
}
