package io.murmur.datatypes.tree;

import java.util.Arrays;

/** A part of an array that is never modified. */
record ByteRange(byte[] array, int from, int to) {

    static ByteRange of(byte[] array) {
        return new ByteRange(array, 0, array.length);
    }

    int length() {
        return to - from;
    }

    /** Returns the bytes, which are copied unless they are the whole array. */
    byte[] toArray() {
        return length() == array.length ? array : Arrays.copyOfRange(array, from, to);
    }
}
