package io.murmur.cluster;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import org.jspecify.annotations.Nullable;

/**
 * Observer of each change to what a shard's storage holds, at the moment from which on scans see it: so that sums over the cells can be kept
 * without reading them. Cells past their slot's purge boundary ({@link PurgeBoundaries}) are not held. On the shard's thread; must not call the
 * storage.
 */
public interface CellObserver {

    /** A key's cell is another. */
    void changed(Key key, @Nullable Cell former, Cell now);

    /**
     * A key's cell is another, or the same as before; what it was, only the tables know, and they were not asked.
     *
     * @param written the one that has come; they may hold a greater one
     * @param isRead whether it is known all the same that reads find this one now
     */
    void overwritten(Key key, Cell written, boolean isRead);

    /** What the slots {@code firstSlot..lastSlot} hold is not what it was: dead cells have been forgotten, or a damaged file was lost. */
    void changed(int firstSlot, int lastSlot);

    /** Returns one that tells this one first, and then another. */
    default CellObserver and(CellObserver other) {
        CellObserver first = this;
        return new CellObserver() {
            @Override
            public void changed(Key key, @Nullable Cell former, Cell now) {
                first.changed(key, former, now);
                other.changed(key, former, now);
            }

            @Override
            public void overwritten(Key key, Cell written, boolean isRead) {
                first.overwritten(key, written, isRead);
                other.overwritten(key, written, isRead);
            }

            @Override
            public void changed(int firstSlot, int lastSlot) {
                first.changed(firstSlot, lastSlot);
                other.changed(firstSlot, lastSlot);
            }
        };
    }
}
