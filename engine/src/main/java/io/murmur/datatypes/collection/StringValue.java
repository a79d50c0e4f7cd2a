package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.Root;
import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A decoded string, whose elements are its bytes. It is flat until a change finds or leaves it longer than
 * {@link io.murmur.datatypes.tree.TreeShape#flatStringBytes}, and then stays paged until it is replaced. Ranges exclude
 * their end. Not thread-safe.
 */
public final class StringValue extends StoredCollection {

    /** Reading or writing more bytes in one command is too slow for an event loop. */
    private static final int MAX_FAST_BYTES = 1 << 20;

    private static final byte[] EMPTY = {};

    private final PageContext pages;
    private byte[] flat;
    private @Nullable PagedString paged;

    /** Whether {@link #flat} belongs to a cell, and must be copied before it is changed. */
    private boolean isShared = true;

    private boolean exists;

    private StringValue(byte[] flat, @Nullable PagedString paged, boolean exists, PageContext pages) {
        this.flat = flat;
        this.paged = paged;
        this.exists = exists;
        this.pages = pages;
    }

    /** Decodes a cell, as specified by {@link StoredCollection.Decoder#of}. */
    public static StringValue of(Cell.@Nullable Live cell, PageContext pages) {
        return cell == null ? new StringValue(EMPTY, null, false, pages) : decode(cell.value(), pages);
    }

    /**
     * Decodes a flat or paged string.
     *
     * @throws WrongTypeException if the value has another type
     */
    public static StringValue decode(TypedValue value, PageContext pages) {
        if (value.isPagedString()) {
            return new StringValue(EMPTY, PagedString.decode(value, pages), true, pages);
        }
        if (!value.isString()) {
            throw new WrongTypeException();
        }
        return new StringValue(value.bytes(), null, true, pages);
    }

    /** Returns the length of a flat or paged string. Reads no page. */
    public static int lengthOf(TypedValue value) {
        return value.isPagedString() ? PagedString.lengthOf(value) : value.length();
    }

    /** Returns the value that stores a whole string: flat if it fits into a cell, or else a root with inline pages. */
    public static TypedValue encode(byte[] content, PageContext pages) {
        return content.length <= Limits.VALUE_CEILING_BYTES
                ? TypedValue.string(content)
                : toPages(content, pages).root().encode();
    }

    private static PagedString toPages(byte[] content, PageContext pages) {
        announce(content.length, pages);
        PagedString string = PagedString.create(content.length, pages);
        string.load(content, 0, content.length);
        return string;
    }

    private static void announce(int bytes, PageContext pages) {
        if (bytes > MAX_FAST_BYTES) {
            pages.beforeSlowWork();
        }
    }

    @Override
    public int size() {
        return paged == null ? flat.length : paged.length();
    }

    /** Returns the length to which this string can grow. It is lower if the string cannot be converted to pages. */
    public int maxSize() {
        return paged == null && pages.shape().flatStringBytes() >= Limits.VALUE_CEILING_BYTES
                ? Limits.VALUE_CEILING_BYTES
                : Limits.STRING_CEILING_BYTES;
    }

    public boolean isPaged() {
        return paged != null;
    }

    /** Returns a copy of a range. The bytes beyond the end of the string are zeros. */
    public byte[] read(int from, int to) {
        if (from >= Math.min(to, size())) {
            return new byte[to - from];
        }
        if (paged == null) {
            return Arrays.copyOfRange(flat, from, to);
        }
        announce(to - from, pages);
        return paged.read(from, to);
    }

    /**
     * Returns an offset such that all bytes from {@code from} up to that offset are zeros. Skips only the blocks of a
     * paged string that have no entry, so more zeros may follow.
     */
    public int skipZeros(int from) {
        return paged == null ? from : paged.skipZeros(from);
    }

    /** Requests all pages of the string together, unless they are in memory. */
    public void prefetch() {
        if (paged != null) {
            paged.prefetchAll();
        }
    }

    /** Like {@link #prefetch()}, for the bytes at some offsets. */
    public void prefetch(int[] offsets) {
        if (paged != null) {
            paged.prefetch(offsets);
        }
    }

    /**
     * Overwrites a range, and {@linkplain #extendTo extends} the string if the range ends beyond it. Even an empty
     * write counts as a change.
     */
    public void write(int offset, byte[] bytes) {
        extendTo(offset + bytes.length);
        if (bytes.length == 0) {
            markChanged();
            return;
        }
        convertIfAbove(flat.length);
        if (paged != null) {
            announce(bytes.length, pages);
            paged.write(offset, bytes);
        } else {
            flat = isShared ? flat.clone() : flat;
            isShared = false;
            System.arraycopy(bytes, 0, flat, offset, bytes.length);
        }
        markChanged();
    }

    /** Creates the string if it does not exist, and pads it with zeros to a length of at most {@link #maxSize}. */
    public void extendTo(int length) {
        if (exists && length <= size()) {
            return;
        }
        Objects.checkFromToIndex(0, length, maxSize());
        convertIfAbove(length);
        if (paged != null) {
            paged.setLength(length);
        } else {
            flat = Arrays.copyOf(flat, length);
            isShared = false;
        }
        exists = true;
        markChanged();
    }

    private void convertIfAbove(int length) {
        if (paged == null && length > pages.shape().flatStringBytes()) {
            paged = toPages(flat, pages);
            flat = EMPTY;
        }
    }

    /** Returns the approximate size of the data that the writes to this copy have added to its pages. */
    public long addedBytes() {
        return paged == null ? 0 : paged.addedBytes();
    }

    @Override
    public boolean exists() {
        return exists;
    }

    @Override
    protected @Nullable Root pagedRoot() {
        return paged == null ? null : paged.root();
    }

    @Override
    public TypedValue encode() {
        markEncoded();
        isShared = true;
        return paged == null ? TypedValue.editedString(flat) : paged.root().encode();
    }
}
