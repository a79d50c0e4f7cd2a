package io.murmur.lua;

import java.nio.charset.StandardCharsets;

/** A Lua error, raised either by a script or by a host function that the script called. */
public final class LuaException extends RuntimeException {

    /** Creates an error. Scripts receive {@code message} as the error value. */
    public LuaException(String message) {
        super(message, null, false, false);
    }

    /** Returns the Lua error value: the message in UTF-8. */
    byte[] value() {
        return String.valueOf(getMessage()).getBytes(StandardCharsets.UTF_8);
    }
}
