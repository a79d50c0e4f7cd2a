package io.murmur.client;

import io.murmur.client.MurmurException.Effect;
import org.jspecify.annotations.Nullable;

/** A node or this client rejected the request without processing it, because too much work is queued. */
public final class OverloadedException extends MurmurException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception without a trace. */
    public OverloadedException(String message, Effect effect) {
        this(message, effect, null);
    }

    /** Creates an exception. The trace is null if none was recorded. */
    public OverloadedException(String message, Effect effect, @Nullable RequestTrace trace) {
        super(message, effect, trace);
    }
}
