package io.murmur.datatypes.tree;

import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A key with its value, or with a reference to the page of a large value. Most decoded elements are only compared or
 * written again, so they refer to their encoded bytes instead of copying them.
 */
final class Element implements Patch.Piece {

    /** The key of every element of a positional tree. */
    static final byte[] EMPTY = {};

    private static final int LENGTH_FIELDS_BYTES = 3;
    private static final int REFERENCE_BYTES = 9;

    private final byte[] keyArray;
    private final int keyOffset;
    private final int keyLength;
    private final int valueOffset;
    private final int valueLength;
    private final boolean isLarge;

    /** The array that contains the value, or an empty array once the value has a page of its own. */
    private byte[] valueArray;

    private @Nullable PageName page;

    Element(byte[] key, byte[] value, TreeShape shape) {
        this.keyArray = key;
        this.keyOffset = 0;
        this.keyLength = key.length;
        this.valueArray = value;
        this.valueOffset = 0;
        this.valueLength = value.length;
        this.isLarge = value.length > shape.largeValueBytes();
    }

    /** Reads the output of {@link #write}. */
    Element(PageReader in) {
        keyArray = in.array();
        keyLength = in.skipBytes();
        keyOffset = in.position() - keyLength;
        int inlineLength = in.skipBytes();
        valueOffset = in.position() - inlineLength;
        valueLength = inlineLength > 0 ? inlineLength : (int) in.readNumber();
        isLarge = valueLength > inlineLength;
        valueArray = isLarge ? EMPTY : in.array();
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
            page = pages.add(Page.contentOf(valueArray), false);
            valueArray = EMPTY;
        }
        out.writeBytes(keyArray, keyOffset, keyLength);
        if (!isLarge && valueLength > 0) {
            out.writeBytes(valueArray, valueOffset, valueLength);
        } else {
            out.writeBytes(EMPTY);
            out.writeNumber(valueLength);
        }
        if (page != null) {
            out.writeReference(page, 1L + valueLength);
        }
    }

    byte[] key() {
        return new ByteRange(keyArray, keyOffset, keyOffset + keyLength).toArray();
    }

    /** Compares the key with another one in unsigned order. */
    int compareKey(byte[] other) {
        return Arrays.compareUnsigned(keyArray, keyOffset, keyOffset + keyLength, other, 0, other.length);
    }

    ByteRange value(PageTable pages) {
        return page == null
                ? new ByteRange(valueArray, valueOffset, valueOffset + valueLength)
                : pages.get(page).value();
    }

    /** Returns whether two decoded elements have equal small values, or refer to the same page. */
    boolean hasSameStoredValue(Element other) {
        return (page != null || other.page != null)
                ? Objects.equals(page, other.page)
                : Arrays.equals(
                        valueArray,
                        valueOffset,
                        valueOffset + valueLength,
                        other.valueArray,
                        other.valueOffset,
                        other.valueOffset + other.valueLength);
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
        byte[] key = key();
        return Arrays.copyOf(key, Arrays.mismatch(precedingKey, key) + 1);
    }

    @Override
    public long count() {
        return 1;
    }

    @Override
    public int bytes() {
        return LENGTH_FIELDS_BYTES + keyLength + (isLarge ? REFERENCE_BYTES : valueLength);
    }
}
