package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.increment;
import static io.murmur.scenarios.TransactionCluster.keys;
import static io.murmur.scenarios.TransactionStage.DECIDE;
import static io.murmur.scenarios.TransactionStage.INTENT;
import static io.murmur.scenarios.TransactionStage.LOCK;
import static io.murmur.scenarios.TransactionStage.RELEASE;
import static io.murmur.scenarios.TransactionStage.VALIDATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.common.collect.Lists;
import io.murmur.cluster.message.PeerReply;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Timeout.Cause;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.scenarios.TransactionCluster.Sent;
import io.murmur.simulation.register.RegisterAction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies how quickly transactions and their keys recover from failed nodes and lost messages. */
class TransactionFailureTest {

    private static final List<Key> BOTH = List.of(A, B);

    /** The lease of a lock, and the round trips that resolve an intent. */
    private static final Duration MAX_RECOVERY = Duration.ofMillis(550);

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

    /** Starts a transaction that increments two keys, and has to validate a third one. */
    private static Pending<List<Integer>> incrementAndRead(TransactionCluster cluster) {
        List<Key> read = List.of(TransactionCluster.C, A, B);
        return cluster.transact(FIRST, read, view -> increment(view, read, BOTH));
    }

    static Stream<Arguments> stagesAndUsers() {
        return Stream.of(INTENT, VALIDATE, DECIDE, RELEASE)
                .flatMap(stage -> Stream.of(NextUser.values()).map(user -> Arguments.of(stage, user)));
    }

    @ParameterizedTest
    @MethodSource("stagesAndUsers")
    void keysAreUsableSoonAfterCoordinatorDies(TransactionStage stage, NextUser user) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Hold lost = cluster.hold(sent -> sent.is(stage) && sent.from().equals(FIRST));
        incrementAndRead(cluster);
        lost.await();
        cluster.lose(FIRST);

        assertThat(user.start(cluster).latency()).isLessThan(MAX_RECOVERY);

        int count = stage == RELEASE ? 1 : 0;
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
    @CsvSource({"INTENT, MAJORITY, NONE", "DECIDE, COMMIT, UNKNOWN"})
    void timeoutSaysWhichRepliesWereMissing(TransactionStage stage, Cause cause, Failure.Effect effect) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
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
    @MethodSource("stagesAndUsers")
    void keysAreUsableSoonAfterCoordinatorFreezes(TransactionStage stage, NextUser user) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Hold delayed = cluster.hold(sent -> sent.is(stage) && sent.from().equals(FIRST));
        Pending<List<Integer>> frozen = incrementAndRead(cluster);
        delayed.await();
        cluster.world.stall(FIRST, Duration.ofMillis(900));
        delayed.drop();

        assertThat(user.start(cluster).latency()).isLessThan(MAX_RECOVERY);

        int seen = frozen.result().getLast();
        assertThat(cluster.read(BOTH)).containsExactly(1, user == NextUser.PLAIN_WRITE && seen == 0 ? 7 : seen + 1);
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(longs = {-240, 240})
    void readResolvesIntentOfCoordinatorWithSkewedClock(long skewMillis) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.world.skew(FIRST, skewMillis);
        cluster.world.skew(SECOND, -skewMillis);
        Hold lost = cluster.hold(sent -> sent.is(RELEASE));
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
        assertThat(round).isGreaterThan(25);
        cluster.finish();
    }

    private static boolean isOfTransaction(Sent sent) {
        return sent.isOfTransaction() || sent.message() instanceof PeerReply || sent.is(DECIDE);
    }

    @Test
    void restartsIfItsResentIntentWasReplaced() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Hold replies = cluster.hold(sent ->
                sent.isTransactionReply(PeerReply.Accepted.class) && sent.to().equals(FIRST));
        Pending<List<Integer>> transaction = cluster.increment(FIRST, BOTH);
        replies.await();
        cluster.world.run(Duration.ofMillis(30));
        cluster.world.stall(FIRST, Duration.ofMillis(600));

        assertThat(cluster.increment(SECOND, BOTH).result()).containsExactly(0, 0);
        replies.drop();

        assertThat(transaction.result()).containsExactly(1, 1);
        cluster.finish();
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
        Hold finalValues = cluster.hold(sent -> sent.is(RELEASE));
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
        assertThat(failing).allMatch(request -> request.failure().effect() == Failure.Effect.NONE);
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
    void unreleasedKeyDoesNotBlockTheOtherKeysOfItsTransaction() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        cluster.hold(sent -> sent.isFor(B) && !sent.is(LOCK) && !sent.is(INTENT) && !sent.is(VALIDATE));
        cluster.increment(FIRST, BOTH).result();

        Pending<List<Integer>> next = cluster.increment(FIRST, List.of(A, TransactionCluster.C));

        assertThat(next.result()).containsExactly(1, 0);
        assertThat(next.latency()).isLessThan(Duration.ofMillis(50));
        cluster.finish();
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
