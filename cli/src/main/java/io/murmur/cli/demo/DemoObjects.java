package io.murmur.cli.demo;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Derives keys and values from object ids, so that every read can be verified byte for byte. */
final class DemoObjects {

    private static final int MIN_BYTES = 20;
    private static final int MAX_BYTES = 2000;

    private DemoObjects() {}

    static byte[] key(int id) {
        return ("object:" + Integer.toUnsignedString(id)).getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns a value of 20 to 2,000 bytes, skewed towards small sizes. */
    static byte[] value(int id) {
        long state = mix(id * 0x9E3779B97F4A7C15L + 1);
        double share = (state >>> 11) * 0x1.0p-53;
        int length = MIN_BYTES + (int) ((MAX_BYTES - MIN_BYTES) * share * share * share);
        ByteBuffer value = ByteBuffer.allocate((length + 7) & ~7);
        while (value.hasRemaining()) {
            state += 0x9E3779B97F4A7C15L;
            value.putLong(mix(state));
        }
        return Arrays.copyOf(value.array(), length);
    }

    private static long mix(long value) {
        long z = (value ^ (value >>> 30)) * 0xBF58476D1CE4E5B9L;
        z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
        return z ^ (z >>> 31);
    }
}
