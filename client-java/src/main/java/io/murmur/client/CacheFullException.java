package io.murmur.client;

import io.murmur.client.MurmurException.Effect;
import org.jspecify.annotations.Nullable;

/** The cache has reached its size limit, and its eviction policy cannot free enough space. */
public final class CacheFullException extends MurmurException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception. The trace is null if none was recorded. */
    public CacheFullException(String message, Effect effect, @Nullable RequestTrace trace) {
        super(message, effect, trace);
    }
}
