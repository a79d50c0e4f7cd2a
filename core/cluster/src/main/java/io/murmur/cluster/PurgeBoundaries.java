package io.murmur.cluster;

import io.murmur.model.Cell;
import io.murmur.model.Version;

/**
 * Purge boundaries of a replica: the times up to which it has forgotten tombstones and expired cells: each slot's purge boundary (invariant 5). A tombstone, or an expired value, that is past
 * its slot's purge boundary is held by nobody any more: no read, scan or write sees it, and its bytes go with the next compaction. A cell that is
 * older than the purge boundary and comes for a key that is not held is not taken: the deletion that it lost against may have been forgotten. Only
 * what a rebuilding takes from the other owners is not judged ({@link Rebuild#write}).
 *
 * <p>A purge boundary says: every owner holds all that was written before it. Who raises one answers for that.
 *
 * <p>One shard's view. All calls and callbacks on the shard's thread.
 */
public interface PurgeBoundaries {

    /** Nothing has been forgotten. */
    long NONE = 0;

    /** A slot's purge boundary in wall-clock milliseconds since the Unix epoch, {@link #NONE} at first. It never goes back, but when the slot is rebuilt. */
    long of(int slot);

    /**
     * Raises the purge boundaries of {@code firstSlot..lastSlot} to a moment; one that is later stays. They count once they are durable, and so is
     * by then all that was written before, whatever its {@link Durability}.
     *
     * <p>Damaged slots ({@link Rebuild}) are left out, and {@code then} does not tell of which: they keep {@link #NONE}, for {@link #of} to
     * say, and are to be raised again when they are whole.
     *
     * @param then called once they are durable and count, unless the process ends first; what was written before counts by the new purge boundary
     *     then, too
     */
    void raise(int firstSlot, int lastSlot, long wallMillis, Runnable then);

    /** Whether a cell is dead and as old as that: a tombstone written before the purge boundary, or a value written and expired before it. */
    static boolean isPast(Cell cell, long purgeBoundaryMillis) {
        return isOlder(cell, purgeBoundaryMillis)
                && !(cell instanceof Cell.Live live && live.expiresAtMillis() >= purgeBoundaryMillis);
    }

    /** Whether a cell was written before the purge boundary: if nothing is held for its key, it comes too late. */
    static boolean isOlder(Cell cell, long purgeBoundaryMillis) {
        return cell.version().wallMillis() < purgeBoundaryMillis;
    }

    /** What stands for all that has been forgotten: greater than any cell that is older than the purge boundary, and lesser than any other. */
    static Cell tombstone(long purgeBoundaryMillis) {
        return new Cell.Tombstone(Version.before(purgeBoundaryMillis));
    }
}
