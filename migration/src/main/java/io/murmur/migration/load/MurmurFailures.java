package io.murmur.migration.load;

import io.murmur.client.AuthenticationException;
import io.murmur.client.MurmurException;
import io.murmur.client.UnauthorizedException;
import io.murmur.migration.data.MigrationException;
import java.io.IOException;

/** Converts the failures of the Java client to those of a migration. */
public final class MurmurFailures {
    private MurmurFailures() {}

    /** Returns a {@link MigrationException} if the user lacks a permission, and a temporary failure otherwise. */
    public static IOException toIoException(MurmurException cause) {
        String message = "a request to Murmur failed: " + cause.getMessage();
        return cause instanceof UnauthorizedException || cause instanceof AuthenticationException
                ? new MigrationException(message)
                : new IOException(message, cause);
    }
}
