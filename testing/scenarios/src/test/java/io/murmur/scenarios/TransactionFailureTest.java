package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.increment;
import static io.murmur.scenarios.TransactionCluster.keys;
import static io.murmur.scenarios.TransactionStage.CHECK;
import static io.murmur.scenarios.TransactionStage.DECIDE;
import static io.murmur.scenarios.TransactionStage.LOCK;
import static io.murmur.scenarios.TransactionStage.RESOLVE;
import static io.murmur.scenarios.TransactionStage.VOTE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.common.collect.Lists;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerReply;
import io.murmur.peer.TransactionMessage.Verdict;
import io.murmur.peer.TransactionMessage.Vote;
import io.murmur.peer.TransactionMessage.Voted;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Timeout.Cause;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.scenarios.TransactionCluster.Sent;
import io.murmur.simulation.register.RegisterAction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies how quickly transactions and their keys recover from failed nodes and lost messages. */
class TransactionFailureTest {

    private static final List<Key> BOTH = List.of(A, B);

    /** The lease of a lock, and the round trips that recover a vote. */
    private static final Duration MAX_RECOVERY = Duration.ofMillis(550);

    /** Longer than a round, and shorter than any timeout. */
    private static final Duration MOMENT = Duration.ofMillis(30);

    enum NextUser {
        TRANSACTION,
        SINGLE_KEY_OPERATION,
        PLAIN_WRITE,
        READ;

        Pending<?> start(TransactionCluster cluster) {
            return switch (this) {
                case TRANSACTION -> cluster.transact(SECOND, BOTH, view -> increment(view, BOTH, List.of()));
                case SINGLE_KEY_OPERATION -> cluster.change(SECOND, B, new RegisterAction.Increment(0));
                case PLAIN_WRITE -> cluster.put(SECOND, B, 7);
                case READ -> cluster.get(SECOND, B);
            };
        }
    }

    /** The first messages of a coordinator that do not arrive, and the increments that a recovery then keeps. */
    enum Point {
        VOTE_REQUESTS(0),
        VOTES(1),
        CHECKS(0),
        DECISION(0),
        OUTCOME(1);

        private final int increments;

        Point(int increments) {
            this.increments = increments;
        }

        /** Only keys on other replicas are checked. */
        TransactionCluster newCluster() {
            return new TransactionCluster(Mutant.NONE, this == CHECKS ? 5 : 3, 1);
        }

        Hold hold(TransactionCluster cluster) {
            if (this == DECISION) {
                cluster.hold(sent ->
                        sent.is(VOTE) && sent.from().equals(FIRST) && sent.to().equals(THIRD));
            }
            return cluster.hold(sent -> switch (this) {
                case VOTE_REQUESTS -> sent.is(VOTE) && sent.from().equals(FIRST);
                case VOTES -> sent.is(Verdict.YES) && sent.to().equals(FIRST);
                case CHECKS -> sent.is(CHECK) && sent.from().equals(FIRST) && !((Vote) sent.message()).isOptimistic();
                case DECISION -> sent.is(DECIDE) && sent.from().equals(FIRST);
                case OUTCOME -> sent.is(RESOLVE) && sent.from().equals(FIRST);
            });
        }
    }

    /** Starts a transaction that increments two keys, and reads others. */
    private static Pending<List<Integer>> incrementAndRead(TransactionCluster cluster) {
        List<Key> read = Stream.concat(keys(8).stream(), BOTH.stream()).toList();
        return cluster.transact(FIRST, read, view -> increment(view, read, BOTH));
    }

    static Stream<Arguments> pointsAndUsers() {
        return Stream.of(Point.values())
                .flatMap(point -> Stream.of(NextUser.values()).map(user -> Arguments.of(point, user)));
    }

    @ParameterizedTest
    @MethodSource("pointsAndUsers")
    void keysAreUsableSoonAfterCoordinatorDies(Point point, NextUser user) {
        TransactionCluster cluster = point.newCluster();
        Hold lost = point.hold(cluster);
        incrementAndRead(cluster);
        lost.await();
        cluster.world.run(MOMENT);
        cluster.lose(FIRST);

        assertThat(user.start(cluster).latency()).isLessThan(MAX_RECOVERY);

        int count = point.increments;
        assertThat(cluster.read(BOTH)).containsExactly(count, user == NextUser.PLAIN_WRITE ? 7 : count);
        cluster.finish();
    }

    @Test
    void timeoutSaysWhetherTheTransactionWasRunningOrWaitingForLocks() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Duration work = Duration.ofSeconds(3);
        Pending<?> running = cluster.submit(FIRST, BOTH, Duration.ofSeconds(2), cluster.slowly(work, BOTH, BOTH));
        cluster.world.run(Duration.ofMillis(50));
        Pending<?> waiting = cluster.submit(SECOND, BOTH, Duration.ofSeconds(1), cluster.slowly(work, BOTH, BOTH));

        assertThat(waiting.failure()).isEqualTo(Failure.Timeout.of(Cause.LOCKS));
        assertThat(running.failure()).isEqualTo(Failure.Timeout.of(Cause.EXECUTION));
    }

    @ParameterizedTest
    @CsvSource({"VOTE, 3, COMMIT, UNKNOWN", "VOTE, 2, MAJORITY, NONE", "DECIDE, 2, COMMIT, UNKNOWN"})
    void timeoutSaysWhichRepliesWereMissing(TransactionStage stage, int liveNodes, Cause cause, Failure.Effect effect) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        if (liveNodes == 2) {
            // The votes alone can then commit nothing.
            cluster.lose(THIRD);
            cluster.world.run(Duration.ofSeconds(2));
        }
        cluster.hold(sent -> sent.is(stage));

        Pending<?> request =
                cluster.submit(FIRST, BOTH, Duration.ofSeconds(2), cluster.slowly(Duration.ofMillis(1), BOTH, BOTH));

        assertThat(request.failure()).isEqualTo(Failure.Timeout.of(cause).withEffect(effect));
    }

    @Test
    void timeoutDoesNotBlameLocksIfReplicasAreSilent() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.hold(Sent::isOfTransaction);

        Pending<?> request =
                cluster.submit(FIRST, BOTH, Duration.ofSeconds(2), cluster.slowly(Duration.ofMillis(1), BOTH, BOTH));

        assertThat(request.failure()).isEqualTo(Failure.Timeout.of(Cause.MAJORITY));
    }

    /** The failure detector does not notice the pause, and the coordinator continues afterwards. */
    @ParameterizedTest
    @MethodSource("pointsAndUsers")
    void keysAreUsableSoonAfterCoordinatorFreezes(Point point, NextUser user) {
        TransactionCluster cluster = point.newCluster();
        Hold delayed = point.hold(cluster);
        Pending<List<Integer>> frozen = incrementAndRead(cluster);
        delayed.await();
        cluster.world.run(MOMENT);
        cluster.world.stall(FIRST, Duration.ofMillis(900));
        delayed.drop();

        assertThat(user.start(cluster).latency()).isLessThan(MAX_RECOVERY);

        int seen = frozen.result().getLast();
        assertThat(cluster.read(BOTH)).containsExactly(1, user == NextUser.PLAIN_WRITE && seen == 0 ? 7 : seen + 1);
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(longs = {-240, 240})
    void readSeesCommitOfDeadCoordinatorWithSkewedClock(long skewMillis) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.world.skew(FIRST, skewMillis);
        cluster.world.skew(SECOND, -skewMillis);
        Hold lost = cluster.hold(sent -> sent.is(RESOLVE));
        cluster.increment(FIRST, BOTH);
        lost.await();
        cluster.lose(FIRST);

        Pending<Integer> read = cluster.get(SECOND, B);

        assertThat(read.result()).isOne();
        assertThat(read.latency()).isLessThan(MAX_RECOVERY);
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "KEEP_EXPIRED_LOCKS"})
    void locksOfDeadCoordinatorExpire(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        cluster.transactAsync(FIRST, BOTH, view -> new CompletableFuture<Boolean>());
        cluster.world.run(Duration.ofSeconds(1));
        cluster.lose(FIRST);

        Pending<List<Integer>> next = cluster.increment(SECOND, BOTH);

        assertThat(cluster.world.runUntil(next::hasEnded, MAX_RECOVERY)).isEqualTo(mutant == Mutant.NONE);
    }

    @ParameterizedTest
    @CsvSource({"210, 400", "4000, 2000", "20000, 5000"})
    void leaseIsHalfOfTheAgeWithinBounds(long ageMillis, long leaseMillis) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.transactAsync(FIRST, BOTH, view -> new CompletableFuture<Boolean>());
        cluster.world.run(Duration.ofMillis(ageMillis));
        cluster.lose(FIRST);

        assertThat(cluster.increment(SECOND, BOTH).latency().toMillis()).isCloseTo(leaseMillis, withinPercentage(25));
    }

    /** The dead node has holders and waiters in the queues of the keys. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    @Tag("slow")
    void contendedKeysAreUsableSoonAfterANodeFails(long seed) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE, 3, seed);
        List<List<Pending<List<Integer>>>> survivors = new ArrayList<>();
        for (int client = 0; client < 3; client++) {
            cluster.repeat(() -> cluster.increment(FIRST, BOTH));
            survivors.add(cluster.repeat(() -> cluster.increment(SECOND, BOTH)));
            survivors.add(cluster.repeat(() -> cluster.increment(THIRD, BOTH)));
        }
        cluster.repeat(() -> cluster.incrementOne(FIRST, A));
        cluster.world.run(Duration.ofMillis(100));

        if (seed % 2 == 0) {
            cluster.lose(FIRST);
        } else {
            cluster.world.stall(FIRST, Duration.ofMillis(1200));
        }
        cluster.world.run(Duration.ofSeconds(1));
        cluster.finish();

        assertThat(TransactionCluster.slowest(
                        survivors.stream().flatMap(List::stream).toList()))
                .isLessThan(MAX_RECOVERY);
    }

    /** Loses each message of a transaction in turn, while the third replica is down so that each one matters. */
    @Test
    void commitsOnceWhicheverMessageIsLost() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.lose(THIRD);
        cluster.world.run(Duration.ofSeconds(1));
        List<Key> all = List.of(A, B, TransactionCluster.C);
        boolean wasLost = true;
        int round = 0;
        for (; wasLost; round++) {
            int[] before = {round};
            Hold lost = cluster.hold(sent -> isOfTransaction(sent) && before[0]-- == 0);

            Pending<List<Integer>> transaction =
                    cluster.transact(FIRST, List.of(A), view -> increment(view, all, BOTH));

            assertThat(transaction.result()).containsExactly(round, round, 0);
            assertThat(transaction.latency()).as("without message %d", round).isLessThan(MAX_RECOVERY);
            cluster.world.run(Duration.ofMillis(20));
            lost.drop();
            wasLost = lost.size() > 0;
            assertThat(cluster.transact(SECOND, all, view -> increment(view, all, List.of()))
                            .latency())
                    .isLessThan(MAX_RECOVERY);
            cluster.world.run(Duration.ofMillis(20));
        }
        assertThat(round).isGreaterThan(15);
        cluster.finish();
    }

    private static boolean isOfTransaction(Sent sent) {
        return sent.isOfTransaction() || sent.message() instanceof PeerReply || sent.is(DECIDE);
    }

    /** The replicas have recovered the commit, and forgotten their votes, when they get the requests again. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commitsOnceIfItRequestsRecoveredVotesAgain(boolean areRestarted) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Hold votes = Point.VOTES.hold(cluster);
        Hold renewals = cluster.dropRenewals();
        Pending<List<Integer>> transaction = cluster.increment(FIRST, BOTH);
        votes.await();
        cluster.world.run(MOMENT);
        Hold resent = Point.VOTE_REQUESTS.hold(cluster);

        assertThat(cluster.increment(SECOND, BOTH).result()).containsExactly(1, 1);
        if (areRestarted) {
            restart(cluster, SECOND);
            restart(cluster, THIRD);
        }
        List.of(votes, renewals, resent).forEach(Hold::drop);

        assertThat(transaction.result()).containsExactly(0, 0);
        cluster.finish();
        assertThat(cluster.read(BOTH)).containsExactly(2, 2);
    }

    /** A no would let the coordinator run the transaction again, and the open votes would still commit it. */
    @Test
    void restartedReplicaRepeatsItsYes() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Hold votes = Point.VOTES.hold(cluster);
        Pending<List<Integer>> transaction = cluster.increment(FIRST, BOTH);
        votes.await();
        cluster.world.run(MOMENT);
        restart(cluster, SECOND);
        votes.drop();

        Hold next = cluster.hold(
                sent -> sent.message() instanceof Voted && sent.from().equals(SECOND));

        assertThat(next.await().is(Verdict.YES)).isTrue();
        next.release();
        assertThat(transaction.result()).containsExactly(0, 0);
        cluster.finish();
    }

    private static void restart(TransactionCluster cluster, NodeId node) {
        cluster.world.crash(node);
        cluster.world.start(node);
    }

    @Test
    void lockRequestThatArrivesAfterTheUnlockBlocksNobody() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Hold late = cluster.hold(sent -> sent.is(LOCK) && sent.to().equals(THIRD));
        cluster.transact(FIRST, BOTH, view -> increment(view, BOTH, List.of())).result();
        cluster.world.run(Duration.ofMillis(30));
        late.release();
        cluster.hold(sent -> sent.to().equals(FIRST));

        assertThat(cluster.increment(SECOND, BOTH).latency()).isLessThan(Duration.ofMillis(50));
        cluster.finish();
    }

    @Test
    void commitsOnceIfEveryMessageIsDuplicated() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.world.conditions(cluster.world.conditions().withDuplication(1));
        List<List<Pending<List<Integer>>>> clients = cluster.world.nodes().stream()
                .map(node -> cluster.repeat(() -> cluster.increment(node, BOTH)))
                .toList();
        cluster.world.run(Duration.ofSeconds(1));
        cluster.finish();

        clients.forEach(client -> client.forEach(Pending::result));
        assertThat(cluster.read(BOTH))
                .containsOnly(clients.stream().mapToInt(List::size).sum());
    }

    /** Whichever two of six nodes are down, keys whose own partitions have a majority stay usable. */
    @Test
    void dependsOnlyOnThePartitionsOfItsKeys() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE, 6, 1);
        List<NodeId> down = twoReplicasOfB(cluster);
        List<Key> healthy = healthyKeys(cluster, down, 24);
        Hold finalValues = cluster.hold(sent -> sent.is(RESOLVE));
        for (List<Key> pair : Lists.partition(healthy, 2)) {
            cluster.increment(down.getFirst(), pair).result();
        }
        down.forEach(cluster::lose);
        finalValues.drop();

        for (List<Key> pair : Lists.partition(healthy, 2)) {
            Pending<List<Integer>> next = cluster.increment(FIRST, pair);
            assertThat(next.result()).containsExactly(1, 1);
            assertThat(next.latency()).isLessThan(MAX_RECOVERY);
        }
        cluster.finish();
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void partitionWithoutMajorityFailsOnlyItsOwnRequests(boolean isDetected, boolean isDeclared) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE, 5, 1);
        List<Key> healthy = disablePartitionOfB(cluster, isDetected);
        List<Key> doomed = List.of(healthy.getFirst(), B);
        List<Pending<List<Integer>>> failing = new ArrayList<>();
        List<Pending<List<Integer>>> others = new ArrayList<>();

        for (int client = 0; client < 10; client++) {
            failing.add(cluster.transact(
                    FIRST, doomed.subList(0, isDeclared ? 2 : 1), view -> increment(view, doomed, doomed)));
            others.add(cluster.increment(FIRST, healthy));
            cluster.world.run(Duration.ofMillis(100));
        }

        assertThat(TransactionCluster.slowest(others)).isLessThan(isDetected ? Duration.ofMillis(100) : MAX_RECOVERY);
        assertThat(failing).isNotEmpty().allMatch(request -> request.failure().effect() == Failure.Effect.NONE);
        assertThat(cluster.increment(FIRST, healthy).result()).containsExactly(10, 10);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "HOLD_LOCKS_DURING_OUTAGE"})
    void requestForSilentPartitionGivesUpItsOtherLocks(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant, 5, 1).withMajorityLocks();
        Key healthy = disablePartitionOfB(cluster, false).getFirst();
        cluster.increment(FIRST, List.of(healthy, B));
        cluster.world.run(Duration.ofMillis(20));

        Pending<Integer> other = cluster.incrementOne(FIRST, healthy);

        assertThat(cluster.world.runUntil(other::hasEnded, MAX_RECOVERY)).isEqualTo(mutant == Mutant.NONE);
    }

    @Test
    void requestRunsWhenItsSilentPartitionReturns() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE, 5, 1);
        List<NodeId> frozen = twoReplicasOfB(cluster);
        Key healthy = healthyKeys(cluster, frozen, 1).getFirst();
        frozen.forEach(node -> cluster.world.stall(node, Duration.ofMillis(800)));
        Pending<List<Integer>> delayed = cluster.increment(FIRST, List.of(healthy, B));
        cluster.world.run(Duration.ofMillis(20));

        assertThat(cluster.incrementOne(FIRST, healthy).result()).isOne();
        assertThat(delayed.result()).containsExactly(1, 0);
        cluster.finish();
    }

    @Test
    void keyWithoutOutcomeDoesNotBlockTheOtherKeysOfItsTransaction() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE, 6, 1);
        List<NodeId> uninformed = twoReplicasOfB(cluster);
        Key healthy = keys(200).stream()
                .filter(key -> Collections.disjoint(cluster.replicasOf(key), uninformed))
                .findFirst()
                .orElseThrow();
        cluster.hold(sent -> uninformed.contains(sent.to()) && sent.is(RESOLVE));
        cluster.increment(FIRST, List.of(healthy, B)).result();

        Pending<List<Integer>> next = cluster.increment(FIRST, List.of(healthy));

        assertThat(next.result()).containsExactly(1);
        assertThat(next.latency()).isLessThan(Duration.ofMillis(50));
        cluster.finish();
    }

    /** The vote on the stuck key outlasts its locks, and stays open because its decision record is unreachable. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void requestForAKeyInDoubtDoesNotBlockItsOtherKeys(boolean isOnSameNode) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE, 5, 1).withMajorityLocks();
        List<Key> healthy = healthyKeys(cluster, twoReplicasOfB(cluster), 2);
        Key stuck = healthy.getFirst();
        Hold first = cluster.hold(sent -> sent.is(DECIDE));
        cluster.increment(FIRST, List.of(B, stuck));
        Key record = Objects.requireNonNull(first.await().request()).key();
        Hold decision = cluster.hold(sent -> sent.isFor(record));
        first.drop();
        cluster.lose(FIRST);
        cluster.world.run(TransactionCluster.LEASE);

        Pending<List<Integer>> waiting = cluster.increment(THIRD, healthy.reversed());
        cluster.world.run(isOnSameNode ? Duration.ZERO : MOMENT);
        Pending<?> other = cluster.increment(isOnSameNode ? THIRD : SECOND, healthy.subList(1, 2));

        assertThat(other.latency()).isLessThan(MAX_RECOVERY);
        assertThat(waiting.hasEnded()).isFalse();
        decision.drop();
        assertThat(waiting.result()).containsExactly(1, 0);
        cluster.finish();
    }

    /** One replica has an overdue vote, and the one that could replace it is stalled. */
    @Test
    void requestForAKeyInDoubtDoesNotWaitForAStalledReplica() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE).withMajorityLocks();
        Hold decision = Point.DECISION.hold(cluster);
        Hold queries = cluster.hold(sent -> sent.is(TransactionStage.QUERY));
        cluster.increment(FIRST, BOTH);
        decision.await();
        cluster.hold(sent -> sent.from().equals(FIRST));
        cluster.world.run(TransactionCluster.LEASE.plus(MOMENT));

        Pending<?> next = cluster.increment(SECOND, BOTH);
        cluster.world.run(MOMENT);
        queries.release();

        assertThat(next.latency()).isLessThan(MAX_RECOVERY);
        cluster.finish();
    }

    /** The second node reaches both others. Each of these can lock the keys, but only on itself and the second node. */
    @Test
    void cutLinkLeavesNoKeyLocked() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.world.cut(Set.of(FIRST), Set.of(THIRD));
        cluster.world.cut(Set.of(THIRD), Set.of(FIRST));
        cluster.world.run(Duration.ofSeconds(15));
        List<List<Pending<List<Integer>>>> clients = cluster.world.nodes().stream()
                .map(node -> cluster.repeat(() -> cluster.increment(node, BOTH)))
                .toList();
        cluster.world.run(Duration.ofSeconds(1));
        cluster.finish();

        assertThat(clients.stream().map(TransactionCluster::slowest))
                .isNotEmpty()
                .allMatch(latency -> latency.toMillis() < 200);
        assertThat(cluster.read(BOTH))
                .containsOnly(clients.stream().mapToInt(List::size).sum());
    }

    @ParameterizedTest
    @EnumSource(names = {"VOTE_REQUESTS", "VOTES", "DECISION", "OUTCOME"})
    void commitsOnceIfTheEpochChanges(Point point) {
        TransactionCluster cluster = point.newCluster();
        Hold reached = point.hold(cluster);
        Pending<List<Integer>> transaction = cluster.increment(FIRST, BOTH);
        reached.await();

        int partitions = cluster.ring.partitions();
        List<List<NodeId>> owners = Collections.nCopies(partitions, cluster.world.nodes());
        cluster.world.publish(new Ring(2, partitions, 3, cluster.ring.members(), owners));
        reached.release();

        assertThat(transaction.latency()).isLessThan(MAX_RECOVERY);
        cluster.finish();
        assertThat(cluster.read(BOTH)).containsExactly(1, 1);
    }

    /** Takes the majority away from the partition of B, and returns two keys that still have theirs. */
    private static List<Key> disablePartitionOfB(TransactionCluster cluster, boolean isDetected) {
        List<NodeId> down = twoReplicasOfB(cluster);
        if (isDetected) {
            down.forEach(cluster::lose);
            cluster.world.run(Duration.ofSeconds(1));
        } else {
            cluster.hold(sent -> down.contains(sent.to()));
        }
        return healthyKeys(cluster, down, 2);
    }

    private static List<NodeId> twoReplicasOfB(TransactionCluster cluster) {
        return cluster.replicasOf(B).stream()
                .filter(node -> !node.equals(FIRST))
                .limit(2)
                .toList();
    }

    private static List<Key> healthyKeys(TransactionCluster cluster, List<NodeId> down, int count) {
        return keys(200).stream()
                .filter(key -> !cluster.replicasOf(key).containsAll(down))
                .limit(count)
                .toList();
    }
}
