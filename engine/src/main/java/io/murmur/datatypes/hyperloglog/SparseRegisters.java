package io.murmur.datatypes.hyperloglog;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Stores runs of equal registers. In these bit patterns, {@code n} is the length and {@code v} the value, both minus 1.
 *
 * <pre>
 * 00nnnnnn            up to 64 zeros
 * 01nnnnnn nnnnnnnn   up to 16,384 zeros
 * 1vvvvvnn            up to 4 registers with a value from 1 to 32
 * </pre>
 *
 * <p>The same registers have several encodings. To produce the one that Redis does, an update splits one run and then
 * joins only nearby runs.
 */
final class SparseRegisters implements Registers {
    /** Redis' default for {@code hll-sparse-max-bytes}, without the header. */
    private static final int MAX_BYTES = 3000 - HyperLogLog.HEADER_BYTES;

    private static final int MAX_VALUE = 32;
    private static final int MAX_VALUE_RUN = 4;
    private static final int MAX_SHORT_ZERO_RUN = 64;
    private static final int MAX_RUN_BYTES = 2;
    private static final int JOIN_ATTEMPTS = 5;

    private byte[] bytes;

    SparseRegisters(byte[] bytes) {
        this.bytes = bytes;
    }

    static SparseRegisters empty() {
        return new SparseRegisters(run(0, COUNT));
    }

    private static byte[] run(int value, int length) {
        int n = length - 1;
        if (length == 0) {
            return new byte[0];
        }
        if (value > 0) {
            return new byte[] {(byte) (0x80 | (value - 1) << 2 | n)};
        }
        return length <= MAX_SHORT_ZERO_RUN ? new byte[] {(byte) n} : new byte[] {(byte) (0x40 | n >> 8), (byte) n};
    }

    private int sizeAt(int offset) {
        return (bytes[offset] & 0xC0) == 0x40 ? 2 : 1;
    }

    private int valueAt(int offset) {
        return bytes[offset] < 0 ? ((bytes[offset] >> 2) & 0x1F) + 1 : 0;
    }

    private int lengthAt(int offset) {
        if (offset >= bytes.length || offset + sizeAt(offset) > bytes.length) {
            throw new CorruptRegistersException();
        }
        int first = bytes[offset];
        if (sizeAt(offset) == 2) {
            return ((first & 0x3F) << 8 | (bytes[offset + 1] & 0xFF)) + 1;
        }
        return (first < 0 ? first & 3 : first) + 1;
    }

    @Override
    public Update raise(int index, int value) {
        if (value > MAX_VALUE || bytes.length > COUNT * MAX_RUN_BYTES) {
            return Update.DOES_NOT_FIT;
        }
        int previousOffset = 0;
        int offset = 0;
        int indexInRun = index;
        int length = lengthAt(0);
        while (indexInRun >= length) {
            indexInRun -= length;
            previousOffset = offset;
            offset += sizeAt(offset);
            length = lengthAt(offset);
        }
        int current = valueAt(offset);
        if (value <= current) {
            return Update.UNCHANGED;
        }
        byte[] split = replaced(
                offset, sizeAt(offset), run(current, indexInRun), run(value, 1), run(current, length - indexInRun - 1));
        if (split.length > Math.max(bytes.length, MAX_BYTES)) {
            return Update.DOES_NOT_FIT;
        }
        bytes = split;
        joinRuns(previousOffset);
        return Update.RAISED;
    }

    private void joinRuns(int start) {
        int offset = start;
        for (int i = 0; i < JOIN_ATTEMPTS && offset + 1 < bytes.length; i++) {
            int value = valueAt(offset);
            if (value > 0 && value == valueAt(offset + 1) && lengthAt(offset) + lengthAt(offset + 1) <= MAX_VALUE_RUN) {
                bytes = replaced(offset, 2, run(value, lengthAt(offset) + lengthAt(offset + 1)));
            } else {
                offset += sizeAt(offset);
            }
        }
    }

    /** Returns a copy of the encoding in which {@code runs} replace the {@code size} bytes at {@code offset}. */
    private byte[] replaced(int offset, int size, byte[]... runs) {
        int added = Arrays.stream(runs).mapToInt(run -> run.length).sum();
        ByteBuffer out = ByteBuffer.allocate(bytes.length - size + added).put(bytes, 0, offset);
        for (byte[] run : runs) {
            out.put(run);
        }
        return out.put(bytes, offset + size, out.remaining()).array();
    }

    @Override
    public byte[] values() {
        byte[] values = new byte[COUNT];
        int index = 0;
        for (int offset = 0; index < COUNT || offset < bytes.length; offset += sizeAt(offset)) {
            int end = index + lengthAt(offset);
            if (end > COUNT) {
                throw new CorruptRegistersException();
            }
            Arrays.fill(values, index, end, (byte) valueAt(offset));
            index = end;
        }
        return values;
    }

    @Override
    public byte[] bytes() {
        return bytes;
    }
}
