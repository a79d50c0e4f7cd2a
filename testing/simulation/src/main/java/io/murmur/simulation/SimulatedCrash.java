package io.murmur.simulation;

/**
 * Signals a machine crash during a disk operation. It is an {@code Error}, so that no code handles it as an I/O failure
 * and continues.
 */
public final class SimulatedCrash extends Error {

    private static final long serialVersionUID = 1L;

    SimulatedCrash(String operation) {
        super("simulated crash during " + operation);
    }
}
