package io.murmur.lua;

/** Thrown when a script exceeds its time limit. The {@link LuaMachine} that ran it must be discarded. */
public final class ScriptTimeoutException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    ScriptTimeoutException() {
        super("the script ran for too long", null, false, false);
    }
}
