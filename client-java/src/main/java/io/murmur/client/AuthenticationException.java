package io.murmur.client;

import io.murmur.client.MurmurException.Effect;

/** The client's credentials are missing or wrong. */
public final class AuthenticationException extends MurmurException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception without a trace. */
    public AuthenticationException(String message, Effect effect) {
        super(message, effect, null);
    }
}
