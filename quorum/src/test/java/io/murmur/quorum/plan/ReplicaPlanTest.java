package io.murmur.quorum.plan;

import static io.murmur.quorum.Layouts.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.ring.Ring;
import io.murmur.quorum.Layouts;
import java.util.Collections;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReplicaPlanTest {

    @Test
    void placesAreInTheRingsOrderOfPreference() {
        Ring ring = Layouts.ring(3, 2);

        for (int partition = 0; partition < ring.partitions(); partition++) {
            ReplicaPlan placement = new ReplicaPlan(ring, partition, 3, node(1));

            assertThat(placement.owners()).isEqualTo(ring.owners(partition));
            for (int place = 0; place < placement.size(); place++) {
                assertThat(placement.placeOf(placement.node(place))).isEqualTo(place);
            }
            assertThat(placement.node(placement.self())).isEqualTo(node(1));
            assertThat(placement.placeOf(node(9))).isEqualTo(-1);
            assertThat(placement.epoch()).isEqualTo(ring.epoch());
        }
    }

    @Test
    void aCacheWithFewerReplicasHasFewerOwnersInEachRegion() {
        ReplicaPlan placement = new ReplicaPlan(Layouts.ring(3, 2), 0, 1, node(1));

        assertThat(placement.size()).isEqualTo(2);
        assertThat(regions(placement)).containsExactlyInAnyOrder(0b01, 0b10);
    }

    @Test
    void everyOwnerIsInOneRegionAndTheCoordinatorsComesFirst() {
        Ring ring = Layouts.ring(3, 2, 1);
        ReplicaPlan placement = new ReplicaPlan(ring, 0, 3, node(4));

        assertThat(regions(placement)).hasSize(3);
        assertThat(placement.region(0)).isEqualTo(1 << placement.placeOf(node(4)) | 1 << placement.placeOf(node(5)));
        int union = 0;
        for (int mask : regions(placement)) {
            assertThat(union & mask).isZero();
            union |= mask;
        }
        assertThat(union).isEqualTo(placement.all());
    }

    @Test
    void theCoordinatorsZoneIsOneOfItsRegionAlone() {
        ReplicaPlan placement = new ReplicaPlan(Layouts.zones(), 0, 3, node(1));

        assertThat(placement.localZone()).isEqualTo(1 << placement.placeOf(node(1)) | 1 << placement.placeOf(node(3)));
    }

    @Test
    void whoseRegionHasNoOwnersHasNoneLocally() {
        ReplicaPlan outside = new ReplicaPlan(Layouts.withoutOwnersInFirstRegion(), 0, 3, node(1));
        ReplicaPlan stranger = new ReplicaPlan(Layouts.ring(3), 0, 3, node(9));

        assertThat(outside.self()).isEqualTo(-1);
        assertThat(outside.region(0)).isZero();
        assertThat(stranger.self()).isEqualTo(-1);
        assertThat(regions(stranger)).containsExactly(0, 0b111);
        assertThat(stranger.localZone()).isZero();
    }

    /** Rings follow one another while other partitions move; this one's requests must go on being served. */
    @Test
    void theEpochIsThatSinceWhichThePartitionHasBeenSo() {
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

        assertThat(Layouts.placement(later, 1).epoch()).isEqualTo(5);
    }

    @Test
    void whoIsToBeAnOwnerHasAPlaceBehindTheOwners() {
        ReplicaPlan placement = Layouts.placement(
                Layouts.moving(2, Layouts.members(3, 2), Layouts.nodes(1, 2, 4), Layouts.nodes(5, 2, 3)), 5);

        assertThat(placement.owners()).isEqualTo(Layouts.nodes(1, 2, 4, 5, 3));
        assertThat(placement.self()).isEqualTo(3);
        assertThat(lists(placement)).containsExactly(0b00111, 0b11010);
        assertThat(regions(placement)).containsExactly(0b01100, 0b10011);
    }

    @Test
    void ownersThatOnlyChangeTheirOrderAreOneList() {
        ReplicaPlan placement = Layouts.placement(
                Layouts.moving(2, Layouts.members(3), Layouts.nodes(1, 2, 3), Layouts.nodes(3, 1, 2)), 1);

        assertThat(lists(placement)).containsExactly(0b111);
    }

    @Test
    void moreOwnersThanFitAMaskAreRefused() {
        Ring ring = Layouts.ring(32);

        assertThatThrownBy(() -> new ReplicaPlan(ring, 0, 32, node(1))).hasMessageContaining("32 owners");
    }

    private static int[] regions(ReplicaPlan plan) {
        return IntStream.range(0, plan.regionCount()).map(plan::region).toArray();
    }

    private static int[] lists(ReplicaPlan plan) {
        return IntStream.range(0, plan.listCount()).map(plan::list).toArray();
    }
}
