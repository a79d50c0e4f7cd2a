package io.murmur.model;

import java.nio.charset.StandardCharsets;

/**
 * Creates and recognizes the keys under which the cluster stores internal data in a cache. They are ordinary keys, but
 * key listings omit them.
 */
public final class ReservedKey {

    private static final int TAG_BYTES = 4;

    private ReservedKey() {}

    /** Returns a reserved key with the given name that hashes to {@code slot}. */
    public static Key of(String cache, int slot, String name) {
        byte[] text = name.getBytes(StandardCharsets.UTF_8);
        byte[] bytes = new byte[TAG_BYTES + 1 + text.length];
        char tag = Slots.tag(slot);
        bytes[0] = '{';
        bytes[1] = (byte) (tag >>> 8);
        bytes[2] = (byte) tag;
        bytes[3] = '}';
        System.arraycopy(text, 0, bytes, TAG_BYTES + 1, text.length);
        return new Key(cache, bytes);
    }

    /** Returns whether a key is reserved. */
    public static boolean isReserved(Key key) {
        byte[] bytes = key.bytes();
        return bytes.length > TAG_BYTES + 1 && bytes[0] == '{' && bytes[3] == '}' && bytes[TAG_BYTES] == 0;
    }

    /** Returns the name part of a reserved key. */
    public static String name(Key key) {
        byte[] bytes = key.bytes();
        return new String(bytes, TAG_BYTES + 1, bytes.length - TAG_BYTES - 1, StandardCharsets.UTF_8);
    }
}
