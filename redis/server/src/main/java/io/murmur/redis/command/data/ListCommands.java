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
import io.murmur.redis.value.ElementList;
import io.murmur.redis.value.Word;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;

/** LPUSH, LRANGE, LPOP and the like. What waits for an element is in {@link BlockingCommands}. */
public final class ListCommands implements CommandGroup {

    private final Keyspace keyspace;
    private final CollectionKeys<ElementList> lists;

    public ListCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.lists = new CollectionKeys<>(keyspace, ElementList::of);
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.LIST;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                pushing("lpush", "1.0.0", "Adds elements at the beginning.", true, false),
                pushing("rpush", "1.0.0", "Adds elements at the end.", false, false),
                pushing("lpushx", "2.2.0", "Adds elements at the beginning of a list that exists.", true, true),
                pushing("rpushx", "2.2.0", "Adds elements at the end of a list that exists.", false, true),
                changing("lpop", -2, "1.0.0", "Removes and returns the first elements.", call -> pop(call, true))
                        .with(Flag.FAST),
                changing("rpop", -2, "1.0.0", "Removes and returns the last elements.", call -> pop(call, false))
                        .with(Flag.FAST),
                reading(
                                "llen",
                                2,
                                "1.0.0",
                                "Counts the elements.",
                                call -> lists.read(call, list -> Reply.number(list.size())))
                        .with(Flag.FAST),
                reading("lrange", 4, "1.0.0", "Returns a part of the elements.", this::range),
                reading("lindex", 3, "1.0.0", "Returns the element at a place.", this::at),
                reading("lpos", -3, "6.0.6", "Returns the places of an element.", this::places),
                writing("lset", 4, "1.0.0", "Sets the element at a place.", this::set)
                        .with(Flag.DENYOOM),
                writing("linsert", 5, "2.2.0", "Adds an element before or behind another.", this::insert)
                        .with(Flag.DENYOOM),
                writing("lrem", 4, "1.0.0", "Removes elements that are equal to one.", this::remove),
                writing("ltrim", 4, "1.0.0", "Leaves a part of the elements.", this::trim),
                Command.changing(
                                "lmove",
                                5,
                                KeyPlaces.TWO,
                                "6.2.0",
                                "Moves an element to another list.",
                                call -> move(
                                        call, ElementMove.ofOne(isLeft(call.request(), 3), isLeft(call.request(), 4))))
                        .with(Flag.DENYOOM),
                Command.changing(
                                "lmovem", -5, KeyPlaces.TWO, "8.10.0", "Moves elements to another list.", this::moveAll)
                        .with(Flag.DENYOOM),
                Command.changing(
                                "rpoplpush",
                                3,
                                KeyPlaces.TWO,
                                "1.2.0",
                                "Moves the last element to another list.",
                                call -> move(call, ElementMove.ofOne(false, true)))
                        .with(Flag.DENYOOM));
    }

    private Command pushing(String name, String since, String summary, boolean isLeft, boolean onlyThere) {
        return writing(name, -3, since, summary, call -> push(call, isLeft, onlyThere))
                .with(Flag.DENYOOM, Flag.FAST);
    }

    static Reply bulk(Word element) {
        return new Reply.Bulk(element.bytes());
    }

    static Reply all(List<Word> elements) {
        return new Reply.Items(elements.stream().map(ListCommands::bulk).toList());
    }

    /** @throws CommandRefusal when the word is neither LEFT nor RIGHT */
    static boolean isLeft(CommandRequest request, int place) {
        if (!request.is(place, "LEFT") && !request.is(place, "RIGHT")) {
            throw CommandRefusal.syntax();
        }
        return request.is(place, "LEFT");
    }

    private void push(CommandCall call, boolean isLeft, boolean onlyThere) {
        List<byte[]> elements = call.request().words(2);
        lists.change(call, list -> {
            if (!onlyThere || list.size() > 0) {
                List<Word> added =
                        new ArrayList<>(elements.stream().map(Word::new).toList());
                if (isLeft) {
                    Collections.reverse(added);
                }
                list.changing().addAll(isLeft ? 0 : list.size(), added);
            }
            return Reply.number(list.size());
        });
    }

    private void pop(CommandCall call, boolean isLeft) {
        CommandRequest request = call.request();
        if (request.size() > 3) {
            throw new CommandRefusal("ERR wrong number of arguments for '" + request.name() + "' command");
        }
        if (request.size() == 2) {
            lists.change(call, list -> list.size() == 0 ? Reply.NIL : bulk(list.pop(isLeft)));
            return;
        }
        long count = SetCommands.positive(request, 2);
        lists.change(call, list -> list.size() == 0 ? Reply.NIL_ITEMS : all(popped(list, isLeft, count)));
    }

    /** Removes so many elements from one end, and returns them. */
    static List<Word> popped(ElementList list, boolean isLeft, long count) {
        int most = (int) Math.min(count, list.size());
        if (most == 0) {
            return List.of();
        }
        List<Word> part =
                isLeft ? list.changing().subList(0, most) : list.changing().subList(list.size() - most, list.size());
        List<Word> popped = new ArrayList<>(part);
        part.clear();
        if (!isLeft) {
            Collections.reverse(popped);
        }
        return popped;
    }

    private void range(CommandCall call) {
        long first = call.request().integer(2);
        long last = call.request().integer(3);
        lists.read(call, list -> all(SortedSetRange.between(list.elements(), first, last)));
    }

    private static int place(ElementList list, long index) {
        long place = index < 0 ? index + list.size() : index;
        return place < 0 || place >= list.size() ? -1 : (int) place;
    }

    private void at(CommandCall call) {
        long index = call.request().integer(2);
        lists.read(call, list -> {
            int place = place(list, index);
            return place < 0 ? Reply.NIL : bulk(list.elements().get(place));
        });
    }

    private void set(CommandCall call) {
        long index = call.request().integer(2);
        lists.change(call, list -> {
            if (list.size() == 0) {
                return Reply.error("ERR no such key");
            }
            int place = place(list, index);
            if (place < 0) {
                return Reply.error("ERR index out of range");
            }
            list.changing().set(place, word(call, 3));
            return Reply.OK;
        });
    }

    private void insert(CommandCall call) {
        CommandRequest request = call.request();
        boolean isBehind = request.is(2, "AFTER");
        if (!isBehind && !request.is(2, "BEFORE")) {
            throw CommandRefusal.syntax();
        }
        lists.change(call, list -> {
            int place = list.elements().indexOf(word(call, 3));
            if (place < 0) {
                return Reply.number(list.size() == 0 ? 0 : -1);
            }
            list.changing().add(isBehind ? place + 1 : place, word(call, 4));
            return Reply.number(list.size());
        });
    }

    private void remove(CommandCall call) {
        long count = call.request().negatableInteger(2);
        Word element = word(call, 3);
        lists.change(call, list -> {
            List<Integer> places = places(list.elements(), element, count < 0, 0);
            long most = count == 0 ? Long.MAX_VALUE : Math.abs(count);
            List<Integer> removed = places.stream()
                    .limit(most)
                    .sorted(Collections.reverseOrder())
                    .toList();
            removed.forEach(place -> list.changing().remove((int) place));
            return Reply.number(removed.size());
        });
    }

    /**
     * Returns where an element is, in the order in which they are met.
     *
     * @param most elements to be looked at; 0 for all
     */
    private static List<Integer> places(List<Word> elements, Word element, boolean isFromEnd, long most) {
        List<Integer> places = new ArrayList<>();
        long looked = most == 0 ? elements.size() : Math.min(most, elements.size());
        for (int i = 0; i < looked; i++) {
            int place = isFromEnd ? elements.size() - 1 - i : i;
            if (elements.get(place).equals(element)) {
                places.add(place);
            }
        }
        return places;
    }

    private void trim(CommandCall call) {
        long first = call.request().integer(2);
        long last = call.request().integer(3);
        lists.change(call, list -> {
            List<Word> left = List.copyOf(SortedSetRange.between(list.elements(), first, last));
            if (left.size() < list.size()) {
                list.changing().clear();
                list.changing().addAll(left);
            }
            return Reply.OK;
        });
    }

    private void places(CommandCall call) {
        CommandRequest request = call.request();
        long rank = 1;
        long count = -1;
        long most = 0;
        for (int at = 3; at < request.size(); at += 2) {
            if (at + 1 == request.size()) {
                throw CommandRefusal.syntax();
            } else if (request.is(at, "RANK")) {
                rank = request.negatableInteger(at + 1);
                if (rank == 0) {
                    throw new CommandRefusal(
                            "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ..."
                                    + " or use negative to start from the end of the list");
                }
            } else if (request.is(at, "COUNT")) {
                count = notNegative(request, at + 1, "ERR COUNT can't be negative");
            } else if (request.is(at, "MAXLEN")) {
                most = notNegative(request, at + 1, "ERR MAXLEN can't be negative");
            } else {
                throw CommandRefusal.syntax();
            }
        }
        boolean isFromEnd = rank < 0;
        long skipped = Math.abs(rank) - 1;
        long wanted = count;
        long looked = most;
        lists.read(call, list -> {
            List<Reply> places = places(list.elements(), word(call, 2), isFromEnd, looked).stream()
                    .skip(skipped)
                    .limit(wanted < 0 ? 1 : wanted == 0 ? Long.MAX_VALUE : wanted)
                    .map(Reply::number)
                    .toList();
            return wanted >= 0 ? new Reply.Items(places) : places.isEmpty() ? Reply.NIL : places.get(0);
        });
    }

    private static long notNegative(CommandRequest request, int place, String error) {
        long number = CommandRequest.integer(request.word(place), error);
        if (number < 0) {
            throw new CommandRefusal(error);
        }
        return number;
    }

    private void move(CommandCall call, ElementMove move) {
        move(call, keyspace, lists, move, moved -> bulk(moved.get(0)), Reply.NIL);
    }

    private void moveAll(CommandCall call) {
        ElementMove move = ElementMove.of(call.request(), 5);
        Reply nothing = call.request().size() > 5 && call.request().is(5, "EXACTLY") ? Reply.NIL_ITEMS : Reply.NONE;
        move(call, keyspace, lists, move, ListCommands::all, nothing);
    }

    /**
     * Moves elements from the list under the call's first key to that under the second.
     *
     * @param told the answer of those that were
     * @param nothing the answer when there are too few
     */
    static void move(
            CommandCall call,
            Keyspace keyspace,
            CollectionKeys<ElementList> lists,
            ElementMove move,
            Function<List<Word>, Reply> told,
            Reply nothing) {
        byte[] from = call.request().word(1);
        byte[] to = call.request().word(2);
        keyspace.together(
                call,
                List.of(from, to),
                staged -> {
                    ElementList source = lists.in(staged, call, from);
                    if (source.size() < move.least()) {
                        return nothing;
                    }
                    ElementList target = Arrays.equals(from, to) ? source : lists.in(staged, call, to);
                    List<Word> moved = move.between(source, target);
                    lists.put(staged, call, from, source);
                    lists.put(staged, call, to, target);
                    return told.apply(moved);
                },
                call::answer);
    }
}
