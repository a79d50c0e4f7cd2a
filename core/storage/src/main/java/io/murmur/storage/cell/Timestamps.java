package io.murmur.storage.cell;

/** Arithmetic on the timestamps of versions, which are unsigned. */
final class Timestamps {

    private Timestamps() {}

    /** Returns the greater of two timestamps. */
    static long max(long a, long b) {
        return Long.compareUnsigned(a, b) >= 0 ? a : b;
    }
}
