package io.murmur.quorum.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.GroupFunction;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.Bench;
import io.murmur.quorum.FaultyNodes;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Four keys of one slot, changed by way of all nodes at once: two or three of them together, and one alone.
 *
 * <p>Each value is a list of words. A change adds a word of its own to each of its keys and answers what was there before. So the lists say in which order
 * changes took effect, for each key; and there must be one order of all of them that goes with every list, with every answer, and with what had ended before
 * another began.
 */
final class Ledgers extends FaultyNodes {

    private static final Duration LONGEST_CALL = Duration.ofSeconds(1);
    private static final int MOST_AT_ONCE = 5;

    private static final List<Key> KEYS =
            List.of(Key.of("cache", "{a}1"), Key.of("cache", "{a}2"), Key.of("cache", "{a}3"), Key.of("cache", "{a}4"));

    /** A change, or a read, and what came of it. */
    private static final class Call {
        final String word;
        final List<Key> keys;
        final long began;
        long ended = Long.MAX_VALUE;

        @Nullable
        Failure failure;

        /** What was there before, by key; empty when it has not been done. */
        final Map<Key, List<String>> seen = new HashMap<>();

        Call(String word, List<Key> keys, long began) {
            this.word = word;
            this.keys = keys;
            this.began = began;
        }

        boolean isRead() {
            return word.startsWith("read");
        }

        boolean isDone() {
            return ended != Long.MAX_VALUE && failure == null;
        }

        @Override
        public String toString() {
            return word + " of " + keys + " " + began + ".." + ended + " saw " + seen
                    + (failure == null ? "" : " " + failure);
        }
    }

    private final List<Call> calls = new ArrayList<>();
    private final Map<Call, Node> waiting = new HashMap<>();
    private long moment;

    Ledgers(long seed, double trouble) {
        super(seed, trouble);
    }

    @Override
    public void lost(Node node) {
        waiting.values().removeIf(node::equals);
    }

    @Override
    public void call() {
        Node node = anyNode();
        if (node.isDown || waiting.size() >= MOST_AT_ONCE) {
            return;
        }
        long deadline = time.nanos() + LONGEST_CALL.toNanos();
        List<Key> keys = new ArrayList<>(KEYS);
        for (int left = 1 + random.nextInt(3); keys.size() > left; ) {
            keys.remove(random.nextInt(keys.size()));
        }
        boolean isRead = random.nextInt(4) == 0;
        Call call = new Call((isRead ? "read" : "add") + calls.size(), keys, moment++);
        calls.add(call);
        waiting.put(call, node);
        if (keys.size() > 1) {
            node.shard.changeAll(keys, deadline, addingTo(call), outcome -> end(call, outcome));
        } else if (isRead) {
            read(node, call, deadline);
        } else {
            Key key = keys.get(0);
            ChangeFunction<List<List<String>>> add = (current, now) -> {
                List<String> before = words(current);
                return new ChangeFunction.Step.Put<>(with(before, call.word), Cell.NEVER, List.of(before));
            };
            node.shard.change(key, deadline, add, outcome -> end(call, outcome));
        }
    }

    private static GroupFunction<List<List<String>>> addingTo(Call call) {
        return (current, now) -> {
            List<List<String>> before = new ArrayList<>();
            List<Cell> next = new ArrayList<>();
            for (Cell held : current) {
                Cell.Live cell = Cell.visible(held, now);
                before.add(words(cell));
                next.add(
                        call.isRead()
                                ? held
                                : new Cell.Live(
                                        new io.murmur.model.Version(1, Bench.SELF),
                                        Cell.NEVER,
                                        with(words(cell), call.word)));
            }
            return new GroupFunction.Changed<>(next, before);
        };
    }

    private void read(Node node, Call call, long deadline) {
        Key key = call.keys.get(0);
        node.shard.coordinate(new ClientRequest.Get(calls.size(), 1, deadline, key, Level.SERIAL), reply -> {
            switch (((ClientReply.One) reply).result()) {
                case ClientReply.Value value ->
                    end(call, new CasOutcome.Done<>(List.of(words(value.cell())), value.seen(), 0));
                case ClientReply.Failed failed -> end(call, new CasOutcome.Failed<>(failed.failure()));
                default -> throw new AssertionError("no answer to a read: " + reply);
            }
        });
    }

    private void end(Call call, CasOutcome<List<List<String>>> outcome) {
        if (waiting.remove(call) == null) {
            return;
        }
        call.ended = moment++;
        switch (outcome) {
            case CasOutcome.Done<List<List<String>>> done -> {
                for (int place = 0; place < call.keys.size(); place++) {
                    call.seen.put(call.keys.get(place), done.answer().get(place));
                }
            }
            case CasOutcome.Failed<List<List<String>>> failed -> call.failure = failed.failure();
        }
    }

    private static List<String> words(Cell.@Nullable Live cell) {
        return cell == null ? List.of() : Arrays.asList(new String(cell.value(), StandardCharsets.UTF_8).split(" "));
    }

    private static byte[] with(List<String> words, String word) {
        List<String> all = new ArrayList<>(words);
        all.add(word);
        return Bench.bytes(String.join(" ", all));
    }

    /** Reads all keys together once it is calm, and checks everything that was answered. */
    int check() {
        Node node = anyNode();
        Call last = new Call("read" + calls.size(), KEYS, moment++);
        calls.add(last);
        waiting.put(last, node);
        node.shard.changeAll(
                KEYS, time.nanos() + LONGEST_CALL.toNanos(), addingTo(last), outcome -> end(last, outcome));
        calmDown();
        assertThat(waiting).isEmpty();
        assertThat(last.isDone()).as("%s", last).isTrue();
        Map<String, Call> byWord = new HashMap<>();
        calls.forEach(call -> byWord.put(call.word, call));
        for (Call call : calls) {
            checkWhole(call, last, byWord);
        }
        checkOneOrder(last, byWord);
        return (int) calls.stream()
                .filter(call -> call.isDone() && call.keys.size() > 1)
                .count();
    }

    /** A change has taken effect on all of its keys, or on none; on all when that was answered, on none when that was. */
    private static void checkWhole(Call call, Call last, Map<String, Call> byWord) {
        long there = call.keys.stream()
                .filter(key -> seenBy(last, key).contains(call.word))
                .count();
        if (call.isDone() && !call.isRead()) {
            assertThat(there).as("%s, at last %s", call, last).isEqualTo(call.keys.size());
        } else if (call.failure != null && call.failure.effect() == Failure.Effect.NONE) {
            assertThat(there).as("%s, at last %s", call, last).isZero();
        } else {
            assertThat(there).as("%s, at last %s", call, last).isIn(0L, (long) call.keys.size());
        }
        call.seen.forEach((key, words) -> {
            assertThat(words).as("%s", call).doesNotHaveDuplicates();
            assertThat(seenBy(last, key).subList(0, words.size()))
                    .as("%s, at last %s", call, last)
                    .isEqualTo(words);
            words.forEach(word -> assertThat(Objects.requireNonNull(byWord.get(word)).began)
                    .as("%s", call)
                    .isLessThan(call.ended));
        });
    }

    private static List<String> seenBy(Call call, Key key) {
        return call.seen.getOrDefault(key, List.of());
    }

    /** There is an order of all that goes with all lists, all answers and all times: what must come before what has no circle. */
    private void checkOneOrder(Call last, Map<String, Call> byWord) {
        Map<Call, Set<Call>> after = new HashMap<>();
        calls.forEach(call -> after.put(call, new HashSet<>()));
        for (Key key : KEYS) {
            List<String> words = seenBy(last, key);
            for (int place = 1; place < words.size(); place++) {
                comesBehind(after, byWord.get(words.get(place - 1)), byWord.get(words.get(place)));
            }
            for (Call call : calls) {
                if (call.seen.containsKey(key)) {
                    int seen = seenBy(call, key).size();
                    if (seen > 0) {
                        comesBehind(after, byWord.get(words.get(seen - 1)), call);
                    }
                    if (seen < words.size() && !words.get(seen).equals(call.word)) {
                        comesBehind(after, call, byWord.get(words.get(seen)));
                    }
                }
            }
        }
        for (Call call : calls) {
            for (Call other : calls) {
                if (call.isDone() && call.ended < other.began) {
                    comesBehind(after, call, other);
                }
            }
        }
        assertThat(inACircle(after)).isEmpty();
    }

    private static void comesBehind(Map<Call, Set<Call>> after, @Nullable Call one, @Nullable Call other) {
        Objects.requireNonNull(after.get(Objects.requireNonNull(one))).add(Objects.requireNonNull(other));
    }

    private static Set<String> inACircle(Map<Call, Set<Call>> after) {
        Map<Call, Integer> before = new HashMap<>();
        after.values().forEach(calls -> calls.forEach(call -> before.merge(call, 1, Integer::sum)));
        Deque<Call> free = new ArrayDeque<>();
        after.keySet().stream().filter(call -> !before.containsKey(call)).forEach(free::add);
        while (!free.isEmpty()) {
            Call next = free.remove();
            for (Call call : after.getOrDefault(next, Set.of())) {
                if (before.merge(call, -1, Integer::sum) == 0) {
                    free.add(call);
                }
            }
        }
        Set<String> left = new TreeSet<>();
        before.forEach((call, count) -> {
            if (count > 0) {
                left.add(call.toString());
            }
        });
        return left;
    }
}
