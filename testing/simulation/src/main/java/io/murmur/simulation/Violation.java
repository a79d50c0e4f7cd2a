package io.murmur.simulation;

/**
 * An invariant violation found in a simulation run.
 *
 * @param invariant a short statement of the invariant
 * @param detail a human-readable description of the evidence
 */
public record Violation(String invariant, String detail) {

    @Override
    public String toString() {
        return invariant + ": " + detail;
    }
}
