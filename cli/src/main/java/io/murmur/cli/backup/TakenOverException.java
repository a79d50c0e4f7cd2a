package io.murmur.cli.backup;

import java.io.IOException;

/**
 * Thrown when another process has taken over the lock of a directory in a bucket. A restart of this one would displace
 * the other in turn.
 */
public final class TakenOverException extends IOException {

    private static final long serialVersionUID = 1L;

    TakenOverException(String location) {
        super("another backup command has started to write to " + location + ", so this one has stopped");
    }
}
