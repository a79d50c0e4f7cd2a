package io.murmur.datatypes.hyperloglog;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** Computes Austin Appleby's MurmurHash64A with the seed that Redis uses for HyperLogLogs. */
final class ElementHash {
    private static final long SEED = 0xADC83B19L;
    private static final long MULTIPLIER = 0xC6A4A7935BD1E995L;

    private ElementHash() {}

    static long of(byte[] element) {
        ByteBuffer in = ByteBuffer.wrap(element).order(ByteOrder.LITTLE_ENDIAN);
        long hash = SEED ^ (element.length * MULTIPLIER);
        while (in.remaining() >= Long.BYTES) {
            hash = (hash ^ (fold(in.getLong() * MULTIPLIER) * MULTIPLIER)) * MULTIPLIER;
        }
        if (in.hasRemaining()) {
            for (int shift = 0; in.hasRemaining(); shift += Byte.SIZE) {
                hash ^= (in.get() & 0xFFL) << shift;
            }
            hash *= MULTIPLIER;
        }
        return fold(fold(hash) * MULTIPLIER);
    }

    private static long fold(long bits) {
        return bits ^ (bits >>> 47);
    }
}
