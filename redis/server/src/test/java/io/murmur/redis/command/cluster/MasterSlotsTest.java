package io.murmur.redis.command.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Slots;
import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.backend.RedisTopology.NodeEndpoint;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MasterSlotsTest {

    /** With one replica and a dead node, some slots have no live master in the region. */
    @ParameterizedTest
    @CsvSource({"3, 0, 1, 3", "3, 1, 1, 3", "7, 2, 1, 3", "5, 1, 1, 1", "6, 0, 2, 3", "6, 2, 2, 1"})
    void liveNodesOfARegionReportEachSlotOnce(int nodes, int dead, int regions, int replicas) {
        RedisTopology topology = SlotMapTest.topology(nodes, dead, regions);
        int[] reports = new int[Slots.COUNT];

        for (NodeEndpoint node : topology.endpoints().values()) {
            if (node.isServing() && topology.isInLocalRegion(node)) {
                MasterSlots slots = new MasterSlots(node.member().id());
                slots.update(new RedisTopology(node.member().id(), topology.ring(), topology.endpoints()));
                slots.get(replicas).localSlots().stream().forEach(slot -> reports[slot]++);
            }
        }

        assertThat(reports).containsOnly(1);
    }
}
