package io.murmur.redis.value;

import java.util.Arrays;

/** Bytes that are a field of a hash, or a member of a set. Ordered as Redis orders them: byte by byte, without signs. */
public record Word(byte[] bytes) implements Comparable<Word> {

    @Override
    public int compareTo(Word other) {
        return Arrays.compareUnsigned(bytes, other.bytes);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Word that && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return new String(bytes, java.nio.charset.StandardCharsets.UTF_8);
    }
}
