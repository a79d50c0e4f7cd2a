package io.murmur.simulation;

/**
 * Thrown by the simulated {@link io.murmur.spi.Fatal#stop} to abort the current task. Only the simulator catches
 * it.
 */
final class NodeStopped extends Error {

    private static final long serialVersionUID = 1L;

    private final String reason;

    NodeStopped(String reason, Throwable cause) {
        super(reason, cause);
        this.reason = reason;
    }

    String reason() {
        return reason;
    }
}
