package io.murmur.cluster;

/**
 * Stops the node immediately when the state of its disk can no longer be trusted (invariant 8). The failed work is
 * never resumed, and no further write is acknowledged. Thread-safe.
 */
@FunctionalInterface
public interface Fatal {

    /**
     * Stops the node.
     *
     * @param reason one line for the operator that states the failure and the remedy
     */
    void stop(String reason, Throwable cause);
}
