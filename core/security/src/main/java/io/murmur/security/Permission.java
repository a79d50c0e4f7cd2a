package io.murmur.security;

/**
 * A user's permission on a cache. {@link #READ} and {@link #WRITE} are independent, and {@link #ADMIN} implies both.
 */
public enum Permission {
    READ,
    WRITE,
    /**
     * If granted on all caches, allows the metrics, the status endpoints and the dashboard on the HTTP port. It shows
     * no keys or values, and allows no changes.
     */
    MONITOR,
    /** Implies all other permissions. If granted on all caches, also allows the HTTP admin endpoints. */
    ADMIN
}
