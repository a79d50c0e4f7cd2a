package io.murmur.spi;

/**
 * Stores each slot's repair watermark: every local cell with an older version is known to be on all replicas, so an
 * incremental repair need not read it (docs/design/storage.md#incremental-repair). Times are in milliseconds since the
 * Unix epoch.
 *
 * <p>A watermark starts at 0, and returns to 0 when its slot is damaged. After a crash, it is no higher than any cell
 * for which it has been lowered. Thread-safe.
 */
public interface RepairWatermarks {
    /** Returns the watermark of a slot. */
    long of(int slot);

    /** Returns an upper bound of the watermarks of all slots. */
    long highest();

    /** Lowers a slot's watermark to the version of a cell that has just been stored, unless it is lower already. */
    void lower(int slot, long wallMillis);

    /** Raises the watermarks of {@code firstSlot..lastSlot}, except for damaged slots. Older cells must be durable. */
    void raise(int firstSlot, int lastSlot, long wallMillis);
}
