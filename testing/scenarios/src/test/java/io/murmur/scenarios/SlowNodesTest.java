package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.C;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.count;
import static io.murmur.scenarios.TransactionCluster.counter;
import static io.murmur.scenarios.TransactionCluster.increment;
import static io.murmur.scenarios.TransactionCluster.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.simulation.NetworkConditions;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the commands of a connected Redis client wait for slow nodes, and that abandoned ones do not. */
class SlowNodesTest {

    /** The default of {@code timeouts.write}. */
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /** Longer than any client is assumed to wait. */
    private static final Duration DELAY = Duration.ofSeconds(3);

    private static final List<NodeId> NODES = List.of(FIRST, SECOND, THIRD);
    private static final int NEWER = 100;

    private TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
    private Mutation mutation = Mutation.NONE;
    private boolean isConnected = true;

    /** The ways to change a key. The first two set it to 1, and the others increment it. */
    enum Command {
        PLAIN,
        MAJORITY_WRITE,
        ATOMIC,
        TRANSACTION
    }

    static Stream<Arguments> commands(Mutant mutant) {
        return Stream.of(Command.values())
                .flatMap(it -> Stream.of(Arguments.of(it, Mutant.NONE), Arguments.of(it, mutant)));
    }

    static Stream<Arguments> waitingCommands() {
        return commands(PaxosMutants.IGNORE_WAITING_CLIENT);
    }

    static Stream<Arguments> abandonedCommands() {
        return commands(PaxosMutants.IGNORE_DISCONNECTED_CLIENT);
    }

    static Stream<Arguments> partitionedCommands() {
        return commands(PaxosMutants.TRUST_CONNECTION_AFTER_PARTITION);
    }

    @ParameterizedTest
    @MethodSource("waitingCommands")
    void commandWaitsForStalledReplicas(Command command, Mutant applied) {
        use(applied);
        Hold stall = isolateFirstNode();
        Pending<Boolean> late = send(FIRST, command, A);
        writeNewerValue();
        cluster.world.run(DELAY);

        stall.release();

        assertThat(late.outcome() instanceof CasOutcome.Done).as("%s", late).isEqualTo(applied == Mutant.NONE);
        cluster.finish();
    }

    @ParameterizedTest
    @MethodSource("abandonedCommands")
    void abandonedCommandDoesNotOverwriteNewerData(Command command, Mutant applied) {
        use(applied);
        Hold stall = isolateFirstNode();
        Pending<Boolean> abandoned = send(FIRST, command, A);
        cluster.world.run(DELAY);
        isConnected = false;
        writeNewerValue();

        stall.release();
        abandoned.outcome();

        assertThat(cluster.get(SECOND, A).result() == NEWER).isEqualTo(applied == Mutant.NONE);
        cluster.finish();
    }

    /** The node cannot see that its client has disconnected, because the partition separates them too. */
    @ParameterizedTest
    @MethodSource("partitionedCommands")
    void commandDoesNotStartLateAfterNetworkPartition(Command command, Mutant applied) {
        use(applied);
        Runnable healOutbound = cluster.world.cut(Set.of(FIRST), Set.of(SECOND, THIRD));
        Runnable healInbound = cluster.world.cut(Set.of(SECOND, THIRD), Set.of(FIRST));
        Pending<Boolean> abandoned = send(FIRST, command, A);
        cluster.world.run(DELAY);
        writeNewerValue();

        healOutbound.run();
        healInbound.run();
        abandoned.outcome();

        assertThat(cluster.get(SECOND, A).result() == NEWER).isEqualTo(applied == Mutant.NONE);
        cluster.finish();
    }

    /** A command that needs pages or another key is submitted again, and its age then counts from zero. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyFinalReadCompletesLateAfterNetworkPartition(boolean isFinal) {
        UpdateFunction<Boolean> read = new UpdateFunction<>() {
            @Override
            public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
                return new Update.Keep<>(true);
            }

            @Override
            public boolean isFinal(Boolean result) {
                return isFinal;
            }
        };
        Hold stall = isolateFirstNode();
        Function<Key, Pending<Boolean>> startRead = key -> cluster.start(FIRST, (process, callback) -> {
            long now = process.monotonicNanos();
            process.engine()
                    .shardOf(key)
                    .submit(
                            new AtomicRequest.OneKey<>(
                                    key, Consistency.SERIAL, now, now + TIMEOUT.toNanos(), null, () -> true, read),
                            Runnable::run,
                            callback);
        });
        Pending<Boolean> late = startRead.apply(A);
        // The partition falls within one long round, so only another request of the shard notices it.
        cluster.world.run(Duration.ofSeconds(4));
        Runnable healOutbound = cluster.world.cut(Set.of(FIRST), Set.of(SECOND, THIRD));
        Runnable healInbound = cluster.world.cut(Set.of(SECOND, THIRD), Set.of(FIRST));
        startRead.apply(key("{a}other")).failure();

        healOutbound.run();
        healInbound.run();
        cluster.world.run(Duration.ofSeconds(1));
        stall.release();

        assertThat(late.outcome() instanceof CasOutcome.Done).as("%s", late).isEqualTo(isFinal);
        cluster.finish();
    }

    @Test
    void commandsWaitForALongTransaction() {
        Pending<?> holder =
                cluster.transactAsync(SECOND, List.of(A), cluster.slowly(DELAY.multipliedBy(3), List.of(), List.of(A)));
        cluster.world.run(Duration.ofMillis(100));

        List<Pending<Boolean>> waiting =
                Stream.of(Command.values()).map(it -> send(FIRST, it, A)).toList();

        assertThat(waiting)
                .isNotEmpty()
                .allSatisfy(it -> assertThat(it.latency()).isGreaterThan(DELAY));
        holder.result();
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "BYPASS_ADMISSION_QUEUE"})
    void commandsBeyondThePendingLimitWaitTheirTurn(Mutant applied) {
        use(applied);
        // Each node has up to three shards, and one key has one shard.
        List<Pending<Boolean>> burst = IntStream.range(0, 20_000)
                .mapToObj(index -> send(FIRST, Command.ATOMIC, A))
                .toList();

        int done = (int) burst.stream()
                .filter(it -> it.outcome() instanceof CasOutcome.Done)
                .count();
        assertThat(done == burst.size()).as("%d succeed", done).isEqualTo(applied == Mutant.NONE);
        assertThat(cluster.read(List.of(A))).containsExactly(done);
        cluster.finish();
    }

    /** The round trips exceed the initial timeout of a Paxos round. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "FORGET_ROUND_TRIPS"})
    void roundsAreNotRepeatedOnASlowNetwork(Mutant applied) {
        use(applied);
        Duration roundTrip = Duration.ofMillis(600);
        long micros = roundTrip.toMillis() * 1000 / 2;
        cluster.world.conditions(new NetworkConditions(0, 0, micros, micros, 0, micros));
        Duration latency = Duration.ZERO;

        for (int operation = 0; operation < 20; operation++) {
            Pending<Boolean> append = cluster.start(
                    FIRST,
                    (process, callback) -> process.change(
                            A,
                            new RegisterAction.Append("1"),
                            TIMEOUT,
                            null,
                            result -> callback.accept(
                                    new CasOutcome.Done<>(result instanceof RegisterOperation.Done, null, 0))));
            assertThat(append.result()).isTrue();
            latency = append.latency();
        }

        assertThat(latency.compareTo(roundTrip.multipliedBy(2)) < 0)
                .as("the last operation takes %s", latency)
                .isEqualTo(applied == Mutant.NONE);
    }

    @Test
    void transactionsThatWaitForALockDoNotBlockOthersForLong() {
        cluster.transactAsync(SECOND, List.of(A), cluster.slowly(DELAY.multipliedBy(3), List.of(), List.of(A)));
        cluster.world.run(Duration.ofMillis(100));
        IntStream.range(0, 500).forEach(index -> send(FIRST, Command.TRANSACTION, A));

        // Its first key selects the same shard.
        Pending<?> unrelated = cluster.increment(FIRST, List.of(key("{a}other")));

        assertThat(unrelated.latency()).isLessThan(DELAY);
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "OMIT_PROPOSER_PRIORITY"})
    @Tag("slow")
    void slowNodeGetsItsTurnOnABusyKey(Mutant applied) {
        use(applied);
        cluster.repeat(() -> send(SECOND, Command.ATOMIC, A));
        List<Pending<Boolean>> slow = cluster.repeat(() -> send(FIRST, Command.ATOMIC, A));

        runWithSlowFirstNode(() -> false);

        assertThat(slow.size() > 2).as("%s commands", slow.size()).isEqualTo(applied == Mutant.NONE);
        cluster.finish();
    }

    @Test
    void operationDoesNotWaitForClientsThatNeverReturn() {
        Stream.generate(() -> cluster.incrementOne(FIRST, A)).limit(8).toList().forEach(Pending::result);

        Pending<Integer> next = cluster.incrementOne(FIRST, A);
        cluster.world.run(Duration.ofMillis(50));

        assertThat(next.hasEnded()).isTrue();
    }

    @Test
    void reservationOfASilentProposerExpires() {
        List<Pending<Boolean>> others = cluster.repeat(() -> send(SECOND, Command.ATOMIC, A));
        cluster.repeat(() -> send(FIRST, Command.ATOMIC, A));
        AtomicBoolean hasReserved = new AtomicBoolean();
        cluster.hold(sent -> {
            hasReserved.compareAndSet(false, sent.message() instanceof PeerRequest.Prepare it && it.priority() != null);
            return false;
        });
        runWithSlowFirstNode(hasReserved::get);
        assertThat(hasReserved).isTrue();

        cluster.lose(FIRST);

        cluster.world.run(Duration.ofSeconds(1));
        cluster.finish();
        assertThat(TransactionCluster.slowest(others)).isBetween(Duration.ofMillis(200), DELAY);
    }

    /** Runs for 10 s or until a condition holds, and delivers the first node's messages only every 200 ms. */
    private void runWithSlowFirstNode(BooleanSupplier isDone) {
        for (int step = 0; step < 50 && !isDone.getAsBoolean(); step++) {
            Hold delay = isolateFirstNode();
            cluster.world.run(Duration.ofMillis(200));
            delay.release();
        }
    }

    /** Each node runs for a tenth of the time, and round trips often exceed the initial timeouts. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void noCommandFailsOnThrottledNodes(long seed) {
        cluster = new TransactionCluster(Mutant.NONE, 3, seed);
        Random random = new Random(seed);
        for (NodeId node : NODES) {
            cluster.world.throttle(node, 0.1, Duration.ofMillis(random.nextInt(100, 400)));
            cluster.world.slowDown(node, random.nextInt(1, 20));
        }
        cluster.world.slowDisk(THIRD, 500);
        List<List<Pending<Boolean>>> increments = new ArrayList<>();
        List<List<? extends Pending<?>>> others = new ArrayList<>();
        for (NodeId node : NODES) {
            increments.add(
                    cluster.repeat(() -> send(node, random.nextBoolean() ? Command.ATOMIC : Command.TRANSACTION, A)));
            others.add(cluster.repeat(() -> send(node, Command.MAJORITY_WRITE, B)));
            others.add(cluster.repeat(() -> send(node, Command.PLAIN, key("plain"))));
            others.add(cluster.repeat(() -> send(node, Command.ATOMIC, C)));
        }

        for (int pause = 0; pause < 6; pause++) {
            cluster.world.run(Duration.ofSeconds(5));
            cluster.world.stall(NODES.get(random.nextInt(NODES.size())), Duration.ofSeconds(1));
        }
        cluster.world.heal();
        cluster.finish();

        Stream.concat(increments.stream(), others.stream())
                .flatMap(List::stream)
                .forEach(Pending::result);
        assertThat(cluster.read(List.of(A)))
                .containsExactly(increments.stream().mapToInt(List::size).sum());
    }

    @Test
    @Tag("random")
    void noCommandFailsOnThrottledNodesWithManySeeds() {
        Seeds.runFor(Duration.ofSeconds(20), this::noCommandFailsOnThrottledNodes);
    }

    private void use(Mutant applied) {
        mutation = applied.mutation();
        cluster = new TransactionCluster(applied);
    }

    /** Delays all messages of the first node, unnoticed by the failure detectors. */
    private Hold isolateFirstNode() {
        return cluster.hold(sent -> sent.from().equals(FIRST) != sent.to().equals(FIRST));
    }

    /** Writes atomically, so that an earlier plain write cannot count as concurrent and immediately overwritten. */
    private void writeNewerValue() {
        cluster.world.run(Duration.ofMillis(100));
        cluster.transact(SECOND, List.of(A), view -> {
                    view.put(A, counter(NEWER, Version.ZERO));
                    return true;
                })
                .result();
    }

    private Pending<Boolean> send(NodeId node, Command command, Key key) {
        Requester client = () -> isConnected;
        return cluster.start(node, (process, callback) -> {
            long now = process.monotonicNanos();
            long deadline = now + TIMEOUT.toNanos();
            switch (command) {
                case PLAIN, MAJORITY_WRITE ->
                    process.engine()
                            .call(
                                    new ClientRequest.Put(
                                            0,
                                            0,
                                            deadline,
                                            key,
                                            counter(1, Version.ZERO).value(),
                                            0,
                                            command == Command.PLAIN ? Consistency.TWO : Consistency.QUORUM),
                                    now,
                                    mutation.mutateRequester(client),
                                    Runnable::run,
                                    reply -> callback.accept(
                                            ((ClientReply.One) reply).result() instanceof ClientReply.Failed failed
                                                    ? new CasOutcome.Failed<>(failed.failure())
                                                    : new CasOutcome.Done<>(true, null, 0)));
                case ATOMIC -> {
                    UpdateFunction<Boolean> function = (cell, wallMillis) -> new UpdateFunction.Update.Put<>(
                            counter(count(cell) + 1, Version.ZERO).value(), Cell.NEVER, true);
                    process.engine()
                            .shardOf(key)
                            .submit(
                                    new AtomicRequest.OneKey<>(
                                            key,
                                            Consistency.SERIAL,
                                            now,
                                            deadline,
                                            null,
                                            mutation.mutateRequester(client),
                                            function),
                                    Runnable::run,
                                    callback);
                }
                case TRANSACTION -> {
                    List<Key> keys = List.of(key, key("other"));
                    process.transact(
                            keys,
                            TIMEOUT,
                            client,
                            view -> CompletableFuture.completedFuture(
                                    !increment(view, keys, keys).isEmpty()),
                            callback);
                }
            }
        });
    }
}
