package io.murmur.scenarios;

import static io.murmur.scenarios.ThreeNodes.MEMBERS;
import static io.murmur.scenarios.ThreeNodes.RING;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Member;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClusterScenario;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies atomic operations whose coordinator's replica has missed a write or an operation. */
class StaleCoordinatorTest {

    private static final Key LOCK = Key.of(ClusterScenario.CACHE.name(), "lock");
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final AtomicOperation ACQUIRE =
            new AtomicOperation.PutIfAbsent(TypedValue.string(new byte[] {2}), 0);
    private static final AtomicOperation REPLACE = new AtomicOperation.Replace(TypedValue.string(new byte[] {2}), 0);

    @Test
    void takenLockIsNotAcquired() {
        assertThat(withMissedLock(Mutant.NONE).isApplied(LOCK, ACQUIRE)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"IGNORE_ACCEPT_CONDITION", "STORE_UNCONFIRMED_PROPOSAL"})
    void mutantAcquiresTakenLock(Mutant mutant) {
        assertThat(withMissedLock(mutant).isApplied(LOCK, ACQUIRE)).isTrue();
    }

    /** The proposal of an idle shard waits for a durable promise, and is not part of a batch. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "STORE_UNCONFIRMED_PROPOSAL"})
    void idleCoordinatorDoesNotAcquireTakenLock(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.storeLock(MEMBERS.subList(1, 3));

        assertThat(cluster.isApplied(LOCK, ACQUIRE)).isEqualTo(mutant != Mutant.NONE);
    }

    @Test
    void presentKeyIsReplaced() {
        assertThat(withMissedLock(Mutant.NONE).isApplied(LOCK, REPLACE)).isTrue();
    }

    @Test
    void mutantReportsPresentKeyAsAbsent() {
        assertThat(withMissedLock(PaxosMutants.CONFIRM_EVERY_ABSENCE).isApplied(LOCK, REPLACE))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({"NONE, 2", "SKIP_HINT_AFTER_FAILED_CONDITION, 1"})
    void peerThatFailedTheConditionGetsAHint(Mutant mutant, byte expectedOwner) {
        Cluster cluster = new Cluster(mutant);
        cluster.storeLock(List.of(MEMBERS.getLast()));
        cluster.enableBatching();

        assertThat(cluster.isApplied(LOCK, ACQUIRE)).isTrue();
        cluster.awaitHints();

        assertThat(cluster.storedCell(MEMBERS.getLast(), LOCK).bytes()).containsExactly(expectedOwner);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 1", "SKIP_SEARCH_FOR_FIRST_ATTEMPT, 2"})
    void firstAttemptAfterItsRetryIsNotAppliedAgain(Mutant mutant, String expectedCount) {
        Cluster cluster = new Cluster(mutant);
        Key counter = Key.of(LOCK.cache(), "{lock}counter");
        AtomicOperation increment = new AtomicOperation.Increment(1, 0);
        IdempotencyKey first = cluster.newOrigin();
        IdempotencyKey retry = first.asRetry();
        cluster.withoutCoordinator(() -> cluster.change(MEMBERS.getLast(), counter, increment, retry));
        // A repair carries the cell but not the operation's ID, so only the peers can detect the duplicate.
        cluster.repairCoordinator(counter);
        cluster.enableBatching();

        ClientReply.Changed result = cluster.change(MEMBERS.getFirst(), counter, increment, first);

        assertThat(Objects.requireNonNull(result.value()).bytes()).asString().isEqualTo(expectedCount);
    }

    /** Returns a cluster in which only the coordinator lacks the lock. */
    private static Cluster withMissedLock(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.storeLock(MEMBERS.subList(1, 3));
        cluster.enableBatching();
        return cluster;
    }

    /** Three replicas without anti-entropy. The first one coordinates by default. */
    private static final class Cluster {
        private final Queue<Message> replies = new ArrayDeque<>();
        private final ThreeNodes nodes;
        private long lastId;

        Cluster(Mutant mutant) {
            nodes = ThreeNodes.start(mutant, SimulationProfile.HINTS_ALONE, replies::add);
        }

        void storeLock(List<Member> replicas) {
            IdempotencyKey origin = newOrigin();
            Cell taken = new Cell.Live(origin.version(), Cell.NEVER, TypedValue.string(new byte[] {1}));
            for (Member replica : replicas) {
                send(replica, new PeerRequest.Write(++lastId, RING.epoch(), deadline(), LOCK, taken, origin));
            }
        }

        /** Raises the promise bound of the lock's shard, so that its proposals are batched. */
        void enableBatching() {
            assertThat(isApplied(Key.of(LOCK.cache(), "{lock}other"), ACQUIRE)).isTrue();
        }

        void withoutCoordinator(Runnable action) {
            Runnable heal = nodes.world()
                    .cut(
                            Set.of(MEMBERS.getLast().id()),
                            Set.of(MEMBERS.getFirst().id()));
            action.run();
            heal.run();
        }

        void repairCoordinator(Key key) {
            Cell cell = storedCell(MEMBERS.getLast(), key);
            send(MEMBERS.getFirst(), new PeerRequest.Write(++lastId, RING.epoch(), deadline(), key, cell));
        }

        void awaitHints() {
            nodes.world().run(TIMEOUT.multipliedBy(3));
        }

        IdempotencyKey newOrigin() {
            return nodes.newOrigin(0);
        }

        boolean isApplied(Key key, AtomicOperation operation) {
            return change(MEMBERS.getFirst(), key, operation, operation.equals(ACQUIRE) ? newOrigin() : null)
                    .applied();
        }

        ClientReply.Changed change(Member node, Key key, AtomicOperation operation, @Nullable IdempotencyKey origin) {
            Message reply = send(
                    node,
                    new ClientRequest.AtomicUpdate(
                            ++lastId, 0, deadline(), key, operation, false, origin, List.of(), Consistency.SERIAL));
            return (ClientReply.Changed) ((ClientReply.One) reply).result();
        }

        Cell.Live storedCell(Member replica, Key key) {
            Message reply = send(replica, new PeerRequest.Read(++lastId, RING.epoch(), deadline(), key));
            return (Cell.Live) Objects.requireNonNull(((PeerReply.ReadReply) reply).cell());
        }

        private long deadline() {
            return nodes.deadline(TIMEOUT);
        }

        private Message send(Member node, Message request) {
            nodes.send(node.id(), request);
            assertThat(nodes.world().runUntil(() -> !replies.isEmpty(), TIMEOUT))
                    .isTrue();
            return replies.remove();
        }
    }
}
