package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.LEASE;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.TIMEOUT;
import static io.murmur.scenarios.TransactionCluster.counter;
import static io.murmur.scenarios.TransactionCluster.increment;
import static io.murmur.scenarios.TransactionStage.VOTE;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.peer.ClockMessage;
import io.murmur.quorum.lease.HeldLeases;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.simulation.NetworkConditions;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.spi.atomic.SnapshotRead;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies the rules that make multi-key reads atomic, and counts their round trips. */
class SnapshotReadTest {

    private static final List<Key> BOTH = List.of(A, B);
    private static final Duration ROUND_TRIP = Duration.ofMillis(40);

    /** Long enough for a clock probe between each pair of six nodes. */
    private static final Duration PROBES = Duration.ofSeconds(4);

    @ParameterizedTest
    @ValueSource(ints = {3, 6})
    void takesOneRoundTripWhileItsKeysDoNotChange(int nodes) {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE, nodes, 1);
        List<Key> keys = TransactionCluster.keys(20);
        cluster.increment(SECOND, keys.subList(0, 15)).result();
        cluster.repeat(() -> cluster.increment(THIRD, BOTH));
        delayMessages(cluster);
        assertThat(cluster.world.nodes())
                .anyMatch(node -> cluster.engine(node).shards().size() > 1);

        for (NodeId node : cluster.world.nodes()) {
            assertThat(roundTrips(cluster, node, keys)).isEqualTo(1);
        }
        cluster.finish();
    }

    @Test
    void takesTwoRoundTripsOnceAfterChange() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        delayMessages(cluster);
        cluster.hold(sent -> sent.message() instanceof ClockMessage);
        cluster.increment(SECOND, BOTH).result();
        cluster.world.run(LEASE);

        assertThat(roundTrips(cluster, FIRST, BOTH)).isEqualTo(2);
        // A read lease would hide the round trip.
        cluster.world.run(HeldLeases.TERM);
        assertThat(roundTrips(cluster, FIRST, BOTH)).isEqualTo(1);
    }

    @Test
    @Tag("slow")
    void completesWhileAllNodesChangeItsKeys() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE, 5, 1);
        List<Key> keys = TransactionCluster.keys(6);
        for (NodeId node : cluster.world.nodes()) {
            cluster.repeat(() -> cluster.increment(node, keys.subList(0, 4)));
            cluster.repeat(() -> cluster.incrementOne(node, keys.get(4)));
            cluster.repeat(() -> cluster.put(node, keys.get(5), 1));
        }

        for (int count = 0; count < 20; count++) {
            List<Integer> counts = counts(getAll(cluster, FIRST, keys));
            assertThat(counts.subList(0, 4)).containsOnly(counts.getFirst());
        }
        cluster.finish();
    }

    /** One replica has the new B before the read starts, but a majority has it only after A has changed. */
    @ParameterizedTest
    @CsvSource({"NONE, true", "NONE, false", "OMIT_CHANGE_TIMES, true", "OMIT_CHANGE_TIMES, false"})
    void oldCellOfOneReplicaIsNoProof(Mutant mutant, boolean isLocal) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        cluster.put(FIRST, B, 0).result();
        cluster.world.run(LEASE);
        Cell next = counter(
                1, Objects.requireNonNull(cluster.stored(FIRST, B)).version().later(100));
        cluster.store(isLocal ? FIRST : SECOND, B, next);
        cluster.lose(THIRD);
        cluster.world.run(PROBES);

        SlowRead read = new SlowRead(cluster, mutant, FIRST);
        cluster.put(SECOND, A, 1).result();
        cluster.store(isLocal ? SECOND : FIRST, B, next);

        assertThat(read.finish()).containsExactly(mutant == Mutant.NONE ? 1 : 0, 1);
    }

    /** As above, but another read has leased the new B from the second replica. */
    @ParameterizedTest
    @CsvSource({"NONE, 1", "TRUST_NEW_LEASE_IN_SNAPSHOT, 0"})
    void leaseFromAfterStartIsNoProof(Mutant mutant, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        Cell next = counter(1, Version.before(cluster.engine(FIRST).clock().wallMillis()));
        cluster.store(FIRST, B, next);
        cluster.lose(THIRD);
        cluster.world.run(LEASE);

        SlowRead read = new SlowRead(cluster, mutant, FIRST);
        cluster.put(SECOND, A, 1).result();
        cluster.store(SECOND, B, next);
        cluster.lease(FIRST, B);

        assertThat(read.finish()).containsExactly(expected, 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "TRUST_SECOND_ROUND"})
    void usesTransactionIfKeysChangeInBothRounds(Mutant mutant) {
        TransactionCluster cluster = quietCluster(mutant, 3);
        SlowRead read = new SlowRead(cluster, mutant, FIRST);
        cluster.increment(SECOND, BOTH).result();
        assertThat(read.endRound()).isEqualTo(SnapshotRead.Next.READ_AGAIN);
        read.readKey(0);
        cluster.increment(SECOND, BOTH).result();

        assertThat(read.finish()).containsExactly(mutant == Mutant.NONE ? 2 : 1, 2);
    }

    /** B has its votes before the read starts, and A only after it has been read. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void cellUnderAnOldVoteIsNoProof(boolean isCopiedUnderVote) {
        TransactionCluster cluster = quietCluster(Mutant.NONE, 3);
        List<Key> keys = TransactionCluster.fromAToB().reversed();
        Hold lastVote = cluster.hold(sent -> sent.is(VOTE) && sent.isFor(A));
        Pending<List<Integer>> transaction =
                cluster.transact(SECOND, keys, view -> increment(view, keys, isCopiedUnderVote ? List.of(A) : BOTH));
        lastVote.await();
        cluster.world.run(Duration.ofMillis(100));
        if (isCopiedUnderVote) {
            Cell copied =
                    counter(1, Version.before(cluster.engine(FIRST).clock().wallMillis()));
            cluster.repair(B, copied);
        }
        cluster.world.run(Duration.ofMillis(2200));

        SlowRead read = new SlowRead(cluster, Mutant.NONE, FIRST);
        lastVote.release();
        transaction.result();

        assertThat(read.finish()).containsExactly(1, 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "OMIT_CLEAR_TIMES"})
    void clearCountsAsChange(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        cluster.increment(SECOND, BOTH).result();
        cluster.world.run(PROBES);

        SlowRead read = new SlowRead(cluster, mutant, FIRST);
        cluster.change(SECOND, B, new RegisterAction.Clear()).result();
        cluster.world.run(LEASE);

        assertThat(read.finish()).containsExactly(mutant == Mutant.NONE ? 0 : 1, 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "REUSE_PROCESS_ID"})
    void restartDoesNotMakeCellsLookOld(Mutant mutant) {
        TransactionCluster cluster = quietCluster(mutant, 4);
        List<NodeId> replicas = cluster.replicasOf(B);
        NodeId other = cluster.world.nodes().stream()
                .filter(node -> !replicas.contains(node))
                .findFirst()
                .orElseThrow();

        SlowRead read = new SlowRead(cluster, mutant, other);
        replicas.forEach(cluster.world::kill);
        replicas.forEach(cluster.world::start);
        cluster.world.run(Duration.ofSeconds(2));
        cluster.increment(other, BOTH).result();
        cluster.world.run(LEASE);

        assertThat(read.finish()).containsExactly(mutant == Mutant.NONE ? 1 : 0, 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "IGNORE_EXPIRY_DURING_READ"})
    void keysExpireTogether(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        long expiryMillis =
                cluster.engine(FIRST).clock().wallMillis() + PROBES.plus(LEASE).toMillis();
        Cell expiring = new Cell.Live(
                Version.ZERO, expiryMillis, counter(1, Version.ZERO).value());
        cluster.transact(SECOND, BOTH, view -> {
                    BOTH.forEach(key -> view.put(key, expiring));
                    return true;
                })
                .result();
        cluster.world.run(PROBES);

        SlowRead read = new SlowRead(cluster, mutant, FIRST);
        cluster.world.run(Duration.ofSeconds(30));

        assertThat(read.finish()).containsExactly(mutant == Mutant.NONE ? 0 : 1, 0);
    }

    @ParameterizedTest
    @CsvSource({"NONE, 1", "IGNORE_EXPIRY_DURING_READ, 0"})
    void expiryIsNotSeenBeforeEarlierWrite(Mutant mutant, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        cluster.change(
                        SECOND,
                        B,
                        new RegisterAction.Write("1", PROBES.plus(LEASE).toMillis(), false))
                .result();
        cluster.world.run(PROBES);

        SlowRead read = new SlowRead(cluster, mutant, FIRST);
        cluster.incrementOne(SECOND, A).result();
        cluster.world.run(PROBES);

        assertThat(read.finish()).containsExactly(expected, 0);
    }

    @ParameterizedTest
    @CsvSource({"NONE, READ_AGAIN", "IGNORE_RING_CHANGE_DURING_READ, RETURN"})
    void readsAgainAfterRingChange(Mutant mutant, SnapshotRead.Next expected) {
        TransactionCluster cluster = quietCluster(mutant, 3);
        SlowRead read = new SlowRead(cluster, mutant, FIRST);
        cluster.world.publish(ClusterVersion.nextRing(cluster.ring, cluster.ring.version()));
        cluster.world.run(PROBES);

        assertThat(read.endRound()).isEqualTo(expected);
    }

    private static TransactionCluster quietCluster(Mutant mutant, int nodes) {
        TransactionCluster cluster = new TransactionCluster(mutant, nodes, 1);
        cluster.world.run(PROBES);
        return cluster;
    }

    private static void delayMessages(TransactionCluster cluster) {
        long micros = ROUND_TRIP.toNanos() / 2_000;
        cluster.world.conditions(new NetworkConditions(0, 0, micros, micros, 0, micros));
        cluster.world.run(PROBES);
    }

    private static long roundTrips(TransactionCluster cluster, NodeId node, List<Key> keys) {
        return getAll(cluster, node, keys).latency().dividedBy(ROUND_TRIP);
    }

    private static Pending<List<Cell>> getAll(TransactionCluster cluster, NodeId node, List<Key> keys) {
        return cluster.start(node, (process, callback) -> process.getAll(keys, TIMEOUT, callback));
    }

    private static List<Integer> counts(Pending<List<Cell>> read) {
        return read.result().stream().map(TransactionCluster::count).toList();
    }

    /** A read of A and B that pauses after A, as it does if the shard of B is slow. */
    private static final class SlowRead {
        private final TransactionCluster cluster;
        private final NodeId node;
        private final Pending<List<Cell>> result;
        private final SimulatedMultiKeyRead read;

        SlowRead(TransactionCluster cluster, Mutant mutant, NodeId node) {
            this.cluster = cluster;
            this.node = node;
            List<SimulatedMultiKeyRead> started = new ArrayList<>();
            this.result = cluster.start(
                    node,
                    (process, callback) -> started.add(
                            new SimulatedMultiKeyRead(process, mutant.mutation(), BOTH, TIMEOUT, callback)));
            cluster.await(() -> !started.isEmpty());
            this.read = started.getFirst();
            readKey(0);
        }

        void readKey(int index) {
            boolean[] isRead = {false};
            cluster.world.runInProcess(node, process -> read.read(index, index + 1, () -> isRead[0] = true));
            cluster.await(() -> isRead[0]);
        }

        SnapshotRead.Next endRound() {
            readKey(1);
            return read.endRound();
        }

        List<Integer> finish() {
            cluster.world.runInProcess(node, process -> read.continueFrom(1));
            return counts(result);
        }
    }
}
