package io.murmur.model;

import java.nio.charset.StandardCharsets;

/** Key of a cache under which the cluster keeps something for itself. It is a key like any other, but that no list of keys has it. */
public final class ReservedKey {

    private static final int TAG_BYTES = 4;

    private ReservedKey() {}

    /** Returns the key of this slot for something of this name, in letters of ASCII. */
    public static Key of(String cache, int slot, String name) {
        byte[] text = name.getBytes(StandardCharsets.US_ASCII);
        byte[] bytes = new byte[TAG_BYTES + 1 + text.length];
        char tag = Slots.tag(slot);
        bytes[0] = '{';
        bytes[1] = (byte) (tag >>> 8);
        bytes[2] = (byte) tag;
        bytes[3] = '}';
        System.arraycopy(text, 0, bytes, TAG_BYTES + 1, text.length);
        return new Key(cache, bytes);
    }

    /** Returns whether a key is one of these. */
    public static boolean is(Key key) {
        byte[] bytes = key.bytes();
        return bytes.length > TAG_BYTES + 1 && bytes[0] == '{' && bytes[3] == '}' && bytes[TAG_BYTES] == 0;
    }

    /** Returns the name in a key of which {@link #is} holds. */
    public static String name(Key key) {
        byte[] bytes = key.bytes();
        return new String(bytes, TAG_BYTES + 1, bytes.length - TAG_BYTES - 1, StandardCharsets.US_ASCII);
    }
}
