package io.murmur.lua;

/** Script that has run for longer than it may. Its {@link LuaMachine} cannot be used any more. */
public final class ScriptTimeoutException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    ScriptTimeoutException() {
        super("the script ran for too long", null, false, false);
    }
}
