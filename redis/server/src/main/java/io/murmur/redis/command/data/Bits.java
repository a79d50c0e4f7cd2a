package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.StringChanges.bytes;
import static io.murmur.redis.command.data.StringChanges.rewritten;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntBinaryOperator;

/** A string as bits, the highest of its first byte the first. Pure. */
final class Bits {

    private static final int MOST_POSITIONS = 1 << 20;

    private Bits() {}

    /**
     * A part of a string. Both ends are included, and counted from the string's end when below 0.
     *
     * @param inBits whether they count bits, else bytes
     * @param hasEnd whether the end was said, and so what is behind the string does not count as zeros
     */
    record Part(long start, long end, boolean inBits, boolean hasEnd) {

        static final Part WHOLE = new Part(0, -1, false, false);

        /** Whether it ends before it begins, by what was said: BITPOS alone does not mind. */
        private boolean isReversed() {
            return start < 0 && end < 0 && start > end;
        }

        /** The first and the last bit; the first is behind the last when the part is empty. */
        private long[] of(byte[] string) {
            long length = inBits ? string.length * 8L : string.length;
            long first = Math.max(0, start < 0 ? start + length : start);
            long last = Math.min(length - 1, Math.max(0, end < 0 ? end + length : end));
            if (first > last) {
                return new long[] {0, -1};
            }
            return inBits ? new long[] {first, last} : new long[] {first * 8, last * 8 + 7};
        }
    }

    /** How many bits are set. */
    static long count(byte[] string, Part part) {
        if (part.isReversed()) {
            return 0;
        }
        long[] ends = part.of(string);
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

    /** Where the first bit is that is set, or clear; -1 when there is none. */
    static long position(byte[] string, int wanted, Part part) {
        long[] ends = part.of(string);
        int none = wanted == 1 ? 0 : 0xFF;
        for (long bit = ends[0]; bit <= ends[1]; ) {
            if ((bit & 7) == 0 && bit + 7 <= ends[1] && (string[(int) (bit >> 3)] & 0xFF) == none) {
                bit += 8;
            } else if (get(string, bit) == wanted) {
                return bit;
            } else {
                bit++;
            }
        }
        return ends[0] <= ends[1] && wanted == 0 && !part.hasEnd() ? ends[1] + 1 : -1;
    }

    /**
     * Returns where the bits are that are set, or clear, the first ones first.
     *
     * @param most so many at most, and with a part in bytes all of the last one's byte
     * @throws CommandRefusal when they are more than one answer may have
     */
    static List<Reply> positions(byte[] string, int wanted, Part part, long most) {
        if (part.isReversed()) {
            return List.of();
        }
        long[] ends = part.of(string);
        int none = wanted == 1 ? 0 : 0xFF;
        List<Reply> found = new ArrayList<>();
        for (long bit = ends[0]; bit <= ends[1]; bit++) {
            boolean isByte = (bit & 7) == 0;
            if (found.size() >= most && (part.inBits() || isByte)) {
                break;
            }
            if (isByte && (string[(int) (bit >> 3)] & 0xFF) == none) {
                bit += 7;
            } else if (get(string, bit) == wanted) {
                found.add(Reply.number(bit));
            }
            if (found.size() > MOST_POSITIONS) {
                throw new CommandRefusal(
                        "ERR more than " + MOST_POSITIONS + " bits; ask for fewer at a time with LIMIT");
            }
        }
        return found;
    }

    /** A bit; 0 behind the end. */
    static int get(byte[] string, long bit) {
        long place = bit >> 3;
        return place < string.length ? (string[(int) place] >> (7 - (bit & 7))) & 1 : 0;
    }

    /** Sets a bit of a string that has it. */
    static void set(byte[] string, long bit, int value) {
        int place = (int) (bit >> 3);
        int mask = 1 << (7 - (bit & 7));
        string[place] = (byte) (value == 1 ? string[place] | mask : string[place] & ~mask);
    }

    /**
     * Sets a bit, zeros before it where there was nothing, and answers what it was.
     *
     * @param fresh of a key that is made
     */
    static ChangeFunction<Reply> set(long bit, int value, Lifetime fresh) {
        return (current, now) -> {
            byte[] former = bytes(current);
            int was = get(former, bit);
            int length = (int) (bit >> 3) + 1;
            if (current != null && length <= former.length && was == value) {
                return new Step.Keep<>(Reply.number(was));
            }
            byte[] next = Arrays.copyOf(former, Math.max(former.length, length));
            set(next, bit, value);
            return rewritten(current, now, fresh, next, Reply.number(was));
        };
    }

    /** How strings are put together. */
    enum Operation {
        AND,
        OR,
        XOR,
        /** Of one alone. */
        NOT,
        /** What is set in the first and in none of the others. */
        DIFF,
        /** What is set in any of the others and not in the first. */
        DIFF1,
        /** What is set in the first and in any of the others. */
        ANDOR,
        /** What is set in one alone. */
        ONE;

        /** Whether it is about the first string and others. */
        boolean needsOthers() {
            return this == DIFF || this == DIFF1 || this == ANDOR;
        }

        /** As long as the longest, the others with zeros behind them. */
        byte[] of(List<byte[]> strings) {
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
                case DIFF1 -> combine(result, OR.of(others), (a, b) -> ~a & b);
                case ANDOR -> combine(result, OR.of(others), (a, b) -> a & b);
                case ONE -> {
                    byte[] again = new byte[longest];
                    for (byte[] other : others) {
                        combine(again, AND.of(List.of(result, other)), (a, b) -> a | b);
                        combine(result, other, (a, b) -> a | b);
                    }
                    combine(result, again, (a, b) -> a & ~b);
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
