package io.murmur.storage.rowcache;

import io.murmur.model.Key;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Index of records by their keys: extendible hashing (Fagin, Nievergelt, Pippenger, Strong 1979), so that no growth ever takes more than the
 * splitting of one segment. A segment is a table of buckets of eight; a record is in the emptier of two buckets at the time it came. Eight
 * tags of one byte are compared at once, so a look-up nearly always sees no record but its own.
 */
final class RowCacheIndex {

    private static final int BUCKETS = 256;
    private static final int IN_BUCKET = 8;

    /** So many doublings of the directory at most: some 600 million records. */
    private static final int DEEPEST = 19;

    private static final long ONES = 0x0101010101010101L;
    private static final long TOPS = 0x8080808080808080L;

    private final Keys records;
    private Segment[] directory = {new Segment(0)};
    private int depth;
    private int size;

    /** What was touched: else the compiler would see that it is not needed. */
    long touched;

    /** Keys of the records, which are known by their addresses. */
    interface Keys {

        boolean isOf(int record, Key key);

        /** Returns the {@link Key#hashCode} of a record's key. */
        int hash(int record);

        /** Returns something that depends on a record's key, so that the processor has it. */
        default int touchKey(int record) {
            return 0;
        }
    }

    RowCacheIndex(Keys records) {
        this.records = records;
    }

    private static final class Segment {
        /** So many of a hash's first bits are the same for all records in here. */
        final int depth;

        /** A byte for each place, 0 for an empty one. */
        final long[] tags = new long[BUCKETS];

        final int[] places = new int[BUCKETS * IN_BUCKET];
        int size;

        Segment(int depth) {
            this.depth = depth;
        }

        /** A place in a bucket that holds this very record; -1 when none does. */
        int placeOf(int record, int bucket) {
            for (int place = bucket * IN_BUCKET; place < (bucket + 1) * IN_BUCKET; place++) {
                if (places[place] == record) {
                    return place;
                }
            }
            return -1;
        }

        void set(int place, int tag, int record) {
            int bucket = place / IN_BUCKET;
            int shift = place % IN_BUCKET * Byte.SIZE;
            tags[bucket] = (tags[bucket] & ~(0xFFL << shift)) | ((long) tag << shift);
            places[place] = record;
        }
    }

    static long spread(int hash) {
        long product = (hash + 1L) * 0x9E3779B97F4A7C15L;
        long mixed = (product ^ (product >>> 32)) * 0xD6E8FEB86659FD93L;
        return mixed ^ (mixed >>> 32);
    }

    int size() {
        return size;
    }

    /** How often the directory has been doubled. */
    int depth() {
        return depth;
    }

    /** Returns the record of a key, or {@link Slabs#NONE}. */
    int find(Key key) {
        long spread = spread(key.hashCode());
        Segment segment = segment(spread);
        int bucket = bucket(spread);
        int found = find(segment, bucket, tag(spread), key);
        return found != Slabs.NONE ? found : find(segment, otherBucket(spread), tag(spread), key);
    }

    private int find(Segment segment, int bucket, int tag, Key key) {
        for (long equal = zeros(segment.tags[bucket] ^ tag * ONES); equal != 0; equal &= equal - 1) {
            int record = segment.places[bucket * IN_BUCKET + (Long.numberOfTrailingZeros(equal) >>> 3)];
            if (record != Slabs.NONE && records.isOf(record, key)) {
                return record;
            }
        }
        return Slabs.NONE;
    }

    /**
     * Returns the record that is most likely each key's, or {@link Slabs#NONE}; none is looked at. The loop that waits for memory does nothing else, so that the processor has
     * many of its rounds under way.
     */
    int[] guess(List<Key> keys) {
        long[] spreads = new long[keys.size()];
        for (int i = 0; i < spreads.length; i++) {
            spreads[i] = spread(keys.get(i).hashCode());
        }
        long sum = 0;
        for (long spread : spreads) {
            Segment segment = segment(spread);
            int one = bucket(spread);
            int other = otherBucket(spread);
            sum += segment.tags[one]
                    + segment.tags[other]
                    + segment.places[one * IN_BUCKET]
                    + segment.places[other * IN_BUCKET];
        }
        touched += sum;
        int[] guessed = new int[spreads.length];
        for (int i = 0; i < spreads.length; i++) {
            guessed[i] = guess(spreads[i]);
        }
        return guessed;
    }

    private int guess(long spread) {
        Segment segment = segment(spread);
        long tags = tag(spread) * ONES;
        int bucket = zeros(segment.tags[bucket(spread)] ^ tags) != 0 ? bucket(spread) : otherBucket(spread);
        long equal = zeros(segment.tags[bucket] ^ tags);
        return equal == 0 ? Slabs.NONE : segment.places[bucket * IN_BUCKET + (Long.numberOfTrailingZeros(equal) >>> 3)];
    }

    /**
     * Adds a record of a key that has none. Whose buckets are full and whose segment is not takes the place of another: their hashes are
     * alike, which somebody may have seen to.
     */
    void add(int record, int hash) {
        long spread = spread(hash);
        Segment segment = segment(spread);
        int place = emptyPlace(segment, spread);
        while (place < 0 && segment.size >= BUCKETS * IN_BUCKET / 2 && segment.depth < DEEPEST) {
            split(segment, spread);
            segment = segment(spread);
            place = emptyPlace(segment, spread);
        }
        if (place < 0) {
            place = bucket(spread) * IN_BUCKET;
        } else {
            segment.size++;
            size++;
        }
        segment.set(place, tag(spread), record);
    }

    private static int emptyPlace(Segment segment, long spread) {
        int one = bucket(spread);
        int other = otherBucket(spread);
        long emptyInOne = zeros(segment.tags[one]);
        long emptyInOther = zeros(segment.tags[other]);
        if (emptyInOne == 0 && emptyInOther == 0) {
            return -1;
        }
        return Long.bitCount(emptyInOne) >= Long.bitCount(emptyInOther)
                ? one * IN_BUCKET + (Long.numberOfTrailingZeros(emptyInOne) >>> 3)
                : other * IN_BUCKET + (Long.numberOfTrailingZeros(emptyInOther) >>> 3);
    }

    private void split(Segment segment, long spread) {
        if (segment.depth == depth) {
            Segment[] doubled = new Segment[directory.length * 2];
            for (int i = 0; i < doubled.length; i++) {
                doubled[i] = directory[i / 2];
            }
            directory = doubled;
            depth++;
        }
        for (int record : segment.places) {
            touched += record == Slabs.NONE ? 0 : records.touchKey(record);
        }
        Segment zeros = new Segment(segment.depth + 1);
        Segment ones = new Segment(segment.depth + 1);
        for (int place = 0; place < segment.places.length; place++) {
            int record = segment.places[place];
            if (record != Slabs.NONE) {
                long its = spread(records.hash(record));
                Segment half = (its << segment.depth) < 0 ? ones : zeros;
                // In the same place of its half, where there is room for sure.
                half.set(place, tag(its), record);
                half.size++;
            }
        }
        int shared = depth - segment.depth;
        int first = segment.depth == 0 ? 0 : (int) (spread >>> (Long.SIZE - segment.depth)) << shared;
        Arrays.fill(directory, first, first + (1 << (shared - 1)), zeros);
        Arrays.fill(directory, first + (1 << (shared - 1)), first + (1 << shared), ones);
    }

    /** Puts another record of the same key in the place of one that is in here. */
    void replace(int former, int record, int hash) {
        long spread = spread(hash);
        Segment segment = segment(spread);
        segment.places[place(segment, former, spread)] = record;
    }

    /** False when it is not in here: another has taken its place. */
    boolean remove(int record, int hash) {
        long spread = spread(hash);
        Segment segment = segment(spread);
        int place = place(segment, record, spread);
        if (place < 0) {
            return false;
        }
        segment.set(place, 0, Slabs.NONE);
        segment.size--;
        size--;
        return true;
    }

    /**
     * Shows all records of one segment.
     *
     * @param spread the first spread hash that is asked for, unsigned
     * @return the first one of the next segment; 0 when there is none
     */
    long showSegment(long spread, IntConsumer viewer) {
        Segment segment = segment(spread);
        for (int record : segment.places) {
            if (record != Slabs.NONE) {
                viewer.accept(record);
            }
        }
        int shift = Long.SIZE - segment.depth;
        return segment.depth == 0 ? 0 : ((spread >>> shift) + 1) << shift;
    }

    boolean has(int record, int hash) {
        long spread = spread(hash);
        return place(segment(spread), record, spread) >= 0;
    }

    private static int place(Segment segment, int record, long spread) {
        int place = segment.placeOf(record, bucket(spread));
        return place >= 0 ? place : segment.placeOf(record, otherBucket(spread));
    }

    /** The highest bit of each byte that is zero. */
    private static long zeros(long bytes) {
        return ~(((bytes & ~TOPS) + ~TOPS) | bytes | ~TOPS);
    }

    private Segment segment(long spread) {
        return directory[depth == 0 ? 0 : (int) (spread >>> (Long.SIZE - depth))];
    }

    private static int bucket(long spread) {
        return (int) spread & (BUCKETS - 1);
    }

    private static int otherBucket(long spread) {
        return (int) (spread >>> 8) & (BUCKETS - 1);
    }

    /** 1 to 255. */
    private static int tag(long spread) {
        return Math.max(1, (int) (spread >>> 16) & 0xFF);
    }
}
