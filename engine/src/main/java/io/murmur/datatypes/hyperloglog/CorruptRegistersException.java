package io.murmur.datatypes.hyperloglog;

/** Signals that the runs of a sparse HyperLogLog do not add up to the number of registers. */
public final class CorruptRegistersException extends RuntimeException {

    CorruptRegistersException() {
        super("a sparse HyperLogLog does not have " + Registers.COUNT + " registers");
    }
}
