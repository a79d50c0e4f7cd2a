package io.murmur.spi;

import io.murmur.model.InvariantError;

/**
 * Stops the node immediately when the state of its disk (invariant 8) or its memory can no longer be trusted. The
 * failed work is never resumed, and no further write is acknowledged. Thread-safe.
 */
@FunctionalInterface
public interface Fatal {

    /**
     * Stops the node.
     *
     * @param reason one line for the operator that states the failure and the remedy
     */
    void stop(String reason, Throwable cause);

    /** Stops the node after a failed check. */
    default void stop(InvariantError error) {
        stop(
                "invariant violated: " + error.getMessage()
                        + ". This is a bug in Murmur; restart the node, and report this stack trace",
                error);
    }
}
