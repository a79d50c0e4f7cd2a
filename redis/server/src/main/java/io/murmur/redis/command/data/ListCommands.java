package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.HashCommands.word;
import static io.murmur.redis.command.data.HashCommands.words;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ElementList;
import io.murmur.datatypes.collection.RankRange;
import io.murmur.model.KeyEvent;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.Selection;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/** Implements the list commands, such as LPUSH and LRANGE. See {@link BlockingCommands} for the blocking variants. */
public final class ListCommands implements CommandGroup {

    private final Keyspace keyspace;
    private final CollectionAccessor<ElementList> lists;

    public ListCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.lists = new CollectionAccessor<>(keyspace, ElementList::of);
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("lpush", call -> push(call, true, false));
        handlers.add("rpush", call -> push(call, false, false));
        handlers.add("lpushx", call -> push(call, true, true));
        handlers.add("rpushx", call -> push(call, false, true));
        handlers.add("lpop", call -> pop(call, true));
        handlers.add("rpop", call -> pop(call, false));
        handlers.add("llen", call -> lists.read(call, list -> Reply.number(list.size())));
        handlers.add("lrange", this::range);
        handlers.add("lindex", this::at);
        handlers.add("lpos", this::positions);
        handlers.add("lset", this::set);
        handlers.add("linsert", this::insert);
        handlers.add("lrem", this::remove);
        handlers.add("ltrim", this::trim);
        handlers.add(
                "lmove", call -> move(call, ElementMove.ofOne(isLeft(call.request(), 3), isLeft(call.request(), 4))));
        handlers.add("lmovem", this::moveAll);
        handlers.add("rpoplpush", call -> move(call, ElementMove.ofOne(false, true)));
    }

    static Reply bulk(BinaryString element) {
        return new Reply.Bulk(element.bytes());
    }

    static Reply arrayReply(List<BinaryString> elements) {
        return Reply.arrayOf(elements, ListCommands::bulk);
    }

    /**
     * Parses a LEFT or RIGHT argument.
     *
     * @throws CommandException if the argument is neither
     */
    static boolean isLeft(CommandRequest request, int position) {
        checkSyntax(request.is(position, "LEFT") || request.is(position, "RIGHT"));
        return request.is(position, "LEFT");
    }

    private void push(CommandCall call, boolean isLeft, boolean onlyIfExists) {
        List<BinaryString> elements = words(call.request().arguments(2));
        lists.update(call, list -> {
            if (!onlyIfExists || list.size() > 0) {
                list.insertAll(isLeft ? 0 : list.size(), isLeft ? elements.reversed() : elements);
            }
            return Reply.number(list.size());
        });
    }

    private void pop(CommandCall call, boolean isLeft) {
        CommandRequest request = call.request();
        if (request.size() > 3) {
            throw CommandException.arity(request.name());
        }
        if (request.size() == 2) {
            lists.update(call, list -> list.size() == 0 ? Reply.NIL : bulk(list.pop(isLeft)));
            return;
        }
        long count = SetCommands.nonNegative(request, 2);
        lists.update(call, list -> list.size() == 0 ? Reply.NIL_ARRAY : arrayReply(list.pop(isLeft, count)));
    }

    private void range(CommandCall call) {
        long first = call.request().integer(2);
        long last = call.request().integer(3);
        lists.select(call, list -> {
            RankRange range = RankRange.between(first, last, list.size());
            return new Selection<>(
                    range.length(), (copy, from, to) -> arrayReply(copy.range(range.from() + from, range.from() + to)));
        });
    }

    private static int position(ElementList list, long index) {
        long position = index < 0 ? index + list.size() : index;
        return position < 0 || position >= list.size() ? -1 : (int) position;
    }

    private void at(CommandCall call) {
        long index = call.request().integer(2);
        lists.read(call, list -> {
            int position = position(list, index);
            return position < 0 ? Reply.NIL : bulk(list.get(position));
        });
    }

    private void set(CommandCall call) {
        long index = call.request().integer(2);
        lists.update(call, list -> {
            if (list.size() == 0) {
                return Reply.error("ERR no such key");
            }
            int position = position(list, index);
            if (position < 0) {
                return Reply.error("ERR index out of range");
            }
            list.set(position, word(call, 3));
            return Reply.OK;
        });
    }

    private void insert(CommandCall call) {
        CommandRequest request = call.request();
        boolean isAfter = request.is(2, "AFTER");
        checkSyntax(isAfter || request.is(2, "BEFORE"));
        lists.update(call, list -> {
            List<Integer> pivot = list.indexesOf(word(call, 3), false, 1, Long.MAX_VALUE);
            if (pivot.isEmpty()) {
                return Reply.number(list.size() == 0 ? 0 : -1);
            }
            list.insert(pivot.getFirst() + (isAfter ? 1 : 0), word(call, 4));
            return Reply.number(list.size());
        });
    }

    private void remove(CommandCall call) {
        long count = call.request().negatableInteger(2);
        BinaryString element = word(call, 3);
        long max = count == 0 ? Long.MAX_VALUE : Math.abs(count);
        lists.update(call, list -> Reply.number(list.remove(element, count < 0, max)));
    }

    private void trim(CommandCall call) {
        long first = call.request().integer(2);
        long last = call.request().integer(3);
        lists.update(call, list -> {
            RankRange kept = RankRange.between(first, last, list.size());
            list.removeRange(kept.to(), list.size());
            list.removeRange(0, kept.from());
            if (!list.isChanged() && list.size() > 0 && call.cache().events().contains(KeyEvent.LIST)) {
                // Redis publishes the event even if nothing was removed, and only a write causes one here.
                list.set(0, list.get(0));
            }
            return Reply.OK;
        });
    }

    private void positions(CommandCall call) {
        CommandRequest request = call.request();
        long rank = 1;
        long count = -1;
        long max = 0;
        for (int at = 3; at < request.size(); at += 2) {
            checkSyntax(at + 1 < request.size());
            if (request.is(at, "RANK")) {
                rank = request.negatableInteger(at + 1);
                if (rank == 0) {
                    throw new CommandException(
                            "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ..."
                                    + " or use negative to start from the end of the list");
                }
            } else if (request.is(at, "COUNT")) {
                count = request.integerAtLeast(at + 1, 0, "ERR COUNT can't be negative");
            } else {
                checkSyntax(request.is(at, "MAXLEN"));
                max = request.integerAtLeast(at + 1, 0, "ERR MAXLEN can't be negative");
            }
        }
        boolean isFromEnd = rank < 0;
        long skipped = Math.min(Math.abs(rank) - 1, Integer.MAX_VALUE);
        boolean hasCount = count >= 0;
        long maxMatches = count == 0 ? Long.MAX_VALUE : skipped + Math.clamp(count, 1, Integer.MAX_VALUE);
        long maxCompared = max == 0 ? Long.MAX_VALUE : max;
        lists.read(call, list -> {
            List<Reply> positions = list.indexesOf(word(call, 2), isFromEnd, maxMatches, maxCompared).stream()
                    .skip(skipped)
                    .map(Reply::number)
                    .toList();
            return hasCount ? new Reply.Array(positions) : positions.isEmpty() ? Reply.NIL : positions.get(0);
        });
    }

    private void move(CommandCall call, ElementMove move) {
        move(call, keyspace, lists, move, moved -> bulk(moved.get(0)), Reply.NIL);
    }

    private void moveAll(CommandCall call) {
        ElementMove move = ElementMove.of(call.request(), 5);
        Reply emptyReply =
                call.request().size() > 5 && call.request().is(5, "EXACTLY") ? Reply.NIL_ARRAY : Reply.EMPTY_ARRAY;
        move(call, keyspace, lists, move, ListCommands::arrayReply, emptyReply);
    }

    /**
     * Atomically moves elements from the list at the command's first key to the list at its second key.
     *
     * @param toReply builds the reply from the moved elements
     * @param emptyReply the reply if the source has too few elements
     */
    static void move(
            CommandCall call,
            Keyspace keyspace,
            CollectionAccessor<ElementList> lists,
            ElementMove move,
            Function<List<BinaryString>, Reply> toReply,
            Reply emptyReply) {
        byte[] from = call.request().argument(1);
        byte[] to = call.request().argument(2);
        keyspace.transact(call, List.of(from, to), staged -> {
            ElementList source = lists.readStaged(staged, call, from);
            if (source.size() < move.minCount()) {
                return emptyReply;
            }
            ElementList target = Arrays.equals(from, to) ? source : lists.readStaged(staged, call, to);
            List<BinaryString> moved = move.apply(source, target);
            lists.put(staged, call, to, target);
            lists.put(staged, call, from, source);
            return toReply.apply(moved);
        });
    }
}
