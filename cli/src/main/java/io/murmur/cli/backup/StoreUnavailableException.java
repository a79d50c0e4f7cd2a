package io.murmur.cli.backup;

import java.io.IOException;

/** Thrown when a bucket cannot be accessed. Does not imply that a file is damaged or missing. */
public final class StoreUnavailableException extends IOException {

    private static final long serialVersionUID = 1L;

    private final boolean isOutage;

    StoreUnavailableException(String message, Throwable cause, boolean isOutage) {
        super(message, cause);
        this.isOutage = isOutage;
    }

    /** Returns whether the network or the service has failed, rather than the credentials or the settings. */
    public boolean isOutage() {
        return isOutage;
    }
}
