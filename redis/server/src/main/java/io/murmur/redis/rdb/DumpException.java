package io.murmur.redis.rdb;

import java.io.IOException;

/** Failure to read a value that Redis is said to have written. The message says why, for people. */
public sealed class DumpException extends IOException {

    private static final long serialVersionUID = 1L;

    private static final String DAMAGED = "Bad data format";

    DumpException(String message) {
        super(message);
    }

    /** Failure to read a value that has too many elements. The input is behind that value, and the next one can be read. */
    static final class TooManyElements extends DumpException {

        private static final long serialVersionUID = 1L;

        TooManyElements() {
            super("a value with more than " + Parts.MOST + " elements");
        }
    }

    /** The bytes are no value. */
    static DumpException damaged() {
        return new DumpException(DAMAGED);
    }
}
