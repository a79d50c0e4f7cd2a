package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.require;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.RankRange;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.redis.resp.CommandException;
import java.util.Arrays;
import java.util.function.ToIntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A range of a sorted set, with score bounds such as {@code (1.5} or lexicographic bounds such as {@code [a}. */
record ScoreRange(ToIntFunction<ScoredMembers> from, ToIntFunction<ScoredMembers> to) {

    private static final Pattern NUMBER = Pattern.compile("[+-]?(\\d++\\.?\\d*|\\.\\d+)([eE][+-]?\\d+)?");
    private static final Pattern HEXADECIMAL =
            Pattern.compile("[+-]?0[xX](\\p{XDigit}++\\.?\\p{XDigit}*|\\.\\p{XDigit}+)([pP][+-]?\\d+)?");
    private static final Pattern INFINITY = Pattern.compile("([+-]?)(?i:inf|infinity)");

    /** Returns the ranks of the members within this range. */
    RankRange ranksIn(ScoredMembers set) {
        return RankRange.of(from.applyAsInt(set), to.applyAsInt(set));
    }

    /** Parses a number or an infinity. Returns null if the argument is neither, or overflows or underflows a double. */
    static @Nullable Double number(byte[] argument) {
        return parse(new String(argument, ISO_8859_1), true);
    }

    private static @Nullable Double parse(String text, boolean checksRange) {
        Matcher parts = NUMBER.matcher(text);
        boolean isDecimal = parts.matches();
        if (!isDecimal && parts.usePattern(INFINITY).matches()) {
            return text.startsWith("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
        }
        if (!isDecimal && !parts.usePattern(HEXADECIMAL).matches()) {
            return null;
        }
        double number = Double.parseDouble(isDecimal || parts.group(2) != null ? text : text + "p0");
        boolean underflows = number == 0 && parts.group(1).chars().anyMatch(digit -> digit > '0');
        return checksRange && (underflows || Double.isInfinite(number)) ? null : (Double) number;
    }

    /**
     * Parses a score.
     *
     * @throws CommandException if the argument is not a valid float
     */
    static double score(byte[] argument) {
        return require(number(argument), CommandException.NOT_A_FLOAT);
    }

    /** Parses score bounds. */
    static ScoreRange ofScores(byte[] min, byte[] max) {
        double from = bound(min);
        double to = bound(max);
        return new ScoreRange(set -> set.countBelow(from, isOpen(min)), set -> set.countBelow(to, !isOpen(max)));
    }

    private static boolean isOpen(byte[] bound) {
        return bound.length > 0 && bound[0] == '(';
    }

    private static double bound(byte[] bound) {
        byte[] argument = isOpen(bound) ? Arrays.copyOfRange(bound, 1, bound.length) : bound;
        return require(
                parse(argument.length == 0 ? "0" : new String(argument, ISO_8859_1).stripLeading(), false),
                "ERR min or max is not a float");
    }

    /** Parses lexicographic bounds. */
    static ScoreRange lexicographic(byte[] min, byte[] max) {
        check(min);
        check(max);
        return new ScoreRange(set -> countBelow(set, min, isOpen(min)), set -> countBelow(set, max, !isOpen(max)));
    }

    private static void check(byte[] bound) {
        boolean isEnd = bound.length == 1 && (bound[0] == '-' || bound[0] == '+');
        if (!isEnd && (bound.length == 0 || (bound[0] != '[' && bound[0] != '('))) {
            throw new CommandException("ERR min or max not valid string range item");
        }
    }

    private static int countBelow(ScoredMembers set, byte[] bound, boolean orEqual) {
        return switch (bound[0]) {
            case '-' -> 0;
            case '+' -> set.size();
            default -> set.countBelow(new BinaryString(Arrays.copyOfRange(bound, 1, bound.length)), orEqual);
        };
    }
}
