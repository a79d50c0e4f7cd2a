package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.HashCommands.word;
import static io.murmur.redis.command.data.HashCommands.words;
import static io.murmur.redis.command.data.ListCommands.bulk;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.RankRange;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.collection.ScoredMembers.Scored;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.data.SortedSetRange.By;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.Selection;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;

/**
 * Implements sorted-set commands such as ZADD and ZRANGE. See {@link SortedSetAlgebra} for unions and intersections.
 */
public final class SortedSetCommands implements CommandGroup {

    private final CollectionAccessor<ScoredMembers> sets;
    private final RandomGenerator random;

    /**
     * Creates the sorted-set commands.
     *
     * @param random must be thread-safe
     */
    public SortedSetCommands(Keyspace keyspace, RandomGenerator random) {
        this.sets = new CollectionAccessor<>(keyspace, ScoredMembers::of);
        this.random = random;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("zadd", this::add);
        handlers.add("zincrby", this::increment);
        handlers.add("zrem", this::remove);
        handlers.add("zcard", call -> sets.read(call, set -> Reply.number(set.size())));
        handlers.add("zscore", call -> sets.read(call, set -> score(set, word(call, 2))));
        handlers.add("zmscore", this::scores);
        handlers.add("zrank", call -> rank(call, false));
        handlers.add("zrevrank", call -> rank(call, true));
        handlers.add("zcount", call -> count(call, scoreRange(call.request())));
        handlers.add("zlexcount", call -> count(call, lexRange(call.request())));
        handlers.add("zrange", call -> range(call, SortedSetRange.parseZrange(call.request(), 2)));
        handlers.add("zrevrange", rangeBy(By.RANK, true));
        handlers.add("zrangebyscore", rangeBy(By.SCORE, false));
        handlers.add("zrevrangebyscore", rangeBy(By.SCORE, true));
        handlers.add("zrangebylex", rangeBy(By.LEX, false));
        handlers.add("zrevrangebylex", rangeBy(By.LEX, true));
        handlers.add("zrangestore", this::store);
        handlers.add("zremrangebyscore", call -> removeRange(call, scoreRange(call.request())));
        handlers.add("zremrangebylex", call -> removeRange(call, lexRange(call.request())));
        handlers.add("zremrangebyrank", this::removeBetween);
        handlers.add("zpopmin", call -> pop(call, true));
        handlers.add("zpopmax", call -> pop(call, false));
        handlers.add("zrandmember", this::randomMembers);
        handlers.add("zscan", this::scan);
    }

    private Command.Handler rangeBy(By by, boolean isReversed) {
        return call -> range(call, SortedSetRange.of(call.request(), by, isReversed));
    }

    private static Reply score(ScoredMembers set, BinaryString member) {
        Double score = set.score(member);
        return score == null ? Reply.NIL : new Reply.Real(score);
    }

    /** Builds a reply that lists the members, optionally with their scores. */
    static Reply membersReply(List<Scored> members, boolean withScores) {
        return withScores
                ? new Reply.Rows(members.stream()
                        .map(each -> List.of(bulk(each.member()), new Reply.Real(each.score())))
                        .toList())
                : Reply.arrayOf(members, each -> bulk(each.member()));
    }

    // ---- writes

    private void add(CommandCall call) {
        ZaddOperation changes = ZaddOperation.of(call.request());
        sets.update(call, changes::applyTo);
    }

    private void increment(CommandCall call) {
        double by = ScoreRange.score(call.request().argument(2));
        sets.update(call, set -> new Reply.Real(ZaddOperation.increment(set, word(call, 3), by)));
    }

    private void remove(CommandCall call) {
        List<BinaryString> members = words(call.request().arguments(2));
        sets.update(call, set -> Reply.number(set.removeAll(members)));
    }

    private void removeRange(CommandCall call, ScoreRange range) {
        sets.update(call, set -> removed(set, range.ranksIn(set)));
    }

    private void removeBetween(CommandCall call) {
        long first = call.request().integer(2);
        long last = call.request().integer(3);
        sets.update(call, set -> removed(set, RankRange.between(first, last, set.size())));
    }

    private static Reply removed(ScoredMembers set, RankRange ranks) {
        set.removeRange(ranks.from(), ranks.to());
        return Reply.number(ranks.length());
    }

    private void pop(CommandCall call, boolean isMin) {
        CommandRequest request = call.request();
        checkSyntax(request.size() <= 3);
        boolean isOne = request.size() == 2;
        long count = isOne ? 1 : SetCommands.nonNegative(request, 2);
        sets.update(call, set -> {
            List<Scored> popped = set.pop(isMin, count);
            if (!isOne) {
                return membersReply(popped, true);
            }
            return popped.isEmpty() ? Reply.EMPTY_ARRAY : SortedSetMoves.pair(popped.get(0));
        });
    }

    private void store(CommandCall call) {
        CommandRequest request = call.request();
        SortedSetRange range = SortedSetRange.parseZrange(request, 3);
        sets.replace(call, request.argument(1), List.of(request.argument(2)), staged -> {
            ScoredMembers result = ScoredMembers.empty(staged.pages(call, request.argument(1)));
            result.putAll(range.of(sets.readStaged(staged, call, request.argument(2))));
            return result;
        });
    }

    // ---- reads

    private void scores(CommandCall call) {
        List<BinaryString> members = words(call.request().arguments(2));
        sets.read(call, set -> {
            set.prefetch(members);
            return Reply.arrayOf(members, member -> score(set, member));
        });
    }

    private static ScoreRange scoreRange(CommandRequest request) {
        return ScoreRange.ofScores(request.argument(2), request.argument(3));
    }

    private static ScoreRange lexRange(CommandRequest request) {
        return ScoreRange.lexicographic(request.argument(2), request.argument(3));
    }

    private void count(CommandCall call, ScoreRange range) {
        sets.read(call, set -> Reply.number(range.ranksIn(set).length()));
    }

    private void range(CommandCall call, SortedSetRange range) {
        sets.select(call, set -> {
            RankRange ranks = range.ranksIn(set);
            return new Selection<>(
                    ranks.length(),
                    (copy, from, to) -> membersReply(range.part(copy, ranks, from, to), range.withScores()));
        });
    }

    private void rank(CommandCall call, boolean isReversed) {
        CommandRequest request = call.request();
        boolean withScore = request.size() == 4 && request.is(3, "WITHSCORE");
        if (request.size() > 4) {
            throw CommandException.arity(request.name());
        }
        checkSyntax(request.size() != 4 || withScore);
        BinaryString member = word(call, 2);
        sets.read(call, set -> {
            Double score = set.score(member);
            if (score == null) {
                return withScore ? Reply.NIL_ARRAY : Reply.NIL;
            }
            int index = set.rank(member);
            Reply rank = Reply.number(isReversed ? set.size() - 1 - index : index);
            return withScore ? Reply.array(rank, new Reply.Real(score)) : rank;
        });
    }

    private void randomMembers(CommandCall call) {
        CommandRequest request = call.request();
        boolean withScores = request.size() == 4 && request.is(3, "WITHSCORES");
        checkSyntax(request.size() < 4 || withScores);
        long count = request.size() == 2 ? 1 : RandomChoice.count(request, 2, withScores);
        RandomChoice choice = new RandomChoice(call, random);
        sets.read(call, set -> {
            if (request.size() == 2) {
                return choice.one(set);
            }
            List<BinaryString> chosen = choice.of(set, count);
            return withScores
                    ? RandomChoice.rows(set, chosen, member -> score(set, member))
                    : ListCommands.arrayReply(chosen);
        });
    }

    private void scan(CommandCall call) {
        CollectionScan scan = new CollectionScan(call.request());
        sets.read(
                call,
                set -> scan.nextPage(
                        set,
                        member -> List.of(
                                bulk(member), Reply.bulk(Reply.Real.text(Objects.requireNonNull(set.score(member)))))));
    }
}
