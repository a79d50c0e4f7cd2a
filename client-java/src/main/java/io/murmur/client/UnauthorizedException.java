package io.murmur.client;

import io.murmur.client.MurmurException.Effect;
import org.jspecify.annotations.Nullable;

/** The user lacks the permission for this operation on this cache, key or channel. */
public final class UnauthorizedException extends MurmurException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception. The trace is null if none was recorded. */
    public UnauthorizedException(String message, Effect effect, @Nullable RequestTrace trace) {
        super(message, effect, trace);
    }
}
