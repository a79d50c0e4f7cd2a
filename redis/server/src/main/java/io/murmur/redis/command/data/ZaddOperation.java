package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.collection.ScoredMembers.Scored;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;

/** Parses the arguments of ZADD and applies them to a sorted set. */
final class ZaddOperation {

    private boolean onlyNew;
    private boolean onlyExisting;
    private boolean onlyGreater;
    private boolean onlyLess;
    private boolean countsChanged;
    private boolean increments;
    private final List<Scored> members = new ArrayList<>();

    private ZaddOperation() {}

    /**
     * Parses a ZADD request.
     *
     * @throws CommandException if options conflict or a score is invalid
     */
    static ZaddOperation of(CommandRequest request) {
        ZaddOperation parsed = new ZaddOperation();
        int index = 2;
        while (index < request.size() && parsed.parseOption(request, index)) {
            index++;
        }
        int left = request.size() - index;
        checkSyntax(left != 0 && left % 2 == 0);
        check(!(parsed.onlyNew && parsed.onlyExisting), "ERR XX and NX options at the same time are not compatible");
        int comparisons = (parsed.onlyNew ? 1 : 0) + (parsed.onlyGreater ? 1 : 0) + (parsed.onlyLess ? 1 : 0);
        check(comparisons <= 1, "ERR GT, LT, and/or NX options at the same time are not compatible");
        check(!parsed.increments || left <= 2, "ERR INCR option supports a single increment-element pair");
        for (; index < request.size(); index += 2) {
            parsed.members.add(new Scored(
                    new BinaryString(request.argument(index + 1)), ScoreRange.score(request.argument(index))));
        }
        return parsed;
    }

    private boolean parseOption(CommandRequest request, int index) {
        if (request.is(index, "NX")) {
            onlyNew = true;
        } else if (request.is(index, "XX")) {
            onlyExisting = true;
        } else if (request.is(index, "GT")) {
            onlyGreater = true;
        } else if (request.is(index, "LT")) {
            onlyLess = true;
        } else if (request.is(index, "CH")) {
            countsChanged = true;
        } else if (request.is(index, "INCR")) {
            increments = true;
        } else {
            return false;
        }
        return true;
    }

    /** Increments a member's score and returns the new score. Rejects a result of NaN. */
    static double increment(ScoredMembers set, BinaryString member, double delta) {
        Double previous = set.score(member);
        double next = previous == null ? delta : previous + delta;
        check(!Double.isNaN(next), "ERR resulting score is not a number (NaN)");
        set.put(member, next);
        return next;
    }

    Reply applyTo(ScoredMembers set) {
        set.prefetchForPut(members);
        int added = 0;
        int changed = 0;
        for (Scored each : members) {
            Double previous = set.score(each.member());
            double next = increments && previous != null ? previous + each.score() : each.score();
            check(!Double.isNaN(next) || onlyNew, "ERR resulting score is not a number (NaN)");
            boolean isApplied = previous == null
                    ? !onlyExisting
                    : !onlyNew && (!onlyGreater || next > previous) && (!onlyLess || next < previous);
            if (!isApplied) {
                if (increments) {
                    return Reply.NIL;
                }
                continue;
            }
            added += set.put(each.member(), next) ? 1 : 0;
            changed += previous != null && previous != next ? 1 : 0;
            if (increments) {
                return new Reply.Real(next);
            }
        }
        return Reply.number(countsChanged ? added + changed : added);
    }
}
