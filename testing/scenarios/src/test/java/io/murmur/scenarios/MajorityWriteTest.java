package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.count;
import static io.murmur.scenarios.TransactionCluster.counter;
import static io.murmur.scenarios.TransactionCluster.keys;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.EngineShard;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.ForwardedResult;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.simulation.NetworkConditions;
import io.murmur.spi.Requester;
import io.murmur.spi.Storage;
import io.murmur.spi.atomic.CasOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies the rules and the cost of puts that run through Paxos (docs/design/replication.md#exactly-once-writes). Each
 * mutant must break its rule.
 */
@SuppressWarnings("NullAway.Init") // Each test calls start() first.
class MajorityWriteTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /** Longer than a message or an fsync takes, and shorter than any timeout. */
    private static final Duration MOMENT = Duration.ofMillis(15);

    private static final NodeId CLIENT = new NodeId(9, 9);

    private TransactionCluster cluster;
    private Clock clientClock;
    private Mutant mutant;
    private boolean isConnected = true;

    /** The ways to skip the prepare phase. */
    enum Route {
        FAST_PATH,
        PREPARED_BALLOT
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "PLAIN_MAJORITY_WRITE"})
    void putThatRacesWithAnIncrementTakesEffectOnce(Mutant given) {
        start(given, 3);
        isolate(THIRD);
        Hold delay = cluster.hold(sent -> sent.from().equals(FIRST) && sent.isFor(A));
        Pending<Integer> put = put(FIRST, 10, null);
        cluster.world.run(MOMENT);

        int sum = increment(SECOND, null).result();
        delay.release();
        put.result();

        // With the mutant, the put both precedes and follows the increment.
        assertThat(sum).isEqualTo(given == Mutant.NONE ? 1 : 11);
        assertThat(cluster.get(SECOND, A).result()).isEqualTo(10);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "ACKNOWLEDGE_PREEMPTED_WRITE"})
    void plainWriteBelowAPromisedBallotIsNotLost(Mutant given) {
        start(given, 3);
        Hold write = cluster.hold(sent -> sent.request() instanceof PeerRequest.Write);
        Pending<Integer> put = put(FIRST, 10, null, Consistency.TWO);
        write.await();
        Hold loss = isolate(FIRST);
        Hold proposal = cluster.hold(sent -> sent.request() instanceof PeerRequest.Accept);
        // A retry runs both phases.
        Pending<Integer> sum = increment(SECOND, newId(0).asRetry());
        proposal.await();

        loss.drop();
        write.release();
        cluster.world.run(MOMENT);
        proposal.release();
        put.result();

        // With the mutant, the put neither precedes nor follows the increment.
        assertThat(sum.result()).isEqualTo(given == Mutant.NONE ? 11 : 1);
        assertValue(11, 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "IGNORE_CONDITION_OF_WRITE"})
    void putThroughStaleReplicaDoesNotHideAnOperationFromItsRetry(Mutant given) {
        start(given, 3);
        IdempotencyKey id = newId(0);
        Hold loss = isolate(FIRST);
        increment(SECOND, id).result();
        loss.drop();
        put(FIRST, 10, null).result();

        assertThat(increment(THIRD, id.asRetry()).result()).isEqualTo(given == Mutant.NONE ? 1 : 11);
        assertValue(10, 11);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "OMIT_PARENT_OF_WRITE"})
    void retryFindsItsResultBehindAPut(Mutant given) {
        start(given, 3);
        IdempotencyKey id = newId(0);
        increment(FIRST, id).result();
        cluster.world.run(MOMENT);
        put(FIRST, 10, null).result();
        isolate(FIRST);

        assertThat(increment(SECOND, id.asRetry()).result()).isEqualTo(given == Mutant.NONE ? 1 : 11);
        assertValue(10, 11);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "TREAT_BOUND_AS_NOT_APPLIED"})
    void retryIsNotAppliedAgainBehindABound(Mutant given) {
        start(given, 3);
        IdempotencyKey id = newId(0);
        increment(FIRST, id).result();
        // A put names only an upper bound of a parent that is this old.
        cluster.world.run(Duration.ofSeconds(11));
        put(FIRST, 10, null).result();

        increment(SECOND, id.asRetry()).outcome();

        assertValue(10, 11);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "TREAT_MISSING_LINK_AS_NOT_APPLIED"})
    void attemptIsNotAppliedAgainAfterTheLinksAreLost(Mutant given) {
        start(given, 3);
        IdempotencyKey id = newId(0);
        increment(FIRST, id).result();
        restartAll();

        increment(SECOND, id.asRetry()).outcome();

        assertValue(1, 2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "OMIT_LINKS_OF_FORMER_REPLICAS"})
    void retryFindsItsResultAfterTheKeyHasMoved(Mutant given) {
        start(given, 6);
        IdempotencyKey id = newId(0);
        NodeId node = incrementAndReplaceAllReplicas(id);

        CasOutcome<Integer> retry = increment(node, id.asRetry()).outcome();

        assertThat(retry instanceof CasOutcome.Done<Integer> done ? done.result() : null)
                .isEqualTo(given == Mutant.NONE ? 1 : null);
        assertThat(cluster.get(node, A).result()).isEqualTo(1);
    }

    @Test
    void silentFormerReplicasNeitherBlockTheKeyNorLetARetryApplyAgain() {
        start(Mutant.NONE, 6);
        IdempotencyKey id = newId(0);
        NodeId node = incrementAndReplaceAllReplicas(id);
        cluster.replicasOf(A).forEach(this::isolate);

        Pending<Integer> retry = increment(node, id.asRetry());

        assertThat(increment(node, null).result()).isEqualTo(2);
        assertThat(retry.outcome()).isInstanceOf(CasOutcome.Failed.class);
    }

    @ParameterizedTest
    @CsvSource({
        "NONE, FAST_PATH",
        "NONE, PREPARED_BALLOT",
        "SKIP_SEARCH_FOR_FIRST_ATTEMPT, FAST_PATH",
        "SKIP_SEARCH_FOR_FIRST_ATTEMPT, PREPARED_BALLOT"
    })
    void firstAttemptAfterItsRetryIsNotAppliedAgain(Mutant given, Route route) {
        start(given, 3);
        // The client's clock is ahead. Otherwise the coordinator would treat the late attempt as a retry.
        IdempotencyKey id = newId(300);
        increment(SECOND, id.asRetry()).result();
        setToTenAndEnable(route);

        assertThat(increment(FIRST, id).result()).isEqualTo(given == Mutant.NONE ? 1 : 11);
        assertValue(10, 11);
    }

    @ParameterizedTest
    @ValueSource(strings = {"FAST_PATH", "PREPARED_BALLOT"})
    void retryFindsOperationOfClientWhoseClockIsAhead(Route route) {
        start(Mutant.NONE, 3);
        setToTenAndEnable(route);
        IdempotencyKey id = newId(300);
        increment(FIRST, id).result();

        increment(SECOND, id.asRetry()).result();

        assertThat(cluster.get(SECOND, A).result()).isEqualTo(11);
        assertThat(cluster.world.violations()).isEmpty();
    }

    /** Writes through the first node, so that its next operation would take the given route. */
    private void setToTenAndEnable(Route route) {
        cluster.world.run(MOMENT);
        if (route == Route.PREPARED_BALLOT) {
            // A retry runs both phases, and the change after it prepares a ballot.
            increment(FIRST, newId(0).asRetry()).result();
            cluster.world.run(MOMENT);
        }
        Hold proposal = cluster.hold(sent -> sent.message() instanceof PeerRequest.Accept);
        Pending<Integer> put = put(FIRST, 10, null);
        assertThat(((PeerRequest.Accept) proposal.await().message()).next() != null)
                .isEqualTo(route == Route.PREPARED_BALLOT);
        proposal.release();
        put.result();
        cluster.world.run(MOMENT);
    }

    @ParameterizedTest
    @CsvSource({"NONE, false", "NONE, true", "REORDER_WRITES_OF_CLIENT, false", "REORDER_WRITES_OF_CLIENT, true"})
    void earlierPutOfAClientDoesNotReplaceItsLaterOne(Mutant given, boolean isRetry) {
        start(given, 3);
        IdempotencyKey earlier = newId(0);
        put(FIRST, 20, newId(1)).result();

        put(SECOND, 10, isRetry ? earlier.asRetry() : earlier).result();

        assertValue(20, 10);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "FORWARD_WITHOUT_ID"})
    void forwardedPutIsNotAppliedAgainIfItsReplyIsLost(Mutant given) {
        start(given, 6);
        Hold reply = cluster.hold(sent -> sent.message() instanceof ForwardedResult);
        Pending<Integer> put = put(coordinator(false), 10, null);

        assertThat(increment(reply.await().from(), null).result()).isEqualTo(11);
        put.result();

        assertValue(11, 10);
    }

    /** The replica either cannot reach its peers, or is stalled while the put waits in its socket. */
    @ParameterizedTest
    @CsvSource({
        "NONE, false",
        "NONE, true",
        "FORWARD_WITH_LONG_DEADLINE, false",
        "FORWARD_WITH_LONG_DEADLINE, true",
        "TAKE_OVER_ABANDONED_WRITE, false"
    })
    void forwardedPutDoesNotStartAfterItsClientGaveUp(Mutant given, boolean isStalled) {
        start(given, 6);
        Duration clientTimeout = Duration.ofNanos(Requester.MIN_CLIENT_TIMEOUT_NANOS);
        if (isStalled) {
            cluster.world.stall(coordinator(true), clientTimeout.plusMillis(100));
        }
        Hold loss = cluster.hold(sent -> sent.isFor(A) && isSameZone(sent.from(), coordinator(true)));
        Pending<Integer> abandoned = put(coordinator(false), 10, null);
        cluster.world.run(clientTimeout);
        isConnected = false;

        put(cluster.replicasOf(A).getLast(), 20, newId(0)).result();
        loss.drop();
        abandoned.outcome();
        cluster.world.run(Duration.ofSeconds(5));

        assertValue(20, 10);
    }

    // ---- round trips

    @ParameterizedTest
    @CsvSource({"true, false", "true, true", "false, false", "false, true"})
    @Tag("slow")
    void putTakesOneRoundTripBetweenZones(boolean isReplica, boolean hasId) {
        start(Mutant.NONE, 6);
        Supplier<Pending<Integer>> put = () -> put(coordinator(isReplica), 10, hasId ? newId(0) : null);

        assertThat(oneWayTripsBetweenZones(put)).as("new key").isEqualTo(2);
        assertThat(oneWayTripsBetweenZones(put)).as("second in a row").isEqualTo(2);
        assertThat(oneWayTripsBetweenZones(put)).as("third in a row").isEqualTo(2);
        for (int seconds : List.of(1, 30)) {
            cluster.world.run(Duration.ofSeconds(seconds));
            assertThat(oneWayTripsBetweenZones(put))
                    .as("idle for %d s", seconds)
                    .isEqualTo(2);
        }
        moveKeyToDisk();
        assertThat(oneWayTripsBetweenZones(put)).as("only on disk").isEqualTo(2);
    }

    @Test
    void retriedPutTakesTwoRoundTripsBetweenZones() {
        start(Mutant.NONE, 6);

        assertThat(oneWayTripsBetweenZones(() -> put(coordinator(true), 10, newId(0).asRetry())))
                .isEqualTo(4);
    }

    /** Delivers the messages between zones in steps, and returns the number of steps until a request succeeds. */
    private int oneWayTripsBetweenZones(Supplier<Pending<Integer>> request) {
        Pending<Integer> pending = request.get();
        for (int trips = 0; ; trips++) {
            Hold step = cluster.hold(sent -> !isSameZone(sent.from(), sent.to()));
            cluster.world.runUntil(pending::hasEnded, MOMENT);
            step.release();
            if (pending.hasEnded()) {
                pending.result();
                return trips;
            }
        }
    }

    /** Flushes the memtables with other keys, and empties the row caches. */
    private void moveKeyToDisk() {
        keys(600).forEach(key -> cluster.put(FIRST, key, 1).result());
        restartAll();
        for (NodeId node : cluster.replicasOf(A)) {
            EngineShard shard = cluster.engine(node).shardOf(A);
            Storage storage = cluster.engine(node).store().shard(shard.index());
            List<Boolean> isInMemory = new ArrayList<>();
            shard.loop().execute(() -> isInMemory.add(storage.readFromMemory(A) != null));
            cluster.await(() -> !isInMemory.isEmpty());
            assertThat(isInMemory).containsExactly(false);
        }
    }

    // ---- the cluster and its client

    private void start(Mutant given, int nodes) {
        mutant = given;
        cluster = new TransactionCluster(given, nodes, 16, number -> "zone" + number % 3, 1);
        cluster.world.conditions(new NetworkConditions(0, 0, 100, 800, 0, 800));
        clientClock =
                cluster.world.addClient(CLIENT, "client", (from, reply) -> {}).clock();
        cluster.world.run(Duration.ofSeconds(3));
    }

    private void restartAll() {
        cluster.world.run(MOMENT);
        cluster.world.nodes().forEach(cluster.world::crash);
        cluster.world.startAll();
        cluster.world.run(Duration.ofSeconds(3));
    }

    /** Returns one of the new replicas, which receive the cell without its link, as in a bootstrap. */
    private NodeId incrementAndReplaceAllReplicas(IdempotencyKey id) {
        List<NodeId> former = cluster.replicasOf(A);
        Hold proposal = cluster.hold(sent -> sent.request() instanceof PeerRequest.Accept);
        Pending<Integer> first = increment(former.getFirst(), id);
        Cell cell = ((PeerRequest.Accept) proposal.await().message()).cell();
        proposal.release();
        first.result();
        Ring ring = cluster.ring;
        try {
            for (NodeId leaving : former) {
                ring = RingSteps.start(ring, new RingChange.Leave(leaving));
                for (NodeId pending : RingSteps.pendingNodes(ring)) {
                    ring = RingSteps.synced(ring, pending);
                }
            }
        } catch (RingSteps.Refused e) {
            throw new AssertionError(e);
        }
        cluster.world.publish(ring);
        for (Member member : ring.members()) {
            EngineShard shard = cluster.engine(member.id()).shardOf(A);
            Storage storage = cluster.engine(member.id()).store().shard(shard.index());
            shard.loop().execute(() -> storage.write(A, cell, Durability.FSYNC, outcome -> {}));
        }
        cluster.world.run(Duration.ofSeconds(1));
        return ring.members().getFirst().id();
    }

    private Hold isolate(NodeId node) {
        return cluster.hold(sent -> sent.from().equals(node) != sent.to().equals(node));
    }

    private static boolean isSameZone(NodeId one, NodeId other) {
        return one.low() % 3 == other.low() % 3;
    }

    /** Returns the key's first replica, or the other node in its zone. */
    private NodeId coordinator(boolean isReplica) {
        List<NodeId> replicas = cluster.replicasOf(A);
        return cluster.world.nodes().stream()
                .filter(node -> isSameZone(node, replicas.getFirst()) && replicas.contains(node) == isReplica)
                .findFirst()
                .orElseThrow();
    }

    private void assertValue(int correct, int withMutant) {
        assertThat(cluster.get(SECOND, A).result()).isEqualTo(mutant == Mutant.NONE ? correct : withMutant);
        assertThat(cluster.world.violations()).isEmpty();
    }

    /** Returns the id of a first attempt, from a client whose clock is ahead by the given time. */
    private IdempotencyKey newId(long aheadMillis) {
        Version version = new Version(
                Version.before(clientClock.wallMillis() + aheadMillis).timestamp(), CLIENT);
        return new IdempotencyKey(version, clientClock.monotonicNanos(), false, CLIENT.low());
    }

    private Pending<Integer> put(NodeId node, int value, @Nullable IdempotencyKey id) {
        return put(node, value, id, Consistency.QUORUM);
    }

    private Pending<Integer> put(NodeId node, int value, @Nullable IdempotencyKey id, Consistency level) {

        return send(
                node,
                id,
                (deadline, origin) -> new ClientRequest.Put(
                        0,
                        0,
                        deadline,
                        A,
                        counter(value, Version.ZERO).value(),
                        ClientRequest.TTL_NONE,
                        level,
                        false,
                        false,
                        origin,
                        List.of()));
    }

    private Pending<Integer> increment(NodeId node, @Nullable IdempotencyKey id) {
        return send(
                node,
                id,
                (deadline, origin) -> new ClientRequest.AtomicUpdate(
                        0,
                        0,
                        deadline,
                        A,
                        new AtomicOperation.Increment(1, 0),
                        false,
                        origin,
                        List.of(),
                        Consistency.SERIAL));
    }

    /** Starts a request, which is created from its deadline and id on the node's clock. A put has the result 0. */
    private Pending<Integer> send(
            NodeId node,
            @Nullable IdempotencyKey id,
            BiFunction<Long, @Nullable IdempotencyKey, ClientRequest> request) {
        return cluster.start(node, (process, callback) -> {
            long now = process.monotonicNanos();
            IdempotencyKey origin = id == null
                    ? null
                    : new IdempotencyKey(
                            id.version(),
                            id.sinceNanos() + now - clientClock.monotonicNanos(),
                            id.isRetry(),
                            id.clientId());
            process.call(
                    request.apply(now + TIMEOUT.toNanos(), origin),
                    () -> isConnected,
                    reply -> callback.accept(outcomeOf(reply)));
        });
    }

    private static CasOutcome<Integer> outcomeOf(ClientReply reply) {
        return switch (((ClientReply.One) reply).result()) {
            case ClientReply.Failed failed -> new CasOutcome.Failed<>(failed.failure());
            case ClientReply.Changed changed ->
                new CasOutcome.Done<>(
                        count(new Cell.Live(Version.ZERO, Cell.NEVER, Objects.requireNonNull(changed.value()))),
                        null,
                        0);
            default -> new CasOutcome.Done<>(0, null, 0);
        };
    }
}
