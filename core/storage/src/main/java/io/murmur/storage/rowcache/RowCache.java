package io.murmur.storage.rowcache;

import io.murmur.cluster.Uses;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.storage.cell.PackedCells;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The cells a shard answers from memory, within so many bytes. On the shard's thread alone.
 *
 * <p>Which stay is decided by S3-FIFO (Yang, Zhang, Qiu, Yue, Vigfusson: FIFO queues are all you need for cache eviction, SOSP 2023): a
 * new cell waits in a small queue and comes into the main one only if it was used meanwhile, or had left not long ago; at the head of the
 * main queue a use buys another round. A read so moves nothing, and what is read once, by a scan for instance, pushes nothing out.
 */
public final class RowCache {

    /** Of all bytes, as the paper has it. */
    private static final double SMALL_SHARE = 0.1;

    /** At most so many go another round when there has to be room: when all have been used that must not take longer than 0.2 ms. */
    private static final int MAX_ROUNDS = 1000;

    private final long maxBytes;
    private final PackedCells records;
    private final RowCacheIndex index;
    private final Rows rows;
    private final Rows.Queue small;
    private final Rows.Queue main;
    private Ghosts ghosts = new Ghosts(1 << 10);

    /** What was touched: else the compiler would see that it is not needed. */
    long touched;

    /** @param maxBytes of memory for all that is held, about; a cell that would take more than a tenth of it is not held */
    public RowCache(long maxBytes, PackedCells records) {
        this.maxBytes = Math.min(maxBytes, Slabs.MAX_BYTES);
        this.records = records;
        this.rows = new Rows(records);
        this.small = rows.new Queue();
        this.main = rows.new Queue();
        this.index = new RowCacheIndex(rows);
    }

    /** Which keys have left the small queue not long ago: the newest that fits into each place, by 16 bits of its hash. */
    private static final class Ghosts {

        private final short[] places;

        Ghosts(int size) {
            places = new short[size];
        }

        int size() {
            return places.length;
        }

        void add(long spread) {
            places[place(spread)] = mark(spread);
        }

        boolean remove(long spread) {
            int place = place(spread);
            boolean isIn = places[place] == mark(spread);
            if (isIn) {
                places[place] = 0;
            }
            return isIn;
        }

        private int place(long spread) {
            return (int) (spread >>> 16) & (places.length - 1);
        }

        /** Not 0, which is nobody's. */
        private static short mark(long spread) {
            return (short) ((spread >>> 48) | 1);
        }
    }

    /** What is held for a key, which counts as a use. */
    public @Nullable Cell get(Key key) {
        int row = index.find(key);
        if (row == Slabs.NONE) {
            return null;
        }
        rows.use(row);
        return records.cell(rows.record(row));
    }

    /** Holds a cell, or nothing, in place of what was held for its key. */
    public void put(Key key, Cell cell) {
        int former = index.find(key);
        int hash = key.hashCode();
        if (former == Slabs.NONE) {
            int row = add(key, cell, ghosts.remove(RowCacheIndex.spread(hash)), 0);
            if (row != Slabs.NONE) {
                index.add(row, hash);
            }
        } else if (!rows.overwrite(former, key, cell)) {
            int row = add(key, cell, rows.has(former, Rows.IN_MAIN), Rows.PROMOTED);
            if (row == Slabs.NONE) {
                index.remove(former, hash);
            } else {
                index.replace(former, row, hash);
            }
        }
        makeRoom();
    }

    private int add(Key key, Cell cell, boolean inMain, int flags) {
        long largest = (long) (maxBytes * SMALL_SHARE);
        return inMain ? main.add(key, cell, flags | Rows.IN_MAIN, largest) : small.add(key, cell, flags, largest);
    }

    private void makeRoom() {
        int rounds = 0;
        while (bytes() > maxBytes) {
            boolean fromSmall = small.bytes() > maxBytes * SMALL_SHARE || main.bytes() == 0;
            Rows.Queue queue = fromSmall ? small : main;
            int oldest = queue.first();
            int hash = rows.hash(oldest);
            if (rows.uses(oldest) > 0 && rounds < MAX_ROUNDS && index.has(oldest, hash)) {
                rounds++;
                int again = main.addCopy(oldest, Rows.IN_MAIN);
                // A saturated counter keeps one use on promotion: with none, a bounded cache could evict the hot value.
                int uses = rows.uses(oldest);
                rows.setUses(again, fromSmall ? uses / Uses.MAX_USES : uses - 1, true);
                index.replace(oldest, again, hash);
            } else if (index.remove(oldest, hash) && fromSmall) {
                remember(hash);
            }
            queue.removeFirst();
        }
    }

    private void remember(int hash) {
        if (index.size() > ghosts.size()) {
            ghosts = new Ghosts(2 * ghosts.size());
        }
        ghosts.add(RowCacheIndex.spread(hash));
    }

    /**
     * Adds the values of a cache that have been used, as far as they are in one part of the index.
     *
     * @param from where the part begins: 0 at first, then what the call before returned
     * @return where the next part begins, 0 when there is none
     */
    public long findUsed(
            long from, String cache, long upToTimestamp, BiPredicate<Key, Cell> isCleared, List<Uses.Used> found) {
        return index.showSegment(from, row -> {
            if (rows.uses(row) > 0 && records.isValue(rows.record(row), cache, upToTimestamp)) {
                Key key = records.key(rows.record(row));
                Cell cell = records.cell(rows.record(row));
                if (Cell.isGhost(cell) || isCleared.test(key, cell)) {
                    // So that the next search passes it by.
                    rows.setUses(row, 0, true);
                } else {
                    found.add(used(key, row));
                }
            }
        });
    }

    /** Returns the uses of a key's cell, and counts none. */
    public Uses.Used uses(Key key) {
        int row = index.find(key);
        return row == Slabs.NONE ? Uses.Used.never(key) : used(key, row);
    }

    private Uses.Used used(Key key, int row) {
        return new Uses.Used(key, rows.uses(row), rows.has(row, Rows.PROMOTED));
    }

    public void setUses(Uses.Used used) {
        int row = index.find(used.key());
        if (row != Slabs.NONE) {
            rows.setUses(row, used.uses(), used.isPromoted());
        }
    }

    /**
     * Has the processor's cache take in what these keys are going to need. A loop for each step of the way: within a loop no miss has to
     * wait for another.
     *
     * @param absent is shown most of the keys that are not held
     */
    public void expect(List<Key> keys, Consumer<Key> absent) {
        int[] guessed = index.guess(keys);
        touched += rows.touch(guessed);
        for (int place = 0; place < guessed.length; place++) {
            if (guessed[place] == Slabs.NONE) {
                absent.accept(keys.get(place));
            }
        }
    }

    /** Of memory, about, what is in the queues for keys that have another record by now included. */
    long bytes() {
        return small.bytes() + main.bytes();
    }

    /** How many cells are held. */
    int size() {
        return index.size();
    }
}
