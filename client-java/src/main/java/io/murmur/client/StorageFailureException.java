package io.murmur.client;

import io.murmur.client.MurmurException.Effect;
import org.jspecify.annotations.Nullable;

/** Replicas could not read from or write to their storage. */
public final class StorageFailureException extends MurmurException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception. The trace is null if none was recorded. */
    public StorageFailureException(String message, Effect effect, @Nullable RequestTrace trace) {
        super(message, effect, trace);
    }
}
