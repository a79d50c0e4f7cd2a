package io.murmur.model;

/**
 * Rejects invalid calls, like Guava's {@code Preconditions}, on which the client and the modules beneath it do not
 * depend. Use {@link Invariants} for conditions that only a bug in Murmur can make false.
 *
 * <p>The caller builds the message even if the check passes, so pass only constants on a frequently used path.
 */
public final class Checks {

    private Checks() {}

    /** Throws an {@link IllegalArgumentException} with the message unless the condition is true. */
    public static void checkArgument(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }

    /** Throws an {@link IllegalStateException} with the message unless the condition is true. */
    public static void checkState(boolean condition, String message) {
        if (!condition) {
            throw new IllegalStateException(message);
        }
    }
}
