package io.murmur.model;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Creates and recognizes tag records. Each tag in use has one record in its cache, of {@link KeyKind#TAG}. The
 * value is a random 64-bit generation. Deleting the record invalidates all entries that carry this generation.
 */
public final class TagRecord {

    /** Maximum size of a tag in UTF-8. */
    public static final int MAX_TAG_BYTES = 255;

    private TagRecord() {}

    /** Returns whether a tag is well-formed Unicode text of 1 to {@link #MAX_TAG_BYTES} bytes. */
    public static boolean isValidTag(String tag) {
        byte[] bytes = tag.getBytes(StandardCharsets.UTF_8);
        return bytes.length > 0
                && bytes.length <= MAX_TAG_BYTES
                && new String(bytes, StandardCharsets.UTF_8).equals(tag);
    }

    /** Returns the key of a tag's record. */
    public static Key key(String cache, String tag) {
        return Key.of(cache, KeyKind.TAG, tag);
    }

    /** Returns whether a key belongs to a tag record. */
    public static boolean isKey(Key key) {
        return key.kind() == KeyKind.TAG;
    }

    /** Returns the value of a record with the given generation. */
    public static TypedValue value(long generation) {
        return TypedValue.string(
                ByteBuffer.allocate(Long.BYTES).putLong(generation).array());
    }

    /** Returns the generation in a record's value. */
    public static long generation(TypedValue value) {
        return ByteBuffer.wrap(Arrays.copyOf(value.bytes(), Long.BYTES)).getLong();
    }

    /** Returns whether a record exists and holds the generation of {@code tag}. */
    public static boolean matches(@Nullable Cell record, TagGeneration tag) {
        return record instanceof Cell.Live live && generation(live.value()) == tag.generation();
    }
}
