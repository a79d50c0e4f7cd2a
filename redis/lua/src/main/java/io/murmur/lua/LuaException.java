package io.murmur.lua;

import java.nio.charset.StandardCharsets;

/** Error that a script has ended with, or that a function of the host raises in it. */
public final class LuaException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** @param message what a script sees as the error's value */
    public LuaException(String message) {
        super(message, null, false, false);
    }

    /** The message as a script sees it. */
    byte[] value() {
        return String.valueOf(getMessage()).getBytes(StandardCharsets.UTF_8);
    }
}
