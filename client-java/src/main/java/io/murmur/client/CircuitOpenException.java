package io.murmur.client;

import io.murmur.client.MurmurException.Effect;

/**
 * A {@link LoadingCache} did not send the request, because its circuit breaker is open after a recent failure to reach
 * the cluster.
 */
public final class CircuitOpenException extends MurmurException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception for a request that had no effect. */
    public CircuitOpenException(String message) {
        super(message, Effect.NONE, null);
    }
}
