package io.murmur.benchmarks.loads;

import static io.murmur.benchmarks.loads.Replies.is;

import com.google.common.base.Verify;
import com.google.common.collect.Lists;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The rows of a Java client's collections, of which each row uses at most 16. */
final class JavaCollectionRows {
    private static final int ELEMENTS_PER_FILL = 500;

    private static final int MAX_COLLECTIONS = 16;

    static final List<Row> ROWS = List.of(
            Row.of("java-map", "`put` into a map view", JavaCollectionRows::put),
            Row.of("java-set", "`add` of a new member to a set view, then `remove`", JavaCollectionRows::add),
            Row.of("java-sorted-set", "`increment` in a sorted set view", JavaCollectionRows::increment),
            Row.of("java-list", "`add` to a list view, then `poll`", JavaCollectionRows::rotate),
            Row.of("java-queue", "`send` of a value, then `receive` and `acknowledge`", JavaCollectionRows::process));

    private JavaCollectionRows() {}

    /** Opens the collections of a type, and passes each the indexes of its elements in chunks. */
    private static <T> List<T> fill(
            Data data, String type, Function<String, T> open, BiConsumer<T, List<Integer>> add) {
        List<T> collections = data.collections("java-" + type).stream()
                .limit(MAX_COLLECTIONS)
                .map(open)
                .toList();
        for (T collection : collections) {
            Data.chunks(data.size().elements(), ELEMENTS_PER_FILL).forEach(chunk -> add.accept(collection, chunk));
        }
        return collections;
    }

    private static <T> T any(List<T> collections) {
        return collections.get(Data.random(collections.size()));
    }

    private static Load.Step keepSize(List<? extends Collection<String>> collections, Data data) {
        return () -> collections.forEach(each -> is(data.size().elements()).accept(each.size()));
    }

    /** An element of one of the collections. */
    private record Position(int collection, int index) {
        static Position any(List<?> collections, Data data) {
            return new Position(Data.random(collections.size()), data.nextElement());
        }

        String member() {
            return Data.member(index);
        }
    }

    /** Returns a step that reads back each written element, on several threads. */
    private static Load.Step readBack(Ledger<Position> ledger, Data data, Function<Position, Object> read) {
        return () -> ledger.verify(Ledger.onThreads(data.size().clients(), read));
    }

    private static Load put(Clients clients, Data data) throws Exception {
        List<Map<String, String>> maps = fill(
                data,
                "map",
                clients.java()::map,
                (map, chunk) -> map.putAll(
                        chunk.stream().collect(Collectors.toMap(Data::member, index -> data.element(index, 0)))));
        Ledger<Position> ledger = new Ledger<>();
        return Turn.onThreads(data.size().clients(), _ -> {
                    Position at = Position.any(maps, data);
                    String value = data.element(at.index(), ledger.stamp());
                    data.verifyElement(at.index(), maps.get(at.collection()).put(at.member(), value));
                    ledger.wrote(at);
                })
                .checkedBy(readBack(
                        ledger,
                        data,
                        at -> String.valueOf(maps.get(at.collection()).get(at.member()))));
    }

    private static Load add(Clients clients, Data data) throws Exception {
        List<Set<String>> sets = fill(
                data, "set", clients.java()::set, (set, chunk) -> set.addAll(Lists.transform(chunk, Data::member)));
        return Turn.onThreads(data.size().clients(), _ -> {
                    Set<String> set = any(sets);
                    String member = Data.member(data.size().elements() + data.newKey());
                    Verify.verify(set.add(member) && set.remove(member), "%s was not added and removed", member);
                })
                .checkedBy(keepSize(sets, data));
    }

    private static Load increment(Clients clients, Data data) throws Exception {
        List<JavaClient.Scores> sets = fill(
                data,
                "scores",
                clients.java()::scores,
                (set, chunk) ->
                        set.addAll(chunk.stream().collect(Collectors.toMap(Data::member, Integer::doubleValue))));
        Ledger<Position> ledger = new Ledger<>();
        return Turn.onThreads(data.size().clients(), _ -> {
                    Position at = Position.any(sets, data);
                    int delta = data.nextElement() + 1;
                    sets.get(at.collection()).increment(at.member(), delta);
                    ledger.added(at, at.index(), delta);
                })
                .checkedBy(readBack(
                        ledger, data, at -> (long) sets.get(at.collection()).score(at.member())));
    }

    private static Load rotate(Clients clients, Data data) throws Exception {
        List<Queue<String>> lists = fill(
                data,
                "list",
                clients.java()::list,
                (list, chunk) -> list.addAll(
                        chunk.stream().map(index -> data.element(index, 0)).toList()));
        return Turn.onThreads(data.size().clients(), _ -> {
                    Queue<String> list = any(lists);
                    list.add(data.element(data.nextElement(), 0));
                    data.verifyElement(list.poll());
                })
                .checkedBy(keepSize(lists, data));
    }

    private static Load process(Clients clients, Data data) throws Exception {
        JavaClient.WorkQueue queue = clients.java().queue(data.name("java-queue"));
        Set<String> waiting = ConcurrentHashMap.newKeySet();
        return Turn.onThreads(data.size().clients(), _ -> {
                    String body = data.value(data.newKey(), 0);
                    waiting.add(body);
                    queue.send(body);
                    String received = queue.process();
                    Verify.verify(received != null && waiting.remove(received), "a message was lost or repeated");
                })
                .checkedBy(() -> Verify.verify(queue.process() == null, "a message was delivered twice"));
    }
}
