package io.murmur.model.ring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.NodeId;
import io.murmur.model.ring.RingChange.SetReplicas;
import io.murmur.model.ring.RingSteps.Refused;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the rings of a change of a replication factor. */
class ReplicationStepsTest {
    private static final int PARTITIONS = 8;

    /** Returns a ring with caches named c1, c2 and so on after their replication factors. */
    private static Ring ring(int nodes, int regions, int replicas) {
        List<Member> members = IntStream.range(0, nodes)
                .mapToObj(
                        i -> new Member(new NodeId(1, i), "n" + i, "host", 7000 + i, "r" + i % regions, "z" + i % 3, 1))
                .toList();
        return RingPlanner.first(PARTITIONS, replicas, members)
                .withCaches(
                        IntStream.rangeClosed(1, replicas)
                                .mapToObj(i -> CacheSettings.named("c" + i).withReplicas(i))
                                .toList(),
                        List.of());
    }

    private static Ring finish(Ring joint) throws Refused {
        Ring ring = joint;
        for (NodeId node : RingSteps.pendingNodes(joint)) {
            ring = RingSteps.synced(ring, node);
        }
        return ring;
    }

    @ParameterizedTest
    @CsvSource({",5,5,'[1, 2, 5]'", ",2,2,'[1, 2, 2]'", ",1,1,'[1, 1, 1]'", "c1,3,3,'[3, 2, 3]'", "c3,1,3,'[1, 2, 1]'"})
    void finalRingHasNewFactorsAndEveryAffectedReplicaCatchesUp(
            @Nullable String name, int replicas, int ofCluster, String ofCaches) throws Refused {
        for (Ring before : List.of(ring(6, 1, 3), ring(11, 2, 3))) {
            Ring joint = RingSteps.start(before, new SetReplicas(name, replicas));
            Ring after = finish(joint);

            assertThat(joint.caches()).isEqualTo(before.caches());
            assertThat(joint.ownershipEpoch()).containsOnly(joint.epoch());
            assertThat(after.ownershipEpoch()).containsOnly(after.epoch());
            assertThat(after.replicas()).isEqualTo(ofCluster);
            assertThat(after.caches().values().stream()
                            .map(CacheSettings::replicas)
                            .toList())
                    .hasToString(ofCaches);
            assertThat(after.replication(Caches.locks(before)).current()).isEqualTo(ofCluster);
            before.caches().values().forEach(cache -> assertCatchUps(joint, after, cache));
        }
    }

    private static void assertCatchUps(Ring joint, Ring after, CacheSettings cache) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            List<NodeId> previous = joint.owners(partition, cache.replicas());
            List<NodeId> next = after.owners(partition, after.replication(cache).current());
            assertThat(joint.nextOwners(partition, joint.replication(cache))).isEqualTo(next);
            for (NodeId node : next) {
                if (next.size() < previous.size() || !previous.contains(node)) {
                    assertThat(RingSteps.partitionsToCatchUp(joint, node)).contains(partition);
                }
            }
        }
    }

    @Test
    void completesImmediatelyIfAllNodesAreReplicasAlready() throws Refused {
        Ring after = RingSteps.start(ring(3, 1, 3), new SetReplicas(null, 5));

        assertThat(after.transition()).isNull();
        assertThat(after.replication("c3", 1)).isEqualTo(new Replication(5, 5));
    }

    @Test
    void cacheCreatedDuringLoweringIsLoweredToo() throws Refused {
        Ring joint = RingSteps.start(ring(5, 1, 3), new SetReplicas(null, 2));

        Ring after = finish(CacheSteps.change(joint, new CacheChange.Create(CacheSettings.named("late"))));

        assertThat(after.caches()).containsValue(CacheSettings.named("late").withReplicas(2));
    }

    @Test
    void rejectsInvalidChanges() throws Refused {
        Ring ring = ring(5, 1, 3);
        Ring joint = RingSteps.start(ring, new SetReplicas("c1", 2));
        CacheSettings strict =
                new CacheSettings("strict", 3, Consistency.ONE, Consistency.THREE, Durability.FSYNC, null);

        assertRejected(ring, new SetReplicas(null, 0), "from 1 to 16");
        assertRejected(ring, new SetReplicas(null, 17), "from 1 to 16");
        assertRejected(ring, new SetReplicas("c1", 4), "'murmur ring replicas 4'");
        assertRejected(ring, new SetReplicas(Caches.LOCKS, 1), "there is no cache");
        assertRejected(ring(33, 3, 3), new SetReplicas(null, 11), "33 owners");
        assertRejected(ring.withCaches(List.of(strict), List.of()), new SetReplicas(null, 2), "level THREE");
        assertRejected(joint, new SetReplicas(null, 2), "in progress: the replication factor of cache 'c1'");
        assertRejected(joint, new RingChange.Abort(new SetReplicas("c2", 2).subject()), "a different change");
        assertThatThrownBy(() -> CacheSteps.change(joint, new CacheChange.Close("c1")))
                .hasMessageContaining("wait for that to finish");
    }

    private static void assertRejected(Ring ring, RingChange change, String reason) {
        assertThatThrownBy(() -> RingSteps.start(ring, change))
                .isInstanceOf(Refused.class)
                .hasMessageContaining(reason);
    }
}
