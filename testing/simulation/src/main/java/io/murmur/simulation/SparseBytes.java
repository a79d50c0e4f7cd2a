package io.murmur.simulation;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * An unbounded array of bytes that are initially zero. Pages of zeros use no memory, which matters because even the
 * smallest SSTable has two megabytes, nearly all of them zeros. Not thread-safe.
 */
final class SparseBytes {

    private static final int PAGE_BYTES = 8 << 10;
    private static final byte[] ZEROS = new byte[PAGE_BYTES];

    private final Map<Integer, byte[]> pages = new HashMap<>();

    /** Consumes the remaining bytes of {@code source}, and stores them from {@code position} on. */
    void write(int position, ByteBuffer source) {
        for (int at = position; source.hasRemaining(); ) {
            int count = Math.min(source.remaining(), PAGE_BYTES - at % PAGE_BYTES);
            ByteBuffer part = source.slice(source.position(), count);
            if (pages.containsKey(at / PAGE_BYTES) || !part.equals(ByteBuffer.wrap(ZEROS, 0, count))) {
                part.get(
                        pages.computeIfAbsent(at / PAGE_BYTES, ignored -> new byte[PAGE_BYTES]),
                        at % PAGE_BYTES,
                        count);
            }
            source.position(source.position() + count);
            at += count;
        }
    }

    /** Appends the bytes from {@code from} up to, but excluding, {@code to} to a buffer. */
    void read(int from, int to, ByteBuffer into) {
        for (int at = from; at < to; ) {
            int count = Math.min(to - at, PAGE_BYTES - at % PAGE_BYTES);
            into.put(pages.getOrDefault(at / PAGE_BYTES, ZEROS), at % PAGE_BYTES, count);
            at += count;
        }
    }

    byte[] copyOfRange(int from, int to) {
        byte[] copy = new byte[to - from];
        read(from, to, ByteBuffer.wrap(copy));
        return copy;
    }
}
