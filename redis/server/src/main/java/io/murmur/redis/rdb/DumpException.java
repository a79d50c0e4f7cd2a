package io.murmur.redis.rdb;

import java.io.IOException;

/** Signals corrupt or unsupported RDB data. The message is suitable for showing to users. */
public sealed class DumpException extends IOException {

    private static final String BAD_FORMAT = "Bad data format";

    DumpException(String message) {
        super(message);
    }

    /** Signals a valid value that Murmur cannot store. A file can be read on from the next key. */
    static final class Unsupported extends DumpException {

        Unsupported(String message) {
            super(message);
        }
    }

    /** Returns an exception for a value with too many elements. */
    static Unsupported tooManyElements() {
        return new Unsupported("a value with more than " + ElementCollector.MAX_ELEMENTS + " elements");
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
