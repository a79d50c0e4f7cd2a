package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.dynatrace.hash4j.hashing.Hashing;
import io.murmur.redis.resp.CommandRefusal;

/** Digests of strings as DIGEST tells them: XXH3 of 64 bits, in 16 hexadecimal digits. */
final class StringDigests {

    private static final int DIGITS = 16;

    private StringDigests() {}

    static byte[] of(byte[] value) {
        return String.format("%016x", Hashing.xxh3_64().hashBytesToLong(value)).getBytes(US_ASCII);
    }

    /** @throws CommandRefusal when a word cannot be a digest */
    static void check(byte[] digest) {
        if (digest.length != DIGITS) {
            throw new CommandRefusal("ERR must be exactly " + DIGITS + " hexadecimal characters");
        }
    }

    /** Whether a digest, in letters of any case, is that of a value. */
    static boolean isOf(byte[] digest, byte[] value) {
        return new String(digest, US_ASCII).equalsIgnoreCase(new String(of(value), US_ASCII));
    }
}
