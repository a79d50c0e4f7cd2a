package io.murmur.migration.data;

import java.io.IOException;

/**
 * Stops a migration, because retrying cannot help. The message says what the operator can do. Any other
 * {@link IOException} in a migration is treated as temporary.
 */
public class MigrationException extends IOException {

    public MigrationException(String message) {
        super(message);
    }

    /** Returns the exception for a key that cannot be migrated. */
    public static MigrationException forKey(DatabaseKey key, String reason) {
        return new MigrationException(
                "key " + key + " cannot be migrated: " + reason + ". To migrate without it, add --skip-keys PATTERN");
    }
}
