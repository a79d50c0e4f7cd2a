package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.Cache;
import io.murmur.client.ConditionalResult;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.Processes;
import io.murmur.fixtures.Scale;
import io.murmur.node.TestCluster;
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
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that concurrent atomic operations stay linearizable while three node processes are killed or paused in turn.
 */
class AtomicProcessesTest {

    private static final int NODES = 3;
    private static final int CLIENTS_PER_NODE = 2;
    private static final int OPERATIONS_BETWEEN_FAULTS = 400;
    private static final int OPERATIONS_DURING_FAULT = 200;

    /** Clients switch to a new key after this many operations, which keeps each history short enough to check. */
    private static final int OPERATIONS_PER_KEY = 400;

    private static final RequestOptions OPTIONS = RequestOptions.defaults().timeout(Duration.ofSeconds(2));
    private static final RequestOptions PLAIN = OPTIONS.consistency(ConsistencyLevel.QUORUM);

    @TempDir
    Path folder = Path.of("");

    private final Map<String, ConcurrentLinkedQueue<RegisterOperation>> history = new ConcurrentHashMap<>();
    private final AtomicInteger operations = new AtomicInteger();
    private final AtomicInteger done = new AtomicInteger();
    private final AtomicBoolean isStopped = new AtomicBoolean();

    @Test
    @Tag("faults")
    @Tag("scale")
    void historiesAreLinearizableAfterKillsAndPauses() throws Exception {
        injectFaultsAndCheck(Scale.of(3, 60));
    }

    private void injectFaultsAndCheck(int faults) throws Exception {
        try (LocalCluster cluster = NodeProcesses.started(folder, NODES, "resp.hold-sockets=false")) {
            List<MurmurClient> clients = new ArrayList<>();
            List<Thread> threads = new ArrayList<>();
            for (int node = 0; node < NODES; node++) {
                MurmurClient client = clientPreferring(cluster, node);
                clients.add(client);
                for (int i = 0; i < CLIENTS_PER_NODE; i++) {
                    int number = threads.size() + 1;
                    threads.add(Thread.ofPlatform().daemon().start(() -> work(client, number)));
                }
            }

            for (int i = 0; i < faults; i++) {
                injectFault(cluster, i % NODES, i % 2 == 0);
            }

            isStopped.set(true);
            for (Thread thread : threads) {
                thread.join();
            }
            readAll(clients.get(0));
            clients.forEach(MurmurClient::close);
            assertThat(clients).as("the faults have interrupted requests").anyMatch(client -> client.retryCount() > 0);
        }

        assertThat(done.get()).as("operations done").isGreaterThan(faults * OPERATIONS_BETWEEN_FAULTS);
        LinearizabilityCheck check = new LinearizabilityCheck(Duration.ZERO);
        history.forEach(
                (key, all) -> assertThat(check.check(List.copyOf(all))).as(key).isEqualTo(new Verdict.Linearizable()));
    }

    /** Creates a client that prefers the given node, so that every node acts as a coordinator. */
    private static MurmurClient clientPreferring(LocalCluster cluster, int node) {
        MurmurClient.Builder builder = MurmurClient.builder().zone("zone-" + LocalCluster.name(node));
        for (int seed = 0; seed < NODES; seed++) {
            builder.seed(cluster.address(seed));
        }
        return builder.build();
    }

    private void injectFault(LocalCluster cluster, int node, boolean isKilled)
            throws IOException, InterruptedException {
        awaitOperations(OPERATIONS_BETWEEN_FAULTS);
        if (isKilled) {
            cluster.kill(node);
            awaitOperations(OPERATIONS_DURING_FAULT);
            cluster.start(node);
            cluster.awaitReady(node);
        } else {
            Processes.signal(cluster.process(node), "STOP");
            awaitOperations(OPERATIONS_DURING_FAULT);
            Processes.signal(cluster.process(node), "CONT");
        }
    }

    private void awaitOperations(int count) {
        int until = operations.get() + count;
        Await.until(count + " more operations", () -> operations.get() >= until);
    }

    // ---- Client workload

    private void work(MurmurClient client, int number) {
        Cache<String, String> cache = TestCluster.strings(client);
        Random random = new Random(number);
        String lastSeen = null;
        for (int i = 1; !isStopped.get(); i++) {
            String key = "key-" + operations.get() / OPERATIONS_PER_KEY;
            RegisterAction action = action(random, lastSeen, number, i);
            RegisterOperation operation = executeAndRecord(cache, key, action, "client-" + number);
            if (operation.result() instanceof Done completed
                    && !(action instanceof Write || action instanceof Delete)) {
                lastSeen = completed.returnValue();
            }
        }
    }

    private static RegisterAction action(Random random, @Nullable String lastSeen, int number, int i) {
        String value = Long.toString(number * 1_000_000_000L + i * 10_000L);
        return switch (random.nextInt(16)) {
            case 0 -> new Write(value, RegisterAction.FOREVER, false);
            case 1 -> new Delete(false);
            case 2 -> new Remove();
            case 3, 4 -> new PutIfAbsent(value, RegisterAction.FOREVER);
            case 5, 6 -> new GetAndSet(value, RegisterAction.FOREVER);
            case 7, 8 -> lastSeen == null ? new Increment(1) : new CompareAndSet(lastSeen, value);
            case 9, 10, 11 -> new Read(random.nextBoolean());
            default -> new Increment(1);
        };
    }

    private RegisterOperation executeAndRecord(
            Cache<String, String> cache, String key, RegisterAction action, String client) {
        long from = System.nanoTime();
        Result result = result(cache, key, action);
        RegisterOperation operation = new RegisterOperation(client, action, from, System.nanoTime(), result);
        history.computeIfAbsent(key, ignored -> new ConcurrentLinkedQueue<>()).add(operation);
        operations.incrementAndGet();
        if (result instanceof Done) {
            done.incrementAndGet();
        }
        return operation;
    }

    private static Result result(Cache<String, String> cache, String key, RegisterAction action) {
        try {
            return new Done(execute(cache, key, action));
        } catch (MurmurException e) {
            return e.effect() == Effect.NONE || action instanceof Read
                    ? new NotDone(String.valueOf(e.getMessage()))
                    : new Unknown(String.valueOf(e.getMessage()));
        }
    }

    private static @Nullable String execute(Cache<String, String> cache, String key, RegisterAction action) {
        return switch (action) {
            case Read read ->
                cache.get(key, read.atomic() ? OPTIONS.consistency(ConsistencyLevel.SERIAL) : PLAIN)
                        .orElse(null);
            case Write write -> {
                cache.put(key, write.value(), PLAIN);
                yield null;
            }
            case Delete ignored -> {
                cache.delete(key, PLAIN);
                yield null;
            }
            case Increment increment -> Long.toString(cache.increment(key, increment.by(), OPTIONS));
            case PutIfAbsent put -> previousValue(cache.putIfAbsent(key, put.value(), OPTIONS), null);
            case CompareAndSet set -> {
                String expected = Objects.requireNonNull(set.expected());
                yield previousValue(cache.compareAndSet(key, expected, set.replacement(), OPTIONS), expected);
            }
            case GetAndSet set -> cache.getAndPut(key, set.value(), OPTIONS).orElse(null);
            case Remove ignored -> cache.getAndDelete(key, OPTIONS).orElse(null);
            case RegisterAction.Clear ignored -> throw new IllegalArgumentException("one key at a time here");
            case RegisterAction.Append ignored -> throw new IllegalArgumentException("the client does not append");
        };
    }

    private static @Nullable String previousValue(ConditionalResult<String> change, @Nullable String expected) {
        return change.applied() ? expected : change.currentValue().orElse(null);
    }

    /** Adds a final read of every key to its history, so that the checker detects lost writes. */
    private void readAll(MurmurClient client) {
        Cache<String, String> cache = TestCluster.strings(client);
        for (String key : List.copyOf(history.keySet())) {
            RegisterOperation read = executeAndRecord(cache, key, new Read(), "reader");
            assertThat(read.result()).isInstanceOf(Done.class);
        }
    }
}
