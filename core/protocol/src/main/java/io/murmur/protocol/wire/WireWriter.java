package io.murmur.protocol.wire;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.zip.Checksum;

/**
 * Writes numbers, bytes and text to a growable array. It enforces the same limits as {@link WireReader}, so an invalid
 * field throws {@link IllegalArgumentException} at the sender. Reusable with {@link #clear()}. Not thread-safe.
 */
public final class WireWriter {

    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private static final int INITIAL_BYTES = 64;

    /** {@link #clear()} releases a buffer that has grown beyond this size. */
    private static final int MAX_RETAINED_BYTES = 1 << 20;

    /** The minimum size of a value that a {@linkplain #zeroCopy() zero-copy} writer references instead of copying. */
    public static final int LARGE_VALUE_BYTES = 64 << 10;

    /**
     * A value that is referenced instead of copied.
     *
     * @param at the offset in {@link #array()} at which the value must be inserted
     */
    public record Shared(int at, byte[] value) {}

    private final boolean isZeroCopy;
    private final List<Shared> shared;
    private byte[] bytes;
    private int size;
    private int sharedBytes;

    public WireWriter() {
        this(INITIAL_BYTES);
    }

    /** Creates a writer that holds {@code capacity} bytes before it must grow. */
    public WireWriter(int capacity) {
        this(capacity, false);
    }

    private WireWriter(int capacity, boolean isZeroCopy) {
        this.isZeroCopy = isZeroCopy;
        this.shared = isZeroCopy ? new ArrayList<>() : Collections.emptyList();
        this.bytes = new byte[capacity];
    }

    /**
     * Returns a writer that references large values instead of copying them. The caller must insert the
     * {@link #shared()} values into the output, and must not modify them until then.
     */
    public static WireWriter zeroCopy() {
        return new WireWriter(INITIAL_BYTES, true);
    }

    /** Discards all written data. */
    public void clear() {
        size = 0;
        sharedBytes = 0;
        shared.clear();
        if (bytes.length > MAX_RETAINED_BYTES) {
            bytes = new byte[INITIAL_BYTES];
        }
    }

    /** Returns the number of valid bytes in {@link #array()}. */
    public int size() {
        return size;
    }

    /** Returns the total number of bytes written, including referenced values. */
    public int length() {
        return size + sharedBytes;
    }

    /** Returns the values that were not copied, in order. Valid until the next write. */
    public List<Shared> shared() {
        return shared;
    }

    /** Updates a checksum with the output from array offset {@code from}, including referenced values. */
    void addTo(Checksum checksum, int from) {
        int done = from;
        for (Shared value : shared) {
            if (value.at() >= from) {
                checksum.update(bytes, done, value.at() - done);
                checksum.update(value.value(), 0, value.value().length);
                done = value.at();
            }
        }
        checksum.update(bytes, done, size - done);
    }

    /** Copies the whole output, including referenced values, into a buffer. */
    public void copyTo(ByteBuffer to) {
        int done = 0;
        for (Shared value : shared) {
            to.put(bytes, done, value.at() - done).put(value.value());
            done = value.at();
        }
        to.put(bytes, done, size - done);
    }

    /** Returns the backing array, whose first {@link #size()} bytes are the output. Valid until the next write. */
    public byte[] array() {
        return bytes;
    }

    public byte[] toByteArray() {
        return Arrays.copyOf(bytes, size);
    }

    /** Returns the written bytes, without a copy if they fill the capacity. Do not use this writer afterwards. */
    public byte[] finish() {
        return size == bytes.length ? bytes : toByteArray();
    }

    public void writeByte(int value) {
        ensureCapacity(1);
        bytes[size++] = (byte) value;
    }

    public void writeInt(int value) {
        ensureCapacity(4);
        putInt(size, value);
        size += 4;
    }

    /** Truncates the array to {@code newSize} bytes, and drops the referenced values at higher offsets. */
    public void truncate(int newSize) {
        size = newSize;
        while (!shared.isEmpty() && shared.get(shared.size() - 1).at() > newSize) {
            sharedBytes -= shared.remove(shared.size() - 1).value().length;
        }
    }

    /** Overwrites four bytes written before. */
    void putInt(int at, int value) {
        INTS.set(bytes, at, value);
    }

    public void writeLong(long value) {
        ensureCapacity(8);
        LONGS.set(bytes, size, value);
        size += 8;
    }

    /** Writes a varint with seven bits per byte, least significant first. Negative numbers take ten bytes. */
    public void writeVarint(long value) {
        ensureCapacity(varintBytes(value));
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            bytes[size++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[size++] = (byte) rest;
    }

    /** Returns the number of bytes that {@link #writeVarint} writes. */
    public static int varintBytes(long value) {
        return (Long.SIZE + 6 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    /** Writes a varint that must be between 0 and the given maximum, inclusive. */
    public void writeCount(long value, int max) {
        if (value < 0 || value > max) {
            throw new IllegalArgumentException("length or count " + value + " is outside the range 0 to " + max);
        }
        writeVarint(value);
    }

    /** Writes a byte array, prefixed with its length as a varint. */
    public void writeBytes(byte[] value, int max) {
        writeCount(value.length, max);
        writeRaw(value);
    }

    /** Writes a part of an array like {@link #writeBytes}, but always copies it. */
    public void writeRange(byte[] array, int from, int length) {
        writeVarint(length);
        writeRaw(array, from, length);
    }

    /** Copies a part of an array, without a length. */
    public void writeRaw(byte[] array, int from, int length) {
        ensureCapacity(length);
        System.arraycopy(array, from, bytes, size, length);
        size += length;
    }

    /** Writes a byte array without its length. */
    public void writeRaw(byte[] value) {
        if (isZeroCopy && value.length >= LARGE_VALUE_BYTES) {
            shared.add(new Shared(size, value));
            sharedBytes = Math.addExact(sharedBytes, value.length);
            return;
        }
        writeRaw(value, 0, value.length);
    }

    /**
     * Writes length-prefixed UTF-8, and rejects oversized text. Use it for identifiers, which must not be truncated.
     */
    public void writeText(String text, int maxBytes) {
        int length = text.length();
        if (length < 128 && length <= maxBytes && writeAscii(text)) {
            return;
        }
        writeBytes(text.getBytes(StandardCharsets.UTF_8), maxBytes);
    }

    /** Writes human-readable text like {@link #writeText}, but truncates oversized text at a character boundary. */
    public void writeTruncatedText(String text, int maxBytes) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        int end = Math.min(utf8.length, maxBytes);
        while (end < utf8.length && end > 0 && isContinuation(utf8[end])) {
            end--;
        }
        writeBytes(end == utf8.length ? utf8 : Arrays.copyOf(utf8, end), maxBytes);
    }

    /** Appends the output of another writer, which must not reference any values. */
    public void writeAll(WireWriter other) {
        ensureCapacity(other.size);
        System.arraycopy(other.bytes, 0, bytes, size, other.size);
        size += other.size;
    }

    /** Returns whether a byte is a UTF-8 continuation byte. */
    private static boolean isContinuation(byte utf8) {
        return (utf8 & 0xC0) == 0x80;
    }

    /** Writes text of fewer than 128 characters if it is all ASCII, and returns whether it was written. */
    private boolean writeAscii(String text) {
        int length = text.length();
        ensureCapacity(length + 1);
        byte[] to = bytes;
        int at = size;
        int all = 0;
        to[at] = (byte) length;
        for (int i = 0; i < length; i++) {
            char next = text.charAt(i);
            all |= next;
            to[at + 1 + i] = (byte) next;
        }
        size += all < 128 ? length + 1 : 0;
        return all < 128;
    }

    private void ensureCapacity(int more) {
        if (bytes.length - size < more) {
            bytes = Arrays.copyOf(bytes, Math.max(Math.addExact(size, more), bytes.length * 2));
        }
    }
}
