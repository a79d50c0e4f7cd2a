package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.atomic.TransactionFunction.Changed;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies the rules and the progress of transactions across slots, with counters as values. */
class CrossSlotTransactionTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Key A = key("a");
    private static final Key B = key("b");
    private static final NodeId FIRST = new NodeId(1, 1);
    private static final NodeId SECOND = new NodeId(2, 2);
    private static final NodeId THIRD = new NodeId(3, 3);

    private static Key key(String name) {
        return Key.of(ClusterScenario.CACHE.name(), name);
    }

    private static List<Key> keys(int count) {
        return IntStream.range(0, count).mapToObj(index -> key("key-" + index)).toList();
    }

    private static List<Key> sorted(List<Key> keys) {
        return keys.stream().sorted().toList();
    }

    private static int count(Cell cell) {
        return cell instanceof Cell.Live live ? Integer.parseInt(new String(live.bytes(), StandardCharsets.UTF_8)) : 0;
    }

    /** Returns a function that increments the written keys, and returns the previous counts of all keys in their order. */
    private static TransactionFunction<List<Integer>> incrementing(List<Key> keys, Set<Key> written) {
        List<Key> sorted = sorted(keys);
        return (cells, now) -> {
            List<Cell> next = new ArrayList<>(cells);
            for (Key key : written) {
                int index = Collections.binarySearch(sorted, key);
                byte[] value = Integer.toString(count(cells.get(index)) + 1).getBytes(StandardCharsets.UTF_8);
                next.set(index, new Cell.Live(Version.ZERO, Cell.NEVER, TypedValue.string(value)));
            }
            return new Changed<>(
                    next,
                    keys.stream()
                            .map(key -> count(cells.get(Collections.binarySearch(sorted, key))))
                            .toList());
        };
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "LOCK_CHANGED_KEY"})
    void wideTransactionProgressesAndLosesNoSingleKeyUpdate(Mutant mutant) {
        Cluster cluster = new Cluster(mutant, 3);
        List<Key> keys = keys(50);
        int[] increments = {0};
        for (Key key : keys.subList(0, 4)) {
            for (NodeId node : List.of(SECOND, THIRD)) {
                cluster.repeat(next -> cluster.change(node, key, new RegisterAction.Increment(1), () -> {
                    increments[0]++;
                    next.run();
                }));
            }
        }
        for (int round = 0; round < 3; round++) {
            cluster.increment(FIRST, keys, () -> {});
            cluster.awaitResults(round + 1);
        }
        cluster.finish();

        assertThat(cluster.failures).isEmpty();
        assertThat(cluster.read(keys).stream().reduce(0, Integer::sum) == 150 + increments[0])
                .isEqualTo(mutant == Mutant.NONE);
    }

    @ParameterizedTest
    @CsvSource({"NONE, true", "SKIP_LOCK_VALIDATION, true", "NONE, false", "SKIP_READ_VALIDATION, false"})
    void restartsAfterPlainWrite(Mutant mutant, boolean isLocked) {
        Cluster cluster = new Cluster(mutant, 3);
        cluster.isDropped = message ->
                message instanceof PeerRequest.Accept accept && accept.key().equals(B);
        cluster.transact(
                FIRST, List.of(A, B), incrementing(List.of(A, B), isLocked ? Set.of(A, B) : Set.of(B)), () -> {});
        cluster.world.run(Duration.ofMillis(100));
        cluster.change(
                SECOND,
                A,
                new RegisterAction.Write("7", RegisterAction.FOREVER, false),
                () -> cluster.isDropped = message -> false);
        cluster.finish();

        assertThat(cluster.results).containsExactly(List.of(mutant == Mutant.NONE ? 7 : 0, 0));
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "LOCK_NAMES_WRONG_DECISION", "DECIDE_IN_CLEARED_CACHE"})
    void commitSurvivesCrashAndClearOfAnotherCache(Mutant mutant) {
        Cluster cluster = new Cluster(mutant, 3);
        Key other = Key.of(ClusterScenario.SMALL.name(), "b");
        cluster.increment(FIRST, List.of(A, other), () -> cluster.isDropped = message -> true);
        cluster.awaitResults(1);
        cluster.world.crash(FIRST);
        cluster.isDropped = message -> false;
        cluster.world.start(FIRST);
        cluster.world.run(Duration.ofSeconds(1));
        cluster.change(SECOND, other, new RegisterAction.Clear(), () -> {});
        cluster.finish();

        assertThat(cluster.read(List.of(A, other))).containsExactly(mutant == Mutant.NONE ? 1 : 0, 0);
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "WAIT_FOR_OLDER_TRANSACTION"})
    void competingTransactionsDoNotDeadlock(Mutant mutant) {
        Cluster cluster = new Cluster(mutant, 3);
        List<Key> keys = IntStream.range(0, 30)
                .mapToObj(index -> key("{" + index / 3 + "}" + index))
                .toList();
        for (NodeId node : cluster.world.nodes()) {
            cluster.repeat(next -> cluster.increment(node, keys, next));
            cluster.repeat(next -> cluster.increment(node, keys.subList(0, 3), next));
        }
        cluster.world.run(Duration.ofMillis(300));
        cluster.finish();

        // Only an abort after 400 ms would end a deadlock.
        assertThat(cluster.slowestNanos < 400_000_000).isEqualTo(mutant == Mutant.NONE);
    }

    /** Each request takes the next id, creates the job with that id, and reads the previous job. */
    @ParameterizedTest
    @EnumSource(names = {"NONE", "HIDE_GUESSED_KEYS"})
    void jobsWithUndeclaredKeysShareTransactions(Mutant mutant) {
        Cluster cluster = new Cluster(mutant, 3);
        for (int client = 0; client < 24; client++) {
            NodeId node = cluster.world.nodes().get(client % 3);
            Key own = key("client-" + client);
            List<Key> declared = sorted(List.of(A, own));
            TransactionFunction<List<Integer>> addJob = (cells, now) -> {
                int id = count(cells.get(declared.indexOf(A)));
                List<Key> all = List.of(A, own, key("job-" + id), key("job-" + (id - 1)));
                return Changed.needing(sorted(all), incrementing(all, Set.of(A, all.get(2))));
            };
            cluster.repeat(next -> cluster.transact(node, declared, addJob, next));
        }
        cluster.awaitResults(120);
        cluster.finish();

        assertThat(cluster.failures).isEmpty();
        assertThat(cluster.transactions.values()).hasSizeLessThan(30).anyMatch(nodes -> nodes.size() == 3);
        assertThat(IntStream.range(1, cluster.results.size())
                        .allMatch(id -> cluster.results.contains(List.of(id, 0, 0, 1))))
                .isEqualTo(mutant == Mutant.NONE);
    }

    @Test
    void functionThatThrowsFailsOnlyItsOwnRequest() {
        Cluster cluster = new Cluster(Mutant.NONE, 3);
        TransactionFunction<List<Integer>> broken = (cells, now) -> {
            throw new IllegalStateException("planned failure");
        };
        cluster.transact(FIRST, List.of(A, B), broken, () -> {});
        cluster.increment(FIRST, List.of(A, B), () -> {});
        cluster.finish();

        assertThat(cluster.failures).singleElement().isInstanceOf(Failure.BadRequest.class);
        assertThat(cluster.read(List.of(A, B))).containsExactly(1, 1);
    }

    @Test
    void unchangedKeysAreNotWritten() {
        Cluster cluster = new Cluster(Mutant.NONE, 3);
        cluster.isDropped = message ->
                message instanceof PeerRequest.Accept accept && accept.key().equals(B);
        cluster.transact(FIRST, List.of(A, B), incrementing(List.of(A, B), Set.of(A)), () -> {});
        cluster.finish();

        assertThat(cluster.read(List.of(A, B))).containsExactly(1, 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void partitionWithoutMajorityFailsOnlyItsOwnRequests(boolean isDetected) {
        Cluster cluster = new Cluster(Mutant.NONE, 5);
        List<NodeId> down = cluster.replicasOf(B).stream()
                .filter(node -> !node.equals(FIRST))
                .limit(2)
                .toList();
        List<Key> healthy = keys(100).stream()
                .filter(key -> !cluster.replicasOf(key).containsAll(down))
                .limit(2)
                .toList();
        if (isDetected) {
            down.forEach(cluster.world::kill);
            cluster.world.run(Duration.ofSeconds(3));
        } else {
            cluster.isDropped = message ->
                    message instanceof PeerRequest request && request.key().equals(B);
        }
        for (int client = 0; client < 3; client++) {
            cluster.increment(FIRST, List.of(healthy.getFirst(), B), () -> {});
            cluster.increment(FIRST, healthy, () -> {});
        }
        cluster.world.run(Duration.ofMillis(isDetected ? 100 : 500));
        assertThat(cluster.results).hasSize(3);
        cluster.finish();

        assertThat(cluster.failures).hasSize(3).allMatch(failure -> failure.effect() == Failure.Effect.NONE);
    }

    @Test
    void unreleasedKeyDoesNotBlockOtherKeysOfItsLane() {
        Cluster cluster = new Cluster(Mutant.NONE, 3);
        cluster.increment(FIRST, List.of(A, B), () -> {
            cluster.isDropped = message ->
                    message instanceof PeerRequest request && request.key().equals(B);
            cluster.increment(FIRST, List.of(A, key("c")), () -> {});
        });
        cluster.finish();

        assertThat(cluster.results).containsExactly(List.of(0, 0), List.of(1, 0));
    }

    @Test
    @Tag("soak")
    void slowClusterWithPausesFailsNoRequest() {
        Cluster cluster = new Cluster(Mutant.NONE, 3);
        cluster.world.conditions(cluster.world.conditions().withDelays(15_000, 0, 1_000_000));
        for (int client = 0; client < 12; client++) {
            NodeId node = cluster.world.nodes().get(client % 3);
            List<Key> keys = List.of(A, B, key("client-" + client));
            cluster.repeat(next -> cluster.increment(node, keys, next));
        }
        for (NodeId node : cluster.world.nodes()) {
            cluster.world.run(Duration.ofMillis(1500));
            cluster.world.stall(node, Duration.ofMillis(350));
        }
        cluster.finish();

        assertThat(cluster.failures).isEmpty();
    }

    @Test
    void rejectsTooManyKeys() {
        Cluster cluster = new Cluster(Mutant.NONE, 3);
        List<Key> keys = sorted(keys(TransactionFunction.MAX_KEYS + 1));
        cluster.increment(FIRST, keys, () -> {});
        cluster.transact(
                FIRST,
                keys.subList(0, 2),
                (cells, now) -> Changed.needing(keys, incrementing(keys, Set.of())),
                () -> {});
        cluster.finish();

        assertThat(cluster.failures)
                .hasSize(2)
                .containsOnly(new Failure.BadRequest(
                        "transaction too large: 4097 keys; at most 4096 are allowed across slots"));
    }

    @Test
    @Tag("soak")
    void changesMaximumNumberOfKeys() {
        Cluster cluster = new Cluster(Mutant.NONE, 3);
        List<Key> keys = keys(TransactionFunction.MAX_KEYS);
        cluster.increment(FIRST, keys, () -> {});
        cluster.finish();

        assertThat(cluster.failures).isEmpty();
        assertThat(cluster.read(keys)).containsOnly(1);
    }

    private static final class Cluster {
        private final World world;
        private final Ring ring;
        private final List<List<Integer>> results = new ArrayList<>();
        private final List<Failure> failures = new ArrayList<>();

        /** The nodes whose requests each transaction has committed. */
        private final Map<Version, Set<NodeId>> transactions = new HashMap<>();

        private Predicate<Message> isDropped = message -> false;
        private boolean isStopped;
        private int inFlight;
        private long slowestNanos;

        Cluster(Mutant mutant, int size) {
            List<Member> members = IntStream.rangeClosed(1, size)
                    .mapToObj(n -> new Member(new NodeId(n, n), "node" + n, "host" + n, 7000, "region", "zone", 1))
                    .toList();
            ring = RingPlanner.first(16, 3, members);
            world = new World(1, WorldSettings.DEFAULT, environment -> start(environment, mutant), Transcript.NONE);
            members.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(ring);
            world.startAll();
            world.run(Duration.ofSeconds(1));
        }

        private MurmurProcess start(NodeEnvironment environment, Mutant mutant) throws IOException {
            NodeEnvironment lossy = environment.withNetwork((to, message) -> {
                if (!isDropped.test(message)) {
                    environment.network().send(to, message);
                }
            });
            return new MurmurProcess(
                    lossy, mutant, SimulationProfile.BRIEF, null, SimulationProfile.BRIEF.caches(mutant));
        }

        List<NodeId> replicasOf(Key key) {
            return ring.owners(ring.partitionOf(key.slot()), 3);
        }

        /** Repeats an operation, which receives its callback, until {@link #finish}. */
        void repeat(Consumer<Runnable> operation) {
            if (!isStopped) {
                operation.accept(() -> repeat(operation));
            }
        }

        void change(NodeId node, Key key, RegisterAction action, Runnable onDone) {
            inFlight++;
            world.runInProcess(
                    node,
                    process -> process.change(key, action, TIMEOUT, null, result -> {
                        inFlight--;
                        assertThat(result).isInstanceOf(RegisterOperation.Done.class);
                        onDone.run();
                    }));
        }

        void increment(NodeId node, List<Key> keys, Runnable onDone) {
            transact(node, keys, incrementing(keys, Set.copyOf(keys)), onDone);
        }

        void transact(NodeId node, List<Key> keys, TransactionFunction<List<Integer>> function, Runnable onDone) {
            long startNanos = world.nowNanos();
            inFlight++;
            world.runInProcess(
                    node,
                    process -> process.transact(sorted(keys), TIMEOUT, function, outcome -> {
                        inFlight--;
                        slowestNanos = Math.max(slowestNanos, world.nowNanos() - startNanos);
                        switch (outcome) {
                            case CasOutcome.Done<List<Integer>> done -> {
                                results.add(done.result());
                                transactions
                                        .computeIfAbsent(Objects.requireNonNull(done.version()), id -> new HashSet<>())
                                        .add(node);
                                onDone.run();
                            }
                            case CasOutcome.Failed<List<Integer>> failed -> failures.add(failed.failure());
                        }
                    }));
        }

        List<Integer> read(List<Key> keys) {
            transact(SECOND, keys, incrementing(keys, Set.of()), () -> {});
            awaitResults(results.size() + 1);
            return results.getLast();
        }

        void awaitResults(int count) {
            assertThat(world.runUntil(() -> results.size() >= count, TIMEOUT))
                    .as("%s %s", failures, world.violations())
                    .isTrue();
        }

        void finish() {
            isStopped = true;
            world.runUntil(() -> inFlight == 0, TIMEOUT.multipliedBy(2));
            assertThat(world.violations()).isEmpty();
            assertThat(inFlight).isZero();
        }
    }
}
