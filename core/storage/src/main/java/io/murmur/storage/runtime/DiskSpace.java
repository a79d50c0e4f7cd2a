package io.murmur.storage.runtime;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SystemCache;
import io.murmur.model.Units;
import io.murmur.spi.Disk;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Decides what may use the free disk space. The space below the floor ({@code storage.free-disk-floor}) is a reserve
 * for removing data, which takes some space before it frees more. Thread-safe.
 */
public final class DiskSpace {

    /** The effect of a write on the amount of data. Each kind leaves a part of the reserve to the following ones. */
    public enum Use {
        /** Adds data, or has not been compared with the stored cell. */
        GROWTH(1),

        /** Stores a page of a collection. Removing elements writes pages too, and only the root shows the effect. */
        PAGE(0.5),

        /** Deletes a key, or changes it without adding data. */
        REMOVAL(0.25),

        /** Clears a cache or promises a ballot, which takes only a few bytes. */
        CONTROL(0);

        private final double shareOfFloor;

        Use(double shareOfFloor) {
            this.shareOfFloor = shareOfFloor;
        }

        /**
         * Classifies a write.
         *
         * @param mayGrow false if the cell is known to add no data
         */
        public static Use of(Key key, Cell cell, boolean mayGrow) {
            if (RangeTombstone.isKey(key)) {
                return CONTROL;
            }
            if (!mayGrow || cell instanceof Cell.Tombstone) {
                return REMOVAL;
            }
            return SystemCache.isInternalData(key) ? PAGE : GROWTH;
        }
    }

    private final Disk disk;
    private final long totalBytes;
    private final long floorBytes;
    private final Runnable onReserveInUse;
    private volatile long measuredBytes;
    private volatile boolean hasLogWriteFailed;

    /**
     * Reads the size of the disk and its free space. Performs blocking I/O.
     *
     * @param freeDiskFloor the size of the reserve, as a fraction of the disk
     * @param onReserveInUse called by each {@link #measure} that finds the reserve in use
     */
    public DiskSpace(Disk disk, double freeDiskFloor, Runnable onReserveInUse) throws IOException {
        this.disk = disk;
        this.totalBytes = disk.totalBytes();
        this.floorBytes = (long) (totalBytes * freeDiskFloor);
        this.onReserveInUse = onReserveInUse;
        this.measuredBytes = disk.freeBytes();
    }

    /** Returns the size that the disk had when the store was opened. */
    public long totalBytes() {
        return totalBytes;
    }

    /** Returns the result of the last {@link #measure}. */
    public long freeBytes() {
        return measuredBytes;
    }

    private boolean isInReserve(long freeBytes) {
        return freeBytes > 0 && freeBytes < floorBytes;
    }

    /** Returns the free space in bytes. Performs blocking I/O. */
    public long measure() throws IOException {
        long free = disk.freeBytes();
        measuredBytes = free;
        if (isInReserve(free)) {
            onReserveInUse.run();
        }
        return free;
    }

    /** Returns whether the free space was below the floor, but not exhausted, when it was last measured. */
    public boolean isReserveInUse() {
        return isInReserve(measuredBytes);
    }

    /** Returns an error message if the free space was below the floor when it was last measured, or else null. */
    public @Nullable String problem() {
        return measuredBytes >= floorBytes
                ? null
                : "the disk is full: less than " + Units.bytes(floorBytes)
                        + " are free (storage.free-disk-floor); free up disk space";
    }

    /** Records the outcome of a write to the commit log. */
    public void onLogWrite(boolean isWritten) {
        hasLogWriteFailed = !isWritten;
    }

    /** Returns whether the free space is above the floor, and the last write to the commit log has succeeded. */
    public boolean isWritable() {
        return measuredBytes >= floorBytes && !hasLogWriteFailed;
    }

    /** Returns the number of bytes that must be free for a kind of write. */
    public long requiredBytes(Use use) {
        return Math.max(Math.min(1, floorBytes), (long) (floorBytes * use.shareOfFloor));
    }

    /**
     * Returns the size to which a new SSTable may grow without causing writes to be rejected. Below the floor, that
     * concerns only removals. Performs blocking I/O.
     */
    public long spareBytes() throws IOException {
        long free = disk.freeBytes();
        return free - requiredBytes(free < floorBytes ? Use.REMOVAL : Use.GROWTH);
    }
}
