package io.murmur.protocol.wire;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Reads numbers, bytes and text from an array. Truncated input or an invalid length throws {@link MalformedException}
 * before any memory is allocated. Reusable with {@link #reset}. Not thread-safe.
 */
public final class WireReader {

    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private byte[] bytes;
    private int position;
    private int end;

    /** The last ASCII string read, cached because most strings are the same cache name. */
    private String lastText = "";

    public WireReader(byte[] bytes) {
        this(bytes, 0, bytes.length);
    }

    public WireReader(byte[] bytes, int from, int to) {
        this.bytes = bytes;
        this.position = from;
        this.end = to;
    }

    /** Points this reader at a new range of bytes. */
    public void reset(byte[] newBytes, int from, int to) {
        bytes = newBytes;
        position = from;
        end = to;
    }

    public int position() {
        return position;
    }

    public int remaining() {
        return end - position;
    }

    public void skipRemaining() {
        position = end;
    }

    /** Skips {@code length} bytes, which must not be negative. */
    public void skip(int length) {
        require(length);
        position += length;
    }

    /** Skips the next byte if it has this value, and returns whether it did. */
    public boolean skipIf(int value) {
        boolean isNext = position < end && bytes[position] == value;
        position += isNext ? 1 : 0;
        return isNext;
    }

    public byte readByte() {
        require(1);
        return bytes[position++];
    }

    public boolean readBoolean() {
        byte value = readByte();
        return switch (value) {
            case 0 -> false;
            case 1 -> true;
            default -> throw new MalformedException("not a boolean: " + value + " (expected 0 or 1)");
        };
    }

    public int readInt() {
        require(4);
        int value = (int) INTS.get(bytes, position);
        position += 4;
        return value;
    }

    public long readLong() {
        require(8);
        long value = (long) LONGS.get(bytes, position);
        position += 8;
        return value;
    }

    public long readVarint() {
        long value = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            byte next = readByte();
            value |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw new MalformedException("varint is longer than ten bytes");
    }

    /** Reads a varint that must be between 0 and the given maximum, inclusive. */
    public int readCount(int max) {
        long value = readVarint();
        if (value < 0 || value > max) {
            throw new MalformedException("length or count " + value + " is outside the range 0 to " + max);
        }
        return (int) value;
    }

    public byte[] readBytes(int max) {
        return readRaw(readCount(max));
    }

    /** Reads like {@link #readBytes}, but into an array from index {@code at}. Returns the index after the bytes. */
    public int readInto(byte[] array, int at) {
        return readInto(array, at, readCount(array.length - at));
    }

    /** Copies {@code length} bytes into an array at an offset, and returns the offset after them. */
    public int readInto(byte[] array, int at, int length) {
        skip(length);
        System.arraycopy(bytes, position - length, array, at, length);
        return at + length;
    }

    /** Reads bytes whose length is already known. */
    byte[] readRaw(int length) {
        require(length);
        byte[] value = Arrays.copyOfRange(bytes, position, position + length);
        position += length;
        return value;
    }

    public String readText(int maxBytes) {
        int length = readCount(maxBytes);
        require(length);
        if (isLastText(length)) {
            position += length;
            return lastText;
        }
        for (int i = position; i < position + length; i++) {
            if (bytes[i] < 0) {
                return readUtf8(length);
            }
        }
        lastText = new String(bytes, position, length, StandardCharsets.ISO_8859_1);
        position += length;
        return lastText;
    }

    private boolean isLastText(int length) {
        if (length != lastText.length()) {
            return false;
        }
        for (int i = 0; i < length; i++) {
            if (bytes[position + i] != lastText.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    private String readUtf8(int length) {
        try {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes, position, length))
                    .toString();
            position += length;
            return text;
        } catch (CharacterCodingException e) {
            throw new MalformedException("text is not valid UTF-8");
        }
    }

    /** Throws a {@link MalformedException} if unread bytes remain. */
    public void expectEnd() {
        if (position != end) {
            throw new MalformedException((end - position) + " unexpected trailing bytes");
        }
    }

    private void require(int length) {
        if (end - position < length) {
            throw new MalformedException("truncated input: " + length + " bytes needed, " + (end - position) + " left");
        }
    }
}
