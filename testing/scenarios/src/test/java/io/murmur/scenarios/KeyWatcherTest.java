package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.waiting.KeyWaiters.Waiter;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineShard;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TrackingMessage.Ticket;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NetworkConditions;
import io.murmur.simulation.ProcessFactory;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Verifies each rule by which a waiter is woken (docs/design/collections.md#waiting-for-keys). */
class KeyWatcherTest {
    private static final NodeId A = new NodeId(1, 1);
    private static final NodeId B = new NodeId(2, 2);
    private static final NodeId C = new NodeId(3, 3);

    /** Has the waiter, and is not a replica at first. */
    private static final NodeId D = new NodeId(4, 4);

    private static final List<Member> MEMBERS = Stream.of(A, B, C, D)
            .map(id -> new Member(id, "n" + id.low(), "host", 7000, "region", "zone", 1))
            .toList();
    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "jobs");
    private static final List<Key> KEYS = List.of(KEY);
    private static final Duration PUSH = Duration.ofMillis(20);
    private static final Duration RENEWAL = Duration.ofSeconds(1);
    private static final Duration SETTLE = Duration.ofSeconds(5);

    @Test
    void idleWaiterIsNotWokenAndOtherKeysAreNotReported() {
        Cluster cluster = new Cluster(Mutant.NONE);
        for (int i = 0; i < 100; i++) {
            cluster.store(Key.of(KEY.cache(), "{jobs}" + i), cluster.cell(Cell.NEVER), A, B, C);
        }

        assertThat(cluster.wakeUps).isZero();
        assertThat(cluster.messages)
                .as("a watch and a report per replica and second")
                .isEqualTo(2 * 3 * 2);
    }

    @Test
    void wakesForEachReplicaThatStoresAChangeAfterTheFirst() {
        Cluster cluster = new Cluster(Mutant.NONE);
        Cell cell = cluster.cell(Cell.NEVER);

        assertThat(Stream.of(A, B, C).map(replica -> cluster.store(KEY, cell, replica)))
                .containsExactly(0, 1, 1);
        assertThat(cluster.wakeUpsDuring(SETTLE)).isZero();
    }

    @Test
    void writerYieldsToEarlierWaiterOfAnotherNode() {
        for (Mutant mutant : List.of(Mutant.NONE, TrackingMutants.SEND_TICKETS_ONCE)) {
            Cluster cluster = new Cluster(mutant);
            cluster.store(KEY, cluster.cell(Cell.NEVER), A, B, C);
            cluster.world.run(SETTLE);
            assertThat(cluster.mayTakeAtWriter()).as("%s", mutant).isEqualTo(mutant != Mutant.NONE);

            cluster.onNode(D, engine -> engine.waiters().remove(cluster.waiter));
            cluster.world.run(PUSH);
            assertThat(cluster.mayTakeAtWriter()).isTrue();
        }
    }

    @Test
    void waiterThatLeavesAnElementIsSkippedUntilItsNextRenewal() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.store(KEY, cluster.cell(Cell.NEVER), A, B, C);
        AtomicInteger atWriter = new AtomicInteger();
        cluster.onNode(A, engine -> engine.waiters().add(cluster.newWaiter(atWriter::incrementAndGet)));
        cluster.world.run(RENEWAL.dividedBy(2));
        atWriter.set(0);

        assertThat(cluster.store(KEY, cluster.cell(Cell.NEVER), A, B, C)).isPositive();
        assertThat(atWriter).hasValue(0);
        cluster.world.run(Duration.ofMillis(100));
        assertThat(atWriter).hasValue(1);
        assertThat(cluster.mayTakeAtWriter()).isFalse();
        cluster.world.run(Duration.ofMillis(500));
        assertThat(atWriter).hasValue(2);

        cluster.world.run(RENEWAL);
        cluster.store(KEY, cluster.cell(Cell.NEVER), A, B, C);
        assertThat(atWriter).hasValue(2);
    }

    @Test
    void handOffWaitsForTheBlockedCommandOfAnyNodeForAtMostOneSecond() {
        Cluster cluster = new Cluster(Mutant.NONE);
        List<Runnable> attempts = new ArrayList<>();
        cluster.onNode(
                C,
                engine -> engine.waiters()
                        .add(new Waiter(engine.waiters().newTicket(null, 1, 0), null, KEYS, () -> {}, attempts::add)));
        cluster.world.run(SETTLE);

        CompletableFuture<Void> served = cluster.handOffAt(B);
        assertThat(served).isNotDone();
        cluster.onNode(C, engine -> attempts.removeFirst().run());
        cluster.world.run(PUSH);
        assertThat(served).isDone();

        cluster.world.crash(C);
        CompletableFuture<Void> unanswered = cluster.handOffAt(B);
        assertThat(unanswered).isNotDone();
        cluster.world.run(RENEWAL);
        assertThat(unanswered).isDone();
        assertThat(cluster.handOffAt(B)).isDone();
    }

    @Test
    void ticketsOfCrashedNodeExpire() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.store(KEY, cluster.cell(Cell.NEVER), A, B, C);
        cluster.world.crash(D);
        cluster.world.run(RENEWAL.multipliedBy(2));

        assertThat(cluster.mayTakeAtWriter()).isTrue();
    }

    @Test
    void wakesForChangeThatOnlyOneReplicaStores() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.store(KEY, cluster.cell(Cell.NEVER), A);

        assertThat(cluster.wakeUpsDuring(RENEWAL)).isPositive();
    }

    @Test
    void nextRenewalReplacesLostReports() {
        for (Mutant mutant : List.of(Mutant.NONE, TrackingMutants.REPORT_WATCHED_VERSION_ONCE)) {
            Cluster cluster = new Cluster(mutant);
            Runnable heal = cluster.world.cut(Set.of(A, B, C), Set.of(D));
            assertThat(cluster.store(KEY, cluster.cell(Cell.NEVER), A, B, C)).isZero();
            heal.run();

            assertThat(cluster.wakeUpsDuring(RENEWAL) > 0).as("%s", mutant).isEqualTo(mutant == Mutant.NONE);
        }
    }

    @Test
    void wakesWhileReplicaIsSilent() {
        for (Mutant mutant : List.of(Mutant.NONE, TrackingMutants.ASSUME_WATCHED_KEY_UNCHANGED)) {
            Cluster cluster = new Cluster(mutant);
            cluster.world.cut(Set.of(A, B), Set.of(D));
            cluster.store(KEY, cluster.cell(Cell.NEVER), A, B);

            assertThat(cluster.wakeUpsDuring(RENEWAL.multipliedBy(2)) > 0)
                    .as("%s", mutant)
                    .isEqualTo(mutant == Mutant.NONE);
        }
    }

    @Test
    void restartedReplicasReportAgain() {
        Cluster cluster = new Cluster(Mutant.NONE);
        List.of(A, B).forEach(cluster.world::crash);
        List.of(A, B).forEach(cluster.world::start);
        cluster.world.run(SETTLE);

        assertThat(cluster.wakeUpsDuring(SETTLE)).isZero();
        assertThat(cluster.store(KEY, cluster.cell(Cell.NEVER), A, B)).isOne();
    }

    @Test
    void watchMovesToTheReplicasOfANewRing() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.world.publish(ring(2, B, C, D));
        cluster.world.run(SETTLE);

        assertThat(cluster.store(KEY, cluster.cell(Cell.NEVER), C, D, B)).isEqualTo(2);
        assertThat(cluster.wakeUpsDuring(SETTLE)).isZero();
    }

    @Test
    void wakesWhenKeyExpires() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.store(KEY, cluster.cell(cluster.clock.wallMillis() + 2000), A, B, C);

        assertThat(cluster.wakeUpsDuring(SETTLE)).isPositive();
    }

    @Test
    void wakesWhenCacheIsCleared() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.store(KEY, cluster.cell(Cell.NEVER), A, B, C);
        Cell rangeTombstone = RangeTombstone.cell(cluster.cell(Cell.NEVER).version());
        cluster.store(RangeTombstone.key(KEY.cache(), KEY.slot(), KEY.slot()), rangeTombstone, A, B, C);

        assertThat(cluster.wakeUpsDuring(RENEWAL)).isPositive();
    }

    @Test
    void reportsEndAfterTheLastWaiterLeaves() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.onNode(D, engine -> engine.waiters().remove(cluster.waiter));
        cluster.world.run(SETTLE);
        cluster.messages = 0;

        cluster.store(KEY, cluster.cell(Cell.NEVER), A, B, C);
        cluster.world.run(SETTLE);

        assertThat(cluster.messages).isZero();
    }

    private static Ring ring(long epoch, NodeId... replicas) {
        return new Ring(epoch, 16, 3, MEMBERS, Collections.nCopies(16, List.of(replicas)));
    }

    /** Four nodes without anti-entropy, and a waiter for an absent key, halfway between two renewals. */
    private static final class Cluster {
        private final World world;
        private final Clock clock;
        private int wakeUps;
        private int messages;

        private final Waiter waiter;

        Cluster(Mutant mutant) {
            ProcessFactory nodes = MurmurProcess.with(mutant, SimulationProfile.HINTS_ALONE);
            ProcessFactory counted = given -> nodes.start(given.withNetwork((to, message) -> {
                messages += message instanceof TrackingMessage ? 1 : 0;
                given.network().send(to, message);
            }));
            world = new World(1, WorldSettings.DEFAULT, counted, Transcript.NONE);
            MEMBERS.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(ring(1, A, B, C));
            world.conditions(new NetworkConditions(0, 0, 200, 200, 0, 200));
            clock = world.addClient(new NodeId(9, 9), "writer", (from, reply) -> {})
                    .clock();
            world.startAll();
            world.run(SETTLE);
            waiter = newWaiter(() -> wakeUps++);
            onNode(D, engine -> engine.waiters().add(waiter));
            assertThat(wakeUpsDuring(PUSH))
                    .as("wake-ups for the changes before the watch began")
                    .isPositive();
            world.run(RENEWAL.dividedBy(2));
            wakeUps = 0;
            messages = 0;
        }

        /** Returns a new cell that A has written. */
        Cell cell(long expiresAtMillis) {
            Version version = new Version(Version.before(clock.wallMillis()).timestamp(), A);
            return new Cell.Live(version, expiresAtMillis, TypedValue.string(new byte[1]));
        }

        /** Stores a cell on some replicas, as a write, hint or repair does, and counts the immediate wake-ups. */
        int store(Key key, Cell cell, NodeId... replicas) {
            for (NodeId replica : replicas) {
                onNode(replica, engine -> {
                    EngineShard shard = engine.shardOf(key);
                    shard.loop()
                            .execute(() -> engine.store()
                                    .shard(shard.index())
                                    .write(key, cell, Durability.FSYNC, outcome -> {}));
                });
            }
            return wakeUpsDuring(PUSH);
        }

        Waiter newWaiter(Runnable wakeUp) {
            return new Waiter(new Ticket(1, 1, clock.wallMillis(), 1), null, KEYS, wakeUp);
        }

        /** Returns whether a new command at A may take the only element. */
        boolean mayTakeAtWriter() {
            AtomicBoolean mayTake = new AtomicBoolean();
            onNode(A, engine -> mayTake.set(engine.waiters().mayTake(newWaiter(() -> {}), KEY, 1, 1)));
            world.run(PUSH);
            return mayTake.get();
        }

        CompletableFuture<Void> handOffAt(NodeId node) {
            List<CompletableFuture<Void>> started = new ArrayList<>();
            onNode(node, engine -> started.add(engine.waiters().handOff(KEY)));
            world.run(PUSH);
            return started.getFirst();
        }

        void onNode(NodeId node, Consumer<Engine> action) {
            world.runInProcess(node, process -> action.accept(((MurmurProcess) process).engine()));
        }

        int wakeUpsDuring(Duration duration) {
            int before = wakeUps;
            world.run(duration);
            return wakeUps - before;
        }
    }
}
