package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.datatypes.collection.RankRange;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.collection.ScoredMembers.Scored;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import java.util.List;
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
    private @Nullable ScoreRange range;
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
        check(
                count == -1 || by != By.RANK,
                "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
        check(!withScores || by != By.LEX, "ERR syntax error, WITHSCORES not supported in combination with BYLEX");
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
        RankRange ranks = ranksIn(set);
        return part(set, ranks, 0, ranks.length());
    }

    /** Returns the ascending ranks of the members within this range. */
    RankRange ranksIn(ScoredMembers set) {
        int size = set.size();
        RankRange requested = range == null
                ? RankRange.between(first, last, size)
                : mirrorIfReversed(range.ranksIn(set), size).limit(offset, count);
        return mirrorIfReversed(requested, size);
    }

    /** Returns a part of the members at {@code ranks}, with positions that count in the requested order. */
    List<Scored> part(ScoredMembers set, RankRange ranks, int from, int to) {
        return isReversed
                ? set.range(ranks.to() - to, ranks.to() - from).reversed()
                : set.range(ranks.from() + from, ranks.from() + to);
    }

    private RankRange mirrorIfReversed(RankRange ranks, int size) {
        return isReversed ? ranks.mirrored(size) : ranks;
    }
}
