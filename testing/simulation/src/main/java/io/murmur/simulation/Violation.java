package io.murmur.simulation;

/**
 * Violation of something that must always hold.
 *
 * @param promise what was broken, in a few words
 * @param detail what was seen, for people
 */
public record Violation(String promise, String detail) {

    @Override
    public String toString() {
        return promise + ": " + detail;
    }
}
