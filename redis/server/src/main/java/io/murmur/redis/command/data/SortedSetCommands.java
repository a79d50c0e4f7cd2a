package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.HashCommands.readWrite;
import static io.murmur.redis.command.data.HashCommands.reading;
import static io.murmur.redis.command.data.HashCommands.word;
import static io.murmur.redis.command.data.HashCommands.words;
import static io.murmur.redis.command.data.HashCommands.writing;
import static io.murmur.redis.command.data.ListCommands.bulk;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.RankRange;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.collection.ScoredMembers.Scored;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.data.SortedSetRange.By;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.Selection;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPositions;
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
    public List<Command> commands() {
        return List.of(
                writing("zadd", -4, "1.2.0", "Adds members with scores.", this::add)
                        .with(Flag.DENYOOM, Flag.FAST),
                readWrite("zincrby", 4, "1.2.0", "Increments a member's score.", this::increment)
                        .with(Flag.DENYOOM, Flag.FAST),
                writing("zrem", -3, "1.2.0", "Removes members.", this::remove).with(Flag.FAST),
                reading(
                                "zcard",
                                2,
                                "1.2.0",
                                "Counts the members.",
                                call -> sets.read(call, set -> Reply.number(set.size())))
                        .with(Flag.FAST),
                reading(
                                "zscore",
                                3,
                                "1.2.0",
                                "Returns the score of a member.",
                                call -> sets.read(call, set -> score(set, word(call, 2))))
                        .with(Flag.FAST),
                reading("zmscore", -3, "6.2.0", "Returns the scores of members.", this::scores)
                        .with(Flag.FAST),
                reading("zrank", -3, "2.0.0", "Returns a member's rank.", call -> rank(call, false))
                        .with(Flag.FAST),
                reading(
                                "zrevrank",
                                -3,
                                "2.0.0",
                                "Returns a member's rank in descending order.",
                                call -> rank(call, true))
                        .with(Flag.FAST),
                reading(
                                "zcount",
                                4,
                                "2.0.0",
                                "Counts members in a score range.",
                                call -> count(call, scoreRange(call.request())))
                        .with(Flag.FAST),
                reading(
                                "zlexcount",
                                4,
                                "2.8.9",
                                "Counts members in a lexicographic range.",
                                call -> count(call, lexRange(call.request())))
                        .with(Flag.FAST),
                reading(
                        "zrange",
                        -4,
                        "1.2.0",
                        "Returns a range of members.",
                        call -> range(call, SortedSetRange.parseZrange(call.request(), 2))),
                rangeCommand("zrevrange", "1.2.0", By.RANK, true),
                rangeCommand("zrangebyscore", "1.0.5", By.SCORE, false),
                rangeCommand("zrevrangebyscore", "2.2.0", By.SCORE, true),
                rangeCommand("zrangebylex", "2.8.9", By.LEX, false),
                rangeCommand("zrevrangebylex", "2.8.9", By.LEX, true),
                Command.readWrite(
                                "zrangestore", -5, KeyPositions.TWO, "6.2.0", "Stores a range of members.", this::store)
                        .with(Flag.DENYOOM),
                writing(
                        "zremrangebyscore",
                        4,
                        "1.2.0",
                        "Removes members in a score range.",
                        call -> removeRange(call, scoreRange(call.request()))),
                writing(
                        "zremrangebylex",
                        4,
                        "2.8.9",
                        "Removes members in a lexicographic range.",
                        call -> removeRange(call, lexRange(call.request()))),
                writing("zremrangebyrank", 4, "2.0.0", "Removes members in a rank range.", this::removeBetween),
                readWrite("zpopmin", -2, "5.0.0", "Pops the lowest-scoring members.", call -> pop(call, true))
                        .with(Flag.FAST),
                readWrite("zpopmax", -2, "5.0.0", "Pops the highest-scoring members.", call -> pop(call, false))
                        .with(Flag.FAST),
                reading("zrandmember", -2, "6.2.0", "Returns random members.", this::randomMembers),
                reading("zscan", -3, "2.8.0", "Iterates over the members.", this::scan));
    }

    private Command rangeCommand(String name, String since, By by, boolean isReversed) {
        return reading(
                name,
                -4,
                since,
                "Returns a range of members.",
                call -> range(call, SortedSetRange.of(call.request(), by, isReversed)));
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
        if (request.size() > 3) {
            throw CommandException.syntax();
        }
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
        if (request.size() == 4 && !withScore) {
            throw CommandException.syntax();
        }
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
        if (request.size() > 4 || (request.size() == 4 && !withScores)) {
            throw CommandException.syntax();
        }
        long count = request.size() == 2 ? 1 : RandomChoice.count(request, 2, withScores);
        RandomChoice choice = new RandomChoice(call, random);
        sets.read(call, set -> {
            List<BinaryString> chosen = choice.of(set, count);
            if (request.size() == 2) {
                return chosen.isEmpty() ? Reply.NIL : bulk(chosen.get(0));
            }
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
