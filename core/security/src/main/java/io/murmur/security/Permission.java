package io.murmur.security;

/**
 * A user's permission on a cache. {@link #READ} and {@link #WRITE} are independent, and {@link #ADMIN} implies both.
 */
public enum Permission {
    READ,
    WRITE,
    /** Implies read and write. If granted on all caches, also allows the HTTP admin endpoints. */
    ADMIN
}
