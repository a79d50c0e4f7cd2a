package io.murmur.storage.compaction;

import io.murmur.cluster.PurgeBoundaries;
import io.murmur.cluster.Storage.Entry;
import io.murmur.model.Slots;
import io.murmur.storage.sstable.SsTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Rules of purging tombstones: which dead cells a compaction may drop, and which tables are worth a compaction for it (invariant 5). Cells that have been cleared may go at
 * any time ({@link Clears}).
 *
 * <p>A cell past its slot's purge boundary is hidden, but as long as it lies somewhere it also hides what is older. So it may go only when nothing
 * older of its key can be left: in no table outside the merge; in no memtable; and in no log segment that a crash would replay. For the
 * last two see {@code PurgeCycle}, which lets a purge boundary count here only once every segment written before the purge boundary counted for writes is
 * gone, and so all of its writes are in tables. Safe from any thread.
 */
public final class Purge {

    /** A table with this share of cells to drop is rewritten. */
    private static final double SHARE = 0.1;

    private static final int MAX_AT_ONCE = 16;

    private final Clears clears;
    private final AtomicLongArray purgeBoundaries = new AtomicLongArray(Slots.COUNT);
    /** Tables that have not been rewritten since a purge boundary has come to count here: each is at most once. */
    private final Set<Long> untried = new HashSet<>();
    /** By table, how many of the cells that it would seem to hold in vain had been left out when it was written. */
    private final Map<Long, Long> leftOut = new HashMap<>();

    /** Tables to be merged because cells of one hide older ones in another. */
    private Set<Long> entangled = Set.of();

    public Purge(Clears clears) {
        this.clears = clears;
    }

    /** From now on cells past this purge boundary may go. */
    public void allow(int slot, long purgeBoundary) {
        purgeBoundaries.set(slot, purgeBoundary);
    }

    /** All tables are worth another look. */
    public synchronized void begin(List<SsTable> tables) {
        untried.clear();
        tables.forEach(table -> untried.add(table.number()));
    }

    /** Whether the cell may be dropped if no table outside the merge holds one of that key. */
    boolean isPast(Entry entry) {
        return PurgeBoundaries.isPast(
                entry.cell(), purgeBoundaries.get(entry.key().slot()));
    }

    /** Whether the cell may be dropped, whatever is held elsewhere. */
    boolean isCleared(Entry entry) {
        return clears.hides(entry);
    }

    /** The tables that hold nothing but what has been cleared: they may go as they are. */
    List<SsTable> cleared(List<SsTable> tables) {
        return tables.stream().filter(table -> clears.hidesAll(table.facts())).toList();
    }

    /** The tables to be merged to let dead cells go; empty when there are not enough. They are due until they are {@link #merged}. */
    synchronized List<SsTable> choose(List<SsTable> tables) {
        List<SsTable> chosen = tables.stream()
                .filter(table -> entangled.contains(table.number()))
                .limit(MAX_AT_ONCE)
                .toList();
        if (chosen.size() > 1) {
            return chosen;
        }
        entangled = Set.of();
        return tables.stream()
                .filter(table -> untried.contains(table.number()) && isWorthIt(table))
                .limit(1)
                .toList();
    }

    private boolean isWorthIt(SsTable table) {
        long past = table.facts().deaths().past(purgeBoundaries::get)
                + Math.max(0, clears.countIn(table.facts()) - leftOut.getOrDefault(table.number(), 0L));
        return past > 0 && past >= SHARE * table.facts().entries();
    }

    /** Whether there is something to choose. */
    synchronized boolean isDue(List<SsTable> tables) {
        return !entangled.isEmpty()
                || tables.stream().anyMatch(table -> untried.contains(table.number()) && isWorthIt(table));
    }

    /** These tables are no more: a merged one has taken their place, or nothing of them was left. */
    synchronized void merged(List<SsTable> tables) {
        for (SsTable table : tables) {
            untried.remove(table.number());
            leftOut.remove(table.number());
            if (entangled.contains(table.number())) {
                entangled = Set.of();
            }
        }
    }

    /** A merge has written this table, without what was cleared. */
    synchronized void written(SsTable fresh) {
        leftOut.put(fresh.number(), clears.countIn(fresh.facts()));
    }

    /**
     * Past cells had to stay since these other tables may hold older ones.
     *
     * @param kept how many there are
     */
    synchronized void keptFor(SsTable fresh, Set<SsTable> others, long kept) {
        long entries = fresh.facts().entries();
        List<Long> numbers = new ArrayList<>(List.of(fresh.number()));
        for (SsTable other : others) {
            entries += other.facts().entries();
            numbers.add(other.number());
        }
        if (kept > 0 && kept >= SHARE * entries) {
            entangled = Set.copyOf(numbers);
        }
    }
}
