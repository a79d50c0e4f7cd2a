package io.murmur.model;

/** Reports a failed check of {@link Invariants}, and thus a bug in Murmur. */
public final class InvariantError extends Error {

    InvariantError(String message) {
        super(message);
    }
}
