package io.murmur.client;

import io.murmur.client.MurmurException.Effect;
import org.jspecify.annotations.Nullable;

/** The key's replicas changed while the request was in flight. */
public final class StaleRingException extends MurmurException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception. The trace is null if none was recorded. */
    public StaleRingException(String message, Effect effect, @Nullable RequestTrace trace) {
        super(message, effect, trace);
    }
}
