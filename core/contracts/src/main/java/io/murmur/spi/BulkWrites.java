package io.murmur.spi;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.spi.Storage.WriteOutcome;

/**
 * Stores many cells that were copied from another replica. Each write has the effect of {@link Rebuild#write}, but
 * cells that arrive in key order are collected and written straight to an SSTable. That is much cheaper, and may take
 * seconds.
 *
 * <p>A read sees all earlier bulk writes of its key, without waiting for the SSTable. Other writes may overtake them.
 * Scans, {@link Storage#promise} and {@link Storage#afterPendingWrites} do not wait for them.
 *
 * <p>Each shard has one instance. Methods and callbacks run on the shard's thread, possibly before the method returns.
 */
public interface BulkWrites {

    /** Receives the outcomes of writes. Many writes can share one listener. */
    @FunctionalInterface
    interface Listener {
        /**
         * Reports that a cell is durable and visible, or has been rejected. A stored outcome omits the newer cells of
         * SSTables, and is {@linkplain WriteOutcome.Stored#mayHaveBeenVisible marked} if there may be one.
         */
        void onWritten(Key key, Cell cell, WriteOutcome outcome);
    }

    /** Writes a cell. To bound the memory, call {@link #whenReady} after each page of cells. */
    void write(Key key, Cell cell, Listener listener);

    /** Runs a task when there is capacity for more cells. */
    void whenReady(Runnable task);

    /** Stores the collected cells without waiting for more. */
    void flush();

    /** Runs a task when all earlier bulk writes to the slots {@code firstSlot..lastSlot} are visible or rejected. */
    void afterWrites(int firstSlot, int lastSlot, Runnable task);
}
