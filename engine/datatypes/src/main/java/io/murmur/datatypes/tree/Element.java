package io.murmur.datatypes.tree;

import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A key with its value, or with a reference to the page of a large value. */
final class Element implements Patch.Piece {

    /** The key of every element of a positional tree. */
    static final byte[] EMPTY = {};

    private static final int LENGTH_FIELDS_BYTES = 3;
    private static final int REFERENCE_BYTES = 9;

    private final byte[] key;
    private final int valueLength;
    private final boolean isLarge;

    /** Empty once the value has a page. */
    private byte[] value;

    private @Nullable PageName page;

    Element(byte[] key, byte[] value, TreeShape shape) {
        this.key = key;
        this.value = value;
        this.valueLength = value.length;
        this.isLarge = value.length > shape.largeValueBytes();
    }

    /** Reads the output of {@link #write}. */
    Element(PageReader in) {
        key = in.readBytes();
        value = in.readBytes();
        valueLength = value.length > 0 ? value.length : (int) in.readNumber();
        isLarge = valueLength > value.length;
        page = isLarge ? in.readReference() : null;
    }

    /** Skips the output of {@link #write}, and returns the element's {@link #bytes()}. */
    static int skip(PageReader in) {
        int keyLength = in.skipBytes();
        return LENGTH_FIELDS_BYTES + keyLength + skipValue(in);
    }

    /** Returns the approximate size of the skipped value or reference. */
    private static int skipValue(PageReader in) {
        int length = in.skipBytes();
        if (length > 0 || in.readNumber() == 0) {
            return length;
        }
        in.readReference();
        return REFERENCE_BYTES;
    }

    /** Writes the key and the value. A large value is written as an empty one, followed by its length and page. */
    void write(PageWriter out, PageTable pages) {
        if (isLarge && page == null) {
            page = pages.add(Page.contentOf(value), false);
            value = EMPTY;
        }
        out.writeBytes(key);
        out.writeBytes(value);
        if (value.length == 0) {
            out.writeNumber(valueLength);
        }
        if (page != null) {
            out.writeReference(page, 1L + valueLength);
        }
    }

    byte[] key() {
        return key;
    }

    byte[] value(PageTable pages) {
        return page == null ? value : pages.get(page).value();
    }

    int valueLength() {
        return valueLength;
    }

    /** Adds the value's page to {@code missing} unless it is in memory. */
    void probeValue(PageTable pages, Set<PageName> missing) {
        if (page != null) {
            pages.count(page, valueLength);
            if (!pages.isInMemory(page)) {
                missing.add(page);
            }
        }
    }

    /** Returns the shortest prefix of the key that is greater than a preceding key; empty in a positional tree. */
    byte[] separatorAfter(byte[] precedingKey) {
        return Arrays.copyOf(key, Arrays.mismatch(precedingKey, key) + 1);
    }

    @Override
    public long count() {
        return 1;
    }

    @Override
    public int bytes() {
        return LENGTH_FIELDS_BYTES + key.length + (isLarge ? REFERENCE_BYTES : valueLength);
    }
}
