package io.murmur.spi;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.spi.Storage.WriteOutcome;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks and restores slots that lost cells to a damaged file. Their reads and writes are rejected with
 * {@link Storage.StorageFault#DAMAGED} until they are rebuilt from the other replicas (invariant 8). This state
 * survives restarts.
 *
 * <p>Each shard has one instance. Methods and callbacks run on the shard's thread.
 */
public interface Rebuild {

    /** Returns whether the slot is damaged and not yet rebuilt. */
    boolean needsRebuild(int slot);

    /**
     * Sets the single listener that runs whenever more slots are found damaged. It runs immediately if any are damaged
     * already.
     */
    void onRebuildNeeded(Runnable callback);

    /**
     * Durably writes a cell copied from another replica, even into a damaged slot. Ignores the local purge boundary,
     * which describes this replica's previous data and is raised when the rebuild completes.
     */
    void write(Key key, Cell cell, Consumer<WriteOutcome> callback);

    /** Returns the cheaper way to {@link #write} many cells. */
    BulkWrites bulkWrites();

    /** Scans like {@link Storage#scan}, but includes the remaining cells of damaged slots. */
    void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<Storage.ScanOutcome> callback);

    /**
     * Marks the slots as rebuilt, once all damaged files are quarantined. Runs the callback when the new state is
     * durable and the slots serve requests again.
     *
     * <p>A slot that was damaged since this method was last called for it (or since startup) stays damaged, because the
     * rebuild may have missed the lost cells. The {@link #onRebuildNeeded} listener then runs again after the callback.
     * Damage found at run time is therefore rebuilt twice; the second pass is cheap.
     */
    void markRebuilt(int firstSlot, int lastSlot, Runnable callback);
}
