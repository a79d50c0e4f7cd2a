package io.murmur.cli.backup;

import java.io.IOException;

/** Thrown when a bucket cannot be accessed. Does not imply that a file is damaged or missing. */
public final class StoreUnavailableException extends IOException {

    private static final long serialVersionUID = 1L;

    StoreUnavailableException(String message, Throwable cause) {
        super(message, cause);
    }
}
