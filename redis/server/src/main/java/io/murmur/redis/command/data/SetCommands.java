package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.HashCommands.changing;
import static io.murmur.redis.command.data.HashCommands.reading;
import static io.murmur.redis.command.data.HashCommands.word;
import static io.murmur.redis.command.data.HashCommands.writing;

import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import io.murmur.redis.value.MemberSet;
import io.murmur.redis.value.Word;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;

/** SADD, SMEMBERS, SINTER and the like. */
public final class SetCommands implements CommandGroup {

    private final Keyspace keyspace;
    private final CollectionKeys<MemberSet> sets;
    private final RandomGenerator random;

    /** @param random for any thread */
    public SetCommands(Keyspace keyspace, RandomGenerator random) {
        this.keyspace = keyspace;
        this.sets = new CollectionKeys<>(keyspace, MemberSet::of);
        this.random = random;
    }

    /** What is made of several sets. */
    private enum Algebra {
        INTERSECTION,
        UNION,
        DIFFERENCE;

        Set<Word> of(List<MemberSet> sets) {
            Set<Word> result = new LinkedHashSet<>(sets.get(0).names());
            for (MemberSet other : sets.subList(1, sets.size())) {
                switch (this) {
                    case INTERSECTION -> result.removeIf(member -> !other.contains(member));
                    case UNION -> result.addAll(other.names());
                    case DIFFERENCE -> result.removeIf(other::contains);
                }
            }
            return result;
        }

        /** Returns the same as a set, whose members expire with the first of those that they come from. */
        MemberSet stored(List<MemberSet> sets) {
            MemberSet result = new MemberSet();
            for (Word member : of(sets)) {
                result.addUntil(
                        member,
                        sets.stream()
                                .map(set -> set.expiresAtMillis(member))
                                .filter(Objects::nonNull)
                                .mapToLong(Long::longValue)
                                .min()
                                .orElseThrow());
            }
            return result;
        }
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.SET;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                writing("sadd", -3, "1.0.0", "Adds members to a set.", this::add)
                        .with(Flag.DENYOOM, Flag.FAST),
                writing("srem", -3, "1.0.0", "Removes members from a set.", this::remove)
                        .with(Flag.FAST),
                changing("spop", -2, "1.0.0", "Removes some members and returns them.", this::pop)
                        .with(Flag.FAST),
                reading(
                        "smembers",
                        2,
                        "1.0.0",
                        "Returns all members.",
                        call -> sets.read(call, set -> distinct(set.names()))),
                reading(
                                "scard",
                                2,
                                "1.0.0",
                                "Counts the members.",
                                call -> sets.read(call, set -> Reply.number(set.size())))
                        .with(Flag.FAST),
                reading(
                                "sismember",
                                3,
                                "1.0.0",
                                "Returns whether it is a member.",
                                call -> sets.read(call, set -> is(set, word(call, 2))))
                        .with(Flag.FAST),
                reading(
                                "smismember",
                                -3,
                                "6.2.0",
                                "Returns which are members.",
                                call -> sets.read(
                                        call,
                                        set -> new Reply.Items(call.request().words(2).stream()
                                                .map(member -> is(set, new Word(member)))
                                                .toList())))
                        .with(Flag.FAST),
                reading("srandmember", -2, "1.0.0", "Returns some members.", this::some),
                reading("sscan", -3, "2.8.0", "Goes through the members.", this::scan),
                Command.changing("smove", 4, KeyPlaces.TWO, "1.0.0", "Moves a member to another set.", this::move)
                        .with(Flag.FAST),
                combining("sinter", "Returns the members that all sets have.", Algebra.INTERSECTION),
                combining("sunion", "Returns the members that any of the sets has.", Algebra.UNION),
                combining("sdiff", "Returns the members that the first set alone has.", Algebra.DIFFERENCE),
                storing("sinterstore", "Stores the members that all sets have.", Algebra.INTERSECTION),
                storing("sunionstore", "Stores the members that any of the sets has.", Algebra.UNION),
                storing("sdiffstore", "Stores the members that the first set alone has.", Algebra.DIFFERENCE),
                counting("sintercard", "7.0.0", "Counts the members that all sets have.", Algebra.INTERSECTION),
                counting("sunioncard", "8.10.0", "Counts the members that any of the sets has.", Algebra.UNION),
                counting(
                        "sdiffcard", "8.10.0", "Counts the members that the first set alone has.", Algebra.DIFFERENCE));
    }

    private Command counting(String name, String since, String summary, Algebra algebra) {
        return Command.reading(name, -3, KeyPlaces.counted(1), since, summary, call -> count(call, algebra))
                .with(Flag.MOVABLEKEYS);
    }

    private Command combining(String name, String summary, Algebra algebra) {
        return Command.reading(
                name,
                -2,
                KeyPlaces.ALL,
                "1.0.0",
                summary,
                call -> sets.readAll(call, call.request().words(1), all -> distinct(algebra.of(all))));
    }

    private Command storing(String name, String summary, Algebra algebra) {
        return Command.writing(name, -3, KeyPlaces.ALL, "1.0.0", summary, call -> store(call, algebra))
                .with(Flag.DENYOOM);
    }

    private static Reply distinct(Collection<Word> members) {
        return new Reply.Distinct(
                members.stream().map(member -> new Reply.Bulk(member.bytes())).toList());
    }

    private static Reply is(MemberSet set, Word member) {
        return set.contains(member) ? Reply.ONE : Reply.ZERO;
    }

    private void add(CommandCall call) {
        List<byte[]> members = call.request().words(2);
        sets.change(
                call,
                set -> Reply.number(members.stream()
                        .filter(member -> set.add(new Word(member)))
                        .count()));
    }

    private void remove(CommandCall call) {
        List<byte[]> members = call.request().words(2);
        sets.change(
                call,
                set -> Reply.number(members.stream()
                        .filter(member -> set.remove(new Word(member)))
                        .count()));
    }

    private void pop(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() > 3) {
            throw CommandRefusal.syntax();
        }
        if (request.size() == 2) {
            sets.change(call, set -> {
                List<Word> one = RandomChoice.of(set.names(), 1, random);
                one.forEach(set::remove);
                return one.isEmpty() ? Reply.NIL : new Reply.Bulk(one.get(0).bytes());
            });
            return;
        }
        long count = positive(request, 2);
        sets.change(call, set -> {
            List<Word> chosen = RandomChoice.of(set.names(), count, random);
            chosen.forEach(set::remove);
            return distinct(chosen);
        });
    }

    /** Returns a number that is not below zero. */
    static long positive(CommandRequest request, int place) {
        String error = "ERR value is out of range, must be positive";
        long number = CommandRequest.integer(request.word(place), error);
        if (number < 0) {
            throw new CommandRefusal(error);
        }
        return number;
    }

    private void some(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() > 3) {
            throw CommandRefusal.syntax();
        }
        if (request.size() == 2) {
            sets.read(call, set -> {
                List<Word> one = RandomChoice.of(set.names(), 1, random);
                return one.isEmpty() ? Reply.NIL : new Reply.Bulk(one.get(0).bytes());
            });
            return;
        }
        long count = RandomChoice.count(request, 2, false);
        sets.read(
                call,
                set -> new Reply.Items(RandomChoice.of(set.names(), count, random).stream()
                        .map(member -> new Reply.Bulk(member.bytes()))
                        .toList()));
    }

    private void scan(CommandCall call) {
        CollectionScan scan = new CollectionScan(call.request());
        sets.read(call, set -> scan.of(set.names(), member -> List.of(new Reply.Bulk(member.bytes()))));
    }

    private void move(CommandCall call) {
        byte[] from = call.request().word(1);
        byte[] to = call.request().word(2);
        Word member = word(call, 3);
        keyspace.together(
                call,
                List.of(from, to),
                staged -> {
                    MemberSet source = sets.in(staged, call, from);
                    if (source.size() == 0) {
                        return Reply.ZERO;
                    }
                    MemberSet target = sets.in(staged, call, to);
                    if (!source.contains(member)) {
                        return Reply.ZERO;
                    }
                    if (!Arrays.equals(from, to)) {
                        Long expiresAtMillis = Objects.requireNonNull(source.expiresAtMillis(member));
                        if (!expiresAtMillis.equals(target.expiresAtMillis(member))) {
                            target.addUntil(member, expiresAtMillis);
                        }
                        source.remove(member);
                        sets.put(staged, call, from, source);
                        sets.put(staged, call, to, target);
                    }
                    return Reply.ONE;
                },
                call::answer);
    }

    private void store(CommandCall call, Algebra algebra) {
        List<byte[]> keys = call.request().words(1);
        keyspace.together(
                call,
                keys,
                staged -> {
                    MemberSet result = algebra.stored(keys.subList(1, keys.size()).stream()
                            .map(key -> sets.in(staged, call, key))
                            .toList());
                    sets.replace(staged, call, keys.get(0), result);
                    return Reply.number(result.size());
                },
                call::answer);
    }

    private void count(CommandCall call, Algebra algebra) {
        CountedKeys keys = CountedKeys.of(call.request(), 1, "ERR Number of keys can't be greater than number of args");
        // Where an estimate would do the number itself does as well.
        long limit = keys.limit(call.request(), algebra == Algebra.UNION ? "APPROX" : null);
        sets.readAll(call, keys.keys(), all -> {
            int count = algebra.of(all).size();
            return Reply.number(limit == 0 ? count : Math.min(count, limit));
        });
    }
}
