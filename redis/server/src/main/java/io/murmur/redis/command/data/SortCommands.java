package io.murmur.redis.command.data;

import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.model.Cell;
import io.murmur.model.TaggedValue;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyOption;
import io.murmur.redis.session.KeyPlaces;
import io.murmur.redis.value.ElementList;
import io.murmur.redis.value.MemberSet;
import io.murmur.redis.value.ScoredMembers;
import io.murmur.redis.value.ScoredMembers.Scored;
import io.murmur.redis.value.ValueType;
import io.murmur.redis.value.Word;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * SORT and SORT_RO: the elements of a list, a set or a sorted set in another order, by values of other keys and with those of others. Each key is read on its own.
 */
public final class SortCommands implements CommandGroup {

    private static final KeyPlaces KEYS = KeyPlaces.ONE.withPatterns("BY", "GET");
    private static final KeyOption TARGET = new KeyOption("STORE", Map.of("LIMIT", 2, "BY", 1, "GET", 1));

    /** Patterns and elements that are put together, in bytes; more are refused. */
    static final long MAX_NAMED_BYTES = 32 << 20;

    /** What a key costs beside its name. */
    private static final int KEY_OVERHEAD = 100;

    /** So often is a list sorted anew that takes its own place, because it was changed meanwhile. */
    private static final int MOST_TIMES = 20;

    private final Keyspace keyspace;

    public SortCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.GENERIC;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                Command.changing(
                                "sort",
                                -2,
                                KEYS.with(TARGET),
                                "1.0.0",
                                "Returns or stores the elements of a list or a set in order.",
                                call -> sort(call, new SortOptions(call.request(), true), 1))
                        .with(Flag.DENYOOM, Flag.MOVABLEKEYS),
                Command.reading(
                                "sort_ro",
                                -2,
                                KEYS,
                                "7.0.0",
                                "Returns the elements of a list or a set in order.",
                                call -> sort(call, new SortOptions(call.request(), false), 1))
                        .with(Flag.MOVABLEKEYS));
    }

    private void sort(CommandCall call, SortOptions options, int times) {
        byte[] source = call.request().word(1);
        byte[] target = options.target();
        if (target == null) {
            keyspace.get(call, source, found -> result(call, options, found, values -> answer(call, values)));
        } else {
            keyspace.change(call, source, StringChanges.reading(Optional::ofNullable), read -> {
                Cell.Live found = read.orElse(null);
                result(call, options, found, values -> store(call, options, found, target, values, times));
            });
        }
    }

    private static void answer(CommandCall call, List<byte @Nullable []> values) {
        call.answer(new Reply.Items(values.stream()
                .map(value -> value == null ? Reply.NIL : new Reply.Bulk(value))
                .toList()));
    }

    private void result(
            CommandCall call, SortOptions options, Cell.@Nullable Live found, Consumer<List<byte @Nullable []>> then) {
        sorted(call, options, found, elements -> {
            if (options.wanted().isEmpty()) {
                then.accept(bytes(elements));
            } else {
                values(call, options.wanted(), elements, (ignored, values) -> values, then);
            }
        });
    }

    private static List<byte @Nullable []> bytes(List<Word> elements) {
        List<byte @Nullable []> all = new ArrayList<>(elements.size());
        elements.forEach(element -> all.add(element.bytes()));
        return all;
    }

    // ---- the order

    private void sorted(CommandCall call, SortOptions options, Cell.@Nullable Live found, Consumer<List<Word>> then) {
        List<Word> elements = elements(found, keyspace.wallMillis());
        SortPattern weights = options.weights();
        if (weights != null) {
            values(call, List.of(weights), elements, options::sorted, then);
        } else if (!options.leavesOrder()) {
            call.work(cost(elements), () -> options.sorted(elements, bytes(elements)), then);
        } else if (found != null && ValueType.isSet(found)) {
            call.work(cost(elements), () -> options.unsortedSet(elements), then);
        } else {
            then.accept(options.unsorted(elements));
        }
    }

    private static List<Word> elements(Cell.@Nullable Live found, long nowMillis) {
        TaggedValue.Kind kind = found == null ? TaggedValue.Kind.LIST : TaggedValue.kindOf(found.value());
        return switch (kind) {
            case LIST -> ElementList.of(found, 0).elements();
            case SET, EXPIRING_SET -> MemberSet.of(found, nowMillis).names();
            case SORTED_SET ->
                ScoredMembers.of(found, 0).sorted().stream().map(Scored::member).toList();
            case null, default -> throw CommandRefusal.wrongType();
        };
    }

    /** Returns about how many bytes elements take while they are sorted. */
    private static long cost(List<Word> elements) {
        return elements.stream()
                .mapToLong(element -> element.bytes().length + KEY_OVERHEAD)
                .sum();
    }

    // ---- values that patterns name

    /** What is made of elements and the values that patterns name for them: all of the first element, then all of the second. */
    private interface Use<R> {
        R of(List<Word> elements, List<byte @Nullable []> values);
    }

    private <R> void values(
            CommandCall call, List<SortPattern> patterns, List<Word> elements, Use<R> use, Consumer<R> then) {
        long bytes = cost(elements) * patterns.size()
                + elements.size()
                        * patterns.stream().mapToLong(SortPattern::length).sum();
        if (bytes > MAX_NAMED_BYTES) {
            throw new CommandRefusal("ERR " + elements.size() + " elements with " + patterns.size()
                    + " patterns of BY or GET are too many at a time; sort a shorter list, or tell a part with LIMIT");
        }
        List<byte[]> keys = new ArrayList<>();
        elements.forEach(element -> patterns.stream()
                .filter(pattern -> pattern.hasKey(element))
                .forEach(pattern -> keys.add(pattern.key(element))));
        keyspace.getAll(call, keys, found -> {
            Iterator<Cell.@Nullable Live> each = found.iterator();
            long all = bytes
                    + found.stream()
                            .filter(Objects::nonNull)
                            .mapToLong(cell -> cell.value().length)
                            .sum();
            long now = keyspace.wallMillis();
            call.work(all, () -> use.of(elements, values(patterns, elements, each, now)), then);
        });
    }

    private static List<byte @Nullable []> values(
            List<SortPattern> patterns, List<Word> elements, Iterator<Cell.@Nullable Live> found, long nowMillis) {
        List<byte @Nullable []> values = new ArrayList<>();
        for (Word element : elements) {
            for (SortPattern pattern : patterns) {
                if (pattern.isElement()) {
                    values.add(element.bytes());
                } else {
                    values.add(pattern.hasKey(element) ? pattern.value(found.next(), nowMillis) : null);
                }
            }
        }
        return values;
    }

    // ---- STORE

    /** Stores the result, unless it takes the place of its source and that was changed meanwhile: then all begins anew. */
    private void store(
            CommandCall call,
            SortOptions options,
            Cell.@Nullable Live source,
            byte[] target,
            List<byte @Nullable []> values,
            int times) {
        boolean isSource = new Word(target).equals(new Word(call.request().word(1)));
        ElementList list = new ElementList();
        values.forEach(value -> list.push(new Word(value == null ? new byte[0] : value), false));
        Reply stored = Reply.number(list.size());
        keyspace.change(
                call,
                target,
                (current, now) -> isSource && !Keyspace.isSame(source, current)
                        ? new Step.Keep<>(Reply.NIL)
                        : CollectionKeys.replacement(call, list, now, stored),
                reply -> {
                    if (!(reply instanceof Reply.Nil)) {
                        call.answer(reply);
                    } else if (times < MOST_TIMES) {
                        sort(call, options, times + 1);
                    } else {
                        call.refuse("TRYAGAIN the list is changed all the time while it is sorted; nothing was done");
                    }
                });
    }
}
