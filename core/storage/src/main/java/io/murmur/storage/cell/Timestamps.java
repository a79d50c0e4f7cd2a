package io.murmur.storage.cell;

/** Arithmetic on the timestamps of versions, which are unsigned. */
public final class Timestamps {

    private Timestamps() {}

    /** Returns the greater of two timestamps. */
    public static long max(long a, long b) {
        return Long.compareUnsigned(a, b) >= 0 ? a : b;
    }
}
