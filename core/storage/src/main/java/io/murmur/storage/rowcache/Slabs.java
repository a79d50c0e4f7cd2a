package io.murmur.storage.rowcache;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Allocates off-heap FIFO queues for the rows of a {@link RowCache}. Rows are contiguous within a slab, which is reused
 * once all its rows are removed. A row thus needs no object header or queue pointer, and adds no garbage collection
 * cost. Confined to the shard's thread.
 *
 * <p>A row is identified by its address, which is never {@link #NONE}. It consists of a two-byte header, with the
 * length and six caller-defined flags, and the content.
 */
final class Slabs {

    /** The null address. */
    static final int NONE = 0;

    /** Maximum total size of all rows. Addresses cover 16 GiB, but the end of each slab is unused. */
    static final long MAX_BYTES = 14L << 30;

    private static final int HEADER_BYTES = 2;

    /** Alignment of rows. */
    private static final int UNIT_BYTES = 4;

    private static final int CACHE_LINE_BYTES = 64;
    private static final int FLAG_BITS = 6;
    private static final int FLAG_MASK = (1 << FLAG_BITS) - 1;
    private static final int OFFSET_BITS = 14;
    private static final int SLAB_BYTES = UNIT_BYTES << OFFSET_BITS;

    /** Maximum content size of one row. */
    static final int MAX_CONTENT_BYTES = (Character.MAX_VALUE >>> FLAG_BITS) * UNIT_BYTES - HEADER_BYTES;

    /** Slabs by number. Slab 0 is empty, so that no address is 0. Each buffer's position marks the end of its rows. */
    private final List<ByteBuffer> slabs = new ArrayList<>(List.of(ByteBuffer.allocate(0)));

    private final ArrayDeque<Integer> free = new ArrayDeque<>();

    /** A queue of rows in insertion order. */
    final class Fifo {

        private final ArrayDeque<Integer> slabNumbers = new ArrayDeque<>();
        private int firstOffset;

        /** Appends a row with a capacity of at least {@code contentBytes}, and returns its address. */
        int add(int contentBytes, int flags) {
            int bytes = bytesFor(contentBytes);
            if (slabNumbers.isEmpty() || slabs.get(slabNumbers.getLast()).remaining() < bytes) {
                slabNumbers.addLast(emptySlab());
            }
            ByteBuffer slab = slabs.get(slabNumbers.getLast());
            int offset = slab.position();
            slab.putChar(offset, (char) ((bytes / UNIT_BYTES) << FLAG_BITS | flags))
                    .position(offset + bytes);
            return address(slabNumbers.getLast(), offset);
        }

        /** Returns the address of the first row; there must be one. */
        int first() {
            return address(slabNumbers.getFirst(), firstOffset);
        }

        /** Removes the first row, whose address may then be reused. */
        void removeFirst() {
            firstOffset += bytes(first());
            if (firstOffset == slabs.get(slabNumbers.getFirst()).position()) {
                free.addLast(slabNumbers.removeFirst());
                firstOffset = 0;
            }
        }
    }

    private int emptySlab() {
        if (free.isEmpty()) {
            slabs.add(ByteBuffer.allocateDirect(SLAB_BYTES).order(ByteOrder.nativeOrder()));
            return slabs.size() - 1;
        }
        int number = free.removeLast();
        slabs.get(number).clear();
        return number;
    }

    /** Returns the row size needed for the given content, including header and padding. */
    static int bytesFor(int contentBytes) {
        return Math.ceilDiv(HEADER_BYTES + contentBytes, UNIT_BYTES) * UNIT_BYTES;
    }

    /** Returns a row's size, including header and padding. */
    int bytes(int row) {
        return (header(row) >>> FLAG_BITS) * UNIT_BYTES;
    }

    /** Returns a row's content capacity in bytes. */
    int capacity(int row) {
        return bytes(row) - HEADER_BYTES;
    }

    int flags(int row) {
        return header(row) & FLAG_MASK;
    }

    void setFlags(int row, int flags) {
        slab(row).putChar(offset(row), (char) ((header(row) & ~FLAG_MASK) | flags));
    }

    /**
     * Prefetches the first three cache lines of each row, since reading its actual length would stall. Skips
     * {@link #NONE}. The result has no meaning.
     */
    int prefetch(int[] rows) {
        int sum = 0;
        // Prefetch the buffer objects first, which are also scattered in memory.
        for (int row : rows) {
            sum += slab(row).limit();
        }
        for (int row : rows) {
            sum += row == NONE ? 0 : prefetchHead(row);
        }
        for (int row : rows) {
            if (row != NONE) {
                ByteBuffer slab = slab(row);
                sum += slab.get(Math.min(offset(row) + CACHE_LINE_BYTES, SLAB_BYTES - 1))
                        + slab.get(Math.min(offset(row) + 2 * CACHE_LINE_BYTES, SLAB_BYTES - 1));
            }
        }
        return sum;
    }

    /** Prefetches the first cache line of a row. The result has no meaning. */
    int prefetchHead(int row) {
        return slab(row).get(offset(row));
    }

    /** Copies the first bytes of a row's content to the start of an array. */
    void read(int row, byte[] into, int bytes) {
        slab(row).get(offset(row) + HEADER_BYTES, into, 0, bytes);
    }

    /** Copies a row's whole content to the start of an array. */
    void read(int row, byte[] into) {
        read(row, into, capacity(row));
    }

    /** Fills a row's content from the start of an array. */
    void write(int row, byte[] from) {
        slab(row).put(offset(row) + HEADER_BYTES, from, 0, capacity(row));
    }

    /** Returns the bytes of all slabs, used or not. */
    long allocatedBytes() {
        return (slabs.size() - 1L) * SLAB_BYTES;
    }

    private int header(int row) {
        return slab(row).getChar(offset(row));
    }

    private static int address(int number, int offset) {
        return number << OFFSET_BITS | offset / UNIT_BYTES;
    }

    private ByteBuffer slab(int row) {
        return slabs.get(row >>> OFFSET_BITS);
    }

    private static int offset(int row) {
        return (row & ((1 << OFFSET_BITS) - 1)) * UNIT_BYTES;
    }
}
