package io.murmur.client;

import io.murmur.client.MurmurException.Effect;
import org.jspecify.annotations.Nullable;

/** The request is invalid, so retrying it will not help. */
public sealed class InvalidRequestException extends MurmurException permits UndecodableValueException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception without a trace. */
    public InvalidRequestException(String message, Effect effect) {
        this(message, effect, null);
    }

    /** Creates an exception. The trace is null if none was recorded. */
    public InvalidRequestException(String message, Effect effect, @Nullable RequestTrace trace) {
        super(message, effect, trace);
    }
}
