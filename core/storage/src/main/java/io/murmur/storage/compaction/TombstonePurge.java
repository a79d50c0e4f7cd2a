package io.murmur.storage.compaction;

import com.google.common.collect.Maps;
import io.murmur.model.Slots;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.sstable.SsTable;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.Stream;

/**
 * Decides which tombstones and expired cells compaction may drop, and which SSTables have enough of them to be
 * rewritten (invariant 5). Cleared cells can be dropped at any time ({@link RangeTombstoneIndex}).
 *
 * <p>A tombstone before the purge boundary is hidden, but still shadows older cells of its key. It can be dropped only
 * if no older cell remains in an SSTable outside the compaction, in a memtable, or in a log segment that recovery would
 * replay. {@code PurgeCycle} ensures the last two: it passes a boundary to this class only after all segments that
 * predate it have been flushed and deleted.
 *
 * <p>Thread-safe.
 */
public final class TombstonePurge {

    /** An SSTable is rewritten if at least this fraction of its cells can be dropped. */
    private static final double MIN_DROPPABLE_SHARE = 0.1;

    private final RangeTombstoneIndex clears;
    private final AtomicLongArray purgeBoundaries = new AtomicLongArray(Slots.COUNT);
    /** SSTables not yet rewritten in the current round. Each is rewritten at most once per round. */
    private final Set<Long> candidates = new HashSet<>();
    /**
     * Per SSTable, the estimate of cleared cells at the time it was written. These were already dropped, so later
     * estimates subtract them.
     */
    private final Map<Long, Long> alreadyDropped = new HashMap<>();

    /** SSTables to rewrite in this order: those with shadowed cells, and then those with the tombstones. */
    private final SequencedSet<Long> overlapping = new LinkedHashSet<>();

    public TombstonePurge(RangeTombstoneIndex clears) {
        this.clears = clears;
    }

    /** Allows compaction to drop a slot's tombstones and expired cells before this boundary. */
    public void allow(int slot, long purgeBoundary) {
        purgeBoundaries.set(slot, purgeBoundary);
    }

    /** Starts a purge round, in which each of the given SSTables may be rewritten once. */
    public synchronized void startRound(List<SsTable> tables) {
        candidates.clear();
        tables.forEach(table -> candidates.add(table.number()));
    }

    /** Returns whether the cell can be dropped, provided that no SSTable outside the compaction contains its key. */
    boolean isPurgeable(KeyedCell entry) {
        return PurgeBoundaries.isPurgeable(
                entry.cell(), purgeBoundaries.get(entry.key().slot()));
    }

    /** Returns whether the cell is cleared, and so can be dropped unconditionally. */
    boolean isCleared(KeyedCell entry) {
        return clears.hides(entry);
    }

    /** Returns the SSTables that contain only cleared cells, and can be deleted without compaction. */
    List<SsTable> fullyCleared(List<SsTable> tables) {
        return tables.stream().filter(table -> clears.hidesAll(table.stats())).toList();
    }

    /** Returns the SSTables to rewrite, in order. They remain candidates until passed to {@link #onRemoved}. */
    synchronized List<SsTable> choose(List<SsTable> tables) {
        Map<Long, SsTable> byNumber = Maps.uniqueIndex(tables, SsTable::number);
        overlapping.retainAll(byNumber.keySet());
        return Stream.concat(
                        overlapping.stream().map(byNumber::get),
                        tables.stream().filter(table -> candidates.contains(table.number()) && isWorthRewriting(table)))
                .distinct()
                .toList();
    }

    private boolean isWorthRewriting(SsTable table) {
        long droppable = table.stats().tombstoneTimes().estimatePurgeable(purgeBoundaries::get)
                + Math.max(0, clears.estimateCleared(table.stats()) - alreadyDropped.getOrDefault(table.number(), 0L));
        return droppable > 0 && droppable >= MIN_DROPPABLE_SHARE * table.stats().entries();
    }

    /** Discards the state of SSTables that were compacted or deleted. */
    synchronized void onRemoved(List<SsTable> tables) {
        for (SsTable table : tables) {
            candidates.remove(table.number());
            alreadyDropped.remove(table.number());
        }
    }

    /** Records the output of a compaction, from which cleared cells were omitted. */
    synchronized void onWritten(SsTable output) {
        alreadyDropped.put(output.number(), clears.estimateCleared(output.stats()));
    }

    /**
     * Schedules rewrites if many purgeable cells were retained because other SSTables contain their keys.
     *
     * @param retained number of retained cells
     */
    synchronized void recordOverlap(List<SsTable> outputs, Set<SsTable> others, long retained) {
        List<SsTable> all = Stream.concat(others.stream(), outputs.stream()).toList();
        // An SSTable that is still scheduled has not fitted on the disk, so another attempt would retain the same
        // cells.
        if (retained > 0
                && others.stream().noneMatch(table -> overlapping.contains(table.number()))
                && retained
                        >= MIN_DROPPABLE_SHARE
                                * all.stream()
                                        .mapToLong(table -> table.stats().entries())
                                        .sum()) {
            all.forEach(table -> overlapping.addLast(table.number()));
        }
    }
}
