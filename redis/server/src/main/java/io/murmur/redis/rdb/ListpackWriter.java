package io.murmur.redis.rdb;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** Builds a {@link Listpack}, with only the shortest and the longest encoding of each type. Not thread-safe. */
final class ListpackWriter {

    /** The element count in the header of a listpack that has at least this many elements. */
    private static final int UNKNOWN_COUNT = 0xFFFF;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private int count;

    void add(long... numbers) {
        for (long number : numbers) {
            addElement(
                    number >= 0 && number < 0x80
                            ? buffer(1).put((byte) number)
                            : buffer(1 + Long.BYTES).put((byte) 0xF4).putLong(number));
        }
    }

    void add(byte[] string) {
        int length = string.length;
        ByteBuffer element = length < 0x40
                ? buffer(1 + length).put((byte) (0x80 | length))
                : buffer(1 + Integer.BYTES + length).put((byte) 0xF0).putInt(length);
        addElement(element.put(string));
    }

    /** Appends an element and its length, in 7-bit groups that can be read backwards. */
    @SuppressWarnings("ByteBufferBackingArray") // Comes from buffer().
    private void addElement(ByteBuffer element) {
        out.writeBytes(element.array());
        int length = element.capacity();
        int shift = 7 * (Listpack.backlenBytes(length) - 1);
        out.write(length >>> shift);
        for (shift -= 7; shift >= 0; shift -= 7) {
            out.write((length >>> shift) | 0x80);
        }
        count++;
    }

    byte[] finish() {
        int length = Integer.BYTES + Short.BYTES + out.size() + 1;
        return buffer(length)
                .putInt(length)
                .putShort((short) Math.min(count, UNKNOWN_COUNT))
                .put(out.toByteArray())
                .put((byte) Listpack.END)
                .array();
    }

    private static ByteBuffer buffer(int length) {
        return ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
    }
}
