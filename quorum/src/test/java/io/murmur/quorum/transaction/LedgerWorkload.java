package io.murmur.quorum.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.FaultyNodes;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.Transactions;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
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
 * A strict serializability workload: concurrent operations through all nodes, each on one to three of four keys in one
 * slot.
 *
 * <p>Each value is a list of words. A write appends a unique word to each of its keys and returns the previous lists.
 * One total order must be consistent with all lists, all results and real time.
 */
final class LedgerWorkload extends FaultyNodes {

    private static final Duration OPERATION_TIMEOUT = Duration.ofSeconds(1);
    private static final int MAX_IN_FLIGHT = 8;

    private static final List<Key> KEYS =
            List.of(Key.of("cache", "{a}1"), Key.of("cache", "{a}2"), Key.of("cache", "{a}3"), Key.of("cache", "{a}4"));

    /** One operation of the history and its outcome. */
    private static final class Call {
        final String word;
        final List<Key> keys;
        final long started;
        long ended = Long.MAX_VALUE;

        @Nullable
        Failure failure;

        /** The observed values by key; empty until the operation succeeds. */
        final Map<Key, List<String>> seen = new HashMap<>();

        Call(String word, List<Key> keys, long started) {
            this.word = word;
            this.keys = keys;
            this.started = started;
        }

        boolean isRead() {
            return word.startsWith("read");
        }

        boolean isDone() {
            return ended != Long.MAX_VALUE && failure == null;
        }

        @Override
        public String toString() {
            return word + " of " + keys + " " + started + ".." + ended + " saw " + seen
                    + (failure == null ? "" : " " + failure);
        }
    }

    private final List<Call> calls = new ArrayList<>();
    private final Map<Call, Node> waiting = new HashMap<>();
    private long logicalTime;

    LedgerWorkload(long seed, double faultRate) {
        super(seed, faultRate);
    }

    @Override
    public void onCrash(Node node) {
        waiting.values().removeIf(node::equals);
    }

    @Override
    public void submitRequests() {
        Node node = randomNode();
        if (node.isDown || waiting.size() >= MAX_IN_FLIGHT) {
            return;
        }
        long deadline = time.nanos() + OPERATION_TIMEOUT.toNanos();
        int choice = random.nextInt(8);
        if (choice == 0) {
            // Transactions for unrelated keys form a group.
            KEYS.subList(0, 3).forEach(key -> submitDeclared(node, List.of(key), deadline));
        } else if (choice < 4) {
            // All coordinators compete for the same keys.
            nodes.values().stream()
                    .filter(each -> !each.isDown)
                    .forEach(each -> submitDeclared(each, KEYS.subList(0, 2), deadline));
        } else {
            submitOnRandomKeys(node, deadline);
        }
    }

    private void submitDeclared(Node node, List<Key> keys, long deadline) {
        Call call = newCall(node, keys);
        node.shard.submit(transaction(call, keys, deadline), outcome -> end(call, outcome));
    }

    private void submitOnRandomKeys(Node node, long deadline) {
        List<Key> keys = new ArrayList<>(KEYS);
        for (int left = 1 + random.nextInt(3); keys.size() > left; ) {
            keys.remove(random.nextInt(keys.size()));
        }
        Call call = newCall(node, keys);
        if (keys.size() > 1) {
            node.shard.submit(transaction(call, deadline), outcome -> end(call, outcome));
        } else if (call.isRead()) {
            read(node, call, deadline);
        } else {
            Key key = keys.get(0);
            UpdateFunction<List<List<String>>> add = (current, now) -> {
                List<String> before = words(current);
                return new UpdateFunction.Update.Put<>(
                        TypedValue.string(with(before, call.word)), Cell.NEVER, List.of(before));
            };
            node.shard.update(key, deadline, add, outcome -> end(call, outcome));
        }
    }

    private Call newCall(Node node, List<Key> keys) {
        boolean isRead = random.nextInt(4) == 0;
        Call call = new Call((isRead ? "read" : "add") + calls.size(), keys, logicalTime++);
        calls.add(call);
        waiting.put(call, node);
        return call;
    }

    /** Returns the transaction of an operation. It may declare only some keys, and then discovers the others. */
    private AtomicRequest<List<List<String>>> transaction(Call call, long deadline) {
        return transaction(call, call.keys.subList(0, random.nextInt(call.keys.size() + 1)), deadline);
    }

    private AtomicRequest<List<List<String>>> transaction(Call call, List<Key> declared, long deadline) {
        return Transactions.of(declared, time.nanos(), deadline, view -> {
            List<List<String>> before = new ArrayList<>();
            for (Key key : call.keys) {
                before.add(words(Transactions.get(view, key)));
                if (!call.isRead()) {
                    Transactions.put(view, key, with(before.getLast(), call.word));
                }
            }
            return before;
        });
    }

    private void read(Node node, Call call, long deadline) {
        Key key = call.keys.get(0);
        node.shard.coordinate(new ClientRequest.Get(calls.size(), 1, deadline, key, Consistency.SERIAL), reply -> {
            switch (((ClientReply.One) reply).result()) {
                case ClientReply.Value value ->
                    end(call, new CasOutcome.Done<>(List.of(words(value.cell())), value.seen(), 0));
                case ClientReply.Failed failed -> end(call, new CasOutcome.Failed<>(failed.failure()));
                default -> throw new AssertionError("unexpected reply to a read: " + reply);
            }
        });
    }

    private void end(Call call, CasOutcome<List<List<String>>> outcome) {
        if (waiting.remove(call) == null) {
            return;
        }
        call.ended = logicalTime++;
        switch (outcome) {
            case CasOutcome.Done<List<List<String>>> done -> {
                for (int index = 0; index < call.keys.size(); index++) {
                    call.seen.put(call.keys.get(index), done.result().get(index));
                }
            }
            case CasOutcome.Failed<List<List<String>>> failed -> call.failure = failed.failure();
        }
    }

    private static List<String> words(Cell.@Nullable Live cell) {
        return cell == null ? List.of() : Arrays.asList(new String(cell.bytes(), StandardCharsets.UTF_8).split(" "));
    }

    private static byte[] with(List<String> words, String word) {
        List<String> all = new ArrayList<>(words);
        all.add(word);
        return ShardTestBench.bytes(String.join(" ", all));
    }

    /**
     * Reads all keys in a final transaction and checks the history. Returns the number of successful multi-key
     * operations.
     */
    int check() {
        healNetwork();
        Node node = randomNode();
        Call last = new Call("read" + calls.size(), KEYS, logicalTime++);
        calls.add(last);
        waiting.put(last, node);
        node.shard.submit(transaction(last, time.nanos() + OPERATION_TIMEOUT.toNanos()), outcome -> end(last, outcome));
        quiesce();
        assertThat(waiting).isEmpty();
        assertThat(last.isDone()).as("%s", last).isTrue();
        Map<String, Call> byWord = new HashMap<>();
        calls.forEach(call -> byWord.put(call.word, call));
        for (Call call : calls) {
            checkAtomic(call, last, byWord);
        }
        checkSerializable(last, byWord);
        return (int) calls.stream()
                .filter(call -> call.isDone() && call.keys.size() > 1)
                .count();
    }

    /** Checks that an operation affected all its keys or none, consistent with its reported outcome. */
    private static void checkAtomic(Call call, Call last, Map<String, Call> byWord) {
        long affectedKeys = call.keys.stream()
                .filter(key -> seenBy(last, key).contains(call.word))
                .count();
        if (call.isDone() && !call.isRead()) {
            assertThat(affectedKeys).as("%s, final read %s", call, last).isEqualTo(call.keys.size());
        } else if (call.failure != null && call.failure.effect() == Failure.Effect.NONE) {
            assertThat(affectedKeys).as("%s, final read %s", call, last).isZero();
        } else {
            assertThat(affectedKeys).as("%s, final read %s", call, last).isIn(0L, (long) call.keys.size());
        }
        call.seen.forEach((key, words) -> {
            assertThat(words).as("%s", call).doesNotHaveDuplicates();
            assertThat(seenBy(last, key).subList(0, words.size()))
                    .as("%s, final read %s", call, last)
                    .isEqualTo(words);
            words.forEach(word -> assertThat(Objects.requireNonNull(byWord.get(word)).started)
                    .as("%s", call)
                    .isLessThan(call.ended));
        });
    }

    private static List<String> seenBy(Call call, Key key) {
        return call.seen.getOrDefault(key, List.of());
    }

    /** Checks that the precedence graph of list order, observed values and real time has no cycle. */
    private void checkSerializable(Call last, Map<String, Call> byWord) {
        Map<Call, Set<Call>> after = new HashMap<>();
        calls.forEach(call -> after.put(call, new HashSet<>()));
        for (Key key : KEYS) {
            List<String> words = seenBy(last, key);
            for (int index = 1; index < words.size(); index++) {
                addEdge(after, byWord.get(words.get(index - 1)), byWord.get(words.get(index)));
            }
            for (Call call : calls) {
                if (call.seen.containsKey(key)) {
                    int seen = seenBy(call, key).size();
                    if (seen > 0) {
                        addEdge(after, byWord.get(words.get(seen - 1)), call);
                    }
                    if (seen < words.size() && !words.get(seen).equals(call.word)) {
                        addEdge(after, call, byWord.get(words.get(seen)));
                    }
                }
            }
        }
        for (Call call : calls) {
            for (Call other : calls) {
                if (call.isDone() && call.ended < other.started) {
                    addEdge(after, call, other);
                }
            }
        }
        assertThat(blockedByCycle(after)).isEmpty();
    }

    private static void addEdge(Map<Call, Set<Call>> after, @Nullable Call one, @Nullable Call other) {
        Objects.requireNonNull(after.get(Objects.requireNonNull(one))).add(Objects.requireNonNull(other));
    }

    private static Set<String> blockedByCycle(Map<Call, Set<Call>> after) {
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
