package io.murmur.scenarios;

import static io.murmur.scenarios.SimulatedNearCache.MAX_STALENESS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.Engine;
import io.murmur.engine.EngineShard;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NetworkConditions;
import io.murmur.simulation.Operation;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Verifies each rule by which a near cache keeps a copy without reading it again (docs/design/changes.md#near-caches).
 */
class NearCacheBoundTest {

    /** Serves the invalidations. */
    private static final NodeId A = new NodeId(1, 1);

    private static final NodeId B = new NodeId(2, 2);

    /** Coordinates the reads. */
    private static final NodeId C = new NodeId(3, 3);

    /** Has left the ring, but is still running. */
    private static final NodeId OUTSIDER = new NodeId(4, 4);

    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "key");
    private static final Duration SETTLE = Duration.ofSeconds(3);
    private static final Duration PUSH = Duration.ofMillis(20);

    @Test
    void unchangedKeyIsNotReadAgainEvenWithOneNodeDown() {
        Cluster cluster = new Cluster(Mutant.NONE);
        assertThat(cluster.readsDuring(Duration.ofSeconds(10))).isZero();

        cluster.world.kill(B);
        cluster.world.run(SETTLE);
        assertThat(cluster.readsDuring(Duration.ofSeconds(10))).isZero();

        cluster.store(KEY, cluster.update, A, C);
        assertThat(cluster.isStale()).isFalse();
    }

    @Test
    void copyReadBeforeWriteReachesQuorumIsInvalidatedAgain() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.disconnect(C, B);
        cluster.world.run(SETTLE);

        cluster.store(KEY, cluster.update, B);
        assertThat(cluster.isStale()).isTrue();

        cluster.store(KEY, cluster.update, A);
        assertThat(cluster.isStale()).isFalse();
    }

    @Test
    void lostReportsEndRenewal() {
        assertBoundHoldsUnless(TrackingMutants.HIDE_INVALIDATION_GAPS, cluster -> {
            Runnable heal = cluster.world.cut(Set.of(B, C), Set.of(A));
            cluster.store(KEY, cluster.update, B, C);
            heal.run();
        });
    }

    @Test
    void isolatedNodeConfirmsNothing() {
        assertBoundHoldsUnless(TrackingMutants.CONFIRM_WITHOUT_REPLICAS, cluster -> {
            cluster.world.cut(Set.of(B, C), Set.of(A));
            cluster.store(KEY, cluster.update, B, C);
        });
    }

    @Test
    void silentNodeThatServesReadsPreventsRenewal() {
        assertBoundHoldsUnless(TrackingMutants.IGNORE_MESSAGES_OF_SILENT_NODES, cluster -> {
            cluster.disconnect(A, C);
            cluster.store(KEY, cluster.update, A);
            cluster.world.run(SETTLE);
            // The copy was read from B and C. The write now reaches a quorum, but A does not receive the report.
            cluster.store(KEY, cluster.update, C);
        });
    }

    @Test
    void coordinatorOutsideTheRingPreventsRenewalWhileNodeIsSilent() {
        Cluster cluster = new Cluster(Mutant.NONE, OUTSIDER);
        cluster.disconnect(A, C);
        cluster.disconnect(B, C);
        cluster.disconnect(A, OUTSIDER);
        cluster.store(KEY, cluster.update, A);
        cluster.world.run(SETTLE.multipliedBy(2));
        cluster.world.runUntil(cluster::isStale, SETTLE);
        assertThat(cluster.isStale()).isTrue();

        // The copy was read from B and C, although no member receives messages from C.
        cluster.store(KEY, cluster.update, C);
        cluster.world.run(MAX_STALENESS);
        assertThat(cluster.isStale()).isFalse();
    }

    @Test
    void evictionMarkInvalidatesCopy() {
        assertBoundHoldsUnless(
                TrackingMutants.OMIT_CLEARS_FROM_INVALIDATIONS,
                cluster -> cluster.store(
                        RangeTombstone.key(KEY.cache(), KEY.slot(), KEY.slot()),
                        RangeTombstone.evicting(cluster.update.version().timestamp()),
                        A,
                        B,
                        C));
    }

    @Test
    void evictionTombstoneInvalidatesCopy() {
        Cluster cluster = new Cluster(Mutant.NONE);
        Version version = cluster.update.version();

        cluster.store(KEY, new Cell.Live(version, Cell.evictionTombstoneExpiry(version), TypedValue.EVICTED), A, B, C);

        assertThat(cluster.isStale()).isFalse();
    }

    private static void assertBoundHoldsUnless(Mutant mutant, Consumer<Cluster> change) {
        for (Mutant applied : List.of(Mutant.NONE, mutant)) {
            Cluster cluster = new Cluster(applied);
            change.accept(cluster);
            cluster.world.run(MAX_STALENESS);
            assertThat(cluster.isStale()).as("stale with %s", applied).isEqualTo(applied == mutant);
        }
    }

    /** Three nodes without anti-entropy, and a near cache that has a renewed copy of the key's old value. */
    private static final class Cluster {
        private final World world;
        private final SimulatedNearCache near;
        private final Cell update;

        Cluster(Mutant mutant) {
            this(mutant, C);
        }

        Cluster(Mutant mutant, NodeId coordinator) {
            world = new World(
                    1,
                    WorldSettings.DEFAULT,
                    MurmurProcess.with(mutant, SimulationProfile.HINTS_ALONE),
                    Transcript.NONE);
            List<Member> members = Stream.of(A, B, C, coordinator)
                    .distinct()
                    .map(id -> new Member(id, "n" + id.low(), "host", 7000, "region", "zone", 1))
                    .toList();
            members.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(RingPlanner.first(16, 3, members));
            // A constant delay keeps the reports in order, as TCP does.
            world.conditions(new NetworkConditions(0, 0, 200, 200, 0, 200));
            world.startAll();
            world.run(SETTLE);
            if (coordinator.equals(OUTSIDER)) {
                world.publish(new Ring(2, 16, 3, members.subList(0, 3), Collections.nCopies(16, List.of(A, B, C))));
            }
            long nowMillis = world.addClient(new NodeId(9, 9), "writer", (from, reply) -> {})
                    .clock()
                    .wallMillis();
            Version version = new Version(Version.before(nowMillis).timestamp(), A);
            store(KEY, new Cell.Live(version, Cell.NEVER, TypedValue.string("old".getBytes(UTF_8))), A, B, C);
            update = new Cell.Live(version.later(1), Cell.NEVER, TypedValue.string("new".getBytes(UTF_8)));
            near = new SimulatedNearCache(world, List.of(KEY), () -> A, () -> coordinator);
            world.run(SETTLE);
            assertThat(isStale()).isTrue();
        }

        /** Stores a cell on some replicas, as a write, hint or repair does, and waits for the invalidation. */
        void store(Key key, Cell cell, NodeId... replicas) {
            for (NodeId replica : replicas) {
                world.runInProcess(replica, process -> {
                    Engine engine = ((MurmurProcess) process).engine();
                    EngineShard shard = engine.shardOf(key);
                    Runnable write =
                            () -> engine.store().shard(shard.index()).write(key, cell, Durability.FSYNC, outcome -> {});
                    shard.loop().execute(() -> shard.quorum().promises().afterLeasesOn(key, cell, write));
                });
            }
            world.run(PUSH);
        }

        void disconnect(NodeId one, NodeId other) {
            world.cut(Set.of(one), Set.of(other));
            world.cut(Set.of(other), Set.of(one));
        }

        int readsDuring(Duration duration) {
            int before = near.reads();
            world.run(duration);
            return near.reads() - before;
        }

        /** Returns whether the near cache serves the old value. */
        boolean isStale() {
            Operation.Read hit = near.get(KEY);
            return hit != null && "old".equals(hit.value());
        }
    }
}
