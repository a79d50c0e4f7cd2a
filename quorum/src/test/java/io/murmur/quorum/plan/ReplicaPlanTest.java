package io.murmur.quorum.plan;

import static io.murmur.quorum.Layouts.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.ring.Replication;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.Layouts;
import java.util.Collections;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReplicaPlanTest {

    @Test
    void indexesFollowRingPreferenceOrder() {
        Ring ring = Layouts.ring(3, 2);

        for (int partition = 0; partition < ring.partitions(); partition++) {
            ReplicaPlan plan = new ReplicaPlan(ring, partition, new Replication(3, 3), node(1));

            assertThat(plan.owners()).isEqualTo(ring.owners(partition));
            for (int index = 0; index < plan.size(); index++) {
                assertThat(plan.indexOf(plan.node(index))).isEqualTo(index);
            }
            assertThat(plan.node(plan.self())).isEqualTo(node(1));
            assertThat(plan.indexOf(node(9))).isEqualTo(-1);
            assertThat(plan.epoch()).isEqualTo(ring.epoch());
        }
    }

    @Test
    void replicationFactorAppliesPerRegion() {
        ReplicaPlan plan = new ReplicaPlan(Layouts.ring(3, 2), 0, new Replication(1, 1), node(1));

        assertThat(plan.size()).isEqualTo(2);
        assertThat(regions(plan)).containsExactlyInAnyOrder(0b01, 0b10);
    }

    @Test
    void regionsAreDisjointAndLocalRegionIsFirst() {
        Ring ring = Layouts.ring(3, 2, 1);
        ReplicaPlan plan = new ReplicaPlan(ring, 0, new Replication(3, 3), node(4));

        assertThat(regions(plan)).hasSize(3);
        assertThat(plan.region(0)).isEqualTo(1 << plan.indexOf(node(4)) | 1 << plan.indexOf(node(5)));
        int union = 0;
        for (int mask : regions(plan)) {
            assertThat(union & mask).isZero();
            union |= mask;
        }
        assertThat(union).isEqualTo(plan.all());
    }

    @Test
    void localZoneExcludesOtherRegions() {
        ReplicaPlan plan = new ReplicaPlan(Layouts.zones(), 0, new Replication(3, 3), node(1));

        assertThat(plan.localZone()).isEqualTo(1 << plan.indexOf(node(1)) | 1 << plan.indexOf(node(3)));
    }

    @Test
    void localRegionMayHaveNoReplicas() {
        ReplicaPlan outside = new ReplicaPlan(Layouts.withoutOwnersInFirstRegion(), 0, new Replication(3, 3), node(1));
        ReplicaPlan stranger = new ReplicaPlan(Layouts.ring(3), 0, new Replication(3, 3), node(9));

        assertThat(outside.self()).isEqualTo(-1);
        assertThat(outside.region(0)).isZero();
        assertThat(stranger.self()).isEqualTo(-1);
        assertThat(regions(stranger)).containsExactly(0, 0b111);
        assertThat(stranger.localZone()).isZero();
    }

    /** Moves of other partitions advance the ring's epoch, which must not invalidate this partition's requests. */
    @Test
    void epochIsLastOwnershipChangeOfPartition() {
        Ring ring = Layouts.moving(5, Layouts.members(4), Layouts.nodes(1, 2, 3), Layouts.nodes(1, 2, 4));
        Ring later = new Ring(
                9,
                ring.partitions(),
                ring.replicas(),
                ring.members(),
                Collections.nCopies(ring.partitions(), ring.owners(0)),
                ring.voters(),
                Collections.nCopies(ring.partitions(), 5L),
                ring.transition());

        assertThat(Layouts.plan(later, 1).epoch()).isEqualTo(5);
    }

    @Test
    void incomingOwnersFollowCurrentOwners() {
        ReplicaPlan plan = Layouts.plan(
                Layouts.moving(2, Layouts.members(3, 2), Layouts.nodes(1, 2, 4), Layouts.nodes(5, 2, 3)), 5);

        assertThat(plan.owners()).isEqualTo(Layouts.nodes(1, 2, 4, 5, 3));
        assertThat(plan.self()).isEqualTo(3);
        assertThat(lists(plan)).containsExactly(0b00111, 0b11010);
        assertThat(regions(plan)).containsExactly(0b01100, 0b10011);
    }

    @Test
    void reorderedOwnersFormOneList() {
        ReplicaPlan plan =
                Layouts.plan(Layouts.moving(2, Layouts.members(3), Layouts.nodes(1, 2, 3), Layouts.nodes(3, 1, 2)), 1);

        assertThat(lists(plan)).containsExactly(0b111);
    }

    @Test
    void rejectsMoreReplicasThanFitBitMask() {
        Ring ring = Layouts.ring(32);

        assertThatThrownBy(() -> new ReplicaPlan(ring, 0, new Replication(32, 32), node(1)))
                .hasMessageContaining("32 owners");
    }

    private static int[] regions(ReplicaPlan plan) {
        return IntStream.range(0, plan.regionCount()).map(plan::region).toArray();
    }

    private static int[] lists(ReplicaPlan plan) {
        return IntStream.range(0, plan.listCount()).map(plan::list).toArray();
    }
}
