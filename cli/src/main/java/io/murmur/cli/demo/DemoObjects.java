package io.murmur.cli.demo;

import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;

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
        SplittableRandom random = new SplittableRandom(id);
        double share = random.nextDouble();
        byte[] value = new byte[MIN_BYTES + (int) ((MAX_BYTES - MIN_BYTES) * share * share * share)];
        random.nextBytes(value);
        return value;
    }
}
