package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ElementList;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.collection.ScoredMembers.Scored;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.CommandPermissions;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements SORT and SORT_RO for lists, sets and sorted sets. With STORE, the command is a transaction. At a majority
 * level, so is one whose BY or GET patterns read other keys.
 */
public final class SortCommands implements CommandGroup {

    /** The maximum estimated memory, in bytes, for the key names expanded from BY and GET patterns. */
    static final long MAX_LOOKUP_BYTES = 32 << 20;

    /** The estimated memory overhead per key, in bytes. */
    private static final int KEY_OVERHEAD = 100;

    private final Keyspace keyspace;

    public SortCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("sort", call -> sort(call, new SortOptions(call.request(), true)));
        handlers.add("sort_ro", call -> sort(call, new SortOptions(call.request(), false)));
    }

    private void sort(CommandCall call, SortOptions options) {
        // As in Redis, because the elements decide which keys a pattern reads.
        if (!call.session().mayReadAll(call.cache().name())) {
            check(options.weights() == null, "ERR BY option of SORT denied due to insufficient ACL permissions.");
            check(
                    options.getPatterns().isEmpty(),
                    "ERR GET option of SORT denied due to insufficient ACL permissions.");
        }
        byte[] source = call.request().argument(1);
        byte[] target = options.target();
        if (target != null && !call.isStaged()) {
            keyspace.runAtomically(call, List.of(source, target), staged -> readAndSort(staged, options));
        } else if (options.weights() != null || !options.getPatterns().stream().allMatch(SortPattern::isElement)) {
            keyspace.readAtomically(call, List.of(source), part -> readAndSort(part, options));
        } else {
            readAndSort(call, options);
        }
    }

    private void readAndSort(CommandCall call, SortOptions options) {
        byte[] source = call.request().argument(1);
        byte[] target = options.target();
        keyspace.read(
                call,
                source,
                cell -> source(call, cell),
                found -> result(call, options, found, values -> {
                    if (target == null) {
                        call.reply(Reply.arrayOf(values, value -> value == null ? Reply.NIL : new Reply.Bulk(value)));
                    } else {
                        store(call, target, values);
                    }
                }));
    }

    /** The collection to sort. */
    private record Source(Cell.@Nullable Live cell, List<BinaryString> elements) {}

    private Source source(CommandCall call, Cell.@Nullable Live cell) {
        PageContext pages = keyspace.pages(call, call.request().argument(1));
        return new Source(cell, elements(cell, keyspace.wallMillis(call), pages));
    }

    private void result(
            CommandCall call, SortOptions options, Source found, Consumer<List<byte @Nullable []>> callback) {
        sorted(call, options, found, elements -> {
            if (options.getPatterns().isEmpty()) {
                callback.accept(bytes(elements));
            } else {
                values(call, options.getPatterns(), elements, (ignored, values) -> values, callback);
            }
        });
    }

    private static List<byte @Nullable []> bytes(List<BinaryString> elements) {
        List<byte @Nullable []> all = new ArrayList<>(elements.size());
        elements.forEach(element -> all.add(element.bytes()));
        return all;
    }

    // ---- sorting

    private void sorted(CommandCall call, SortOptions options, Source found, Consumer<List<BinaryString>> callback) {
        List<BinaryString> elements = found.elements;
        SortPattern weights = options.weights();
        if (weights != null) {
            values(call, List.of(weights), elements, options::sorted, callback);
        } else if (!options.skipsSorting()) {
            call.compute(cost(elements), () -> options.sorted(elements, bytes(elements)), callback);
        } else if (MemberSet.isSet(found.cell)) {
            call.compute(cost(elements), () -> options.unsortedSet(elements), callback);
        } else {
            callback.accept(options.unsorted(elements));
        }
    }

    private static List<BinaryString> elements(Cell.@Nullable Live found, long nowMillis, PageContext pages) {
        TypedValue.Kind kind = found == null ? TypedValue.Kind.LIST : found.kind();
        return switch (kind) {
            case LIST, PAGED_LIST -> ElementList.of(found, 0, pages).elements();
            case SET, EXPIRING_SET, PAGED_SET ->
                MemberSet.of(found, nowMillis, pages).names();
            case SORTED_SET, PAGED_SORTED_SET ->
                ScoredMembers.of(found, 0, pages).sorted().stream()
                        .map(Scored::member)
                        .toList();
            default -> throw CommandException.wrongType();
        };
    }

    /** Estimates the memory needed to sort the elements, in bytes. */
    private static long cost(List<BinaryString> elements) {
        return elements.stream()
                .mapToLong(element -> element.bytes().length + KEY_OVERHEAD)
                .sum();
    }

    // ---- BY and GET lookups

    /**
     * Computes a result from the elements and their looked-up values, which are ordered by element and then by pattern.
     */
    private interface Combiner<R> {
        R of(List<BinaryString> elements, List<byte @Nullable []> values);
    }

    private <R> void values(
            CommandCall call,
            List<SortPattern> patterns,
            List<BinaryString> elements,
            Combiner<R> combiner,
            Consumer<R> callback) {
        long bytes = cost(elements) * patterns.size()
                + elements.size()
                        * patterns.stream().mapToLong(SortPattern::length).sum();
        if (bytes > MAX_LOOKUP_BYTES) {
            throw new CommandException("ERR " + elements.size() + " elements with " + patterns.size()
                    + " BY or GET patterns need too many lookups; sort a shorter list or use LIMIT");
        }
        List<byte[]> keys = new ArrayList<>();
        elements.forEach(element -> patterns.stream()
                .filter(pattern -> pattern.hasKey(element))
                .forEach(pattern -> keys.add(pattern.key(element))));
        // An element can supply the prefix of a key.
        for (byte[] key : keys) {
            CommandPermissions.checkSameCache(
                    call.cache(), call.session().connection().cacheOf(call.selectedCache(), key));
        }
        keyspace.readAll(
                call,
                keys,
                found -> lookups(call, patterns, elements, found.iterator()),
                lookups -> call.compute(
                        bytes + lookups.stream().mapToLong(Lookup::bytes).sum(),
                        () -> combiner.of(elements, values(lookups)),
                        callback));
    }

    /** The value of a pattern for one element, and the size of the cell or field that it comes from. */
    private record Lookup(long bytes, Supplier<byte @Nullable []> value) {}

    /** Prepares the lookups. Those in paged hashes run now, so that all missing pages are requested together. */
    private List<Lookup> lookups(
            CommandCall call,
            List<SortPattern> patterns,
            List<BinaryString> elements,
            Iterator<Cell.@Nullable Live> found) {
        List<Lookup> lookups = new ArrayList<>();
        List<PageName> missing = new ArrayList<>();
        long bytes = 0;
        for (BinaryString element : elements) {
            for (SortPattern pattern : patterns) {
                try {
                    lookups.add(lookup(call, pattern, element, pattern.hasKey(element) ? found.next() : null));
                    bytes += lookups.getLast().bytes;
                } catch (MissingPages e) {
                    missing.addAll(e.names());
                }
                if (bytes > Keyspace.MAX_VALUE_BYTES) {
                    throw new CommandException("ERR the values of the BY or GET patterns exceed "
                            + Units.bytes(Keyspace.MAX_VALUE_BYTES) + " in total; sort a shorter list or use LIMIT");
                }
            }
        }
        if (!missing.isEmpty()) {
            throw new MissingPages(missing);
        }
        return lookups;
    }

    private Lookup lookup(CommandCall call, SortPattern pattern, BinaryString element, Cell.@Nullable Live cell) {
        if (cell == null) {
            return new Lookup(0, () -> pattern.isElement() ? element.bytes() : null);
        }
        PageContext pages = keyspace.pages(call, pattern.key(element));
        long now = keyspace.wallMillis(call);
        if (!cell.value().isPaged()) {
            return new Lookup(cell.value().length(), () -> pattern.value(cell, now, pages));
        }
        byte[] value = pattern.value(cell, now, pages);
        return new Lookup(value == null ? 0 : value.length, () -> value);
    }

    private static List<byte @Nullable []> values(List<Lookup> lookups) {
        List<byte @Nullable []> values = new ArrayList<>(lookups.size());
        lookups.forEach(lookup -> values.add(lookup.value.get()));
        return values;
    }

    // ---- STORE

    private void store(CommandCall call, byte[] target, List<byte @Nullable []> values) {
        keyspace.update(
                call,
                target,
                (current, now) -> {
                    ElementList list = ElementList.empty(keyspace.pages(call, target));
                    values.forEach(value -> list.push(new BinaryString(value == null ? new byte[0] : value), false));
                    return CollectionAccessor.replacement(call, list, now, Reply.number(list.size()));
                },
                call::reply);
    }
}
