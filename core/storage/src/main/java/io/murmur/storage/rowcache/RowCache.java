package io.murmur.storage.rowcache;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.spi.AccessCounters;
import io.murmur.storage.cell.PackedCells;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A shard's size-bounded cache of cells. Confined to the shard's thread.
 *
 * <p>Evicts by S3-FIFO (Yang, Zhang, Qiu, Yue, Vigfusson: FIFO queues are all you need for cache eviction, SOSP 2023).
 * A new cell enters the small queue, and reaches the main queue only if it is used there or was recently evicted. At
 * the head of the main queue, each use earns one reinsertion. Reads therefore move nothing, and cells read only once,
 * as in a scan, do not displace hot ones.
 */
public final class RowCache {

    /** Size of the small queue as a fraction of the cache, as in the paper. */
    private static final double SMALL_QUEUE_SHARE = 0.1;

    /** Maximum reinsertions per eviction pass, which bounds it to 0.2 ms even if all rows have been used. */
    private static final int MAX_REINSERTIONS = 1000;

    /** The size of a queue's superseded rows below which they are not worth reclaiming early. */
    private static final long MIN_SUPERSEDED_BYTES = 1 << 20;

    /** Rows that one write may reclaim or move. More than three, because a third of a queue may be superseded. */
    private static final int COMPACTION_STEPS = 8;

    private final long maxBytes;
    private final PackedCells records;
    private final RowCacheIndex index;
    private final Rows rows;
    private final Rows.Queue small;
    private final Rows.Queue main;

    private Ghosts ghosts = new Ghosts(1 << 10);

    /** Accumulates prefetch results, so that the JIT compiler cannot eliminate the loads. */
    long prefetchSink;

    /**
     * Creates an empty row cache.
     *
     * @param maxBytes approximate memory limit; a cell larger than a tenth of it is not cached
     */
    public RowCache(long maxBytes, PackedCells records) {
        this.maxBytes = Math.min(maxBytes, Slabs.MAX_BYTES);
        this.records = records;
        this.rows = new Rows(records);
        this.small = rows.new Queue();
        this.main = rows.new Queue();
        this.index = new RowCacheIndex(rows);
    }

    /** Remembers keys recently evicted from the small queue, in a direct-mapped table of 16-bit fingerprints. */
    private static final class Ghosts {

        private final short[] fingerprints;

        Ghosts(int size) {
            fingerprints = new short[size];
        }

        int size() {
            return fingerprints.length;
        }

        void add(long spread) {
            fingerprints[position(spread)] = fingerprint(spread);
        }

        boolean remove(long spread) {
            int position = position(spread);
            boolean isPresent = fingerprints[position] == fingerprint(spread);
            if (isPresent) {
                fingerprints[position] = 0;
            }
            return isPresent;
        }

        private int position(long spread) {
            return (int) (spread >>> 16) & (fingerprints.length - 1);
        }

        /** Returns a non-zero fingerprint, since zero marks an empty entry. */
        private static short fingerprint(long spread) {
            return (short) ((spread >>> 48) | 1);
        }
    }

    /** Returns a key's cell and counts a use, or returns null if it is not cached. */
    public @Nullable Cell get(Key key) {
        Object record = use(key);
        return record == null ? null : records.cell(record);
    }

    /** Like {@link #get}, but returns a view that is valid until this cache is used again. */
    public @Nullable CellView view(Key key) {
        Object record = use(key);
        return record == null ? null : records.view(record);
    }

    private @Nullable Object use(Key key) {
        int row = index.find(key);
        if (row == Slabs.NONE) {
            return null;
        }
        rows.recordUse(row);
        return rows.record(row);
    }

    /** Returns the version bound of a key's cell without counting a use, or null if it is not cached. */
    public @Nullable Version versionBound(Key key) {
        int row = index.find(key);
        return row == Slabs.NONE ? null : records.versionBound(rows.record(row));
    }

    /** Caches a cell. The key's previous cell is removed even if the new one is too large to cache. */
    public void put(Key key, Cell cell) {
        int previous = index.find(key);
        int hash = key.hashCode();
        if (previous == Slabs.NONE) {
            int row = add(key, cell, ghosts.remove(RowCacheIndex.spread(hash)), 0);
            if (row != Slabs.NONE) {
                index.add(row, hash);
            }
        } else if (!rows.overwrite(previous, key, cell)) {
            int row = add(key, cell, rows.hasFlag(previous, Rows.IN_MAIN), Rows.PROMOTED);
            if (row == Slabs.NONE) {
                index.remove(previous, hash);
            } else {
                index.replace(previous, row, hash);
            }
            Rows.Queue queue = queueOf(previous);
            queue.markSuperseded(previous);
            compact(queue);
        }
        evictToFit();
    }

    private int add(Key key, Cell cell, boolean inMain, int flags) {
        long largest = (long) (maxBytes * SMALL_QUEUE_SHARE);
        return inMain ? main.add(key, cell, flags | Rows.IN_MAIN, largest) : small.add(key, cell, flags, largest);
    }

    private Rows.Queue queueOf(int row) {
        return rows.hasFlag(row, Rows.IN_MAIN) ? main : small;
    }

    /**
     * Rotates a queue to reclaim its superseded rows. Otherwise, a few values that keep changing their size would fill the
     * whole cache. A nearly full cache leaves this to eviction, which preserves the order of the rows.
     */
    private void compact(Rows.Queue queue) {
        for (int step = 0;
                step < COMPACTION_STEPS
                        && queue.supersededBytes() > Math.max(MIN_SUPERSEDED_BYTES, queue.bytes() / 3)
                        && bytes() < maxBytes * (1 - SMALL_QUEUE_SHARE);
                step++) {
            int oldest = queue.first();
            int hash = rows.hash(oldest);
            boolean isCurrent = index.contains(oldest, hash);
            if (isCurrent) {
                index.replace(oldest, queue.addCopy(oldest, rows.flags(oldest)), hash);
            }
            queue.removeFirst(!isCurrent);
        }
    }

    private void evictToFit() {
        int reinsertions = 0;
        while (bytes() > maxBytes) {
            boolean fromSmall = small.bytes() > maxBytes * SMALL_QUEUE_SHARE || main.bytes() == 0;
            Rows.Queue queue = fromSmall ? small : main;
            int oldest = queue.first();
            int hash = rows.hash(oldest);
            boolean isCurrent = index.contains(oldest, hash);
            if (isCurrent && rows.uses(oldest) > 0 && reinsertions < MAX_REINSERTIONS) {
                reinsertions++;
                int reinserted = main.addCopy(oldest, Rows.IN_MAIN);
                // A saturated counter keeps one use on promotion: with none, a bounded cache could evict the hot value.
                int uses = rows.uses(oldest);
                rows.setUses(reinserted, fromSmall ? uses / AccessCounters.MAX_USES : uses - 1, true);
                index.replace(oldest, reinserted, hash);
            } else if (index.remove(oldest, hash) && fromSmall) {
                addGhost(hash);
            }
            queue.removeFirst(!isCurrent);
        }
    }

    private void addGhost(int hash) {
        if (index.size() > ghosts.size()) {
            ghosts = new Ghosts(2 * ghosts.size());
        }
        ghosts.add(RowCacheIndex.spread(hash));
    }

    /**
     * Searches one index segment for a cache's recently used values that are not newer than {@code upToTimestamp}, and
     * adds their use counts to {@code found}.
     *
     * @param from 0 for the first segment, then the result of the previous call
     * @return the cursor of the next segment, or 0 at the end
     */
    public long findUsed(
            long from,
            String cache,
            long upToTimestamp,
            BiPredicate<Key, Cell> isCleared,
            List<AccessCounters.AccessCount> found) {
        return index.visitSegment(from, row -> {
            if (rows.uses(row) > 0 && records.isValue(rows.record(row), cache, upToTimestamp)) {
                Key key = records.key(rows.record(row));
                Cell cell = records.cell(rows.record(row));
                if (Cell.isEvictionTombstone(cell) || isCleared.test(key, cell)) {
                    // Reset the count so that the next search skips this row.
                    rows.setUses(row, 0, true);
                } else {
                    found.add(used(key, row));
                }
            }
        });
    }

    /**
     * Evicts the matching keys of one index segment.
     *
     * @param from 0 for the first segment, then the result of the previous call
     * @return the cursor of the next segment, or 0 at the end
     */
    public long evict(long from, Predicate<Key> filter) {
        return index.visitSegment(from, row -> {
            if (filter.test(records.key(rows.record(row)))) {
                index.remove(row, rows.hash(row));
                queueOf(row).markSuperseded(row);
            }
        });
    }

    /** Returns a key's use count without incrementing it. */
    public AccessCounters.AccessCount uses(Key key) {
        int row = index.find(key);
        return row == Slabs.NONE ? AccessCounters.AccessCount.never(key) : used(key, row);
    }

    private AccessCounters.AccessCount used(Key key, int row) {
        return new AccessCounters.AccessCount(key, rows.uses(row), rows.hasFlag(row, Rows.PROMOTED));
    }

    public void setUses(AccessCounters.AccessCount used) {
        int row = index.find(used.key());
        if (row != Slabs.NONE) {
            rows.setUses(row, used.uses(), used.isPromoted());
        }
    }

    /**
     * Prefetches the index entries and rows of these keys into the CPU cache. Each level of indirection has its own
     * loop, so that cache misses overlap.
     *
     * @param absent receives most of the keys that are not cached
     */
    public void prefetch(List<Key> keys, Consumer<Key> absent) {
        int[] guessed = index.guess(keys);
        prefetchSink += rows.prefetch(guessed);
        for (int position = 0; position < guessed.length; position++) {
            if (guessed[position] == Slabs.NONE) {
                absent.accept(keys.get(position));
            }
        }
    }

    /** Returns the approximate memory size, including superseded rows that are still queued. */
    long bytes() {
        return small.bytes() + main.bytes();
    }

    /** Returns the number of cached cells. */
    int size() {
        return index.size();
    }
}
