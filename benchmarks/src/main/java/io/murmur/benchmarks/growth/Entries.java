package io.murmur.benchmarks.growth;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.base.VerifyException;
import java.nio.ByteBuffer;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** Numbered keys with incompressible values of 100 bytes. A value starts with the number of its key. */
final class Entries {

    private static final int VALUE_BYTES = 100;

    private Entries() {}

    static byte[] key(int number) {
        return ("key:" + (1_000_000_000L + number)).getBytes(US_ASCII);
    }

    static byte[] value(int number) {
        byte[] value = new byte[VALUE_BYTES];
        ThreadLocalRandom.current().nextBytes(value);
        return ByteBuffer.wrap(value).putInt(number).array();
    }

    /** Throws a {@link VerifyException} unless the value belongs to the key with this number. */
    static void check(int number, byte @Nullable [] value) {
        if (value == null
                || value.length != VALUE_BYTES
                || ByteBuffer.wrap(value).getInt() != number) {
            throw new VerifyException("key " + number + (value == null ? " is missing" : " has a wrong value"));
        }
    }
}
