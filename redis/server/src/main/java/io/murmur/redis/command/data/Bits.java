package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.StringUpdates.bytes;
import static io.murmur.redis.command.data.StringUpdates.putKeepingTtl;

import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.atomic.UpdateFunction.Update;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntBinaryOperator;

/** Bit operations on strings. Bit 0 is the most significant bit of the first byte. */
final class Bits {

    private static final int MAX_POSITIONS = 1 << 20;

    private Bits() {}

    /**
     * An inclusive range of a string. Negative indexes count from the end.
     *
     * @param inBits whether the indexes count bits rather than bytes
     * @param hasEnd whether the end was specified; if not, BITPOS treats the string as padded with zeros
     */
    record Range(long start, long end, boolean inBits, boolean hasEnd) {

        static final Range WHOLE = new Range(0, -1, false, false);

        /** Returns whether both indexes are negative and in reverse order. BITPOS skips this check. */
        private boolean isReversed() {
            return start < 0 && end < 0 && start > end;
        }

        /** Returns the offsets of the first and last bits. For an empty range, the first is greater than the last. */
        private long[] bounds(byte[] string) {
            long length = inBits ? string.length * 8L : string.length;
            long first = Math.max(0, start < 0 ? start + length : start);
            long last = Math.min(length - 1, Math.max(0, end < 0 ? end + length : end));
            if (first > last) {
                return new long[] {0, -1};
            }
            return inBits ? new long[] {first, last} : new long[] {first * 8, last * 8 + 7};
        }
    }

    /** Counts the set bits in a range. */
    static long count(byte[] string, Range range) {
        if (range.isReversed()) {
            return 0;
        }
        long[] ends = range.bounds(string);
        long count = 0;
        for (long bit = ends[0]; bit <= ends[1]; ) {
            if ((bit & 7) == 0 && bit + 7 <= ends[1]) {
                count += Integer.bitCount(string[(int) (bit >> 3)] & 0xFF);
                bit += 8;
            } else {
                count += get(string, bit++);
            }
        }
        return count;
    }

    /** Returns the offset of the first bit with the given value, or -1 if there is none. */
    static long position(byte[] string, int bitValue, Range range) {
        long[] ends = range.bounds(string);
        int skippedByte = bitValue == 1 ? 0 : 0xFF;
        for (long bit = ends[0]; bit <= ends[1]; ) {
            if ((bit & 7) == 0 && bit + 7 <= ends[1] && (string[(int) (bit >> 3)] & 0xFF) == skippedByte) {
                bit += 8;
            } else if (get(string, bit) == bitValue) {
                return bit;
            } else {
                bit++;
            }
        }
        return ends[0] <= ends[1] && bitValue == 0 && !range.hasEnd() ? ends[1] + 1 : -1;
    }

    /**
     * Returns the offsets of the bits with the given value, in ascending order.
     *
     * @param max the result limit; a byte range may exceed it to complete the last byte
     * @throws CommandException if there are too many offsets for one reply
     */
    static List<Reply> positions(byte[] string, int bitValue, Range range, long max) {
        if (range.isReversed()) {
            return List.of();
        }
        long[] ends = range.bounds(string);
        int skippedByte = bitValue == 1 ? 0 : 0xFF;
        List<Reply> found = new ArrayList<>();
        for (long bit = ends[0]; bit <= ends[1]; bit++) {
            boolean isByte = (bit & 7) == 0;
            if (found.size() >= max && (range.inBits() || isByte)) {
                break;
            }
            if (isByte && (string[(int) (bit >> 3)] & 0xFF) == skippedByte) {
                bit += 7;
            } else if (get(string, bit) == bitValue) {
                found.add(Reply.number(bit));
            }
            if (found.size() > MAX_POSITIONS) {
                throw new CommandException(
                        "ERR more than " + MAX_POSITIONS + " bits; ask for fewer at a time with LIMIT");
            }
        }
        return found;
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

    /**
     * Returns the SETBIT function, which pads the string with zeros as needed and replies with the previous bit.
     *
     * @param defaultExpiry the lifetime of a newly created key
     */
    static UpdateFunction<Reply> set(long bit, int value, Expiry defaultExpiry) {
        return (current, now) -> {
            byte[] previous = bytes(current);
            int previousBit = get(previous, bit);
            int length = (int) (bit >> 3) + 1;
            if (current != null && length <= previous.length && previousBit == value) {
                return new Update.Keep<>(Reply.number(previousBit));
            }
            byte[] next = Arrays.copyOf(previous, Math.max(previous.length, length));
            set(next, bit, value);
            return putKeepingTtl(current, now, defaultExpiry, next, Reply.number(previousBit));
        };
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

        /** Applies the operator, padding shorter sources with zeros to the length of the longest. */
        byte[] apply(List<byte[]> strings) {
            int longest =
                    strings.stream().mapToInt(string -> string.length).max().orElse(0);
            byte[] result = Arrays.copyOf(strings.get(0), longest);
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
                    byte[] duplicates = new byte[longest];
                    for (byte[] other : others) {
                        combine(duplicates, AND.apply(List.of(result, other)), (a, b) -> a | b);
                        combine(result, other, (a, b) -> a | b);
                    }
                    combine(result, duplicates, (a, b) -> a & ~b);
                }
            }
            return result;
        }

        private static void combine(byte[] into, byte[] other, IntBinaryOperator operator) {
            for (int i = 0; i < into.length; i++) {
                into[i] = (byte) operator.applyAsInt(into[i], i < other.length ? other[i] : 0);
            }
        }
    }
}
