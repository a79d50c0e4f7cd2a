package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.redis.resp.Reply;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongBinaryOperator;

/** Bit operations on strings. Bit 0 is the most significant bit of the first byte. */
final class Bits {

    private static final int MAX_POSITIONS = 1 << 20;

    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());

    private Bits() {}

    /**
     * An inclusive range of a string. Negative indexes count from the end.
     *
     * @param inBits whether the indexes count bits rather than bytes
     * @param hasEnd whether the end was specified; if not, BITPOS treats the string as padded with zeros
     */
    record Range(long start, long end, boolean inBits, boolean hasEnd) {

        static final Range WHOLE = new Range(0, -1, false, false);
        static final Range EMPTY = new Range(1, 0, false, true);

        /** Returns whether both indexes are negative and in reverse order. BITPOS skips this check. */
        boolean isReversed() {
            return start < 0 && end < 0 && start > end;
        }

        /** Returns the offsets of the first and last bits. For an empty range, the first is greater than the last. */
        long[] bounds(int stringBytes) {
            long length = inBits ? stringBytes * 8L : stringBytes;
            long first = Math.max(0, start < 0 ? start + length : start);
            long last = Math.min(length - 1, Math.max(0, end < 0 ? end + length : end));
            if (first > last) {
                return new long[] {0, -1};
            }
            return inBits ? new long[] {first, last} : new long[] {first * 8, last * 8 + 7};
        }
    }

    /** Counts the set bits. */
    static final class Count implements BitScan.Visitor {

        private long count;

        @Override
        public boolean visit(byte[] part, long start, long first, long last) {
            for (long bit = first; bit <= last; ) {
                if (isWord(bit, last)) {
                    count += Long.bitCount(word(part, (int) (bit >> 3)));
                    bit += Long.SIZE;
                } else {
                    count += get(part, bit++);
                }
            }
            return true;
        }

        @Override
        public Reply reply(long first, long last) {
            return Reply.number(count);
        }
    }

    /** Finds the offset of the first bit with a value, or -1 if there is none. */
    static final class Position implements BitScan.Visitor {

        private final int bitValue;
        private final Range range;
        private long position = -1;

        Position(int bitValue, Range range) {
            this.bitValue = bitValue;
            this.range = range;
        }

        @Override
        public boolean visit(byte[] part, long start, long first, long last) {
            long bit = find(part, bitValue, first, last);
            position = bit > last ? -1 : start + bit;
            return position < 0;
        }

        @Override
        public Reply reply(long first, long last) {
            boolean isInPadding = position < 0 && first <= last && bitValue == 0 && !range.hasEnd();
            return Reply.number(isInPadding ? last + 1 : position);
        }
    }

    /** Lists the offsets of the bits with a value, in ascending order. Fails if there are too many for one reply. */
    static final class Positions implements BitScan.Visitor {

        private final int bitValue;
        private final Range range;
        private final long max;
        private final List<Reply> found = new ArrayList<>();
        private long lastByte = -1;

        /**
         * Creates an empty list.
         *
         * @param max the result limit; a byte range may exceed it to complete the last byte
         */
        Positions(int bitValue, Range range, long max) {
            this.bitValue = bitValue;
            this.range = range;
            this.max = max;
        }

        @Override
        public boolean visit(byte[] part, long start, long first, long last) {
            for (long bit = find(part, bitValue, first, last); bit <= last; bit = find(part, bitValue, bit + 1, last)) {
                if (found.size() >= max && (range.inBits() || (start + bit) >> 3 != lastByte)) {
                    return false;
                }
                check(
                        found.size() != MAX_POSITIONS,
                        "ERR more than " + MAX_POSITIONS + " bits; ask for fewer at a time with LIMIT");
                found.add(Reply.number(start + bit));
                lastByte = (start + bit) >> 3;
            }
            return found.size() < max;
        }

        @Override
        public Reply reply(long first, long last) {
            return new Reply.Array(found);
        }
    }

    /** Returns the first bit with a value from {@code first} to {@code last}, or a higher offset if there is none. */
    private static long find(byte[] string, int bitValue, long first, long last) {
        long skippedWord = bitValue == 1 ? 0 : -1;
        long bit = first;
        while (bit <= last) {
            if (isWord(bit, last) && word(string, (int) (bit >> 3)) == skippedWord) {
                bit += Long.SIZE;
            } else if (get(string, bit) == bitValue) {
                break;
            } else {
                bit++;
            }
        }
        return bit;
    }

    /** Returns whether a bit starts eight bytes that end at or before the bit {@code last}. */
    private static boolean isWord(long bit, long last) {
        return (bit & 7) == 0 && bit + Long.SIZE - 1 <= last;
    }

    private static long word(byte[] string, int index) {
        return (long) WORDS.get(string, index);
    }

    /** Returns the bit at an offset, or 0 if the offset is past the end. */
    static int get(byte[] string, long bit) {
        long index = bit >> 3;
        return index < string.length ? (string[(int) index] >> (7 - (bit & 7))) & 1 : 0;
    }

    /** Sets a bit in place. The offset must be within the string. */
    static void set(byte[] string, long bit, int value) {
        int index = (int) (bit >> 3);
        int mask = 1 << (7 - (bit & 7));
        string[index] = (byte) (value == 1 ? string[index] | mask : string[index] & ~mask);
    }

    /** The operators of BITOP. */
    enum Operation {
        AND,
        OR,
        XOR,
        /** Inverts a single source. */
        NOT,
        /** Bits set in the first source and in no other. */
        DIFF,
        /** Bits set in any other source but not in the first. */
        DIFF1,
        /** Bits set in the first source and in at least one other. */
        ANDOR,
        /** Bits set in exactly one source. */
        ONE;

        /** Returns whether the operator requires at least two sources. */
        boolean needsTwoSources() {
            return this == DIFF || this == DIFF1 || this == ANDOR;
        }

        /** Applies the operator to arrays of equal length, which is a multiple of eight. Overwrites the first. */
        byte[] apply(List<byte[]> strings) {
            byte[] result = strings.getFirst();
            List<byte[]> others = strings.subList(1, strings.size());
            switch (this) {
                case AND -> others.forEach(other -> combine(result, other, (a, b) -> a & b));
                case OR -> others.forEach(other -> combine(result, other, (a, b) -> a | b));
                case XOR -> others.forEach(other -> combine(result, other, (a, b) -> a ^ b));
                case NOT -> combine(result, result, (a, b) -> ~a);
                case DIFF -> others.forEach(other -> combine(result, other, (a, b) -> a & ~b));
                case DIFF1 -> combine(result, OR.apply(others), (a, b) -> ~a & b);
                case ANDOR -> combine(result, OR.apply(others), (a, b) -> a & b);
                case ONE -> {
                    byte[] duplicates = new byte[result.length];
                    for (byte[] other : others) {
                        combine(duplicates, AND.apply(List.of(result.clone(), other)), (a, b) -> a | b);
                        combine(result, other, (a, b) -> a | b);
                    }
                    combine(result, duplicates, (a, b) -> a & ~b);
                }
            }
            return result;
        }

        private static void combine(byte[] into, byte[] other, LongBinaryOperator operator) {
            for (int i = 0; i < into.length; i += Long.BYTES) {
                WORDS.set(into, i, operator.applyAsLong(word(into, i), word(other, i)));
            }
        }
    }
}
