package io.murmur.cli.backup;

import java.io.IOException;

/**
 * Thrown when another process has taken over a change archive. Do not restart this archiver: it would displace the
 * other one in turn.
 */
public final class TakenOverException extends IOException {

    private static final long serialVersionUID = 1L;

    TakenOverException(String location) {
        super("another process is archiving changes to " + location + "; run only one 'backup follow' per location");
    }
}
