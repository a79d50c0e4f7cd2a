package io.murmur.storage;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.spi.CellObserver;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.compaction.RangeTombstoneIndex;
import org.jspecify.annotations.Nullable;

/**
 * Hides purged and cleared cells until compaction drops them (invariant 5). The rules apply to a key's merged cell,
 * never to the possibly older cell of one SSTable.
 */
final class Visibility {

    private final ShardPurgeBoundaries purgeBoundaries;
    private final RangeTombstoneIndex clears;

    Visibility(ShardPurgeBoundaries purgeBoundaries, RangeTombstoneIndex clears) {
        this.purgeBoundaries = purgeBoundaries;
        this.clears = clears;
    }

    ReadOutcome.Found found(Key key, @Nullable Cell newest) {
        return newest == null || isHidden(key, newest) ? absent(key) : new ReadOutcome.Found(newest);
    }

    /**
     * Returns the read result for an absent key. In a cleared cache this is a tombstone that supersedes older cells on
     * other replicas, until the purge boundary shows that all replicas know of the clear. An eviction's tombstone is
     * always returned, because its version may have been older than the boundary from the start.
     */
    private ReadOutcome.Found absent(Key key) {
        ReadOutcome.Found cleared = clears.of(key);
        return cleared.cell() == null
                        || (!cleared.cell().version().isSynthetic()
                                && purgeBoundaries.isPurgeable(key.slot(), cleared.cell()))
                ? ReadOutcome.Found.NOTHING
                : cleared;
    }

    /** Returns whether a key's merged cell is purged or cleared. */
    boolean isHidden(Key key, CellView newest) {
        return purgeBoundaries.isPurgeable(key.slot(), newest) || clears.hides(key, newest);
    }

    /** Returns the cell to report as stored. A hidden cell is replaced by a tombstone that is at least as new. */
    Cell visibleCell(Key key, Cell newest) {
        Cell visible = purgeBoundaries.isPurgeable(key.slot(), newest)
                ? PurgeBoundaries.tombstone(purgeBoundaries.of(key.slot()))
                : newest;
        Cell cleared = clears.of(key).cell();
        return cleared == null ? visible : Cell.mergePresent(visible, cleared);
    }

    /**
     * Returns the outcome of a write that needed an SSTable lookup.
     *
     * @param merged the key's cell in memory
     * @param wasCleared whether a range tombstone hid that cell before the lookup, so that it was never visible
     * @param outcome the result of the lookup
     */
    WriteOutcome writeOutcome(Key key, Cell merged, boolean wasCleared, ReadOutcome outcome) {
        return switch (outcome) {
            case ReadOutcome.Refused refused -> new WriteOutcome.Refused(refused.fault(), refused.detail());
            case ReadOutcome.Found found -> {
                Cell newest = found.cell() == null ? merged : Cell.mergePresent(found.cell(), merged);
                boolean mayBeLater = Cell.compare(newest, merged) != 0 || clears.hides(key, newest);
                yield new WriteOutcome.Stored(visibleCell(key, newest), mayBeLater && !wasCleared);
            }
        };
    }

    /** Notifies an observer of the visible effect of replacing a key's merged cell with a newer one. */
    void notifyObserver(CellObserver observer, Key key, @Nullable CellView previous, Cell current) {
        CellView visible = previous == null || isHidden(key, previous) ? null : previous;
        if (!isHidden(key, current)) {
            observer.changed(key, visible, current);
        } else if (visible != null) {
            // The purge boundary was raised while the deletion was in flight.
            observer.overwritten(key, current, false);
        }
    }
}
