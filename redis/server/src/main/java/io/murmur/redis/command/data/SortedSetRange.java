package io.murmur.redis.command.data;

import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.value.ScoredMembers;
import io.murmur.redis.value.ScoredMembers.Scored;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A parsed range query of ZRANGE or one of its older variants, such as ZRANGEBYSCORE. */
final class SortedSetRange {

    /** The type of the range's bounds. */
    enum By {
        RANK,
        SCORE,
        LEX
    }

    private final CommandRequest request;
    private final int startIndex;
    private final int stopIndex;
    private By by;
    private boolean isReversed;
    private boolean withScores;
    private long offset;
    private long count = -1;
    private @Nullable Predicate<Scored> range;
    private long first;
    private long last;

    /** Creates a range whose bounds are the arguments at {@code from} and {@code from + 1}. */
    private SortedSetRange(CommandRequest request, int from, By by, boolean isReversed) {
        this.request = request;
        this.by = by;
        this.isReversed = isReversed;
        this.startIndex = from;
        this.stopIndex = from + 1;
    }

    /** Parses ZRANGE or ZRANGESTORE, whose options specify the type of bounds and the direction. */
    static SortedSetRange parseZrange(CommandRequest request, int from) {
        SortedSetRange parsed = new SortedSetRange(request, from, By.RANK, false);
        for (int index = from + 2; index < request.size(); index++) {
            if (parsed.by == By.RANK && request.is(index, "BYSCORE")) {
                parsed.by = By.SCORE;
            } else if (parsed.by == By.RANK && request.is(index, "BYLEX")) {
                parsed.by = By.LEX;
            } else if (!parsed.isReversed && request.is(index, "REV")) {
                parsed.isReversed = true;
            } else {
                index = parsed.parseOption(index);
            }
        }
        parsed.parseBounds();
        return parsed;
    }

    /** Parses an older range command, whose name implies the type of bounds and the direction. */
    static SortedSetRange of(CommandRequest request, By by, boolean isReversed) {
        SortedSetRange parsed = new SortedSetRange(request, 2, by, isReversed);
        for (int index = 4; index < request.size(); index++) {
            index = parsed.parseOption(index);
        }
        parsed.parseBounds();
        return parsed;
    }

    private int parseOption(int index) {
        if (request.is(index, "WITHSCORES") && !request.name().equals("zrangestore")) {
            withScores = true;
            return index;
        }
        if (request.is(index, "LIMIT") && index + 2 < request.size()) {
            offset = request.integer(index + 1);
            count = request.integer(index + 2);
            return index + 2;
        }
        throw CommandException.syntax();
    }

    private void parseBounds() {
        if (count != -1 && by == By.RANK) {
            throw new CommandException(
                    "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
        }
        if (withScores && by == By.LEX) {
            throw new CommandException("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
        }
        byte[] from = request.argument(isReversed ? stopIndex : startIndex);
        byte[] to = request.argument(isReversed ? startIndex : stopIndex);
        switch (by) {
            case RANK -> {
                first = request.integer(startIndex);
                last = request.integer(stopIndex);
            }
            case SCORE -> range = ScoreRange.ofScores(from, to);
            case LEX -> range = ScoreRange.lexicographic(from, to);
        }
    }

    boolean withScores() {
        return withScores;
    }

    /** Returns the members within this range, in the requested order. */
    List<Scored> of(ScoredMembers set) {
        Predicate<Scored> inRange = range;
        List<Scored> all = new ArrayList<>(inRange == null ? set.sorted() : set.within(inRange));
        if (isReversed) {
            Collections.reverse(all);
        }
        if (inRange == null) {
            return between(all, first, last);
        }
        if (offset < 0 || offset >= all.size()) {
            return List.of();
        }
        long end = count < 0 ? all.size() : offset + Math.min(all.size() - offset, count);
        return all.subList((int) offset, (int) end);
    }

    /** Returns the elements in an inclusive index range. Negative indexes count from the end. */
    static <T> List<T> between(List<T> all, long first, long last) {
        long from = Math.max(0, first < 0 ? first + all.size() : first);
        long to = Math.min(all.size() - 1L, last < 0 ? last + all.size() : last);
        return from > to ? List.of() : all.subList((int) from, (int) to + 1);
    }
}
