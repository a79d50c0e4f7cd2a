package io.murmur.model;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** Derives the keys of the leases under which the Java client refreshes values. */
public final class Placeholder {

    
    private static final byte[] REFRESH_LEASE_SUFFIX = {0, 'l', 'e', 'a', 's', 'e'};
    

    private Placeholder() {}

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
