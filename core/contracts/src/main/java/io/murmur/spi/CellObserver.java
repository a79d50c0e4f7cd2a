package io.murmur.spi;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import org.jspecify.annotations.Nullable;

/**
 * Receives each change to a shard's storage when it becomes visible to scans, so that aggregates such as size samples can be
 * maintained incrementally. Cells past their slot's {@linkplain PurgeBoundaries purge boundary} count as absent.
 *
 * <p>Runs on the shard's thread and must not call the storage.
 */
public interface CellObserver {

    /** Called when a key's cell is replaced. The previous cell is null if the key was absent. */
    default void changed(Key key, @Nullable CellView previous, Cell current) {
        overwritten(key, current, true);
    }

    /**
     * Called when a key is written and its previous cell is unknown, because the SSTables were not read. The key may be
     * unchanged.
     *
     * @param written the written cell; an SSTable may contain a newer one
     * @param isVisible whether reads are known to return the written cell
     */
    void overwritten(Key key, Cell written, boolean isVisible);

    /**
     * Called when the slots {@code firstSlot..lastSlot} change in bulk, because cells were purged, cleared or
     * rebuilt.
     */
    void changed(int firstSlot, int lastSlot);

    /** Called when a damaged file with cells of the slots {@code firstSlot..lastSlot} has been lost. */
    default void lost(int firstSlot, int lastSlot) {
        changed(firstSlot, lastSlot);
    }

    /** Returns an observer that notifies this observer and then {@code other}. */
    default CellObserver and(CellObserver other) {
        return new CellObservers(this, other);
    }
}
