package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.value.ScoredMembers.Scored;
import io.murmur.redis.value.Word;
import java.util.Arrays;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Ranges of a sorted set, by scores as {@code (1.5} or by words as {@code [a}. */
final class ScoreRange {

    private static final Pattern NUMBER = Pattern.compile("[+-]?(\\d++\\.?\\d*|\\.\\d+)([eE][+-]?\\d+)?");
    private static final Pattern HEXADECIMAL =
            Pattern.compile("[+-]?0[xX](\\p{XDigit}++\\.?\\p{XDigit}*|\\.\\p{XDigit}+)([pP][+-]?\\d+)?");
    private static final Pattern INFINITY = Pattern.compile("([+-]?)(?i:inf|infinity)");

    private ScoreRange() {}

    /** Parses a number or an infinity. Returns null if the word is neither, or overflows or underflows a double. */
    static @Nullable Double number(byte[] word) {
        return parse(new String(word, ISO_8859_1), true);
    }

    private static @Nullable Double parse(String text, boolean checksRange) {
        if (INFINITY.matcher(text).matches()) {
            return text.startsWith("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
        }
        Matcher parts = NUMBER.matcher(text);
        boolean isDecimal = parts.matches();
        if (!isDecimal && !parts.usePattern(HEXADECIMAL).matches()) {
            return null;
        }
        double number = Double.parseDouble(isDecimal || parts.group(2) != null ? text : text + "p0");
        boolean underflows = number == 0 && parts.group(1).chars().anyMatch(digit -> digit > '0');
        return checksRange && (underflows || Double.isInfinite(number)) ? null : (Double) number;
    }

    /** @throws CommandRefusal when a word is no score */
    static double score(byte[] word) {
        Double number = number(word);
        if (number == null) {
            throw new CommandRefusal(CommandRefusal.NO_FLOAT);
        }
        return number;
    }

    /** Returns whether a score is in a range. */
    static Predicate<Scored> ofScores(byte[] least, byte[] greatest) {
        double from = bound(least);
        double to = bound(greatest);
        boolean isAfter = isOpen(least);
        boolean isBefore = isOpen(greatest);
        return each -> (isAfter ? each.score() > from : each.score() >= from)
                && (isBefore ? each.score() < to : each.score() <= to);
    }

    private static boolean isOpen(byte[] bound) {
        return bound.length > 0 && bound[0] == '(';
    }

    private static double bound(byte[] bound) {
        byte[] word = isOpen(bound) ? Arrays.copyOfRange(bound, 1, bound.length) : bound;
        Double number = parse(word.length == 0 ? "0" : new String(word, ISO_8859_1).stripLeading(), false);
        if (number == null) {
            throw new CommandRefusal("ERR min or max is not a float");
        }
        return number;
    }

    /** Returns whether a member is in a range of words. */
    static Predicate<Scored> ofWords(byte[] least, byte[] greatest) {
        check(least);
        check(greatest);
        return each -> isAbove(each.member(), least) && isBelow(each.member(), greatest);
    }

    private static void check(byte[] bound) {
        boolean isEnd = bound.length == 1 && (bound[0] == '-' || bound[0] == '+');
        if (!isEnd && (bound.length == 0 || (bound[0] != '[' && bound[0] != '('))) {
            throw new CommandRefusal("ERR min or max not valid string range item");
        }
    }

    private static int compare(Word member, byte[] bound) {
        return member.compareTo(new Word(Arrays.copyOfRange(bound, 1, bound.length)));
    }

    private static boolean isAbove(Word member, byte[] least) {
        return switch (least[0]) {
            case '-' -> true;
            case '+' -> false;
            case '[' -> compare(member, least) >= 0;
            default -> compare(member, least) > 0;
        };
    }

    private static boolean isBelow(Word member, byte[] greatest) {
        return switch (greatest[0]) {
            case '-' -> false;
            case '+' -> true;
            case '[' -> compare(member, greatest) <= 0;
            default -> compare(member, greatest) < 0;
        };
    }
}
