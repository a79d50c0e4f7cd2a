package io.murmur.redis.command.data;

import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.value.ScoredMembers;
import io.murmur.redis.value.ScoredMembers.Scored;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Part of a sorted set that ZRANGE and its elder relatives ask for. */
final class SortedSetRange {

    /** What the two ends are. */
    enum By {
        PLACE,
        SCORE,
        WORD
    }

    private final CommandRequest request;
    private final int least;
    private final int greatest;
    private By by;
    private boolean isReversed;
    private boolean withScores;
    private long offset;
    private long count = -1;
    private @Nullable Predicate<Scored> range;
    private long first;
    private long last;

    /** @param from the place of the first end */
    private SortedSetRange(CommandRequest request, int from, By by, boolean isReversed) {
        this.request = request;
        this.by = by;
        this.isReversed = isReversed;
        this.least = from;
        this.greatest = from + 1;
    }

    /** Of ZRANGE and ZRANGESTORE, which say in their options what the ends are. */
    static SortedSetRange ofAny(CommandRequest request, int from) {
        SortedSetRange it = new SortedSetRange(request, from, By.PLACE, false);
        for (int at = from + 2; at < request.size(); at++) {
            if (it.by == By.PLACE && request.is(at, "BYSCORE")) {
                it.by = By.SCORE;
            } else if (it.by == By.PLACE && request.is(at, "BYLEX")) {
                it.by = By.WORD;
            } else if (!it.isReversed && request.is(at, "REV")) {
                it.isReversed = true;
            } else {
                at = it.takeOption(at);
            }
        }
        it.readEnds();
        return it;
    }

    /** Of the others, whose names say it. */
    static SortedSetRange of(CommandRequest request, By by, boolean isReversed) {
        SortedSetRange it = new SortedSetRange(request, 2, by, isReversed);
        for (int at = 4; at < request.size(); at++) {
            at = it.takeOption(at);
        }
        it.readEnds();
        return it;
    }

    private int takeOption(int at) {
        if (request.is(at, "WITHSCORES") && !request.name().equals("zrangestore")) {
            withScores = true;
            return at;
        }
        if (request.is(at, "LIMIT") && at + 2 < request.size()) {
            offset = request.integer(at + 1);
            count = request.integer(at + 2);
            return at + 2;
        }
        throw CommandRefusal.syntax();
    }

    private void readEnds() {
        if (count != -1 && by == By.PLACE) {
            throw new CommandRefusal(
                    "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
        }
        if (withScores && by == By.WORD) {
            throw new CommandRefusal("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
        }
        byte[] from = request.word(isReversed ? greatest : least);
        byte[] to = request.word(isReversed ? least : greatest);
        switch (by) {
            case PLACE -> {
                first = request.integer(least);
                last = request.integer(greatest);
            }
            case SCORE -> range = ScoreRange.ofScores(from, to);
            case WORD -> range = ScoreRange.ofWords(from, to);
        }
    }

    boolean withScores() {
        return withScores;
    }

    /** Returns the part of a set, in the order that was asked for. */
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

    /** Returns those from one place to another, both included, counted from the end when below zero. */
    static <T> List<T> between(List<T> all, long first, long last) {
        long from = Math.max(0, first < 0 ? first + all.size() : first);
        long to = Math.min(all.size() - 1L, last < 0 ? last + all.size() : last);
        return from > to ? List.of() : all.subList((int) from, (int) to + 1);
    }
}
