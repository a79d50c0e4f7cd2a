package io.murmur.redis.command.data;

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
import io.murmur.redis.value.ScoredMembers;
import io.murmur.redis.value.ScoredMembers.Scored;
import io.murmur.redis.value.Word;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** ZMOVE and ZMOVEMEMBER: members that go from one sorted set to another with their scores. */
public final class SortedSetMoves implements CommandGroup {

    private final Keyspace keyspace;
    private final CollectionKeys<ScoredMembers> sets;

    public SortedSetMoves(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.sets = new CollectionKeys<>(keyspace, ScoredMembers::of);
    }

    /** What is to be moved. */
    interface Selection {
        List<Scored> of(ScoredMembers source, ScoredMembers target);
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.SORTED_SET;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                moving("zmove", -4, "Moves members of some scores to another sorted set.", SortedSetMoves::byScore),
                moving("zmovemember", -6, "Moves members to another sorted set.", SortedSetMoves::named));
    }

    private interface Reading {
        Selection of(CommandRequest request);
    }

    private Command moving(String name, int arity, String summary, Reading reading) {
        return Command.changing(
                        name,
                        arity,
                        KeyPlaces.TWO,
                        "8.12.0",
                        summary,
                        call -> move(call, reading.of(call.request()), Reply.NIL_ITEMS))
                .with(Flag.DENYOOM);
    }

    private static Selection byScore(CommandRequest request) {
        if (!request.is(3, "BYSCORE")) {
            return ofEnd(request, 4);
        }
        long most = most(request, 6, Long.MAX_VALUE);
        Predicate<Scored> range = ScoreRange.ofScores(request.word(4), request.word(5));
        return (source, target) -> source.within(range).stream().limit(most).toList();
    }

    /**
     * Returns the members with the least or greatest scores, as the third word behind the name says.
     *
     * @param place where it may say how many
     */
    static Selection ofEnd(CommandRequest request, int place) {
        boolean isLeast = request.is(3, "MIN");
        if (!isLeast && !request.is(3, "MAX")) {
            throw CommandRefusal.syntax();
        }
        long most = most(request, place, 1);
        return (source, target) -> {
            List<Scored> all = source.within(ignored -> true);
            return (isLeast ? all : all.reversed()).stream().limit(most).toList();
        };
    }

    private static long most(CommandRequest request, int place, long usual) {
        if (request.size() == place) {
            return usual;
        }
        if (request.size() != place + 2 || !request.is(place, "COUNT")) {
            throw CommandRefusal.syntax();
        }
        return CountedKeys.wanted(request, place + 1);
    }

    private static Selection named(CommandRequest request) {
        List<byte[]> names = null;
        Boolean isIfThere = null;
        for (int at = 3; at < request.size(); at++) {
            if (names == null && request.is(at, "MEMBERS")) {
                names = members(request, at + 1);
                at += 1 + names.size();
            } else if (request.is(at, "NX") || request.is(at, "XX")) {
                isIfThere = condition(isIfThere, request.is(at, "XX"));
            } else {
                throw CommandRefusal.syntax();
            }
        }
        if (names == null) {
            throw CommandRefusal.syntax();
        }
        List<Word> members = new ArrayList<>(
                new LinkedHashSet<>(names.stream().map(Word::new).toList()));
        Boolean wanted = isIfThere;
        return (source, target) -> members.stream()
                .filter(member -> source.score(member) != null)
                .filter(member -> wanted == null || wanted == (target.score(member) != null))
                .map(member -> new Scored(member, Objects.requireNonNull(source.score(member))))
                .toList();
    }

    private static boolean condition(@Nullable Boolean former, boolean isIfThere) {
        if (former != null && former != isIfThere) {
            throw new CommandRefusal("ERR XX and NX options at the same time are not compatible");
        }
        if (former != null) {
            throw CommandRefusal.syntax();
        }
        return isIfThere;
    }

    private static List<byte[]> members(CommandRequest request, int place) {
        if (place >= request.size()) {
            throw new CommandRefusal("ERR wrong number of arguments for '" + request.name() + "' command");
        }
        String error = "ERR Number of members must be a positive integer";
        long count = CommandRequest.integer(request.word(place), error);
        if (count < 1) {
            throw new CommandRefusal(error);
        }
        if (count > request.size() - place - 1) {
            throw new CommandRefusal("ERR The `num-members` parameter must match the number of arguments");
        }
        return request.words(place + 1).subList(0, (int) count);
    }

    /**
     * Moves members from the sorted set under the call's first key to that under the second.
     *
     * @param nothing the answer when there are none
     */
    void move(CommandCall call, Selection selection, Reply nothing) {
        byte[] from = call.request().word(1);
        byte[] to = call.request().word(2);
        keyspace.together(
                call,
                List.of(from, to),
                staged -> {
                    ScoredMembers source = sets.in(staged, call, from);
                    if (source.size() == 0 || Arrays.equals(from, to)) {
                        return nothing;
                    }
                    ScoredMembers target = sets.in(staged, call, to);
                    List<Scored> moved = selection.of(source, target);
                    if (moved.isEmpty()) {
                        return nothing;
                    }
                    for (Scored each : moved) {
                        source.remove(each.member());
                        target.put(each.member(), each.score());
                    }
                    sets.put(staged, call, from, source);
                    sets.put(staged, call, to, target);
                    return new Reply.Items(moved.stream()
                            .map(each -> new Reply.Items(
                                    List.of(ListCommands.bulk(each.member()), new Reply.Real(each.score()))))
                            .toList());
                },
                call::answer);
    }
}
