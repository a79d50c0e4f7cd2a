package io.murmur.migration.psync;

import io.murmur.migration.data.MigrationException;

/** Reports that the source does not permit replication, so that only scanning can follow it. */
public final class PsyncForbiddenException extends MigrationException {

    PsyncForbiddenException(String message) {
        super(message);
    }
}
