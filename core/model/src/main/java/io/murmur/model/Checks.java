package io.murmur.model;

import org.jspecify.annotations.Nullable;

/**
 * Rejects invalid calls, like Guava's {@code Preconditions}, on which the client and the modules beneath it do not
 * depend. Use {@link Invariants} for conditions that only a bug in Murmur can make false.
 */
public final class Checks {

    private Checks() {}

    /** Throws an {@link IllegalArgumentException} with the message unless the condition is true. */
    public static void checkArgument(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }

    /** Like {@link #checkArgument(boolean, String)}, but fills the {@code %s} of a template, and only on failure. */
    public static void checkArgument(boolean condition, String template, @Nullable Object... values) {
        if (!condition) {
            throw new IllegalArgumentException(template.formatted(values));
        }
    }

    /** Like {@link #checkState(boolean, String)}, but fills the {@code %s} of a template, and only on failure. */
    public static void checkState(boolean condition, String template, @Nullable Object... values) {
        if (!condition) {
            throw new IllegalStateException(template.formatted(values));
        }
    }

    /** Throws an {@link IllegalStateException} with the message unless the condition is true. */
    public static void checkState(boolean condition, String message) {
        if (!condition) {
            throw new IllegalStateException(message);
        }
    }
}
