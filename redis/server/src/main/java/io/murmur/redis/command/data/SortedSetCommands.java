package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.HashCommands.changing;
import static io.murmur.redis.command.data.HashCommands.reading;
import static io.murmur.redis.command.data.HashCommands.word;
import static io.murmur.redis.command.data.HashCommands.writing;

import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.data.SortedSetRange.By;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import io.murmur.redis.value.ScoredMembers;
import io.murmur.redis.value.ScoredMembers.Scored;
import io.murmur.redis.value.Word;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/** ZADD, ZRANGE, ZRANK and the like: sorted sets, one at a time. Several together are in {@link SortedSetAlgebra}. */
public final class SortedSetCommands implements CommandGroup {

    private final Keyspace keyspace;
    private final CollectionKeys<ScoredMembers> sets;
    private final RandomGenerator random;

    /** @param random for any thread */
    public SortedSetCommands(Keyspace keyspace, RandomGenerator random) {
        this.keyspace = keyspace;
        this.sets = new CollectionKeys<>(keyspace, ScoredMembers::of);
        this.random = random;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.SORTED_SET;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                writing("zadd", -4, "1.2.0", "Adds members with scores.", this::add)
                        .with(Flag.DENYOOM, Flag.FAST),
                changing("zincrby", 4, "1.2.0", "Adds to a member's score.", this::increment)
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
                reading(
                                "zmscore",
                                -3,
                                "6.2.0",
                                "Returns the scores of members.",
                                call -> sets.read(
                                        call,
                                        set -> new Reply.Items(call.request().words(2).stream()
                                                .map(member -> score(set, new Word(member)))
                                                .toList())))
                        .with(Flag.FAST),
                reading("zrank", -3, "2.0.0", "Returns the place of a member.", call -> rank(call, false))
                        .with(Flag.FAST),
                reading(
                                "zrevrank",
                                -3,
                                "2.0.0",
                                "Returns the place of a member from the end.",
                                call -> rank(call, true))
                        .with(Flag.FAST),
                reading(
                                "zcount",
                                4,
                                "2.0.0",
                                "Counts members by their scores.",
                                call -> count(call, scores(call.request())))
                        .with(Flag.FAST),
                reading(
                                "zlexcount",
                                4,
                                "2.8.9",
                                "Counts members by their bytes.",
                                call -> count(call, words(call.request())))
                        .with(Flag.FAST),
                reading(
                        "zrange",
                        -4,
                        "1.2.0",
                        "Returns a part of the members.",
                        call -> range(call, SortedSetRange.ofAny(call.request(), 2))),
                ranging("zrevrange", "1.2.0", By.PLACE, true),
                ranging("zrangebyscore", "1.0.5", By.SCORE, false),
                ranging("zrevrangebyscore", "2.2.0", By.SCORE, true),
                ranging("zrangebylex", "2.8.9", By.WORD, false),
                ranging("zrevrangebylex", "2.8.9", By.WORD, true),
                Command.writing("zrangestore", -5, KeyPlaces.TWO, "6.2.0", "Stores a part of the members.", this::store)
                        .with(Flag.DENYOOM),
                writing(
                        "zremrangebyscore",
                        4,
                        "1.2.0",
                        "Removes members by their scores.",
                        call -> removeIf(call, scores(call.request()))),
                writing(
                        "zremrangebylex",
                        4,
                        "2.8.9",
                        "Removes members by their bytes.",
                        call -> removeIf(call, words(call.request()))),
                writing("zremrangebyrank", 4, "2.0.0", "Removes members by their places.", this::removeBetween),
                changing("zpopmin", -2, "5.0.0", "Removes the members with the least scores.", call -> pop(call, true))
                        .with(Flag.FAST),
                changing(
                                "zpopmax",
                                -2,
                                "5.0.0",
                                "Removes the members with the greatest scores.",
                                call -> pop(call, false))
                        .with(Flag.FAST),
                reading("zrandmember", -2, "6.2.0", "Returns some members.", this::some),
                reading("zscan", -3, "2.8.0", "Goes through the members.", this::scan));
    }

    private Command ranging(String name, String since, By by, boolean isReversed) {
        return reading(
                name,
                -4,
                since,
                "Returns a part of the members.",
                call -> range(call, SortedSetRange.of(call.request(), by, isReversed)));
    }

    private static Reply bulk(Word member) {
        return new Reply.Bulk(member.bytes());
    }

    private static Reply score(ScoredMembers set, Word member) {
        Double score = set.score(member);
        return score == null ? Reply.NIL : new Reply.Real(score);
    }

    /** Members, with their scores if these are wanted. */
    static Reply told(List<Scored> members, boolean withScores) {
        return withScores
                ? new Reply.Rows(members.stream()
                        .map(each -> List.of(bulk(each.member()), new Reply.Real(each.score())))
                        .toList())
                : new Reply.Items(
                        members.stream().map(each -> bulk(each.member())).toList());
    }

    // ---- changes

    private void add(CommandCall call) {
        ScoreChanges changes = ScoreChanges.of(call.request());
        sets.change(call, changes::on);
    }

    private void increment(CommandCall call) {
        double by = ScoreRange.score(call.request().word(2));
        sets.change(call, set -> new Reply.Real(ScoreChanges.increment(set, word(call, 3), by)));
    }

    private void remove(CommandCall call) {
        List<byte[]> members = call.request().words(2);
        sets.change(
                call,
                set -> Reply.number(members.stream()
                        .filter(member -> set.remove(new Word(member)))
                        .count()));
    }

    private void removeIf(CommandCall call, Predicate<Scored> range) {
        sets.change(call, set -> removed(set, set.within(range)));
    }

    private void removeBetween(CommandCall call) {
        long first = call.request().integer(2);
        long last = call.request().integer(3);
        sets.change(call, set -> removed(set, List.copyOf(SortedSetRange.between(set.sorted(), first, last))));
    }

    private static Reply removed(ScoredMembers set, List<Scored> members) {
        members.forEach(each -> set.remove(each.member()));
        return Reply.number(members.size());
    }

    private void pop(CommandCall call, boolean isLeast) {
        CommandRequest request = call.request();
        if (request.size() > 3) {
            throw CommandRefusal.syntax();
        }
        boolean isOne = request.size() == 2;
        long count = isOne ? 1 : SetCommands.positive(request, 2);
        sets.change(call, set -> {
            List<Scored> popped = popped(set, isLeast, count);
            if (!isOne) {
                return told(popped, true);
            }
            return popped.isEmpty()
                    ? Reply.NONE
                    : new Reply.Items(List.of(
                            bulk(popped.get(0).member()),
                            new Reply.Real(popped.get(0).score())));
        });
    }

    /** Removes so many members from one end, and returns them. */
    static List<Scored> popped(ScoredMembers set, boolean isLeast, long count) {
        List<Scored> all = set.sorted();
        int most = (int) Math.min(count, all.size());
        List<Scored> popped = new ArrayList<>();
        for (int i = 0; i < most; i++) {
            popped.add(all.get(isLeast ? i : all.size() - 1 - i));
        }
        popped.forEach(each -> set.remove(each.member()));
        return popped;
    }

    private void store(CommandCall call) {
        CommandRequest request = call.request();
        SortedSetRange range = SortedSetRange.ofAny(request, 3);
        keyspace.together(
                call,
                List.of(request.word(1), request.word(2)),
                staged -> {
                    ScoredMembers result = new ScoredMembers();
                    range.of(sets.in(staged, call, request.word(2)))
                            .forEach(each -> result.put(each.member(), each.score()));
                    sets.replace(staged, call, request.word(1), result);
                    return Reply.number(result.size());
                },
                call::answer);
    }

    // ---- reads

    private static Predicate<Scored> scores(CommandRequest request) {
        return ScoreRange.ofScores(request.word(2), request.word(3));
    }

    private static Predicate<Scored> words(CommandRequest request) {
        return ScoreRange.ofWords(request.word(2), request.word(3));
    }

    private void count(CommandCall call, Predicate<Scored> range) {
        sets.read(call, set -> Reply.number(set.within(range).size()));
    }

    private void range(CommandCall call, SortedSetRange range) {
        sets.read(call, set -> told(range.of(set), range.withScores()));
    }

    private void rank(CommandCall call, boolean isReversed) {
        CommandRequest request = call.request();
        boolean withScore = request.size() == 4 && request.is(3, "WITHSCORE");
        if (request.size() > 4) {
            throw new CommandRefusal("ERR wrong number of arguments for '" + request.name() + "' command");
        }
        if (request.size() == 4 && !withScore) {
            throw CommandRefusal.syntax();
        }
        Word member = word(call, 2);
        sets.read(call, set -> {
            Double score = set.score(member);
            if (score == null) {
                return withScore ? Reply.NIL_ITEMS : Reply.NIL;
            }
            int place = set.sorted().indexOf(new Scored(member, score));
            Reply rank = Reply.number(isReversed ? set.size() - 1 - place : place);
            return withScore ? new Reply.Items(List.of(rank, new Reply.Real(score))) : rank;
        });
    }

    private void some(CommandCall call) {
        CommandRequest request = call.request();
        boolean withScores = request.size() == 4 && request.is(3, "WITHSCORES");
        if (request.size() > 4 || (request.size() == 4 && !withScores)) {
            throw CommandRefusal.syntax();
        }
        long count = request.size() == 2 ? 1 : RandomChoice.count(request, 2, withScores);
        sets.read(call, set -> {
            List<Word> members = set.sorted().stream().map(Scored::member).toList();
            List<Scored> chosen = RandomChoice.of(members, count, random).stream()
                    .map(member -> new Scored(member, Objects.requireNonNull(set.score(member))))
                    .toList();
            if (request.size() == 2) {
                return chosen.isEmpty() ? Reply.NIL : bulk(chosen.get(0).member());
            }
            return told(chosen, withScores);
        });
    }

    private void scan(CommandCall call) {
        CollectionScan scan = new CollectionScan(call.request());
        sets.read(
                call,
                set -> scan.of(
                        set.sorted().stream().map(Scored::member).toList(),
                        member -> List.of(
                                bulk(member), Reply.bulk(Reply.Real.text(Objects.requireNonNull(set.score(member)))))));
    }
}
