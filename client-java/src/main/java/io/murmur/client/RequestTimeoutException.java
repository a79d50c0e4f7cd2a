package io.murmur.client;

import io.murmur.client.MurmurException.Effect;
import org.jspecify.annotations.Nullable;

/** The coordinator, or too many of the replicas, did not respond in time. */
public final class RequestTimeoutException extends MurmurException {
    private static final long serialVersionUID = 1L;

    private final int received;
    private final int required;

    /** Creates an exception without a trace. */
    public RequestTimeoutException(String message, int received, int required, Effect effect) {
        this(message, received, required, effect, null);
    }

    /** Creates an exception. The trace is null if none was recorded. */
    public RequestTimeoutException(
            String message, int received, int required, Effect effect, @Nullable RequestTrace trace) {
        super(message, effect, trace);
        this.received = received;
        this.required = required;
    }

    /** Returns the number of replicas that are known to have responded. */
    public int received() {
        return received;
    }

    /**
     * Returns the number of replicas that the level required. It is 0 if the coordinator did not respond, and 1 if the
     * coordinator was not waiting for the replicas of one key.
     */
    public int required() {
        return required;
    }
}
