package io.murmur.model;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.UUID;

/**
 * Encodes the placeholders that the Java client stores instead of a value: a cached miss, a load lease, or a deletion
 * that awaits write-behind. Readers treat all of them as absent.
 *
 * <p>A placeholder consists of an 8-byte prefix that no text or JSON starts with, a type byte and, for leases and deletions,
 * a unique id.
 */
public final class Placeholder {

    private static final byte[] PREFIX = {0, 'M', 'u', 'r', 'm', 'u', 'r', 0};
    private static final byte[] REFRESH_LEASE_SUFFIX = {0, 'l', 'e', 'a', 's', 'e'};
    private static final byte NO_VALUE = 1;
    private static final byte LOADING = 2;
    private static final byte DELETED = 3;

    private Placeholder() {}

    /** Returns the placeholder for a cached miss: the loader found no value. */
    public static byte[] cachedMiss() {
        return of(NO_VALUE, 0).array();
    }

    /** Returns the placeholder for a load lease: a client is loading the value. */
    public static byte[] lease(UUID id) {
        return withId(LOADING, id);
    }

    /** Returns the placeholder for a deletion that write-behind has not yet applied. */
    public static byte[] deletion(UUID id) {
        return withId(DELETED, id);
    }

    private static byte[] withId(byte kind, UUID id) {
        return of(kind, 2 * Long.BYTES)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .array();
    }

    private static ByteBuffer of(byte kind, int idBytes) {
        return ByteBuffer.allocate(PREFIX.length + 1 + idBytes).put(PREFIX).put(kind);
    }

    /** Returns whether an entry is a placeholder of any kind. */
    public static boolean isPlaceholder(byte[] entry) {
        return entry.length > PREFIX.length && Arrays.equals(entry, 0, PREFIX.length, PREFIX, 0, PREFIX.length);
    }

    /** Returns whether an entry is a {@link #lease}. */
    public static boolean isLease(byte[] entry) {
        return isPlaceholder(entry) && entry[PREFIX.length] == LOADING;
    }

    /** Returns whether an entry is a {@link #deletion}. */
    public static boolean isDeletion(byte[] entry) {
        return isPlaceholder(entry) && entry[PREFIX.length] == DELETED;
    }

    /** Returns the separate key that stores the lease while an existing value is refreshed. */
    public static byte[] refreshLeaseKey(byte[] key) {
        return ByteBuffer.allocate(key.length + REFRESH_LEASE_SUFFIX.length)
                .put(key)
                .put(REFRESH_LEASE_SUFFIX)
                .array();
    }

    /** Returns whether a key was created by {@link #refreshLeaseKey}. */
    public static boolean isRefreshLeaseKey(byte[] key) {
        int from = key.length - REFRESH_LEASE_SUFFIX.length;
        return from >= 0 && Arrays.equals(key, from, key.length, REFRESH_LEASE_SUFFIX, 0, REFRESH_LEASE_SUFFIX.length);
    }
}
