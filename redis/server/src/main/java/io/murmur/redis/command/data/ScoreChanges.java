package io.murmur.redis.command.data;

import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.value.ScoredMembers;
import io.murmur.redis.value.ScoredMembers.Scored;
import io.murmur.redis.value.Word;
import java.util.ArrayList;
import java.util.List;

/** Options of ZADD, and the changes to a sorted set that it makes by them. */
final class ScoreChanges {

    private boolean onlyNew;
    private boolean onlyThere;
    private boolean onlyGreater;
    private boolean onlyLess;
    private boolean countsChanged;
    private boolean increments;
    private final List<Scored> members = new ArrayList<>();

    private ScoreChanges() {}

    /** @throws CommandRefusal when the options exclude one another, or a score is none */
    static ScoreChanges of(CommandRequest request) {
        ScoreChanges it = new ScoreChanges();
        int at = 2;
        while (at < request.size() && it.takeOption(request, at)) {
            at++;
        }
        int left = request.size() - at;
        if (left == 0 || left % 2 != 0) {
            throw CommandRefusal.syntax();
        }
        if (it.onlyNew && it.onlyThere) {
            throw new CommandRefusal("ERR XX and NX options at the same time are not compatible");
        }
        if ((it.onlyGreater && it.onlyNew) || (it.onlyLess && it.onlyNew) || (it.onlyGreater && it.onlyLess)) {
            throw new CommandRefusal("ERR GT, LT, and/or NX options at the same time are not compatible");
        }
        if (it.increments && left > 2) {
            throw new CommandRefusal("ERR INCR option supports a single increment-element pair");
        }
        for (; at < request.size(); at += 2) {
            it.members.add(new Scored(new Word(request.word(at + 1)), ScoreRange.score(request.word(at))));
        }
        return it;
    }

    private boolean takeOption(CommandRequest request, int at) {
        if (request.is(at, "NX")) {
            onlyNew = true;
        } else if (request.is(at, "XX")) {
            onlyThere = true;
        } else if (request.is(at, "GT")) {
            onlyGreater = true;
        } else if (request.is(at, "LT")) {
            onlyLess = true;
        } else if (request.is(at, "CH")) {
            countsChanged = true;
        } else if (request.is(at, "INCR")) {
            increments = true;
        } else {
            return false;
        }
        return true;
    }

    /** Returns a member's score with so much more; it must be a number. */
    static double increment(ScoredMembers set, Word member, double by) {
        Double former = set.score(member);
        double next = former == null ? by : former + by;
        if (Double.isNaN(next)) {
            throw new CommandRefusal("ERR resulting score is not a number (NaN)");
        }
        set.put(member, next);
        return next;
    }

    Reply on(ScoredMembers set) {
        int added = 0;
        int changed = 0;
        for (Scored each : members) {
            Double former = set.score(each.member());
            double next = increments && former != null ? former + each.score() : each.score();
            if (Double.isNaN(next) && !onlyNew) {
                throw new CommandRefusal("ERR resulting score is not a number (NaN)");
            }
            boolean isTaken = former == null
                    ? !onlyThere
                    : !onlyNew && (!onlyGreater || next > former) && (!onlyLess || next < former);
            if (!isTaken) {
                if (increments) {
                    return Reply.NIL;
                }
                continue;
            }
            added += set.put(each.member(), next) ? 1 : 0;
            changed += former != null && former != next ? 1 : 0;
            if (increments) {
                return new Reply.Real(next);
            }
        }
        return Reply.number(countsChanged ? added + changed : added);
    }
}
