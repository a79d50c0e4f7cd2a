package io.murmur.redis.rdb;

import java.io.IOException;

/** Signals corrupt or unsupported RDB data. The message is suitable for showing to users. */
public sealed class DumpException extends IOException {

    private static final long serialVersionUID = 1L;

    private static final String BAD_FORMAT = "Bad data format";

    DumpException(String message) {
        super(message);
    }

    /**
     * Signals a value with too many elements. The value has been consumed, so reading can continue with the next one.
     */
    static final class TooManyElements extends DumpException {

        private static final long serialVersionUID = 1L;

        TooManyElements() {
            super("a value with more than " + ElementCollector.MAX_ELEMENTS + " elements");
        }
    }

    /** Returns an exception for corrupt data. */
    static DumpException corrupt() {
        return new DumpException(BAD_FORMAT);
    }

    /** Throws {@link #corrupt} unless the data is valid. */
    static void check(boolean isValid) throws DumpException {
        if (!isValid) {
            throw corrupt();
        }
    }
}
