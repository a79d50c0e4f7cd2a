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
import static io.murmur.scenarios.TransactionStage.DECIDE;
import static io.murmur.scenarios.TransactionStage.INTENT;
import static io.murmur.scenarios.TransactionStage.LOCK;
import static io.murmur.scenarios.TransactionStage.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.TransactionMessage.LockedKey;
import io.murmur.cluster.message.TransactionMessage.Progress;
import io.murmur.cluster.message.TransactionMessage.Status;
import io.murmur.cluster.message.TransactionMessage.Transfer;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.scenarios.TransactionCluster.Sent;
import io.murmur.simulation.register.RegisterAction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that a batch takes effect exactly once if it moves to the coordinators that wait for its locks. */
class TransactionTransferTest {

    private static final List<Key> BOTH = List.of(A, B);
    private static final List<NodeId> TWO = List.of(FIRST, SECOND);
    private static final List<NodeId> THREE = List.of(FIRST, SECOND, THIRD);

    /** Longer than a commit, and shorter than any timeout. */
    private static final Duration MOMENT = Duration.ofMillis(30);

    /** The time for which a sender waits for a silent recipient, and a few commits. */
    private static final Duration MAX_RECOVERY = Duration.ofMillis(650);

    private static TransactionCluster cluster(Mutant mutant, int nodes) {
        TransactionCluster cluster = new TransactionCluster(mutant, nodes, 1).withMajorityLocks();
        // A straggler could change the order of the waiters.
        cluster.world.conditions(cluster.world.conditions().withDelays(700, 0, 800));
        return cluster;
    }

    /** Locks keys without changing them, until the returned task runs. */
    private static Runnable block(TransactionCluster cluster, List<Key> keys) {
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        cluster.transactAsync(FIRST, keys, view -> end);
        cluster.world.run(Duration.ofMillis(10));
        return () -> end.complete(true);
    }

    /** Lets one request of each node wait for both keys, so that each transfers its batch to the next. */
    private static List<Pending<List<Integer>>> chain(
            TransactionCluster cluster, List<NodeId> nodes, Function<NodeId, Pending<List<Integer>>> request) {
        Runnable unblock = block(cluster, BOTH);
        List<Pending<List<Integer>>> requests = new ArrayList<>();
        for (NodeId node : nodes) {
            requests.add(request.apply(node));
            cluster.world.run(Duration.ofMillis(5));
        }
        unblock.run();
        return requests;
    }

    private static List<Pending<List<Integer>>> chain(TransactionCluster cluster, List<NodeId> nodes) {
        return chain(cluster, nodes, node -> cluster.increment(node, BOTH));
    }

    /** Verifies that the requests are the only ones that have incremented both keys, and that each did so once. */
    private static void assertAppliedOnce(TransactionCluster cluster, List<Pending<List<Integer>>> requests) {
        assertThat(requests.stream().map(request -> request.result().subList(0, 2)))
                .containsExactlyInAnyOrderElementsOf(IntStream.range(0, requests.size())
                        .mapToObj(count -> List.of(count, count))
                        .toList());
        cluster.finish();
        assertThat(cluster.read(BOTH)).containsOnly(requests.size());
    }

    /** Verifies that two requests have succeeded, and that only a mutant has applied one of them twice. */
    private static void assertOnlyMutantAppliesTwice(
            TransactionCluster cluster, List<Pending<List<Integer>>> requests, Mutant mutant) {
        requests.forEach(Pending::result);
        cluster.finish();
        assertThat(cluster.read(BOTH)).containsOnly(mutant == Mutant.NONE ? 2 : 3);
    }

    @Test
    void lastCoordinatorCommitsForAll() {
        TransactionCluster cluster = cluster(Mutant.NONE, 3);

        List<Pending<List<Integer>>> requests = chain(cluster, THREE);

        assertAppliedOnce(cluster, requests);
        assertThat(requests.stream().map(request -> request.result().getFirst()))
                .containsExactly(0, 1, 2);
        assertThat(cluster.total(QuorumCounter.TRANSACTION_TRANSFERS)).isEqualTo(2);
        assertThat(cluster.total(QuorumCounter.TRANSACTION_COMMITS)).isOne();
    }

    @Test
    void batchThatIsWoundedBeforeItRunsStillSharesCommit() {
        TransactionCluster cluster = cluster(Mutant.NONE, 3);
        Runnable unblock = block(cluster, List.of(A));
        Hold olderLocks = cluster.hold(sent -> sent.is(LOCK) && sent.from().equals(SECOND));
        Pending<List<Integer>> older = cluster.increment(SECOND, BOTH);
        cluster.world.run(Duration.ofMillis(5));
        Pending<List<Integer>> younger = cluster.increment(THIRD, BOTH);
        cluster.world.run(Duration.ofMillis(5));

        olderLocks.release();
        cluster.world.run(Duration.ofMillis(5));
        unblock.run();

        assertAppliedOnce(cluster, List.of(older, younger));
        assertThat(cluster.total(QuorumCounter.TRANSACTION_CONFLICTS)).isPositive();
        assertThat(cluster.total(QuorumCounter.TRANSACTION_COMMITS)).isOne();
    }

    /** Each node has one client, so each request is a batch. */
    @Test
    void contendingNodesShareCommits() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        List<List<Pending<List<Integer>>>> clients = THREE.stream()
                .map(node -> cluster.repeat(() -> cluster.increment(node, BOTH)))
                .toList();
        cluster.world.run(Duration.ofMillis(500));
        cluster.finish();

        List<Pending<List<Integer>>> requests =
                clients.stream().flatMap(List::stream).toList();
        assertAppliedOnce(cluster, requests);
        assertThat(cluster.total(QuorumCounter.TRANSACTION_COMMITS)).isLessThan(requests.size() * 2L / 3);
    }

    /** The second node reaches both others. Each of these can lock the keys, but only on itself and the second node. */
    static Stream<List<NodeId>> ordersOfWaiters() {
        return Stream.of(List.of(FIRST, THIRD), List.of(THIRD, FIRST), List.of(SECOND, FIRST), List.of(SECOND, THIRD));
    }

    @ParameterizedTest
    @MethodSource("ordersOfWaiters")
    void cutLinkLeavesNoKeyLocked(List<NodeId> waiters) {
        TransactionCluster cluster = cluster(Mutant.NONE, 3);
        cluster.world.cut(Set.of(FIRST), Set.of(THIRD));
        cluster.world.cut(Set.of(THIRD), Set.of(FIRST));
        cluster.world.run(Duration.ofSeconds(15));

        List<Pending<List<Integer>>> requests = new ArrayList<>(chain(cluster, waiters));
        for (NodeId node : THREE) {
            cluster.world.run(MOMENT);
            requests.add(cluster.increment(node, BOTH));
        }
        cluster.world.run(MOMENT);

        assertThat(requests).allMatch(Pending::hasEnded);
        assertAppliedOnce(cluster, requests);
    }

    // ---- faulty messages

    enum Fault {
        LOSS,
        DUPLICATE,
        LATE_DUPLICATE,
        DELAY,
        /** The message arrives when its sender or its recipient has just given up. */
        DELAY_UNTIL_TIMEOUT,
        LONG_DELAY;

        void apply(TransactionCluster cluster, Sent sent) {
            List<Integer> arrivalMillis = switch (this) {
                case LOSS -> List.of();
                case DUPLICATE -> List.of(0, 1);
                case LATE_DUPLICATE -> List.of(0, 30, 300);
                case DELAY -> List.of(150);
                case DELAY_UNTIL_TIMEOUT -> List.of(370);
                case LONG_DELAY -> List.of(700);
            };
            arrivalMillis.forEach(
                    millis -> cluster.world.after(Duration.ofMillis(millis), () -> cluster.deliver(sent)));
        }
    }

    /** A sequence of events in a transfer, with the status that only this sequence produces. */
    enum Course {
        COMMIT(Status.RELEASED),
        SLOW_COMMIT(Status.PENDING),
        ABORT(Status.ABORTED),
        REJECTION(Status.REJECTED);

        private final Status status;

        Course(Status status) {
            this.status = status;
        }

        List<Pending<List<Integer>>> start(TransactionCluster cluster) {
            if (this == SLOW_COMMIT || this == ABORT) {
                Hold intents =
                        cluster.hold(sent -> sent.is(INTENT) && sent.from().equals(THIRD));
                cluster.world.after(Duration.ofMillis(180), () -> {
                    if (this == ABORT) {
                        intents.refuse(new Failure.StaleRing(1, Failure.Effect.NONE));
                    }
                    intents.release();
                });
            }
            return chain(
                    cluster,
                    THREE,
                    node -> this == REJECTION && node.equals(SECOND)
                            ? incrementAfterRestart(cluster, node)
                            : cluster.increment(node, BOTH));
        }
    }

    /** Starts a request whose first attempt fails. */
    private static Pending<List<Integer>> incrementAfterRestart(TransactionCluster cluster, NodeId node) {
        Hold locks = cluster.hold(sent -> sent.is(LOCK) && sent.from().equals(node));
        Pending<List<Integer>> request = cluster.increment(node, BOTH);
        locks.await();
        locks.refuse(new Failure.StaleRing(1, Failure.Effect.NONE));
        locks.drop();
        return request;
    }

    static Stream<Arguments> coursesAndFaults() {
        return Lists.cartesianProduct(List.of(Course.values()), List.of(Fault.values())).stream()
                .map(pair -> Arguments.of(pair.toArray()));
    }

    @ParameterizedTest
    @MethodSource("coursesAndFaults")
    @Tag("slow")
    void appliesOnceWhicheverMessageIsFaulty(Course course, Fault fault) {
        Set<Status> affected = new HashSet<>();
        boolean wasFaulty = true;
        for (int index = 0; wasFaulty; index++) {
            TransactionCluster cluster = cluster(Mutant.NONE, 3);
            int[] before = {index};
            Hold faulty = cluster.hold(sent -> {
                if (!(sent.isTransfer() || sent.message() instanceof Progress) || before[0]-- != 0) {
                    return false;
                }
                if (sent.message() instanceof Progress progress) {
                    affected.add(progress.status());
                }
                fault.apply(cluster, sent);
                return true;
            });

            List<Pending<List<Integer>>> requests = course.start(cluster);

            assertThat(slowest(requests)).as("message %d", index).isLessThan(MAX_RECOVERY);
            cluster.world.run(MOMENT);
            assertAppliedOnce(cluster, requests);
            wasFaulty = faulty.size() > 0;
        }
        assertThat(affected).contains(course.status);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "REJECT_DUPLICATE_TRANSFER"})
    void duplicateOfAcceptedTransferIsIgnored(Mutant mutant) {
        TransactionCluster cluster = cluster(mutant, 3);
        Hold transfer = cluster.hold(Sent::isTransfer);
        Hold outcome = cluster.hold(sent -> sent.is(Status.COMMITTED) || sent.is(Status.RELEASED));
        List<Pending<List<Integer>>> requests = chain(cluster, TWO);
        cluster.deliver(transfer.await());
        cluster.world.run(MOMENT);

        transfer.release();
        cluster.world.run(MOMENT);
        outcome.release();

        assertOnlyMutantAppliesTwice(cluster, requests, mutant);
    }

    /** The first copy appears to come from a newer ring, as if the recipient got that ring between the copies. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "FORGET_REJECTED_TRANSFER"})
    void rejectionIsFinal(Mutant mutant) {
        TransactionCluster cluster = cluster(mutant, 3);
        Hold transfer = cluster.hold(Sent::isTransfer);
        Hold rejection = cluster.hold(sent -> sent.is(Status.REJECTED));
        cluster.hold(sent -> sent.message() instanceof Progress);
        List<Pending<List<Integer>>> requests = chain(cluster, TWO);
        Transfer message = (Transfer) transfer.await().message();
        cluster.deliver(new Sent(FIRST, SECOND, TransactionInbox.withEpoch(message, cluster.ring.epoch() + 1)));
        rejection.await();

        transfer.release();
        cluster.world.run(MOMENT);
        rejection.release();

        assertOnlyMutantAppliesTwice(cluster, requests, mutant);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "ASSUME_ABORT_OF_SILENT_TRANSFER"})
    void senderReadsTheOutcomeThatItMissed(Mutant mutant) {
        TransactionCluster cluster = cluster(mutant, 3);
        cluster.hold(sent -> sent.message() instanceof Progress);

        assertOnlyMutantAppliesTwice(cluster, chain(cluster, TWO), mutant);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_TRANSFER_HEARTBEAT"})
    void senderWaitsForASlowCommit(Mutant mutant) {
        TransactionCluster cluster = cluster(mutant, 3);
        Hold intents = cluster.hold(sent -> sent.is(INTENT) && sent.from().equals(THIRD));
        List<Pending<List<Integer>>> requests = chain(cluster, THREE);
        cluster.world.run(Duration.ofMillis(800));
        intents.release();

        assertAppliedOnce(cluster, requests);
        assertThat(cluster.total(QuorumCounter.TRANSACTION_RECOVERIES) == 0).isEqualTo(mutant == Mutant.NONE);
    }

    /** The leases of the pages that the request has stored may have ended by then. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "COMMIT_AFTER_SENDER_TIMEOUT"})
    void requestThatHasTimedOutDoesNotCommitMuchLater(Mutant mutant) {
        TransactionCluster cluster = cluster(mutant, 3);
        Hold intents = cluster.hold(sent -> sent.is(INTENT) && sent.from().equals(SECOND));
        List<Pending<List<Integer>>> requests = chain(
                cluster,
                TWO,
                node -> node.equals(FIRST)
                        ? cluster.submit(node, BOTH, Duration.ofMillis(250), cluster.slowly(Duration.ZERO, BOTH, BOTH))
                        : cluster.increment(node, BOTH));

        assertThat(requests.getFirst().failure().effect()).isEqualTo(Failure.Effect.UNKNOWN);
        cluster.world.run(Duration.ofMillis(200));
        intents.release();

        assertThat(requests.getLast().result()).containsOnly(mutant == Mutant.NONE ? 0 : 1);
        cluster.finish();
    }

    // ---- failed coordinators

    /** The first message that a failure of a node precedes. */
    enum Point {
        FIRST_TRANSFER(Sent::isTransfer),
        SECOND_TRANSFER(sent -> sent.isTransfer() && sent.to().equals(THIRD)),
        INTENTS(sent -> sent.is(INTENT)),
        ACKNOWLEDGEMENTS(sent -> sent.isTransactionReply(PeerReply.Accepted.class)),
        DECISION(sent -> sent.is(DECIDE)),
        FIRST_OUTCOME(sent -> sent.is(Status.COMMITTED)),
        SECOND_OUTCOME(sent -> sent.is(Status.COMMITTED) && sent.to().equals(FIRST));

        @SuppressWarnings("ImmutableEnumChecker") // The predicates have no state.
        private final Predicate<Sent> message;

        Point(Predicate<Sent> message) {
            this.message = message;
        }
    }

    static Stream<Arguments> pointsAndPositions() {
        return Lists.cartesianProduct(List.of(Point.values()), List.of(0, 1, 2)).stream()
                .map(pair -> Arguments.of(pair.toArray()));
    }

    @ParameterizedTest
    @MethodSource("pointsAndPositions")
    void othersSucceedSoonAfterACoordinatorDies(Point point, int position) {
        TransactionCluster cluster = cluster(Mutant.NONE, 3);
        NodeId victim = THREE.get(position);
        Hold reached = cluster.hold(point.message);
        List<Pending<List<Integer>>> survivors = chain(cluster, THREE);
        boolean isLost = reached.await().from().equals(victim);
        cluster.lose(victim);
        survivors.remove(position);
        if (isLost) {
            reached.drop();
        } else {
            reached.release();
        }

        assertThat(slowest(survivors)).isLessThan(MAX_RECOVERY);

        List<Integer> counts =
                cluster.increment(THREE.get((position + 1) % 3), BOTH).result();
        assertThat(counts).isIn(List.of(2, 2), List.of(3, 3));
        assertThat(survivors.stream().map(request -> request.result().getFirst()))
                .doesNotHaveDuplicates()
                .allMatch(count -> count < counts.getFirst());
        cluster.finish();
    }

    @ParameterizedTest
    @MethodSource("pointsAndPositions")
    void appliesOnceIfACoordinatorFreezes(Point point, int position) {
        TransactionCluster cluster = cluster(Mutant.NONE, 3);
        NodeId victim = THREE.get(position);
        Duration pause = Duration.ofMillis(900);
        Hold reached = cluster.hold(point.message);
        List<Pending<List<Integer>>> requests = chain(cluster, THREE);
        boolean isDelayed = reached.await().from().equals(victim);
        cluster.world.stall(victim, pause);
        reached.drop();
        cluster.world.after(isDelayed ? pause : Duration.ZERO, reached::release);

        List<Pending<List<Integer>>> others = new ArrayList<>(requests);
        others.remove(position);
        assertThat(slowest(others)).isLessThan(MAX_RECOVERY);
        assertAppliedOnce(cluster, requests);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "TRANSFER_TO_SILENT_WAITER"})
    void deadWaiterGetsNoTransfer(Mutant mutant) {
        TransactionCluster cluster = cluster(mutant, 3);
        Runnable unblock = block(cluster, BOTH);
        Pending<List<Integer>> first = cluster.increment(FIRST, BOTH);
        cluster.world.run(MOMENT);
        cluster.increment(SECOND, BOTH);
        cluster.world.run(MOMENT);
        cluster.lose(SECOND);
        cluster.world.run(Duration.ofMillis(150));

        unblock.run();

        assertThat(cluster.world.runUntil(first::hasEnded, MOMENT)).isEqualTo(mutant == Mutant.NONE);
    }

    // ---- the decision record

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "REUSE_RECORD_AFTER_TRANSFER"})
    void recordIsNotReusedBeforeTheRelease(Mutant mutant) {
        TransactionCluster cluster = cluster(mutant, 3);
        cluster.hold(sent -> (sent.isFor(B) && (sent.is(RELEASE) || !sent.isOfTransaction())));
        chain(cluster, THREE).forEach(Pending::result);
        cluster.world.run(MOMENT);

        cluster.increment(FIRST, List.of(A)).result();
        cluster.lose(THIRD);
        cluster.finish();

        assertThat(cluster.read(BOTH)).containsExactly(4, mutant == Mutant.NONE ? 3 : 0);
    }

    /** Otherwise the second node would find a later decision, and run its committed request again. */
    @Test
    void recordIsNotReusedWhileASenderReadsIt() {
        TransactionCluster cluster = cluster(Mutant.NONE, 3);
        Hold outcome = cluster.hold(
                sent -> sent.message() instanceof Progress && sent.from().equals(THIRD));
        Hold lookup = cluster.hold(sent -> sent.is(DECIDE) && sent.from().equals(SECOND));
        List<Pending<List<Integer>>> requests = chain(cluster, THREE);
        lookup.await();
        outcome.release();
        cluster.world.run(MOMENT);

        requests.add(cluster.increment(FIRST, BOTH));
        requests.getLast().result();
        lookup.release();

        assertAppliedOnce(cluster, requests);
    }

    @Test
    void recordIsReusedAfterTheRelease() {
        TransactionCluster cluster = cluster(Mutant.NONE, 3);
        Set<Key> records = new HashSet<>();
        cluster.observe(sent -> {
            if (sent.message() instanceof Transfer transfer) {
                records.add(transfer.decisionKey());
            }
        });

        for (int round = 0; round < 3; round++) {
            chain(cluster, THREE).forEach(Pending::result);
            cluster.world.run(MOMENT);
        }

        assertThat(cluster.total(QuorumCounter.TRANSACTION_TRANSFERS)).isEqualTo(6);
        assertThat(records).hasSize(1);
    }

    // ---- the recipient

    /** The new replicas have promised nothing, so they accept an increment whose ballot is below the sender's. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "TRANSFER_ACROSS_EPOCHS"})
    void promisesOfPreviousReplicasAreNotUsed(Mutant mutant) {
        TransactionCluster cluster = cluster(mutant, 6);
        List<NodeId> next = cluster.world.nodes().subList(3, 6);
        moveAllPartitions(cluster, 2, THREE);
        next.forEach(node -> cluster.world.skew(node, -200));
        cluster.world.run(Duration.ofSeconds(1));
        Hold transfer = cluster.hold(Sent::isTransfer);
        List<Pending<List<Integer>>> requests = chain(cluster, TWO);
        transfer.await();

        moveAllPartitions(cluster, 3, next);
        cluster.increment(next.getFirst(), BOTH).result();
        cluster.world.run(Duration.ofMillis(10));
        transfer.release();

        requests.forEach(Pending::result);
        cluster.finish();
        assertThat(cluster.read(BOTH)).containsOnly(mutant == Mutant.NONE ? 3 : 2);
    }

    /** Changes the ring without moving any data. */
    private static void moveAllPartitions(TransactionCluster cluster, long epoch, List<NodeId> replicas) {
        int partitions = cluster.ring.partitions();
        cluster.world.publish(
                new Ring(epoch, partitions, 3, cluster.ring.members(), Collections.nCopies(partitions, replicas)));
    }

    @ParameterizedTest
    @EnumSource(Point.class)
    void appliesOnceIfTheEpochChanges(Point point) {
        TransactionCluster cluster = cluster(Mutant.NONE, 3);
        Hold reached = cluster.hold(point.message);
        List<Pending<List<Integer>>> requests = chain(cluster, THREE);
        reached.await();

        moveAllPartitions(cluster, 2, THREE);
        reached.release();

        assertThat(slowest(requests)).isLessThan(MAX_RECOVERY);
        assertAppliedOnce(cluster, requests);
    }

    @Test
    void restartedBatchAcceptsNoTransfer() {
        TransactionCluster cluster = cluster(Mutant.NONE, 3);

        List<Pending<List<Integer>>> requests = chain(
                cluster,
                TWO,
                node -> node.equals(SECOND) ? incrementAfterRestart(cluster, node) : cluster.increment(node, BOTH));

        assertAppliedOnce(cluster, requests);
        assertThat(cluster.total(QuorumCounter.TRANSACTION_TRANSFERS)).isZero();
    }

    @Test
    void slowFunctionOfTheRecipientDelaysTheSendersOnlyBriefly() {
        TransactionCluster cluster = cluster(Mutant.NONE, 3);

        List<Pending<List<Integer>>> requests = chain(
                cluster,
                THREE,
                node -> node.equals(THIRD)
                        ? cluster.transactAsync(node, BOTH, cluster.slowly(Duration.ofSeconds(2), BOTH, BOTH))
                        : cluster.increment(node, BOTH));

        assertThat(slowest(requests.subList(0, 2))).isLessThan(MAX_RECOVERY);
        assertAppliedOnce(cluster, requests);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SHARE_WAIT_FOR_LOCK"})
    void lockThatOnlyTheRecipientNeedsDelaysTheSenderOnlyBriefly(Mutant mutant) {
        TransactionCluster cluster = cluster(mutant, 3);
        cluster.transactAsync(THIRD, List.of(C), cluster.slowly(Duration.ofSeconds(1), List.of(), List.of(C)));

        List<Pending<List<Integer>>> requests = chainWhoseRecipientDiscoversC(cluster);

        assertThat(requests.getFirst().latency().toMillis() < 200).isEqualTo(mutant == Mutant.NONE);
        assertThat(cluster.total(QuorumCounter.TRANSACTION_TRANSFERS)).isOne();
        assertAppliedOnce(cluster, requests);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "FORGET_WOUND_IN_TRANSFER"})
    void recipientGivesWayToTheTransactionThatWoundedTheSender(Mutant mutant) {
        TransactionCluster cluster = cluster(mutant, 3);
        CompletableFuture<Boolean> gate = new CompletableFuture<>();
        Pending<Boolean> older = cluster.transactAsync(
                THIRD,
                List.of(C),
                view -> gate.thenCompose(ignored -> view.lock(List.of(A))).thenApply(ignored -> true));
        cluster.world.run(Duration.ofMillis(5));
        Hold transfer = cluster.hold(Sent::isTransfer);
        List<Pending<List<Integer>>> requests = chainWhoseRecipientDiscoversC(cluster);
        transfer.await();
        gate.complete(true);
        cluster.world.run(Duration.ofMillis(5));

        transfer.release();

        assertThat(cluster.world.runUntil(older::hasEnded, MOMENT)).isEqualTo(mutant == Mutant.NONE);
        assertAppliedOnce(cluster, requests);
    }

    private static List<Pending<List<Integer>>> chainWhoseRecipientDiscoversC(TransactionCluster cluster) {
        return chain(cluster, TWO, node -> {
            List<Key> used = node.equals(SECOND) ? List.of(A, B, C) : BOTH;
            return cluster.transact(node, BOTH, view -> increment(view, used, used));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void partitionThatOnlyTheRecipientNeedsDoesNotFailTheSender(boolean isDeclared) {
        TransactionCluster cluster = cluster(Mutant.NONE, 6);
        Function<Key, List<NodeId>> otherReplicas = key -> cluster.replicasOf(key).stream()
                .filter(node -> !TWO.contains(node))
                .limit(2)
                .toList();
        Key own = keys(200).stream()
                .filter(key ->
                        BOTH.stream().noneMatch(it -> cluster.replicasOf(it).containsAll(otherReplicas.apply(key))))
                .filter(key -> otherReplicas.apply(key).size() == 2)
                .findFirst()
                .orElseThrow();
        List<Key> all = List.of(A, B, own);
        Hold outage = cluster.hold(sent -> otherReplicas.apply(own).contains(sent.to()));

        List<Pending<List<Integer>>> requests = chain(
                cluster,
                TWO,
                node -> node.equals(SECOND)
                        ? cluster.transact(node, isDeclared ? all : BOTH, view -> increment(view, all, all))
                        : cluster.increment(node, BOTH));

        assertThat(requests.getFirst().latency()).isLessThan(MAX_RECOVERY);
        assertThat(cluster.total(QuorumCounter.TRANSACTION_TRANSFERS)).isOne();
        outage.drop();
        assertAppliedOnce(cluster, requests);
    }

    /** Each request increments the key whose name depends on the previous request, and an undeclared common one. */
    @Test
    void recipientRerunsItsFunctionOnTheTransferredChanges() {
        TransactionCluster cluster = cluster(Mutant.NONE, 3);
        List<Key> jobs = keys(3);
        // The last node misses these values, and therefore guesses wrong.
        Hold missed = cluster.hold(sent -> sent.to().equals(THIRD));
        jobs.forEach(job -> cluster.put(FIRST, job, 10).result());
        missed.drop();
        Key common = key("common");

        List<Pending<List<Integer>>> requests = chain(
                cluster,
                THREE,
                node -> cluster.transact(node, BOTH, view -> {
                    List<Key> used = List.of(A, B, common, jobs.get(count(view.get(A))));
                    return increment(view, used, used);
                }));

        assertThat(requests.stream().map(Pending::result))
                .containsExactly(List.of(0, 0, 0, 10), List.of(1, 1, 1, 10), List.of(2, 2, 2, 10));
        assertThat(cluster.total(QuorumCounter.TRANSACTION_COMMITS)).isOne();
        assertThat(cluster.total(QuorumCounter.TRANSACTION_RERUNS)).isPositive();
        assertAppliedOnce(cluster, requests);
        assertThat(cluster.read(jobs)).containsOnly(11);
    }

    @Test
    void recipientValidatesTheKeysThatOnlyTheSenderHasRead() {
        TransactionCluster cluster = cluster(Mutant.NONE, 3);
        Hold intents = cluster.hold(sent -> sent.is(INTENT));
        List<Key> all = List.of(A, B, C);
        List<Pending<List<Integer>>> requests = chain(
                cluster,
                TWO,
                node -> node.equals(FIRST)
                        ? cluster.transact(node, all, view -> increment(view, all, BOTH))
                        : cluster.increment(node, BOTH));
        assertThat(intents.await().from()).isEqualTo(SECOND);
        Hold renewals = cluster.dropRenewals();
        cluster.put(THIRD, C, 7).result();
        renewals.drop();
        intents.release();

        assertThat(requests.getFirst().result().getLast()).isEqualTo(7);
        assertAppliedOnce(cluster, requests);
    }

    @Test
    void valueThatTheSenderHasSeenExpiredStaysExpired() {
        TransactionCluster cluster = cluster(Mutant.NONE, 3);
        cluster.world.skew(FIRST, 200);
        cluster.change(FIRST, C, new RegisterAction.Write("7", 1000, false)).result();
        // The first transaction settles the value, so that the next one need not rewrite it for that reason.
        assertThat(cluster.read(List.of(C))).containsExactly(7);
        cluster.world.run(Duration.ofSeconds(1));
        List<Key> all = List.of(A, B, C);

        List<Pending<List<Integer>>> requests = chain(
                cluster,
                TWO,
                node -> node.equals(FIRST)
                        ? cluster.transact(node, all, view -> increment(view, all, BOTH))
                        : cluster.increment(node, BOTH));

        assertThat(requests.getFirst().result()).containsExactly(0, 0, 0);
        assertThat(cluster.read(List.of(C))).containsExactly(0);
        assertAppliedOnce(cluster, requests);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "TRUST_TAGS_OF_SENDER"})
    void requestThatJoinsAfterAnInvalidationDoesNotSeeTheTaggedValue(Mutant mutant) {
        TransactionCluster cluster = cluster(mutant, 3);
        String tag = "tag";
        ClientReply.Changed record = (ClientReply.Changed)
                cluster.call(FIRST, deadline -> new ClientRequest.AcquireTag(0, 0, deadline, A.cache(), tag, 60_000));
        List<TagGeneration> tags =
                List.of(new TagGeneration(tag, TagRecord.generation(Objects.requireNonNull(record.value()))));
        TypedValue value = TransactionCluster.counter(7, Version.ZERO).value();
        cluster.call(
                FIRST,
                deadline -> new ClientRequest.Put(
                        0, 0, deadline, A, value, 60_000, Consistency.ALL, false, false, null, tags));
        Hold transfer = cluster.hold(Sent::isTransfer);
        chain(cluster, TWO);
        transfer.await();

        Key tagKey = TagRecord.key(A.cache(), tag);
        cluster.call(THIRD, deadline -> new ClientRequest.Delete(0, 0, deadline, tagKey, Consistency.SERIAL));
        Pending<List<Integer>> late = cluster.increment(SECOND, BOTH);
        cluster.world.run(Duration.ofMillis(5));
        transfer.release();

        assertThat(late.result().getFirst() < 7).isEqualTo(mutant == Mutant.NONE);
        cluster.finish();
    }

    /** The recipient would not know how many replicas the key has. */
    @Test
    void rejectsAKeyOfAnUnknownCache() {
        TransactionCluster cluster = cluster(Mutant.NONE, 3);
        Hold transfer = cluster.hold(Sent::isTransfer);
        Hold answer = cluster.hold(sent -> sent.message() instanceof Progress);
        chain(cluster, TWO);
        Transfer message = TransactionInbox.withKeys(
                (Transfer) transfer.await().message(),
                it -> new LockedKey(
                        new Key("unknown", it.key().kind(), it.key().bytes()),
                        it.epoch(),
                        it.ballot(),
                        it.found(),
                        it.isSettled(),
                        it.change()));

        cluster.deliver(new Sent(FIRST, SECOND, message));

        assertThat(answer.await().is(Status.REJECTED)).isTrue();
    }
}
