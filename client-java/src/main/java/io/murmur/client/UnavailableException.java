package io.murmur.client;

import io.murmur.client.MurmurException.Effect;
import org.jspecify.annotations.Nullable;

/** Too few replicas are alive for the consistency level, so the coordinator did not send the request to any. */
public final class UnavailableException extends MurmurException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception without a trace. */
    public UnavailableException(String message, Effect effect) {
        this(message, effect, null);
    }

    /** Creates an exception. The trace is null if none was recorded. */
    public UnavailableException(String message, Effect effect, @Nullable RequestTrace trace) {
        super(message, effect, trace);
    }
}
