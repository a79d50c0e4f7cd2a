package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.TIMEOUT;
import static io.murmur.simulation.register.RegisterAction.FOREVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.simulation.World;
import io.murmur.simulation.register.LinearizabilityCheck;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterAction.Delete;
import io.murmur.simulation.register.RegisterAction.GetAndSet;
import io.murmur.simulation.register.RegisterAction.Increment;
import io.murmur.simulation.register.RegisterAction.Read;
import io.murmur.simulation.register.RegisterAction.Remove;
import io.murmur.simulation.register.RegisterAction.Write;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.simulation.register.RegisterOperation.Done;
import io.murmur.simulation.register.RegisterOperation.Result;
import io.murmur.simulation.register.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that a write at QUORUM takes effect exactly once. The tests use only the requests of clients, and faults of
 * whole links, so they do not depend on the messages between nodes.
 */
class ExactlyOnceTest {

    private static final Read GET = new Read(false);

    private final Map<Key, List<RegisterOperation>> histories = new TreeMap<>();
    private TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
    private int inFlight;
    private long lastValue;

    @Test
    void getAndDeleteReturnsEachValueOnce() {
        assertEachValueIsReturnedOnce(Remove::new);
    }

    @Test
    void getAndSetReturnsEachValueOnce() {
        assertEachValueIsReturnedOnce(() -> new GetAndSet(newValue(), FOREVER));
    }

    private void assertEachValueIsReturnedOnce(Supplier<RegisterAction> consume) {
        List<NodeId> nodes = cluster.world.nodes();
        long endNanos = cluster.world.nowNanos() + Duration.ofSeconds(4).toNanos();
        repeat(endNanos, next -> start(FIRST, A, set(newValue()), next));
        for (int client = 0; client < 6; client++) {
            NodeId node = nodes.get(client % 3);
            repeat(endNanos, next -> start(node, A, consume.get(), next));
        }
        cluster.await(() -> inFlight == 0);

        assertThat(operations()
                        .map(operation -> operation.result() instanceof Done done ? done.returnValue() : null)
                        .filter(Objects::nonNull))
                .hasSizeGreaterThan(50)
                .doesNotHaveDuplicates();
        assertAllSucceededAndAreLinearizable();
    }

    /** The first coordinator alone has a cell from a fast clock. It reaches one other replica, and is then cut off. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3, 5, 20})
    void firstAttemptDoesNotReplaceWriteThatFollowsItsRetry(int cutAfterMillis) {
        long wallMillis = cluster.world
                .addClient(new NodeId(9, 9), "client", (from, reply) -> {})
                .clock()
                .wallMillis();
        assertThat(cluster.store(
                        THIRD,
                        A,
                        TransactionCluster.counter(
                                0, new Version(Version.before(wallMillis + 300).timestamp(), THIRD))))
                .isTrue();
        Version id = new Version(Version.before(wallMillis + 5).timestamp(), new NodeId(9, 9));
        Hold oneLink =
                cluster.hold(sent -> !sent.from().equals(FIRST) && !sent.to().equals(FIRST));
        attempt(THIRD, set("1"), new IdempotencyKey(id, 0, false, 9));
        cluster.world.run(Duration.ofMillis(cutAfterMillis));
        Hold allLinks =
                cluster.hold(sent -> sent.from().equals(THIRD) || sent.to().equals(THIRD));
        cluster.world.run(Duration.ofMillis(50 - cutAfterMillis));

        CompletableFuture<Result> retry = attempt(FIRST, set("1"), new IdempotencyKey(id, 0, true, 9));
        cluster.await(retry::isDone);
        assertThat(retry).isCompletedWithValue(new Done(null));
        cluster.put(FIRST, A, 2).result();
        oneLink.release();
        allLinks.release();
        cluster.world.run(Duration.ofSeconds(2));

        for (NodeId node : cluster.world.nodes()) {
            // The write of 0 was never acknowledged, so it may take effect at any time.
            assertThat(cluster.get(node, A).result()).isIn(0, 2);
        }
    }

    @Test
    void retryOfOverwrittenPutReportsVersionBelowTheLaterWrite() {
        Version id = new Version(
                Version.before(cluster.engine(FIRST).clock().wallMillis()).timestamp(), new NodeId(9, 9));
        IdempotencyKey origin = new IdempotencyKey(id, 0, false, 9);
        put(FIRST, 1, origin);
        Version later = put(SECOND, 2, null);

        assertThat(put(THIRD, 1, origin.asRetry())).isLessThan(later);
        assertThat(cluster.get(FIRST, A).result()).isEqualTo(2);
    }

    private Version put(NodeId node, int count, @Nullable IdempotencyKey origin) {
        TypedValue value = TransactionCluster.counter(count, Version.ZERO).value();
        ClientReply.Result result = cluster.call(
                node,
                deadline -> new ClientRequest.Put(
                        0, 0, deadline, A, value, FOREVER, Consistency.QUORUM, false, false, origin, List.of()));
        return ((ClientReply.Written) result).version();
    }

    /** The coordinator of "a" learns of "b", which comes from a faster clock, only after both have been read. */
    @Test
    void readsDoNotReturnToOverwrittenValue() {
        cluster.world.skew(THIRD, 200);
        cluster.world.run(Duration.ofSeconds(1));
        Hold thirdToFirst = hold(THIRD, FIRST);
        Hold thirdToSecond = hold(THIRD, SECOND);
        Hold toSecond = hold(FIRST, SECOND);
        startAndAdvance(THIRD, set("b"));
        startAndAdvance(FIRST, set("a"));
        toSecond.drop();
        startAndAdvance(FIRST, GET);
        startAndAdvance(SECOND, GET);
        toSecond = hold(FIRST, SECOND);
        thirdToSecond.release();
        startAndAdvance(THIRD, GET);
        startAndAdvance(SECOND, GET);
        thirdToFirst.release();
        cluster.world.run(Duration.ofMillis(500));
        toSecond.release();
        startAndAdvance(SECOND, GET);
        cluster.await(() -> inFlight == 0);

        assertAllSucceededAndAreLinearizable();
    }

    /**
     * Each node has one to three shards. Despite the cut, every node reaches a majority of the replicas of each key.
     */
    @ParameterizedTest
    @CsvSource({"3, 8, false", "3, 8, true", "3, 2, false", "3, 2, true", "5, 2, false", "6, 2, true"})
    @Tag("slow")
    void noOutcomeIsUnknownWithSkewedClocks(int nodeCount, int keyCount, boolean isLinkCut) {
        cluster = new TransactionCluster(Mutant.NONE, nodeCount, nodeCount + keyCount);
        World world = cluster.world;
        List<NodeId> nodes = world.nodes();
        for (int index = 0; index < nodeCount; index++) {
            world.skew(nodes.get(index), 100 - 100L * (index % 3));
        }
        List<Key> keys = TransactionCluster.keys(keyCount);
        if (isLinkCut) {
            List<NodeId> replicas = cluster.replicasOf(keys.getFirst());
            world.cut(Set.of(replicas.getFirst()), Set.of(replicas.getLast()));
            world.cut(Set.of(replicas.getLast()), Set.of(replicas.getFirst()));
        }
        world.run(Duration.ofSeconds(1));
        RandomGenerator random = world.newRandom();
        long endNanos = world.nowNanos() + Duration.ofSeconds(4).toNanos();
        for (int client = 0; client < 9; client++) {
            NodeId node = nodes.get(client % nodeCount);
            repeat(endNanos, next -> {
                Key key = keys.get(random.nextInt(keyCount));
                switch (random.nextInt(7)) {
                    case 0, 1 -> start(node, key, set(newValue()), next);
                    case 2 -> start(node, key, GET, next);
                    case 3 -> start(node, key, new Increment(1), next);
                    case 4 -> start(node, key, new Delete(false), next);
                    case 5 -> start(node, key, new Remove(), next);
                    default -> {
                        Consumer<Result> callback = recorder(node, key, new Increment(1), next);
                        world.runInProcess(
                                node, process -> process.changeInTransaction(key, new Increment(1), TIMEOUT, callback));
                    }
                }
            });
        }
        cluster.await(() -> inFlight == 0);

        assertThat(operations()).hasSizeGreaterThan(100);
        assertAllSucceededAndAreLinearizable();
    }

    private Hold hold(NodeId from, NodeId to) {
        return cluster.hold(sent -> sent.from().equals(from) && sent.to().equals(to));
    }

    private static Write set(String value) {
        return new Write(value, FOREVER, false);
    }

    private String newValue() {
        return Long.toString(++lastValue * 10_000);
    }

    /** Starts a client that repeats an operation until the given time, with pauses of about 2 ms. */
    private void repeat(long endNanos, Consumer<Runnable> operation) {
        if (cluster.world.nowNanos() < endNanos) {
            inFlight++;
            cluster.world.after(Duration.ofNanos(cluster.world.newRandom().nextLong(4_000_000)), () -> {
                inFlight--;
                operation.accept(() -> repeat(endNanos, operation));
            });
        }
    }

    private CompletableFuture<Result> attempt(NodeId node, RegisterAction action, IdempotencyKey origin) {
        CompletableFuture<Result> result = new CompletableFuture<>();
        cluster.world.runInProcess(
                node, process -> process.change(A, action, Duration.ofSeconds(1), origin, result::complete));
        return result;
    }

    private void startAndAdvance(NodeId node, RegisterAction action) {
        start(node, A, action, () -> {});
        cluster.world.run(Duration.ofMillis(20));
    }

    /** Starts an operation without an id, as a Redis client does. */
    private void start(NodeId node, Key key, RegisterAction action, Runnable onDone) {
        Consumer<Result> callback = recorder(node, key, action, onDone);
        cluster.world.runInProcess(node, process -> process.change(key, action, TIMEOUT, null, callback));
    }

    /** Returns the callback that adds an operation, which starts now, to the history. */
    private Consumer<Result> recorder(NodeId node, Key key, RegisterAction action, Runnable onDone) {
        long invokedNanos = cluster.world.nowNanos();
        inFlight++;
        return result -> {
            inFlight--;
            histories
                    .computeIfAbsent(key, ignored -> new ArrayList<>())
                    .add(new RegisterOperation(
                            "node" + node.low(), action, invokedNanos, cluster.world.nowNanos(), result));
            onDone.run();
        };
    }

    private Stream<RegisterOperation> operations() {
        return histories.values().stream().flatMap(List::stream);
    }

    private void assertAllSucceededAndAreLinearizable() {
        assertThat(cluster.world.violations()).isEmpty();
        assertThat(operations().filter(operation -> !(operation.result() instanceof Done)))
                .as("failed operations")
                .isEmpty();
        histories.forEach((key, history) -> assertThat(new LinearizabilityCheck(Duration.ZERO).check(history))
                .as("%s", key)
                .isEqualTo(new Verdict.Linearizable()));
    }
}
