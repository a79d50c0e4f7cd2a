package io.murmur.client;

import io.murmur.client.MurmurException.Effect;
import org.jspecify.annotations.Nullable;

/** The nodes' clocks are too far apart. */
public final class ClockDriftException extends MurmurException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception. The trace is null if none was recorded. */
    public ClockDriftException(String message, Effect effect, @Nullable RequestTrace trace) {
        super(message, effect, trace);
    }
}
