package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.value.ScoredMembers.Scored;
import io.murmur.redis.value.Word;
import java.util.Arrays;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Ranges of a sorted set, by scores as {@code (1.5} or by words as {@code [a}. */
final class ScoreRange {

    private static final Pattern NUMBER = Pattern.compile("[+-]?(\\d+\\.?\\d*|\\.\\d+)([eE][+-]?\\d+)?");
    private static final Pattern INFINITY = Pattern.compile("([+-]?)(?i:inf|infinity)");

    private ScoreRange() {}

    /** Returns the number that a word is, or an infinity; null when it is neither. */
    static @Nullable Double number(byte[] word) {
        String text = new String(word, ISO_8859_1);
        if (INFINITY.matcher(text).matches()) {
            return text.startsWith("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
        }
        Double number = NUMBER.matcher(text).matches() ? Double.valueOf(text) : null;
        return number == null || number.isInfinite() ? null : number;
    }

    /** As {@link #number}, with spaces before it, and 0 for nothing, as {@code strtod} has it. */
    static @Nullable Double numberOrNothing(byte[] word) {
        return word.length == 0
                ? Double.valueOf(0)
                : number(new String(word, ISO_8859_1).stripLeading().getBytes(ISO_8859_1));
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
        Double number = numberOrNothing(word);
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
