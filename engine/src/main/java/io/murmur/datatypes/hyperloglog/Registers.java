package io.murmur.datatypes.hyperloglog;

/** The encoded registers of a HyperLogLog, each with a value from 0 to 63. Not thread-safe. */
sealed interface Registers permits DenseRegisters, SparseRegisters {
    int INDEX_BITS = 14;
    int COUNT = 1 << INDEX_BITS;

    /** The result of {@link #raise}. */
    enum Update {
        UNCHANGED,
        RAISED,
        DOES_NOT_FIT
    }

    /** Sets a register to {@code value}, if that is greater than its current value and fits the encoding. */
    Update raise(int index, int value);

    /** Returns a new array with the value of each register. */
    byte[] values();

    /** Returns the encoded registers, which the caller must not modify. */
    byte[] bytes();
}
