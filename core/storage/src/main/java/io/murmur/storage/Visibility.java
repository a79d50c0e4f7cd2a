package io.murmur.storage;

import io.murmur.cluster.CellObserver;
import io.murmur.cluster.PurgeBoundaries;
import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.cluster.Storage.WriteOutcome;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.storage.compaction.Clears;
import org.jspecify.annotations.Nullable;

/**
 * Rules of what is seen of a shard's cells: nothing of what is past its slot's purge boundary, or has been cleared, though it is here until a compaction
 * drops it (invariant 5). They are for the merge of all there is for a key, never for what one table holds, which may be older.
 */
final class Visibility {

    private final ShardPurgeBoundaries purgeBoundaries;
    private final Clears clears;

    Visibility(ShardPurgeBoundaries purgeBoundaries, Clears clears) {
        this.purgeBoundaries = purgeBoundaries;
        this.clears = clears;
    }

    ReadOutcome.Found found(Key key, Cell whole) {
        return isHidden(key, whole) ? nothing(key) : new ReadOutcome.Found(whole);
    }

    /**
     * What is read of a key that is not held. Where its cache has been cleared, that is what everybody is to take for newer than any cell from
     * before: until all owners know of the clear, which a purge boundary says. Of an eviction it does not say that: its version may have been behind the
     * boundary from the start.
     */
    ReadOutcome.Found nothing(Key key) {
        ReadOutcome.Found cleared = clears.of(key);
        return cleared.cell() == null
                        || (!cleared.cell().version().isOfNobody()
                                && purgeBoundaries.isPast(key.slot(), cleared.cell()))
                ? ReadOutcome.Found.NOTHING
                : cleared;
    }

    /** Returns whether nobody sees the merge of all there is for a key. */
    boolean isHidden(Key key, Cell whole) {
        return purgeBoundaries.isPast(key.slot(), whole) || clears.hides(key, whole);
    }

    /** Returns what is said to be held: what stands for a hidden cell is as great. */
    Cell shown(Key key, Cell whole) {
        Cell seen = purgeBoundaries.isPast(key.slot(), whole)
                ? PurgeBoundaries.tombstone(purgeBoundaries.of(key.slot()))
                : whole;
        Cell cleared = clears.of(key).cell();
        return cleared == null ? seen : Cell.mergePresent(seen, cleared);
    }

    /**
     * Returns what is said of a write for which tables had to be read.
     *
     * @param merged what was known in memory
     * @param outcome what the tables know
     */
    WriteOutcome held(Key key, Cell merged, ReadOutcome outcome) {
        return switch (outcome) {
            case ReadOutcome.Refused refused -> new WriteOutcome.Refused(refused.fault(), refused.detail());
            case ReadOutcome.Found found -> {
                Cell whole = found.cell() == null ? merged : Cell.mergePresent(found.cell(), merged);
                boolean mayBeLater = Cell.compare(whole, merged) != 0 || clears.hides(key, whole);
                yield new WriteOutcome.Held(shown(key, whole), mayBeLater);
            }
        };
    }

    /** Tells an observer what is seen of a change from one merge of all there is for a key to a greater one. */
    void tell(CellObserver observer, Key key, @Nullable Cell former, Cell now) {
        Cell seen = former == null || isHidden(key, former) ? null : former;
        if (!isHidden(key, now)) {
            observer.changed(key, seen, now);
        } else if (seen != null) {
            // The purge boundary has been raised while a deletion was on its way.
            observer.changed(key.slot(), key.slot());
        }
    }
}
