package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.dynatrace.hash4j.hashing.Hashing;
import io.murmur.redis.resp.CommandException;

/** Computes the digests used by DIGEST, IFDEQ and IFDNE: 64-bit XXH3, formatted as 16 hexadecimal digits. */
final class StringDigests {

    private static final int DIGITS = 16;

    private StringDigests() {}

    static byte[] of(byte[] value) {
        return String.format("%016x", Hashing.xxh3_64().hashBytesToLong(value)).getBytes(US_ASCII);
    }

    /**
     * Validates the length of a digest argument.
     *
     * @throws CommandException if the length is wrong
     */
    static void check(byte[] digest) {
        CommandException.check(digest.length == DIGITS, "ERR must be exactly " + DIGITS + " hexadecimal characters");
    }

    /** Returns whether a digest matches a value, ignoring letter case. */
    static boolean matches(byte[] digest, byte[] value) {
        return new String(digest, US_ASCII).equalsIgnoreCase(new String(of(value), US_ASCII));
    }
}
