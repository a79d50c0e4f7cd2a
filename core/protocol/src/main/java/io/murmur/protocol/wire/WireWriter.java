package io.murmur.protocol.wire;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.Checksum;

/**
 * Writer of numbers, bytes and text to an array that grows. Whatever {@link WireReader} reads up to a bound is written with the same bound,
 * and what lies beyond it throws {@link IllegalArgumentException} here, where the mistake is, and not at the reader's. Reusable through
 * {@link #clear()}; not for use by several threads.
 */
public final class WireWriter {

    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    /** A buffer that has grown beyond this for one large value is let go by {@link #clear()}. */
    private static final int KEPT_BYTES = 1 << 20;

    /** A value of so many bytes is not copied by a writer that is {@link #sharing()}. */
    public static final int LONG_VALUE_BYTES = 64 << 10;

    /**
     * A value that was not copied.
     *
     * @param at the value belongs behind so many bytes of the {@link #array()}
     */
    public record Shared(int at, byte[] value) {}

    private final boolean isSharing;
    private final List<Shared> shared = new ArrayList<>(1);
    private byte[] bytes = new byte[512];
    private int size;
    private int sharedBytes;

    public WireWriter() {
        this(false);
    }

    private WireWriter(boolean isSharing) {
        this.isSharing = isSharing;
    }

    /**
     * Returns a writer that refers to long values in place of copying them. Whoever takes what was written has to put them in their places:
     * {@link #shared()}. The values must not be changed until then.
     */
    public static WireWriter sharing() {
        return new WireWriter(true);
    }

    /** Forgets what was written. */
    public void clear() {
        size = 0;
        sharedBytes = 0;
        shared.clear();
        if (bytes.length > KEPT_BYTES) {
            bytes = new byte[512];
        }
    }

    /** Returns how many bytes of the {@link #array()} count. */
    public int size() {
        return size;
    }

    /** Returns how many bytes were written, values that were not copied included. */
    public int length() {
        return size + sharedBytes;
    }

    /** Returns the values that were not copied, in order. Valid until the next write. */
    public List<Shared> shared() {
        return shared;
    }

    /** Adds to a checksum all that was written behind the first bytes of the {@link #array()}, values that were not copied included. */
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

    /** Puts all that was written into a buffer. */
    public void copyTo(ByteBuffer to) {
        int done = 0;
        for (Shared value : shared) {
            to.put(bytes, done, value.at() - done).put(value.value());
            done = value.at();
        }
        to.put(bytes, done, size - done);
    }

    /** The array written to, of which the first {@link #size()} bytes count. Valid until the next write. */
    public byte[] array() {
        return bytes;
    }

    public byte[] toByteArray() {
        return Arrays.copyOf(bytes, size);
    }

    public void writeByte(int value) {
        ensure(1);
        bytes[size++] = (byte) value;
    }

    public void writeInt(int value) {
        ensure(4);
        putInt(size, value);
        size += 4;
    }

    /** Forgets what was written after so many bytes of the {@link #array()}, and at least one byte behind them. */
    void truncate(int newSize) {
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
        ensure(8);
        LONGS.set(bytes, size, value);
        size += 8;
    }

    /** Seven bits a byte, the lowest first; negative numbers take ten bytes. */
    public void writeVarint(long value) {
        ensure(10);
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            bytes[size++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[size++] = (byte) rest;
    }

    /** A varint that must be between 0 and this bound. */
    public void writeCount(long value, int most) {
        if (value < 0 || value > most) {
            throw new IllegalArgumentException("a count of " + value + " where at most " + most + " is allowed");
        }
        writeVarint(value);
    }

    /** The length as a varint, and the bytes. */
    public void writeBytes(byte[] value, int most) {
        writeCount(value.length, most);
        if (isSharing && value.length >= LONG_VALUE_BYTES) {
            shared.add(new Shared(size, value));
            sharedBytes = Math.addExact(sharedBytes, value.length);
            return;
        }
        ensure(value.length);
        System.arraycopy(value, 0, bytes, size, value.length);
        size += value.length;
    }

    /** The length in bytes as a varint, and UTF-8. For names: one that is too long is refused, since a part of it is another name. */
    public void writeText(String text, int mostBytes) {
        int length = text.length();
        if (length < 128 && length <= mostBytes && writeAscii(text)) {
            return;
        }
        writeBytes(text.getBytes(StandardCharsets.UTF_8), mostBytes);
    }

    /** As {@link #writeText}, but for people: what is too long is cut behind its last whole character. */
    public void writeProse(String text, int mostBytes) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        int end = Math.min(utf8.length, mostBytes);
        while (end < utf8.length && end > 0 && isContinuation(utf8[end])) {
            end--;
        }
        writeBytes(end == utf8.length ? utf8 : Arrays.copyOf(utf8, end), mostBytes);
    }

    /** Writes all that another writer has, which shares nothing. */
    public void writeAll(WireWriter other) {
        ensure(other.size);
        System.arraycopy(other.bytes, 0, bytes, size, other.size);
        size += other.size;
    }

    /** Whether a byte of UTF-8 belongs to the character that began before it. */
    private static boolean isContinuation(byte utf8) {
        return (utf8 & 0xC0) == 0x80;
    }

    /** Writes a text of less than 128 characters and returns true, if all are ASCII. */
    private boolean writeAscii(String text) {
        int length = text.length();
        ensure(length + 1);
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

    private void ensure(int more) {
        if (bytes.length - size < more) {
            bytes = Arrays.copyOf(bytes, Math.max(Math.addExact(size, more), bytes.length * 2));
        }
    }
}
