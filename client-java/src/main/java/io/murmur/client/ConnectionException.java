package io.murmur.client;

import io.murmur.client.MurmurException.Effect;

/** No node could be reached, or the connection was lost before the reply arrived. */
public final class ConnectionException extends MurmurException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception without a trace. */
    public ConnectionException(String message, Effect effect) {
        super(message, effect, null);
    }
}
