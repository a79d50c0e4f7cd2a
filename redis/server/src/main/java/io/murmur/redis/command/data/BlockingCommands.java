package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.ListCommands.bulk;
import static io.murmur.redis.command.data.ListCommands.isLeft;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.Waiters;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.SessionErrors;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import io.murmur.redis.value.ElementList;
import io.murmur.redis.value.HeldCollection;
import io.murmur.redis.value.ScoredMembers;
import io.murmur.redis.value.ScoredMembers.Scored;
import io.netty.util.concurrent.Future;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * BLPOP, BZPOPMIN, LMPOP and the like: take something from the first of several keys that has anything, and wait for it if there is time. One who waits hears at once
 * of what is written by way of its own node, and looks for the rest every {@value #LOOK_MILLIS} ms.
 */
public final class BlockingCommands implements CommandGroup {

    private static final long LOOK_MILLIS = 100;
    private static final KeyPlaces ALL_BUT_LAST = new KeyPlaces(1, -2, 1);

    private final Keyspace keyspace;
    private final Waiters waiters;
    private final CommandFamily family;
    private final CollectionKeys<ElementList> lists;
    private final CollectionKeys<ScoredMembers> sortedSets;

    /** @param family that of the keys: lists or sorted sets */
    public BlockingCommands(Keyspace keyspace, Waiters waiters, CommandFamily family) {
        this.keyspace = keyspace;
        this.waiters = waiters;
        this.family = family;
        this.lists = new CollectionKeys<>(keyspace, ElementList::of);
        this.sortedSets = new CollectionKeys<>(keyspace, ScoredMembers::of);
    }

    /** How something is taken from a key that is not empty. */
    private interface Taking {
        /** Answers the part of a call; {@link Reply#NIL} when there is nothing after all. */
        void from(CommandCall part, byte[] key);
    }

    @Override
    public CommandFamily family() {
        return family;
    }

    @Override
    public List<Command> commands() {
        return family == CommandFamily.LIST ? ofLists() : ofSortedSets();
    }

    private List<Command> ofLists() {
        return List.of(
                blocking(
                        "blpop",
                        -3,
                        ALL_BUT_LAST,
                        "2.0.0",
                        "Waits for the first element of a list.",
                        call -> popElement(call, true)),
                blocking(
                        "brpop",
                        -3,
                        ALL_BUT_LAST,
                        "2.0.0",
                        "Waits for the last element of a list.",
                        call -> popElement(call, false)),
                blocking(
                        "blmove",
                        6,
                        KeyPlaces.TWO,
                        "6.2.0",
                        "Waits for an element to move.",
                        call -> move(call, ElementMove.ofOne(isLeft(call.request(), 3), isLeft(call.request(), 4)), 5)),
                blocking(
                        "brpoplpush",
                        4,
                        KeyPlaces.TWO,
                        "2.2.0",
                        "Waits for an element to move.",
                        call -> move(call, ElementMove.ofOne(false, true), 3)),
                blocking("blmovem", -6, KeyPlaces.TWO, "8.10.0", "Waits for elements to move.", this::moveAll)
                        .with(Flag.DENYOOM),
                ofFirst("lmpop", 1, "Removes elements of the first list that has any.", call -> popElements(call, 1)),
                ofFirst("blmpop", 2, "Waits for elements of the first list that has any.", call -> popElements(call, 2))
                        .with(Flag.BLOCKING));
    }

    private List<Command> ofSortedSets() {
        return List.of(
                blocking(
                                "bzpopmin",
                                -3,
                                ALL_BUT_LAST,
                                "5.0.0",
                                "Waits for the member with the least score.",
                                call -> popMember(call, true))
                        .with(Flag.FAST),
                blocking(
                                "bzpopmax",
                                -3,
                                ALL_BUT_LAST,
                                "5.0.0",
                                "Waits for the member with the greatest score.",
                                call -> popMember(call, false))
                        .with(Flag.FAST),
                blocking("bzmove", -5, KeyPlaces.TWO, "8.12.0", "Waits for members to move.", this::moveMembers)
                        .with(Flag.DENYOOM),
                ofFirst(
                        "zmpop",
                        1,
                        "Removes members of the first sorted set that has any.",
                        call -> popMembers(call, 1)),
                ofFirst(
                                "bzmpop",
                                2,
                                "Waits for members of the first sorted set that has any.",
                                call -> popMembers(call, 2))
                        .with(Flag.BLOCKING));
    }

    /** @param count the place of the number of keys */
    private static Command ofFirst(String name, int count, String summary, Command.Handler handler) {
        return Command.changing(name, -3 - count, KeyPlaces.counted(count), "7.0.0", summary, handler)
                .with(Flag.MOVABLEKEYS);
    }

    private static Command blocking(
            String name, int arity, KeyPlaces keys, String since, String summary, Command.Handler handler) {
        return Command.changing(name, arity, keys, since, summary, handler).with(Flag.BLOCKING);
    }

    /** Returns how long to wait, in milliseconds; {@link Long#MAX_VALUE} for ever. */
    private static long patience(CommandRequest request, int place) {
        Double seconds = ScoreRange.number(request.word(place));
        if (seconds == null || seconds > Long.MAX_VALUE / 1000.0) {
            throw new CommandRefusal("ERR timeout is not a float or out of range");
        }
        if (seconds < 0) {
            throw new CommandRefusal("ERR timeout is negative");
        }
        return seconds == 0 ? Long.MAX_VALUE : (long) Math.ceil(seconds * 1000);
    }

    private void popElement(CommandCall call, boolean isLeft) {
        CommandRequest request = call.request();
        int last = request.size() - 1;
        takeElements(
                call,
                request.words(1).subList(0, last - 1),
                patience(request, last),
                Reply.NIL_ITEMS,
                (part, key) -> lists.change(
                        part,
                        key,
                        list -> list.size() == 0
                                ? Reply.NIL
                                : new Reply.Items(List.of(new Reply.Bulk(key), bulk(list.pop(isLeft))))));
    }

    private void popMember(CommandCall call, boolean isLeast) {
        CommandRequest request = call.request();
        int last = request.size() - 1;
        takeMembers(
                call,
                request.words(1).subList(0, last - 1),
                patience(request, last),
                (part, key) -> sortedSets.change(part, key, set -> {
                    if (set.size() == 0) {
                        return Reply.NIL;
                    }
                    Scored one = SortedSetCommands.popped(set, isLeast, 1).get(0);
                    return new Reply.Items(
                            List.of(new Reply.Bulk(key), bulk(one.member()), new Reply.Real(one.score())));
                }));
    }

    private void move(CommandCall call, ElementMove move, int timeout) {
        takeElements(
                call,
                List.of(call.request().word(1)),
                patience(call.request(), timeout),
                call.isStaged() ? Reply.NIL : Reply.NIL_ITEMS,
                (part, key) -> ListCommands.move(part, keyspace, lists, move, moved -> bulk(moved.get(0)), Reply.NIL));
    }

    private void moveAll(CommandCall call) {
        ElementMove move = ElementMove.of(call.request(), 6);
        new Waiting(
                        call,
                        List.of(call.request().word(1)),
                        CommandFamily.LIST,
                        ElementList::of,
                        move.least(),
                        patience(call.request(), 5),
                        Reply.NIL_ITEMS,
                        (part, key) -> ListCommands.move(part, keyspace, lists, move, ListCommands::all, Reply.NIL))
                .look();
    }

    private void moveMembers(CommandCall call) {
        CommandRequest request = call.request();
        SortedSetMoves.Selection selection = SortedSetMoves.ofEnd(request, 5);
        long patience = patience(request, 4);
        if (Arrays.equals(request.word(1), request.word(2))) {
            call.answer(Reply.NIL_ITEMS);
            return;
        }
        SortedSetMoves moves = new SortedSetMoves(keyspace);
        takeMembers(call, List.of(request.word(1)), patience, (part, key) -> moves.move(part, selection, Reply.NIL));
    }

    /** What stands behind the keys of LMPOP and ZMPOP. */
    private record Wanted(CountedKeys keys, boolean isFirst, long count) {

        static Wanted of(CommandRequest request, int place, String first, String last) {
            CountedKeys keys = CountedKeys.of(request, place, CommandRefusal.SYNTAX);
            int at = keys.end();
            boolean hasCount = request.size() == at + 3 && request.is(at + 1, "COUNT");
            if (at >= request.size()
                    || (!request.is(at, first) && !request.is(at, last))
                    || (request.size() != at + 1 && !hasCount)) {
                throw CommandRefusal.syntax();
            }
            return new Wanted(keys, request.is(at, first), hasCount ? CountedKeys.wanted(request, at + 2) : 1);
        }
    }

    private void popElements(CommandCall call, int count) {
        Wanted wanted = Wanted.of(call.request(), count, "LEFT", "RIGHT");
        long patience = count == 1 ? 0 : patience(call.request(), 1);
        takeElements(
                call,
                wanted.keys.keys(),
                patience,
                Reply.NIL_ITEMS,
                (part, key) -> lists.change(
                        part,
                        key,
                        list -> list.size() == 0
                                ? Reply.NIL
                                : new Reply.Items(List.of(
                                        new Reply.Bulk(key),
                                        new Reply.Items(ListCommands.popped(list, wanted.isFirst, wanted.count).stream()
                                                .map(ListCommands::bulk)
                                                .toList())))));
    }

    private void popMembers(CommandCall call, int count) {
        Wanted wanted = Wanted.of(call.request(), count, "MIN", "MAX");
        long patience = count == 1 ? 0 : patience(call.request(), 1);
        takeMembers(
                call,
                wanted.keys.keys(),
                patience,
                (part, key) -> sortedSets.change(
                        part,
                        key,
                        set -> set.size() == 0
                                ? Reply.NIL
                                : new Reply.Items(List.of(
                                        new Reply.Bulk(key),
                                        new Reply.Items(
                                                SortedSetCommands.popped(set, wanted.isFirst, wanted.count).stream()
                                                        .map(one -> new Reply.Items(List.of(
                                                                bulk(one.member()), new Reply.Real(one.score()))))
                                                        .toList())))));
    }

    private void takeElements(CommandCall call, List<byte[]> keys, long patienceMillis, Reply nothing, Taking taking) {
        new Waiting(call, keys, CommandFamily.LIST, ElementList::of, 1, patienceMillis, nothing, taking).look();
    }

    private void takeMembers(CommandCall call, List<byte[]> keys, long patienceMillis, Taking taking) {
        new Waiting(call, keys, CommandFamily.SORTED_SET, ScoredMembers::of, 1, patienceMillis, Reply.NIL_ITEMS, taking)
                .look();
    }

    private static boolean isOfAnotherType(Reply reply) {
        return reply instanceof Reply.Failed failed && failed.text().startsWith("WRONGTYPE");
    }

    /** One that waits. On its connection's loop. */
    private final class Waiting {
        private final CommandCall call;
        private final List<byte[]> keys;
        private final List<Key> named;
        private final CommandFamily family;
        private final CollectionKeys.Reading<? extends HeldCollection> reading;
        private final long least;
        private final long startNanos = System.nanoTime();
        private final long patienceMillis;
        private final Reply nothing;
        private final Taking taking;
        private final Runnable woken = this::wake;
        private boolean isLooking;
        private boolean isToLookAgain;
        private @Nullable Future<?> next;
        private @Nullable Reply ending;

        Waiting(
                CommandCall call,
                List<byte[]> keys,
                CommandFamily family,
                CollectionKeys.Reading<? extends HeldCollection> reading,
                long least,
                long patienceMillis,
                Reply nothing,
                Taking taking) {
            this.call = call;
            this.keys = keys;
            this.named =
                    keys.stream().map(key -> new Key(call.cache().name(), key)).toList();
            this.family = family;
            this.reading = reading;
            this.least = least;
            this.patienceMillis = patienceMillis;
            this.nothing = nothing;
            this.taking = taking;
        }

        private void wake() {
            call.session().loop().execute(() -> {
                if (isLooking) {
                    isToLookAgain = true;
                } else if (next != null && next.cancel(false)) {
                    look();
                }
            });
        }

        void look() {
            isLooking = true;
            isToLookAgain = false;
            CommandCall part = call.part(this::end);
            keyspace.getAll(part, keys, found -> {
                for (int place = 0; place < keys.size(); place++) {
                    int size = size(found.get(place));
                    if (size >= least && isItsTurn(named.get(place), size)) {
                        takeFrom(keys.get(place));
                        return;
                    }
                }
                lookLater();
            });
        }

        /** Whoever waits takes nothing from those who wait longer; LMPOP and ZMPOP do not wait. */
        private boolean isItsTurn(Key key, int size) {
            return patienceMillis == 0 || call.isStaged() || waiters.isFirst(family, key, woken, size);
        }

        /** What is written of another type while one waits is not waited for. */
        private int size(Cell.@Nullable Live cell) {
            try {
                return reading.of(cell, keyspace.wallMillis()).size();
            } catch (CommandRefusal refusal) {
                if (next != null && isOfAnotherType(refusal.reply())) {
                    return 0;
                }
                throw refusal;
            }
        }

        private void takeFrom(byte[] key) {
            taking.from(
                    call.part(reply -> {
                        if (reply instanceof Reply.Nil) {
                            // Somebody else has come first.
                            lookLater();
                        } else {
                            end(reply);
                        }
                    }),
                    key);
        }

        private void lookLater() {
            isLooking = false;
            if (ending != null || call.isStaged() || leftMillis() <= 0) {
                end(Objects.requireNonNullElse(ending, nothing));
                return;
            }
            if (next == null) {
                // Something may have been written since it looked.
                waiters.add(family, named, woken, least);
                call.session().block(this::giveUp);
                isToLookAgain = true;
            }
            schedule(isToLookAgain ? 0 : LOOK_MILLIS);
        }

        private long leftMillis() {
            return patienceMillis - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        }

        private void schedule(long pauseMillis) {
            long millis = Math.max(0, Math.min(leftMillis(), pauseMillis));
            next = call.session()
                    .loop()
                    .schedule(() -> call.part(this::end).goOn(this::tick), millis, TimeUnit.MILLISECONDS);
        }

        private void tick() {
            if (leftMillis() <= 0 || call.session().line().hasEnded()) {
                end(nothing);
            } else if (isToLookAgain || waiters.isNext(family, named, woken)) {
                look();
            } else {
                schedule(LOOK_MILLIS);
            }
        }

        /** Ends it, behind a look that is under way: it may have taken something already, which must not be lost. */
        private void giveUp(boolean isError) {
            ending = isError ? new Reply.Failed(SessionErrors.UNBLOCKED) : nothing;
            if (!isLooking && next != null && next.cancel(false)) {
                end(ending);
            }
        }

        private void end(Reply reply) {
            if (next != null) {
                waiters.remove(family, named, woken);
                call.session().block(null);
            }
            call.answer(reply);
        }
    }
}
