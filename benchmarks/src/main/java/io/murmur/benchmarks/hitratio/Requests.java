package io.murmur.benchmarks.hitratio;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;

/** The object ids of a trace, in request order. All objects have the same size. */
record Requests(int[] ids) {

    static final int KEY_BYTES = 12;
    static final int VALUE_BYTES = 100;
    static final int RECORD_BYTES = KEY_BYTES + VALUE_BYTES;

    static byte[] key(int id) {
        return String.format(Locale.ROOT, "%0" + KEY_BYTES + "d", Integer.toUnsignedLong(id))
                .getBytes(StandardCharsets.US_ASCII);
    }

    int[] distinct() {
        return Arrays.stream(ids).distinct().toArray();
    }
}
