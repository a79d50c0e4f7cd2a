package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.RankRange;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.collection.ScoredMembers.Scored;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/** Implements ZMOVE and ZMOVEMEMBER, which move members and their scores between sorted sets. */
public final class SortedSetMoves implements CommandGroup {

    private final Keyspace keyspace;
    private final CollectionAccessor<ScoredMembers> sets;

    public SortedSetMoves(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.sets = new CollectionAccessor<>(keyspace, ScoredMembers::of);
    }

    /** Selects the members to move. */
    interface Selection {
        List<Scored> of(ScoredMembers source, ScoredMembers target);
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("zmove", call -> move(call, byScore(call.request()), Reply.NIL_ARRAY));
        handlers.add("zmovemember", call -> move(call, byName(call.request()), Reply.NIL_ARRAY));
    }

    private static Selection byScore(CommandRequest request) {
        if (!request.is(3, "BYSCORE")) {
            return byMinOrMax(request, 4);
        }
        long maxCount = maxCount(request, 6, Long.MAX_VALUE);
        ScoreRange range = ScoreRange.ofScores(request.argument(4), request.argument(5));
        return (source, target) -> {
            RankRange ranks = range.ranksIn(source).limit(0, maxCount);
            return source.range(ranks.from(), ranks.to());
        };
    }

    /**
     * Parses a MIN or MAX selection of the members with the lowest or highest scores.
     *
     * @param index the index of the optional COUNT clause
     */
    static Selection byMinOrMax(CommandRequest request, int index) {
        boolean isMin = request.is(3, "MIN");
        checkSyntax(isMin || request.is(3, "MAX"));
        long maxCount = maxCount(request, index, 1);
        return (source, target) -> source.peek(isMin, maxCount);
    }

    static long maxCount(CommandRequest request, int index, long defaultCount) {
        if (request.size() == index) {
            return defaultCount;
        }
        checkSyntax(request.size() == index + 2 && request.is(index, "COUNT"));
        return CountedKeys.parseCount(request, index + 1);
    }

    private static Selection byName(CommandRequest request) {
        List<byte[]> names = null;
        Boolean mustExist = null;
        for (int at = 3; at < request.size(); at++) {
            if (names == null && request.is(at, "MEMBERS")) {
                names = members(request, at + 1);
                at += 1 + names.size();
            } else if (request.is(at, "NX") || request.is(at, "XX")) {
                boolean isXx = request.is(at, "XX");
                check(
                        mustExist == null || mustExist == isXx,
                        "ERR XX and NX options at the same time are not compatible");
                checkSyntax(mustExist == null);
                mustExist = isXx;
            } else {
                throw CommandException.syntax();
            }
        }
        if (names == null) {
            throw CommandException.syntax();
        }
        List<BinaryString> members =
                names.stream().map(BinaryString::new).distinct().toList();
        Boolean requiredPresence = mustExist;
        return (source, target) -> {
            source.prefetch(members);
            target.prefetch(members);
            return members.stream()
                    .filter(member -> source.score(member) != null)
                    .filter(member -> requiredPresence == null || requiredPresence == (target.score(member) != null))
                    .map(member -> new Scored(member, Objects.requireNonNull(source.score(member))))
                    .toList();
        };
    }

    private static List<byte[]> members(CommandRequest request, int index) {
        if (index >= request.size()) {
            throw CommandException.arity(request.name());
        }
        long count = request.integerAtLeast(index, 1, "ERR Number of members must be a positive integer");
        if (count > request.size() - index - 1) {
            throw new CommandException("ERR The `num-members` parameter must match the number of arguments");
        }
        return request.arguments(index + 1).subList(0, (int) count);
    }

    /**
     * Atomically moves members from the sorted set at the command's first key to the one at its second key.
     *
     * @param emptyReply the reply if no member is moved
     */
    void move(CommandCall call, Selection selection, Reply emptyReply) {
        byte[] from = call.request().argument(1);
        byte[] to = call.request().argument(2);
        keyspace.transact(call, List.of(from, to), staged -> {
            ScoredMembers source = sets.readStaged(staged, call, from);
            if (source.size() == 0 || Arrays.equals(from, to)) {
                return emptyReply;
            }
            ScoredMembers target = sets.readStaged(staged, call, to);
            List<Scored> moved = selection.of(source, target);
            if (moved.isEmpty()) {
                return emptyReply;
            }
            source.removeAll(moved.stream().map(Scored::member).toList());
            target.putAll(moved);
            sets.put(staged, call, from, source);
            sets.put(staged, call, to, target);
            return Reply.arrayOf(moved, SortedSetMoves::pair);
        });
    }

    /** Returns an array of a member and its score. */
    static Reply pair(Scored scored) {
        return Reply.array(ListCommands.bulk(scored.member()), new Reply.Real(scored.score()));
    }
}
