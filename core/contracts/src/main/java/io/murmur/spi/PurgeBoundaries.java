package io.murmur.spi;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Durability;
import io.murmur.model.Version;

/**
 * Tracks each slot's purge boundary: the time before which tombstones and expired values are discarded (invariant 5).
 * Such cells are invisible to reads, scans and writes, and the next compaction removes them. A write to an absent key
 * is ignored if it is older than the boundary, because a newer tombstone may have been purged. Only
 * {@link Rebuild#write} skips this check.
 *
 * <p>Before raising a boundary, the caller must ensure that every replica has all older writes.
 *
 * <p>Each shard has one instance. Methods and callbacks run on the shard's thread.
 */
public interface PurgeBoundaries {

    /** The boundary of a slot that has never been purged. */
    long NONE = 0;

    /**
     * Returns a slot's purge boundary in milliseconds since the Unix epoch, initially {@link #NONE}. It only decreases
     * when the slot is rebuilt.
     */
    long of(int slot);

    /**
     * Raises the purge boundaries of {@code firstSlot..lastSlot} to at least {@code wallMillis}. They take effect once
     * they and all earlier writes are durable, regardless of the writes' {@link Durability}.
     *
     * <p>Damaged slots ({@link Rebuild}) are skipped silently. {@link #of} returns {@link #NONE} for them, and the
     * caller must raise them again after the rebuild.
     *
     * @param callback called when the boundaries are durable and apply to all earlier writes, unless the process exits
     *     first
     */
    void raise(int firstSlot, int lastSlot, long wallMillis, Runnable callback);

    /**
     * Returns whether a cell can be purged: it is a tombstone written before the boundary, or a value that was written
     * and expired before it.
     */
    static boolean isPurgeable(CellView cell, long purgeBoundaryMillis) {
        return isOlder(cell, purgeBoundaryMillis) && cell.originalExpiry() < purgeBoundaryMillis;
    }

    /**
     * Returns whether a cell was written before the purge boundary. Writing such a cell to an absent key has no effect.
     */
    static boolean isOlder(CellView cell, long purgeBoundaryMillis) {
        return cell.version().wallMillis() < purgeBoundaryMillis;
    }

    /**
     * Returns a tombstone that represents all purged cells. It supersedes exactly the cells that are older than the
     * boundary.
     */
    static Cell tombstone(long purgeBoundaryMillis) {
        return new Cell.Tombstone(Version.before(purgeBoundaryMillis));
    }
}
