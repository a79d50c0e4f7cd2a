package io.murmur.simulation;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientRequest;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A workload without faults, in which clients clear one or two caches while others append to a few keys, set them and
 * read them, alone and together. Every request must succeed, and one order of all requests must explain all results.
 * The search for that order is exhaustive, so it detects any visible clear that is repeated or partial.
 */
public final class ClearWorkload extends AbstractWorkload {

    public static final Factory FACTORY = Factory.withoutFaults(ClearWorkload::new);

    private static final int OPERATIONS = 400;
    private static final Duration STARTUP = Duration.ofSeconds(3);
    private static final List<String> CACHES = List.copyOf(ClusterScenario.CACHES.keySet());

    /** A completed request, with the values that it has read and written. An absent key has the empty string. */
    private record Step(long startNanos, long endNanos, Map<Key, String> reads, Map<Key, String> writes) {}

    /** A prefix of the order: the indexes of its steps, and the resulting values. */
    private record Prefix(BitSet steps, Map<Key, String> values) {}

    private final List<Key> keys;
    private final Bursts clients;
    private final ClientLibrary javaClient;
    private final ClientLibrary redisClient;

    /** The steps, in the order of their ends. */
    private final List<Step> history = new ArrayList<>();

    private int lastId;

    private ClearWorkload(Context context) {
        super(context);
        this.keys = IntStream.range(0, random.nextInt(3, 9))
                .mapToObj(n -> Key.of(CACHES.get(n % 3 / 2), "key-" + n))
                .toList();
        this.clients = new Bursts(random.nextInt(3, 8), 200, 8, OPERATIONS);
        this.javaClient = Objects.requireNonNull(context.settings().javaClient())
                .create(world, new ClientProcess(world, new NodeId(-1, 1), "java"));
        this.redisClient = ClientLibrary.withoutRetries(world, new ClientProcess(world, new NodeId(-1, 2), "redis"));
    }

    @Override
    public void start() {
        world.run(STARTUP);
        clients.start((node, onDone) -> new Call(node, onDone).start());
    }

    @Override
    public void startFinalReads(List<NodeId> coordinators) {
        running++;
        new Call(pick(coordinators), () -> running--).getAll(keys);
    }

    @Override
    public List<Violation> check(long healedNanos) {
        Set<Prefix> prefixes = Set.of(new Prefix(new BitSet(), toMap(keys, key -> "")));
        for (int length = 0; length < history.size(); length++) {
            Set<Prefix> longer = new LinkedHashSet<>();
            prefixes.forEach(prefix -> extend(prefix, longer));
            if (longer.isEmpty()) {
                Step stuck = history.get(prefixes.iterator().next().steps.nextClearBit(0));
                return List.of(new Violation("without faults, a clear is atomic", "no order explains " + stuck));
            }
            prefixes = longer;
        }
        return List.of();
    }

    /** Appends each step whose reads match, unless another remaining step has ended before its start. */
    private void extend(Prefix prefix, Set<Prefix> longer) {
        int first = prefix.steps.nextClearBit(0);
        for (int index = first; index < history.size(); index = prefix.steps.nextClearBit(index + 1)) {
            Step step = history.get(index);
            if (step.startNanos <= history.get(first).endNanos
                    && prefix.values.entrySet().containsAll(step.reads.entrySet())) {
                Prefix next = new Prefix((BitSet) prefix.steps.clone(), new HashMap<>(prefix.values));
                next.steps.set(index);
                next.values.putAll(step.writes);
                longer.add(next);
            }
        }
    }

    @Override
    public String toString() {
        return clients + ", " + OPERATIONS + " operations with clears on " + keys.size() + " keys";
    }

    private static Map<Key, String> toMap(List<Key> keys, Function<Key, String> valueOf) {
        Map<Key, String> values = new LinkedHashMap<>();
        keys.forEach(key -> values.put(key, valueOf.apply(key)));
        return values;
    }

    private static String text(Cell cell) {
        return cell instanceof Cell.Live live ? PaddedText.decode(live.bytes()) : "";
    }

    /** One request of a client. */
    private final class Call {
        private final String element = ++lastId + ";";
        private final long startNanos = world.nowNanos();
        private final NodeId node;
        private final Runnable onDone;

        Call(NodeId node, Runnable onDone) {
            this.node = node;
            this.onDone = onDone;
        }

        void start() {
            Key key = pick(keys);
            List<Key> some =
                    Stream.of(key, pick(keys), pick(keys)).distinct().sorted().toList();
            switch (random.nextInt(20)) {
                case 0 -> clear(javaClient, List.of(key.cache()));
                case 1 -> clear(redisClient, random.nextBoolean() ? CACHES : List.of(key.cache()));
                case 2, 3, 4 -> appendToAll(some);
                case 5, 6, 7, 8 -> getAll(some);
                case 9, 10 ->
                    change(
                            key,
                            new RegisterAction.Write(element, RegisterAction.FOREVER, false),
                            ignored -> end(Map.of(), Map.of(key, element)));
                case 11, 12, 13, 14 ->
                    change(
                            key,
                            new RegisterAction.Append(element),
                            value -> end(
                                    Map.of(key, value.substring(0, value.length() - element.length())),
                                    Map.of(key, value)));
                default -> change(key, new RegisterAction.Read(false), value -> end(Map.of(key, value), Map.of()));
            }
        }

        private void clear(ClientLibrary client, List<String> caches) {
            List<Key> cleared =
                    keys.stream().filter(key -> caches.contains(key.cache())).toList();
            List<String> others = caches.subList(1, caches.size());
            client.call(
                    node,
                    (id, epoch, deadline, origin) -> new ClientRequest.Clear(
                            id, epoch, deadline, caches.getFirst(), origin, Consistency.QUORUM, others),
                    outcome -> onResult(
                            RegisterRequests.resultOf(new RegisterAction.Clear(), outcome),
                            ignored -> end(Map.of(), toMap(cleared, key -> ""))));
        }

        private void change(Key key, RegisterAction action, Consumer<String> callback) {
            world.runInProcess(
                    node, process -> process.change(key, action, TIMEOUT, null, result -> onResult(result, callback)));
        }

        void getAll(List<Key> some) {
            Consumer<List<Cell>> callback =
                    cells -> end(toMap(some, key -> text(cells.get(some.indexOf(key)))), Map.of());
            world.runInProcess(node, process -> process.getAll(some, TIMEOUT, outcome -> onOutcome(outcome, callback)));
        }

        private void appendToAll(List<Key> some) {
            TransactionFunction<Map<Key, String>> function = view -> {
                Map<Key, String> reads = toMap(some, key -> text(view.get(key)));
                reads.forEach((key, value) -> view.put(
                        key,
                        new Cell.Live(
                                Version.ZERO, Cell.NEVER, TypedValue.string(PaddedText.encode(value + element)))));
                return CompletableFuture.completedFuture(reads);
            };
            Consumer<Map<Key, String>> callback = reads -> end(reads, toMap(some, key -> reads.get(key) + element));
            world.runInProcess(
                    node,
                    process -> process.transact(some, TIMEOUT, function, outcome -> onOutcome(outcome, callback)));
        }

        private void onResult(RegisterOperation.Result result, Consumer<String> callback) {
            if (result instanceof RegisterOperation.Done done) {
                callback.accept(Objects.requireNonNullElse(done.returnValue(), ""));
            } else {
                fail(result);
            }
        }

        private <R> void onOutcome(CasOutcome<R> outcome, Consumer<R> callback) {
            if (outcome instanceof CasOutcome.Done<R> done) {
                callback.accept(done.result());
            } else {
                fail(outcome);
            }
        }

        private void fail(Object outcome) {
            world.violation(new Violation(
                    "without faults, requests succeed",
                    "request " + element + " of " + startNanos + " ns: " + outcome));
            onDone.run();
        }

        private void end(Map<Key, String> reads, Map<Key, String> writes) {
            history.add(new Step(startNanos, world.nowNanos(), reads, writes));
            world.log("clears", history.getLast().toString());
            // Keys are counted when the workload is done, so a transaction must have released them.
            running++;
            world.after(TIMEOUT, () -> running--);
            onDone.run();
        }
    }
}
