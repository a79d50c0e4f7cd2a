package io.murmur.client.internal.lock;

import java.util.Locale;

/** The kinds of lease, with the names of their operations in meters and spans. */
enum LeaseKind {
    LOCK,
    READ_LOCK,
    WRITE_LOCK,
    SEMAPHORE;

    private final String acquireOperation = name().toLowerCase(Locale.ROOT) + "_acquire";
    private final String releaseOperation = name().toLowerCase(Locale.ROOT) + "_release";

    String acquireOperation() {
        return acquireOperation;
    }

    String releaseOperation() {
        return releaseOperation;
    }
}
