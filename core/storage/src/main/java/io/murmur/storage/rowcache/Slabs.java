package io.murmur.storage.rowcache;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Memory outside the heap for the rows of a {@link RowCache}, in queues: rows lie one behind the other in slabs, and a slab is used again when all its rows have left. So
 * a row has no object header and no pointer in a queue, and the garbage collector neither copies it nor keeps a reserve for it. On the shard's thread.
 *
 * <p>A row is known by its address, which is never {@link #NONE}. It is two bytes, for its length and for six flags of its user, and its content.
 */
final class Slabs {

    /** Address of no row. */
    static final int NONE = 0;

    /** Of all rows together: addresses reach 16 GiB, and the end of each slab lies idle. */
    static final long MAX_BYTES = 14L << 30;

    private static final int HEADER_BYTES = 2;

    /** Rows begin at multiples of this. */
    private static final int UNIT_BYTES = 4;

    private static final int CACHE_LINE_BYTES = 64;
    private static final int FLAG_BITS = 6;
    private static final int FLAG_MASK = (1 << FLAG_BITS) - 1;
    private static final int OFFSET_BITS = 14;
    private static final int SLAB_BYTES = UNIT_BYTES << OFFSET_BITS;

    /** Of one row. */
    static final int MAX_CONTENT_BYTES = (Character.MAX_VALUE >>> FLAG_BITS) * UNIT_BYTES - HEADER_BYTES;

    /** By number; the first is empty, so that no address is 0. The position of each is the end of its rows. */
    private final List<ByteBuffer> slabs = new ArrayList<>(List.of(ByteBuffer.allocate(0)));

    private final ArrayDeque<Integer> free = new ArrayDeque<>();

    /** Rows in the order in which they came. */
    final class Fifo {

        private final ArrayDeque<Integer> numbers = new ArrayDeque<>();
        private int firstOffset;

        /** Returns the address of a new last row, with room for at least so many bytes. */
        int add(int contentBytes, int flags) {
            int bytes = bytesFor(contentBytes);
            if (numbers.isEmpty() || slabs.get(numbers.getLast()).remaining() < bytes) {
                numbers.addLast(emptySlab());
            }
            ByteBuffer slab = slabs.get(numbers.getLast());
            int offset = slab.position();
            slab.putChar(offset, (char) ((bytes / UNIT_BYTES) << FLAG_BITS | flags))
                    .position(offset + bytes);
            return address(numbers.getLast(), offset);
        }

        /** Returns the address of the first row; there must be one. */
        int first() {
            return address(numbers.getFirst(), firstOffset);
        }

        /** Lets go of the first row: its address may become another's. */
        void removeFirst() {
            firstOffset += bytes(first());
            if (firstOffset == slabs.get(numbers.getFirst()).position()) {
                free.addLast(numbers.removeFirst());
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

    /** Returns the bytes of a row for such a content. */
    static int bytesFor(int contentBytes) {
        return Math.ceilDiv(HEADER_BYTES + contentBytes, UNIT_BYTES) * UNIT_BYTES;
    }

    /** Returns the bytes that a row takes. */
    int bytes(int row) {
        return (header(row) >>> FLAG_BITS) * UNIT_BYTES;
    }

    /** Returns the bytes that a row has for its content. */
    int room(int row) {
        return bytes(row) - HEADER_BYTES;
    }

    int flags(int row) {
        return header(row) & FLAG_MASK;
    }

    void setFlags(int row, int flags) {
        slab(row).putChar(offset(row), (char) ((header(row) & ~FLAG_MASK) | flags));
    }

    /** Returns something that depends on the first bytes of rows, so that the processor has them. Their lengths would have to be waited for. Some may be {@link #NONE}. */
    int touch(int[] rows) {
        int sum = 0;
        // The slabs' own fields first, which are far apart as well.
        for (int row : rows) {
            sum += slab(row).limit();
        }
        for (int row : rows) {
            sum += row == NONE ? 0 : touchHead(row);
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

    /** Returns something that depends on the first byte of a row, so that the processor has it and what is right behind it. */
    int touchHead(int row) {
        return slab(row).get(offset(row));
    }

    /** Copies the first bytes of a row's room to the beginning of an array. */
    void read(int row, byte[] into, int bytes) {
        slab(row).get(offset(row) + HEADER_BYTES, into, 0, bytes);
    }

    /** Copies all of a row's room to the beginning of an array. */
    void read(int row, byte[] into) {
        read(row, into, room(row));
    }

    /** Fills a row's room from the beginning of an array. */
    void write(int row, byte[] from) {
        slab(row).put(offset(row) + HEADER_BYTES, from, 0, room(row));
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
