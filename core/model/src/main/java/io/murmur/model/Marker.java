package io.murmur.model;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.UUID;

/**
 * Entry of the Java client that is no value: it says that there is none, that somebody loads it, or that it is still to be deleted from a database. Readers take all of these for nothing. Pure
 * functions on the bytes: eight that no text or JSON begins with, one for the kind, and a name that tells it from others.
 */
public final class Marker {

    private static final byte[] BEGINNING = {0, 'M', 'u', 'r', 'm', 'u', 'r', 0};
    private static final byte[] BESIDE = {0, 'l', 'e', 'a', 's', 'e'};
    private static final byte NO_VALUE = 1;
    private static final byte LOADING = 2;
    private static final byte DELETED = 3;

    private Marker() {}

    /** Returns the marker that says: there is no value, as its loader has found. */
    public static byte[] absence() {
        return of(NO_VALUE, 0).array();
    }

    /** Returns a lease: somebody loads the value. */
    public static byte[] lease(UUID name) {
        return named(LOADING, name);
    }

    /** Returns a deletion that is still to be written behind. */
    public static byte[] deletion(UUID name) {
        return named(DELETED, name);
    }

    private static byte[] named(byte kind, UUID name) {
        return of(kind, 2 * Long.BYTES)
                .putLong(name.getMostSignificantBits())
                .putLong(name.getLeastSignificantBits())
                .array();
    }

    private static ByteBuffer of(byte kind, int nameBytes) {
        return ByteBuffer.allocate(BEGINNING.length + 1 + nameBytes)
                .put(BEGINNING)
                .put(kind);
    }

    /** Returns whether an entry is a marker of any kind. */
    public static boolean is(byte[] entry) {
        return entry.length > BEGINNING.length
                && Arrays.equals(entry, 0, BEGINNING.length, BEGINNING, 0, BEGINNING.length);
    }

    /** Returns whether an entry is a {@link #lease}. */
    public static boolean isLease(byte[] entry) {
        return is(entry) && entry[BEGINNING.length] == LOADING;
    }

    /** Returns whether an entry is a {@link #deletion}. */
    public static boolean isDeletion(byte[] entry) {
        return is(entry) && entry[BEGINNING.length] == DELETED;
    }

    /** Returns the key of the lease beside a value that is still there while it is loaded anew. */
    public static byte[] beside(byte[] key) {
        return ByteBuffer.allocate(key.length + BESIDE.length)
                .put(key)
                .put(BESIDE)
                .array();
    }

    /** Returns whether a key is that of a lease {@link #beside} a value. */
    public static boolean isBeside(byte[] key) {
        int from = key.length - BESIDE.length;
        return from >= 0 && Arrays.equals(key, from, key.length, BESIDE, 0, BESIDE.length);
    }
}
