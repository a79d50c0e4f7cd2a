package io.murmur.storage.rowcache;

import io.murmur.model.Key;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Maps keys to row addresses by extendible hashing (Fagin, Nievergelt, Pippenger, Strong 1979), so that growth rehashes
 * only one segment at a time. A segment consists of eight-entry buckets, and a record goes into the emptier of two. A
 * bucket's eight one-byte tags are compared in parallel, so a lookup rarely reads a non-matching record.
 */
final class RowCacheIndex {

    private static final int BUCKETS = 256;
    private static final int BUCKET_SIZE = 8;

    /** Maximum directory depth, enough for about 600 million records. */
    private static final int MAX_DEPTH = 19;

    private static final long ONES = 0x0101010101010101L;
    private static final long HIGH_BITS = 0x8080808080808080L;

    private final Keys records;
    private Segment[] directory = {new Segment(0)};
    private int depth;
    private int size;

    /** Accumulates prefetch results, so that the JIT compiler cannot eliminate the loads. */
    long prefetchSink;

    /** Gives access to a record's key by the record's address. */
    interface Keys {

        boolean hasKey(int record, Key key);

        /** Returns the {@link Key#hashCode} of a record's key. */
        int hash(int record);

        /** Prefetches a record's key into the CPU cache. The result has no meaning. */
        default int prefetchKey(int record) {
            return 0;
        }
    }

    RowCacheIndex(Keys records) {
        this.records = records;
    }

    private static final class Segment {
        /** Number of leading hash bits that all records in this segment share. */
        final int depth;

        /** One tag byte per entry, or 0 if the entry is empty. */
        final long[] tags = new long[BUCKETS];

        final int[] addresses = new int[BUCKETS * BUCKET_SIZE];
        int size;

        Segment(int depth) {
            this.depth = depth;
        }

        /** Returns the position of a record in the given bucket, or -1 if it is absent. */
        int positionOf(int record, int bucket) {
            for (int position = bucket * BUCKET_SIZE; position < (bucket + 1) * BUCKET_SIZE; position++) {
                if (addresses[position] == record) {
                    return position;
                }
            }
            return -1;
        }

        void set(int position, int tag, int record) {
            int bucket = position / BUCKET_SIZE;
            int shift = position % BUCKET_SIZE * Byte.SIZE;
            tags[bucket] = (tags[bucket] & ~(0xFFL << shift)) | ((long) tag << shift);
            addresses[position] = record;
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
            int record = segment.addresses[bucket * BUCKET_SIZE + (Long.numberOfTrailingZeros(equal) >>> 3)];
            if (record != Slabs.NONE && records.hasKey(record, key)) {
                return record;
            }
        }
        return Slabs.NONE;
    }

    /**
     * Returns the likely record of each key, or {@link Slabs#NONE}, by comparing tags only. The prefetch loop does
     * nothing else, so that the CPU overlaps its cache misses.
     */
    int[] guess(List<Key> keys) {
        int[] guessed = new int[keys.size()];
        for (int i = 0; i < guessed.length; i++) {
            guessed[i] = keys.get(i).hashCode();
        }
        long sum = 0;
        for (int hash : guessed) {
            long spread = spread(hash);
            Segment segment = segment(spread);
            int one = bucket(spread);
            int other = otherBucket(spread);
            sum += segment.tags[one]
                    + segment.tags[other]
                    + segment.addresses[one * BUCKET_SIZE]
                    + segment.addresses[other * BUCKET_SIZE];
        }
        prefetchSink += sum;
        for (int i = 0; i < guessed.length; i++) {
            guessed[i] = guess(spread(guessed[i]));
        }
        return guessed;
    }

    private int guess(long spread) {
        Segment segment = segment(spread);
        long tags = tag(spread) * ONES;
        int bucket = zeros(segment.tags[bucket(spread)] ^ tags) != 0 ? bucket(spread) : otherBucket(spread);
        long equal = zeros(segment.tags[bucket] ^ tags);
        return equal == 0
                ? Slabs.NONE
                : segment.addresses[bucket * BUCKET_SIZE + (Long.numberOfTrailingZeros(equal) >>> 3)];
    }

    /**
     * Adds the record of an absent key. If both buckets are full although the segment is mostly empty, it replaces a
     * colliding record, so that hash flooding cannot grow the index.
     */
    void add(int record, int hash) {
        long spread = spread(hash);
        Segment segment = segment(spread);
        int position = freePosition(segment, spread);
        while (position < 0 && segment.size >= BUCKETS * BUCKET_SIZE / 2 && segment.depth < MAX_DEPTH) {
            split(segment, spread);
            segment = segment(spread);
            position = freePosition(segment, spread);
        }
        if (position < 0) {
            position = bucket(spread) * BUCKET_SIZE;
        } else {
            segment.size++;
            size++;
        }
        segment.set(position, tag(spread), record);
    }

    private static int freePosition(Segment segment, long spread) {
        int one = bucket(spread);
        int other = otherBucket(spread);
        long emptyInOne = zeros(segment.tags[one]);
        long emptyInOther = zeros(segment.tags[other]);
        if (emptyInOne == 0 && emptyInOther == 0) {
            return -1;
        }
        return Long.bitCount(emptyInOne) >= Long.bitCount(emptyInOther)
                ? one * BUCKET_SIZE + (Long.numberOfTrailingZeros(emptyInOne) >>> 3)
                : other * BUCKET_SIZE + (Long.numberOfTrailingZeros(emptyInOther) >>> 3);
    }

    private void split(Segment segment, long spread) {
        if (segment.depth == depth) {
            Segment[] doubled = new Segment[directory.length * 2];
            Arrays.setAll(doubled, i -> directory[i / 2]);
            directory = doubled;
            depth++;
        }
        for (int record : segment.addresses) {
            prefetchSink += record == Slabs.NONE ? 0 : records.prefetchKey(record);
        }
        Segment zeros = new Segment(segment.depth + 1);
        Segment ones = new Segment(segment.depth + 1);
        for (int position = 0; position < segment.addresses.length; position++) {
            int record = segment.addresses[position];
            if (record != Slabs.NONE) {
                long recordSpread = spread(records.hash(record));
                Segment half = (recordSpread << segment.depth) < 0 ? ones : zeros;
                // The same position is certain to be free in the new segment.
                half.set(position, tag(recordSpread), record);
                half.size++;
            }
        }
        int shared = depth - segment.depth;
        int first = segment.depth == 0 ? 0 : (int) (spread >>> (Long.SIZE - segment.depth)) << shared;
        Arrays.fill(directory, first, first + (1 << (shared - 1)), zeros);
        Arrays.fill(directory, first + (1 << (shared - 1)), first + (1 << shared), ones);
    }

    /** Replaces an indexed record with another record of the same key. */
    void replace(int previous, int record, int hash) {
        long spread = spread(hash);
        Segment segment = segment(spread);
        segment.addresses[position(segment, previous, spread)] = record;
    }

    /** Removes a record. Returns false if it has already been replaced. */
    boolean remove(int record, int hash) {
        long spread = spread(hash);
        Segment segment = segment(spread);
        int position = position(segment, record, spread);
        if (position < 0) {
            return false;
        }
        segment.set(position, 0, Slabs.NONE);
        segment.size--;
        size--;
        return true;
    }

    /**
     * Visits all records of one segment.
     *
     * @param spread an unsigned spread hash that selects the segment
     * @return the first spread hash of the next segment, or 0 at the end
     */
    long visitSegment(long spread, IntConsumer visitor) {
        Segment segment = segment(spread);
        for (int record : segment.addresses) {
            if (record != Slabs.NONE) {
                visitor.accept(record);
            }
        }
        int shift = Long.SIZE - segment.depth;
        return segment.depth == 0 ? 0 : ((spread >>> shift) + 1) << shift;
    }

    boolean contains(int record, int hash) {
        long spread = spread(hash);
        return position(segment(spread), record, spread) >= 0;
    }

    private static int position(Segment segment, int record, long spread) {
        int position = segment.positionOf(record, bucket(spread));
        return position >= 0 ? position : segment.positionOf(record, otherBucket(spread));
    }

    /** Returns a mask with the high bit set in each byte that is zero. */
    private static long zeros(long bytes) {
        return ~(((bytes & ~HIGH_BITS) + ~HIGH_BITS) | bytes | ~HIGH_BITS);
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

    /** Returns the tag of a hash, from 1 to 255. */
    private static int tag(long spread) {
        return Math.max(1, (int) (spread >>> 16) & 0xFF);
    }
}
