package io.murmur.testing.system;

import static io.murmur.simulation.register.RegisterAction.FOREVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.NodeProcesses;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConditionalResult;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.RespClient;
import io.murmur.simulation.register.LinearizabilityCheck;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterAction.CompareAndSet;
import io.murmur.simulation.register.RegisterAction.Delete;
import io.murmur.simulation.register.RegisterAction.GetAndSet;
import io.murmur.simulation.register.RegisterAction.Increment;
import io.murmur.simulation.register.RegisterAction.PutIfAbsent;
import io.murmur.simulation.register.RegisterAction.Read;
import io.murmur.simulation.register.RegisterAction.Remove;
import io.murmur.simulation.register.RegisterAction.Write;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.simulation.register.RegisterOperation.Done;
import io.murmur.simulation.register.RegisterOperation.NotDone;
import io.murmur.simulation.register.RegisterOperation.Result;
import io.murmur.simulation.register.RegisterOperation.Unknown;
import io.murmur.simulation.register.Verdict;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a key is linearizable at the default levels while Redis clients and Java clients use it through three
 * node processes, whose clocks differ by 100 ms each.
 */
class LinearizabilityTest {

    private static final int SKEW_MILLIS = 100;
    private static final int REDIS_CLIENTS = 6;
    private static final int JAVA_CLIENTS = 3;

    /** Clients switch to a new key after this many operations, which keeps each history short enough to check. */
    private static final int OPERATIONS_PER_KEY = 200;

    private final Map<String, Queue<RegisterOperation>> histories = new ConcurrentHashMap<>();
    private final Map<Integer, RespClient> connections = new ConcurrentHashMap<>();
    private final AtomicLong started = new AtomicLong();
    private final AtomicLong done = new AtomicLong();
    private volatile String lastSeen = "0";

    /** The share of the operations that are reads, in addition to those of the usual mix. */
    private volatile double extraReads;

    private interface Faults {
        /** Injects faults. {@code progress} waits until some hundred more operations have succeeded. */
        void inject(Nodes nodes, PeerRelays relays, NodeProcesses.Action progress) throws Exception;
    }

    @Test
    @Tag("slow")
    void everyOperationTakesEffectExactlyOnce(@TempDir Path folder) throws Exception {
        runAndCheck(folder, 2_000, (nodes, relays, progress) -> progress.run());

        assertThat(operations()).noneMatch(operation -> operation.result() instanceof Unknown);
    }

    @Test
    @Tag("faults")
    void everyOperationSucceedsWhileOneLinkIsCut(@TempDir Path folder) throws Exception {
        runAndCheck(folder, 12_000, (nodes, relays, progress) -> {
            for (int node = 0; node < Nodes.FOUNDERS; node++) {
                relays.whileLinkIsCut(node, (node + 1) % Nodes.FOUNDERS, progress);
                for (int each = 0; each < Nodes.FOUNDERS; each++) {
                    int checked = each;
                    Nodes.await("the link is back", () -> nodes.isSafeToStop(checked));
                }
            }
        });

        assertThat(operations().filter(operation -> !(operation.result() instanceof Done)))
                .isEmpty();
    }

    private Stream<RegisterOperation> operations() {
        return histories.values().stream().flatMap(Queue::stream);
    }

    @Test
    @Tag("faults")
    void historiesAreLinearizableWithPartitionsKillsAndPauses(@TempDir Path folder) throws Exception {
        runAndCheck(folder, 400, (nodes, relays, progress) -> {
            progress.run();
            for (int node = 0; node < Nodes.FOUNDERS; node++) {
                relays.whileLinkIsCut(node, (node + 1) % Nodes.FOUNDERS, progress);
                relays.whileCutOff(node, progress);
            }
            relays.duringEachFault(nodes, 0, progress);
            progress.run();
        });
    }

    @Test
    @Tag("faults")
    void leasedReadsAreLinearizableWithPartitionsKillsPausesAndRingChanges(@TempDir Path folder) throws Exception {
        extraReads = 0.98;
        runAndCheck(folder, 10_000, (nodes, relays, progress) -> {
            progress.run();
            nodes.startNewcomer();
            Nodes.await(
                    "the newcomer has received data",
                    () -> nodes.hasNewcomerReceivedData() || nodes.isReady(Nodes.NEWCOMER));
            nodes.awaitStableRing();
            progress.run();
            nodes.requestLeave(Nodes.NEWCOMER);
            nodes.awaitStableRing();
            progress.run();
            relays.whileLinkIsCut(0, 1, progress);
            relays.duringEachFault(nodes, 0, progress);
            progress.run();
            // A lease times out only if a survivor writes its key right after the fault has started.
            for (int i = 0; i < 5 && totalOfSurvivors(nodes, "murmur_read_lease_timeouts_total") == 0; i++) {
                relays.whileCutOff(0, progress);
                progress.run();
            }

            // The first node has lost its counters.
            assertThat(totalOfSurvivors(nodes, "murmur_reads_leased_total"))
                    .isGreaterThan(totalOfSurvivors(nodes, "murmur_reads_total") / 2);
            assertThat(totalOfSurvivors(nodes, "murmur_read_lease_timeouts_total"))
                    .isPositive();
        });
    }

    private static double totalOfSurvivors(Nodes nodes, String metric) throws IOException, InterruptedException {
        return nodes.metric(1, metric) + nodes.metric(2, metric);
    }

    private void runAndCheck(Path folder, int operationsPerPhase, Faults faults) throws Exception {
        try (PeerRelays relays = new PeerRelays(folder, SKEW_MILLIS);
                Nodes nodes = Nodes.start("contended-keys", relays);
                MurmurClient client = nodes.client()) {
            Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
            try (Load load = new Load(REDIS_CLIENTS + JAVA_CLIENTS, thread -> runOne(nodes, cache, thread))) {
                faults.inject(nodes, relays, () -> load.awaitMore("operations", done::get, operationsPerPhase));
            }
            // The final reads detect lost writes.
            for (String key : histories.keySet()) {
                Nodes.await(
                        key + " is readable",
                        () -> record("reader", key, new Read(false), read -> call(cache, key, read)) instanceof Done);
            }
        } finally {
            connections.keySet().forEach(this::disconnect);
        }
        histories.forEach(
                (key, history) -> assertThat(new LinearizabilityCheck(Duration.ZERO).check(List.copyOf(history)))
                        .as(key)
                        .isEqualTo(new Verdict.Linearizable()));
    }

    private void runOne(Nodes nodes, Cache<String, String> cache, int thread) {
        boolean isRedis = thread < REDIS_CLIENTS;
        if (isRedis && !connections.containsKey(thread)) {
            Nodes.await("the node serves commands", () -> connect(thread, nodes.respPort(thread % Nodes.FOUNDERS)));
        }
        long number = started.incrementAndGet();
        String key = "key-" + number / OPERATIONS_PER_KEY;
        String value = Long.toString(number * 10_000);
        RegisterAction action =
                ThreadLocalRandom.current().nextDouble() < extraReads ? new Read(false) : randomAction(value, isRedis);
        record(
                (isRedis ? "redis-" : "java-") + thread,
                key,
                action,
                it -> isRedis ? send(thread, commandOf(key, it)) : call(cache, key, it));
    }

    private RegisterAction randomAction(String value, boolean isRedis) {
        return switch (ThreadLocalRandom.current().nextInt(12)) {
            case 0, 1, 2 -> new Write(value, FOREVER, false);
            case 3 -> new Delete(false);
            case 4, 5 -> new Remove();
            case 6 -> new GetAndSet(value, FOREVER);
            case 7 -> new Increment(1);
            case 8 -> isRedis ? new PutIfAbsent(value, FOREVER) : new CompareAndSet(lastSeen, value);
            default -> new Read(false);
        };
    }

    private Result record(String client, String key, RegisterAction action, Function<RegisterAction, Result> call) {
        long invokedNanos = System.nanoTime();
        Result result = call.apply(action);
        histories
                .computeIfAbsent(key, ignored -> new ConcurrentLinkedQueue<>())
                .add(new RegisterOperation(client, action, invokedNanos, System.nanoTime(), result));
        if (result instanceof Done success) {
            done.incrementAndGet();
            lastSeen = Objects.requireNonNullElse(success.returnValue(), "0");
        }
        return result;
    }

    private static Result call(Cache<String, String> cache, String key, RegisterAction action) {
        try {
            return new Done(
                    switch (action) {
                        case Read ignored -> cache.get(key).orElse(null);
                        case Write write -> {
                            cache.put(key, write.value());
                            yield null;
                        }
                        case Delete ignored -> {
                            cache.delete(key);
                            yield null;
                        }
                        case Remove ignored -> cache.getAndDelete(key).orElse(null);
                        case GetAndSet set -> cache.getAndPut(key, set.value()).orElse(null);
                        case Increment increment -> Long.toString(cache.increment(key, increment.by()));
                        case CompareAndSet set -> {
                            ConditionalResult<String> result = cache.compareAndSet(
                                    key,
                                    Objects.requireNonNull(set.expected()),
                                    set.replacement(),
                                    RequestOptions.defaults());
                            yield result.applied()
                                    ? set.expected()
                                    : result.currentValue().orElse(null);
                        }
                        default -> throw new IllegalArgumentException(action.toString());
                    });
        } catch (MurmurException e) {
            return e.effect() == MurmurException.Effect.NONE ? new NotDone(e.toString()) : new Unknown(e.toString());
        }
    }

    private static List<String> commandOf(String key, RegisterAction action) {
        return switch (action) {
            case Read ignored -> List.of("GET", key);
            case Write write -> List.of("SET", key, write.value());
            case Delete ignored -> List.of("DEL", key);
            case Remove ignored -> List.of("GETDEL", key);
            case GetAndSet set -> List.of("GETSET", key, set.value());
            case Increment ignored -> List.of("INCR", key);
            case PutIfAbsent put -> List.of("SET", key, put.value(), "NX", "GET");
            default -> throw new IllegalArgumentException(action.toString());
        };
    }

    /** Runs a Redis command, sometimes in a transaction with a second key. */
    private Result send(int thread, List<String> command) {
        List<List<String>> commands = ThreadLocalRandom.current().nextInt(10) == 0
                ? List.of(List.of("MULTI"), command, List.of("GET", "unused"), List.of("EXEC"))
                : List.of(command);
        try {
            Object last = Objects.requireNonNull(connections.get(thread))
                    .pipeline(commands)
                    .getLast();
            Object reply = last instanceof List<?> replies ? replies.getFirst() : last;
            if (reply instanceof RespClient.Failure(String message)) {
                assertThat(message).matches("(CLUSTERDOWN|TRYAGAIN|TIMEOUT|PARTIAL|CLOCKDRIFT) .*");
                return message.endsWith("the outcome is unknown") ? new Unknown(message) : new NotDone(message);
            }
            return new Done(reply == null || reply.equals("OK") || command.contains("DEL") ? null : reply.toString());
        } catch (IOException e) {
            disconnect(thread);
            return new Unknown(e.toString());
        }
    }

    private boolean connect(int thread, int port) {
        try {
            RespClient connection = new RespClient(port);
            connections.put(thread, connection);
            connection.call("GET", "unused");
            return true;
        } catch (IOException e) {
            disconnect(thread);
            return false;
        }
    }

    private void disconnect(int thread) {
        RespClient connection = connections.remove(thread);
        try {
            if (connection != null) {
                connection.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
