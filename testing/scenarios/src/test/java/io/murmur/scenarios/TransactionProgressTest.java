package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.C;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.count;
import static io.murmur.scenarios.TransactionCluster.increment;
import static io.murmur.scenarios.TransactionCluster.key;
import static io.murmur.scenarios.TransactionCluster.keys;
import static io.murmur.scenarios.TransactionCluster.slowest;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.scenarios.TransactionCluster.Sent;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.CasOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that all requests complete however busy their keys are, and that contention produces batches. */
class TransactionProgressTest {

    private static final List<Key> BOTH = List.of(A, B);

    /** Shorter than the lease of a lock, whose expiry would also end a wait. */
    private static final Duration MAX_LATENCY = Duration.ofMillis(300);

    /** The time of about fifteen transactions. */
    private static final Duration MAX_TURN = Duration.ofMillis(120);

    enum Competitor {
        PLAIN_WRITE,
        MAJORITY_WRITE,
        SINGLE_KEY_OPERATION,
        READ,
        TRANSACTION;

        Pending<?> start(TransactionCluster cluster, NodeId node) {
            return switch (this) {
                case PLAIN_WRITE -> cluster.put(node, A, 0);
                case MAJORITY_WRITE -> putAtQuorum(cluster, node);
                case SINGLE_KEY_OPERATION -> cluster.incrementOne(node, A);
                case READ -> cluster.get(node, A);
                case TRANSACTION -> cluster.increment(node, List.of(C, A));
            };
        }
    }

    private static Pending<Boolean> putAtQuorum(TransactionCluster cluster, NodeId node) {
        return cluster.start(node, (process, callback) -> {
            long deadline = process.monotonicNanos() + TransactionCluster.TIMEOUT.toNanos();
            TypedValue value = TransactionCluster.counter(0, Version.ZERO).value();
            process.call(
                    new ClientRequest.Put(0, 0, deadline, A, value, 0, Consistency.QUORUM),
                    Requester.UNKNOWN,
                    reply -> callback.accept(
                            ((ClientReply.One) reply).result() instanceof ClientReply.Failed failed
                                    ? new CasOutcome.Failed<>(failed.failure())
                                    : new CasOutcome.Done<>(true, null, 0)));
        });
    }

    /** Where the competitor runs, relative to the transactions. */
    enum Placement {
        SAME_NODE,
        OTHER_REPLICA,
        CLOCK_BEHIND,
        CLOCK_AHEAD,
        NO_REPLICA
    }

    static Stream<Arguments> competitors() {
        return Stream.of(Competitor.values())
                .flatMap(competitor ->
                        Stream.of(Placement.values()).map(placement -> Arguments.of(competitor, placement)));
    }

    @ParameterizedTest
    @MethodSource("competitors")
    @Tag("slow")
    void neitherTransactionsNorTheirCompetitorsStarve(Competitor competitor, Placement placement) {
        assertThat(slowestOfBoth(Mutant.NONE, competitor, placement)).isLessThan(MAX_TURN);
    }

    @Test
    void mutantStarvesOneSide() {
        Mutant mutant = TransactionProgressMutants.IGNORE_TRANSACTION_LOCKS;

        assertThat(Placement.values())
                .anyMatch(placement ->
                        slowestOfBoth(mutant, Competitor.PLAIN_WRITE, placement).compareTo(MAX_TURN) > 0);
    }

    /** Without a reservation, the next transaction would preempt the operation between its two phases. */
    @Test
    void operationThatHasWaitedForATransactionReservesItsKey() {
        assertThat(slowestOfBoth(Mutant.NONE, Competitor.SINGLE_KEY_OPERATION, Placement.OTHER_REPLICA))
                .isLessThan(MAX_TURN);
    }

    /** An operation waits long for a transaction's lock phase, and then gets no majority although it has a reservation. */
    @Test
    void unusedReservationEndsWithinALease() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE).withMajorityLocks();
        Pending<?> first = cluster.transactAsync(FIRST, BOTH, cluster.slowly(Duration.ofSeconds(1), BOTH, BOTH));
        cluster.world.run(Duration.ofMillis(30));
        Hold replies = cluster.hold(sent -> sent.to().equals(SECOND) && sent.message() instanceof PeerReply);
        Pending<Integer> operation = cluster.incrementOne(SECOND, A);
        first.result();

        assertThat(cluster.increment(THIRD, BOTH).latency()).isLessThan(TransactionCluster.LEASE);
        replies.release();
        assertThat(operation.result()).isEqualTo(3);
    }

    /** A reservation may last as long as its request has waited, so one that is left behind would delay all others. */
    @ParameterizedTest
    @EnumSource
    void requestThatHasWaitedLongLeavesNoReservation(Competitor competitor) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE, 4, 1);
        for (NodeId node : cluster.world.nodes()) {
            Pending<?> slow = cluster.transactAsync(FIRST, BOTH, cluster.slowly(MAX_TURN, BOTH, BOTH));
            cluster.world.run(Duration.ofMillis(20));
            Pending<?> waiting = competitor.start(cluster, node);

            assertThat(waiting.latency())
                    .as("%s", node)
                    .isLessThan(slow.latency().plusMillis(50));
            assertThat(cluster.increment(FIRST, BOTH).latency())
                    .as("after %s", node)
                    .isLessThan(Duration.ofMillis(50));
            cluster.world.run(Duration.ofSeconds(3));
        }
        cluster.finish();
    }

    /** The request of an operation that finds a transaction's lock on one replica, while it has reserved the other. */
    enum Blocked {
        PREPARE,
        ACCEPT
    }

    @ParameterizedTest
    @CsvSource({"PREPARE, false", "PREPARE, true", "ACCEPT, false", "ACCEPT, true"})
    void reservationAndTransactionDoNotDeadlockOnTwoReplicas(Blocked blocked, boolean isRetry) {
        assertThat(deadlocks(Mutant.NONE, blocked, isRetry)).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void mutantDeadlocksWithATransaction(Blocked blocked) {
        assertThat(deadlocks(TransactionProgressMutants.FORGET_AGE_OF_OPERATION, blocked, true))
                .isTrue();
    }

    /**
     * Lets an operation wait for 300 ms, so that its reservation on the first node lasts as long. A younger transaction then
     * locks the key on the second node.
     *
     * @param isRetry whether the operation loses its first ballot, and takes one that is younger than the transaction
     */
    private static boolean deadlocks(Mutant mutant, Blocked blocked, boolean isRetry) {
        TransactionCluster cluster = new TransactionCluster(mutant).withMajorityLocks();
        cluster.lose(THIRD);
        cluster.world.run(Duration.ofSeconds(2));
        List<Key> key = List.of(A);
        Duration moment = Duration.ofMillis(20);
        Pending<?> first =
                cluster.transactAsync(SECOND, key, cluster.slowly(MAX_LATENCY, key, isRetry ? key : List.of()));
        cluster.world.run(moment);
        Predicate<Sent> isOfOperation =
                sent -> sent.from().equals(FIRST) && sent.to().equals(SECOND) && sent.isFor(A);
        Hold requests = cluster.hold(isOfOperation);
        Pending<Integer> operation = cluster.incrementOne(FIRST, A);
        cluster.world.run(MAX_LATENCY.minus(moment.multipliedBy(2)));
        Hold locks = cluster.hold(sent -> sent.is(TransactionStage.LOCK));
        Pending<?> transaction = cluster.increment(SECOND, key);
        first.result();
        cluster.world.run(moment);
        Sent latest = requests.last();
        requests.drop();
        if (blocked == Blocked.ACCEPT) {
            requests = cluster.hold(isOfOperation);
            cluster.deliver(latest);
            latest = requests.await();
            requests.drop();
        }
        assertThat(latest.message())
                .isInstanceOf(blocked == Blocked.ACCEPT ? PeerRequest.Accept.class : PeerRequest.Prepare.class);

        locks.release();
        cluster.world.run(moment);
        assertThat(transaction.hasEnded()).isFalse();
        cluster.deliver(latest);

        boolean haveEnded =
                cluster.world.runUntil(() -> operation.hasEnded() && transaction.hasEnded(), moment.multipliedBy(4));
        cluster.finish();
        assertThat(cluster.read(key)).containsExactly(isRetry ? 3 : 2);
        return !haveEnded;
    }

    /** Runs two clients of each kind, and returns the time for which one of them made no progress. */
    private static Duration slowestOfBoth(Mutant mutant, Competitor competitor, Placement placement) {
        TransactionCluster cluster = new TransactionCluster(mutant, placement == Placement.NO_REPLICA ? 5 : 3, 1);
        List<NodeId> nodes = new ArrayList<>(cluster.world.nodes());
        if (placement == Placement.NO_REPLICA) {
            nodes.removeAll(cluster.replicasOf(A));
        }
        NodeId other = nodes.get(placement == Placement.SAME_NODE ? 0 : 1);
        cluster.world.skew(
                other, placement == Placement.CLOCK_BEHIND ? -200 : placement == Placement.CLOCK_AHEAD ? 200 : 0);
        List<List<? extends Pending<?>>> clients = new ArrayList<>();
        for (int client = 0; client < 2; client++) {
            clients.add(cluster.repeat(() -> cluster.increment(nodes.getFirst(), BOTH)));
            clients.add(cluster.repeat(() -> competitor.start(cluster, other)));
        }
        cluster.world.run(Duration.ofSeconds(1));
        cluster.finish();
        return clients.stream()
                .map(TransactionCluster::slowest)
                .max(Duration::compareTo)
                .orElseThrow();
    }

    @Test
    void wideTransactionProgressesAndLosesNoSingleKeyUpdate() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        List<Key> keys = keys(50);
        List<List<Pending<Integer>>> clients = new ArrayList<>();
        for (Key key : keys.subList(0, 4)) {
            clients.add(cluster.repeat(() -> cluster.incrementOne(SECOND, key)));
            clients.add(cluster.repeat(() -> cluster.incrementOne(THIRD, key)));
        }

        for (int round = 0; round < 5; round++) {
            assertThat(cluster.increment(FIRST, keys).latency()).isLessThan(MAX_LATENCY);
        }
        cluster.finish();

        assertThat(clients.stream().map(TransactionCluster::slowest))
                .isNotEmpty()
                .allMatch(latency -> latency.compareTo(MAX_LATENCY) < 0);
        assertThat(sum(cluster.read(keys)))
                .isEqualTo(250 + clients.stream().mapToInt(List::size).sum());
    }

    /**
     * The large transaction needs many round trips, because it learns of its keys one by one. It computes for a while
     * first, so that all its competitors are younger.
     */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "PREFER_YOUNGER_TRANSACTIONS"})
    void largeTransactionCompletesAmongSmallOnes(Mutant mutant) {
        assertThat(IntStream.rangeClosed(1, 4).allMatch(seed -> completesAmongSmallOnes(mutant, seed)))
                .isEqualTo(mutant == Mutant.NONE);
    }

    private static boolean completesAmongSmallOnes(Mutant mutant, long seed) {
        TransactionCluster cluster = new TransactionCluster(mutant, 3, seed);
        List<Key> keys = keys(12);
        RandomGenerator random = cluster.world.newRandom();
        for (int client = 0; client < 24; client++) {
            NodeId node = cluster.world.nodes().get(client % 3);
            cluster.repeat(() ->
                    cluster.increment(node, List.of(keys.get(random.nextInt(6)), keys.get(random.nextInt(6, 12)))));
        }
        cluster.world.run(Duration.ofMillis(50));

        Pending<List<Integer>> large = cluster.transactAsync(FIRST, List.of(), view -> {
            CompletableFuture<?> locked =
                    cluster.slowly(Duration.ofMillis(40), List.of(), List.of()).run(view);
            for (Key key : keys) {
                locked = locked.thenCompose(ignored -> view.lock(List.of(key)));
            }
            return locked.thenApply(ignored -> increment(view, keys, keys));
        });

        boolean isInTime = cluster.world.runUntil(large::hasEnded, MAX_LATENCY);
        cluster.finish();
        assertThat(sum(large.result().subList(0, 6)))
                .isEqualTo(sum(large.result().subList(6, 12)));
        return isInTime;
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "IGNORE_WOUNDS"})
    void transactionsThatLockInOppositeOrderDoNotDeadlock(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant).withMajorityLocks();
        Duration work = Duration.ofMillis(10);
        Pending<List<Integer>> forward =
                cluster.submit(FIRST, List.of(A), Duration.ofSeconds(1), cluster.slowly(work, BOTH, BOTH));
        Pending<List<Integer>> backward =
                cluster.submit(SECOND, List.of(B), Duration.ofSeconds(1), cluster.slowly(work, BOTH, BOTH));

        cluster.world.run(MAX_LATENCY);

        assertThat(forward.hasEnded() && backward.hasEnded()).isEqualTo(mutant == Mutant.NONE);
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(longs = 1)
    void transactionsOnRandomKeysAllSucceed(long seed) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE, 3, seed);
        List<Key> keys = keys(20);
        RandomGenerator random = cluster.world.newRandom();
        List<List<Pending<List<Integer>>>> clients = new ArrayList<>();
        for (int client = 0; client < 18; client++) {
            NodeId node = cluster.world.nodes().get(client % 3);
            clients.add(cluster.repeat(() -> {
                List<Key> used = random.ints(0, keys.size())
                        .distinct()
                        .limit(3)
                        .mapToObj(keys::get)
                        .toList();
                return cluster.transact(node, used.subList(0, random.nextInt(4)), view -> increment(view, used, used));
            }));
        }
        cluster.world.run(Duration.ofSeconds(1));
        cluster.finish();

        assertThat(clients.stream().map(TransactionCluster::slowest))
                .isNotEmpty()
                .allMatch(latency -> latency.compareTo(MAX_LATENCY) < 0);
        assertThat(sum(cluster.read(keys)))
                .isEqualTo(3 * clients.stream().mapToInt(List::size).sum());
    }

    /** Each request takes the next id, creates the job with that id, and reads the previous job. */
    @Test
    @Tag("slow")
    void contendingRequestsWithUndeclaredKeysShareTransactions() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        List<List<Pending<List<Integer>>>> clients = new ArrayList<>();
        for (int client = 0; client < 48; client++) {
            NodeId node = cluster.world.nodes().get(client % 3);
            Key own = key("client-" + client);
            clients.add(cluster.repeat(() -> cluster.transact(node, List.of(own, A), view -> {
                int id = count(view.get(A));
                Key job = key("job-" + id);
                return increment(view, List.of(A, job, key("job-" + (id - 1))), List.of(A, job));
            })));
        }
        cluster.world.run(Duration.ofMillis(500));
        cluster.finish();

        List<List<Integer>> results =
                clients.stream().flatMap(List::stream).map(Pending::result).toList();
        assertThat(results)
                .containsExactlyInAnyOrderElementsOf(IntStream.range(0, results.size())
                        .mapToObj(id -> List.of(id, 0, Math.min(id, 1)))
                        .toList());
        assertThat(cluster.total(QuorumCounter.TRANSACTION_COMMITS)).isLessThan(results.size() / 6);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "IGNORE_LOCK_RENEWALS"})
    void functionKeepsItsLocksForLongerThanTheLease(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Pending<List<Integer>> slow =
                cluster.transactAsync(FIRST, BOTH, cluster.slowly(Duration.ofSeconds(3), BOTH, BOTH));
        cluster.world.run(Duration.ofMillis(50));

        int count = cluster.increment(SECOND, List.of(A)).result().getFirst();

        assertThat(count).isEqualTo(mutant == Mutant.NONE ? 1 : 0);
        assertThat(slow.result()).containsExactly(1 - count, 0);
        cluster.finish();
    }

    /** A real coordinator stalls while it creates the cells of 100,000 keys, or of 64 MiB. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "NEVER_LENGTHEN_LEASE"})
    void completesAlthoughEachAttemptStallsItsCoordinator(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Duration stall = Duration.ofMillis(800);
        Pending<?> large = cluster.transactAsync(FIRST, BOTH, view -> {
            cluster.world.after(Duration.ofMillis(150), () -> cluster.world.stall(FIRST, stall));
            return cluster.slowly(Duration.ofMillis(200), BOTH, BOTH).run(view);
        });
        List<Pending<List<Integer>>> others = cluster.repeat(() -> cluster.increment(SECOND, List.of(A)));

        assertThat(cluster.world.runUntil(large::hasEnded, stall.multipliedBy(6)))
                .isEqualTo(mutant == Mutant.NONE);
        if (mutant == Mutant.NONE) {
            cluster.finish();
            assertThat(cluster.read(BOTH)).containsExactly(others.size() + 1, 1);
        }
    }

    @Test
    void singleKeyOperationsAndLongTransactionsTakeTurns() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        List<Pending<List<Integer>>> slow = cluster.repeat(
                () -> cluster.transactAsync(FIRST, BOTH, cluster.slowly(Duration.ofMillis(600), BOTH, BOTH)));
        List<Pending<Integer>> single = cluster.repeat(() -> cluster.incrementOne(SECOND, A));
        cluster.world.run(Duration.ofSeconds(5));
        cluster.finish();

        assertThat(slowest(slow)).isLessThan(Duration.ofMillis(1100));
        assertThat(slowest(single)).isLessThan(Duration.ofMillis(1300));
        assertThat(cluster.read(BOTH)).containsExactly(slow.size() + single.size(), slow.size());
    }

    @Test
    void operationThatTimesOutBehindALongTransactionHasNoEffect() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.transactAsync(FIRST, BOTH, cluster.slowly(TransactionCluster.TIMEOUT.plusSeconds(1), BOTH, BOTH));
        cluster.world.run(Duration.ofMillis(50));

        assertThat(cluster.incrementOne(SECOND, A).failure().effect()).isEqualTo(Failure.Effect.NONE);

        cluster.finish();
        assertThat(cluster.read(BOTH)).containsExactly(1, 1);
    }

    @Test
    void readsDoNotWaitForARunningFunction() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.transactAsync(FIRST, BOTH, cluster.slowly(Duration.ofSeconds(1), BOTH, BOTH));
        cluster.world.run(Duration.ofMillis(50));

        assertThat(cluster.get(SECOND, A).latency()).isLessThan(Duration.ofMillis(30));
        cluster.finish();
    }

    /** A disk factor of 1 means up to 2 ms. */
    @ParameterizedTest
    @CsvSource({"70, 10", "1, 60", "15, 1"})
    void slowClusterWithPausesFailsNoRequest(int maxDelayMillis, int diskFactor) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.world.conditions(cluster.world.conditions().withDelays(maxDelayMillis * 1_000L, 0, 1_000_000));
        cluster.world.nodes().forEach(node -> cluster.world.slowDisk(node, diskFactor));
        List<List<Pending<List<Integer>>>> clients = new ArrayList<>();
        for (int client = 0; client < 12; client++) {
            NodeId node = cluster.world.nodes().get(client % 3);
            List<Key> keys = List.of(A, B, key("client-" + client));
            clients.add(cluster.repeat(() -> cluster.increment(node, keys)));
        }
        for (NodeId node : cluster.world.nodes()) {
            cluster.world.run(Duration.ofMillis(1500));
            cluster.world.stall(node, Duration.ofMillis(350));
        }
        cluster.finish();

        clients.forEach(client -> client.forEach(Pending::result));
        assertThat(cluster.read(BOTH))
                .containsOnly(clients.stream().mapToInt(List::size).sum());
    }

    /** A replica normally keeps at most 65,536 Paxos promises per shard. */
    @Test
    @Tag("soak")
    void changesAHundredThousandKeysOfOneShardWhileOthersAreServed() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        List<Key> keys = IntStream.range(0, 100_000)
                .mapToObj(index -> key("{large}" + index))
                .toList();

        Pending<List<Integer>> large = cluster.increment(FIRST, keys);
        while (!large.hasEnded()) {
            assertThat(cluster.increment(SECOND, List.of(key("{large}a"), B)).latency())
                    .isLessThan(Duration.ofSeconds(1));
            cluster.world.run(Duration.ofMillis(100));
        }

        assertThat(large.result()).containsOnly(0);
        assertThat(cluster.read(keys)).containsOnly(1);
        assertThat(cluster.total(QuorumCounter.TRANSACTION_CONFLICTS)).isZero();
        cluster.finish();
    }

    private static int sum(List<Integer> counts) {
        return counts.stream().mapToInt(Integer::intValue).sum();
    }

    @Test
    @Tag("random")
    void transactionsOnRandomKeysSucceedUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(10), this::transactionsOnRandomKeysAllSucceed);
    }
}
