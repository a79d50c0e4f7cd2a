package io.murmur.redis.command.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.RingSteps;
import io.murmur.redis.backend.RedisTopology;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

public class SlotMapTest {

    private static final int PARTITIONS = 1024;

    /** Returns the topology as seen by the last node, with the first {@code dead} nodes down. */
    public static RedisTopology topology(int nodes, int dead) {
        return topology(nodes, dead, 1);
    }

    /** Like {@link #topology(int, int)}, with node i in region i modulo {@code regions}. */
    static RedisTopology topology(int nodes, int dead, int regions) {
        List<Member> members = new ArrayList<>();
        for (int i = 0; i < nodes; i++) {
            members.add(new Member(
                    new NodeId(i * 31L, i + 1), "n" + i, "10.1.0." + i, 7101, "r" + i % regions, "z" + i, 1));
        }
        Ring ring = RingPlanner.first(PARTITIONS, 3, members);
        Map<NodeId, RedisTopology.NodeEndpoint> nodeStates = new LinkedHashMap<>();
        for (int i = 0; i < nodes; i++) {
            nodeStates.put(members.get(i).id(), new RedisTopology.NodeEndpoint(members.get(i), 6379, i >= dead, 0));
        }
        return new RedisTopology(members.get(nodes - 1).id(), ring, nodeStates);
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 1", "2, 0, 2", "3, 0, 3", "3, 2, 1", "5, 0, 300", "10, 0, 700", "10, 1, 700", "50, 0, 950"})
    void balancesSlotsUsingFewRanges(int nodes, int dead, int maxRanges) {
        RedisTopology topology = topology(nodes, dead);
        List<SlotMap.Range> ranges = SlotMap.of(topology, 3);

        assertThat(ranges).hasSizeLessThanOrEqualTo(PARTITIONS);
        int next = 0;
        for (SlotMap.Range range : ranges) {
            assertThat(range.first()).isEqualTo(next);
            assertThat(range.owners()).allMatch(RedisTopology.NodeEndpoint::isServing);
            next = range.last() + 1;
        }
        assertThat(next).isEqualTo(Slots.COUNT);
        Map<NodeId, List<SlotMap.Range>> byMaster = SlotMap.byMaster(ranges);
        assertThat(byMaster).hasSize(nodes - dead);
        assertThat(byMaster.values().stream().mapToInt(List::size).sum()).isLessThanOrEqualTo(maxRanges);
        byMaster.forEach((node, nodeRanges) -> assertThat(
                        nodeRanges.stream().mapToInt(SlotMapTest::slots).sum())
                .as("slots of %s", node)
                .isBetween((int) (0.85 * share(node, ranges)), (int) (1.15 * share(node, ranges))));
    }

    /** With one replica, a faulty owner's slots go to nodes that do not own them. */
    @ParameterizedTest
    @CsvSource({"3, 3, 1, 2", "3, 1, 1, 2", "5, 3, 3, 2", "3, 3, 3, 3"})
    void avoidsFaultyNodesUnlessAllAreFaulty(int nodes, int replicas, int faulty, int masters) {
        RedisTopology healthy = topology(nodes, 0);
        List<NodeId> ids = List.copyOf(healthy.endpoints().keySet());

        List<SlotMap.Range> ranges = SlotMap.of(withFaulty(healthy, ids.subList(0, faulty)), replicas);

        assertThat(ranges).noneMatch(range -> range.owners().isEmpty());
        assertThat(SlotMap.byMaster(ranges)).containsOnlyKeys(ids.subList(nodes - masters, nodes));
    }

    @Test
    void prefersHealthyLocalNodeToOwnerInAnotherRegion() {
        RedisTopology healthy = topology(6, 0, 2);
        RedisTopology topology = withFaulty(healthy, List.of(healthy.self()));

        assertThat(SlotMap.of(topology, 1))
                .map(range -> range.owners().getFirst())
                .allMatch(topology::isHealthy);
    }

    @Test
    void joiningNodeDoesNotTakeTheClientsOfFaultyMembers() throws RingSteps.Refused {
        RedisTopology three = topology(3, 0);
        Member added = new Member(new NodeId(9, 9), "added", "10.1.0.9", 7101, "r0", "z0", 1);
        Map<NodeId, RedisTopology.NodeEndpoint> all = new LinkedHashMap<>(three.endpoints());
        all.put(added.id(), new RedisTopology.NodeEndpoint(added, 6379, true, 0));
        Ring joint = RingSteps.start(Objects.requireNonNull(three.ring()), new RingChange.Join(added));
        RedisTopology topology = withFaulty(
                new RedisTopology(three.self(), joint, all), three.endpoints().keySet());

        assertThat(SentinelMasterSelector.serving(topology)).hasSize(3);
        assertThat(SlotMap.byMaster(SlotMap.of(topology, 3)))
                .containsOnlyKeys(three.endpoints().keySet());
    }

    private static RedisTopology withFaulty(RedisTopology topology, Collection<NodeId> faulty) {
        return new RedisTopology(
                topology.self(),
                topology.ring(),
                topology.endpoints(),
                Map.of(),
                Map.of(),
                Map.of(),
                Set.copyOf(faulty));
    }

    /** Returns a node's slot count if every slot were split equally among its owners. */
    private static double share(NodeId node, List<SlotMap.Range> ranges) {
        return ranges.stream()
                .filter(range -> range.owners().stream()
                        .anyMatch(owner -> owner.member().id().equals(node)))
                .mapToDouble(range -> (double) slots(range) / range.owners().size())
                .sum();
    }

    private static int slots(SlotMap.Range range) {
        return range.last() - range.first() + 1;
    }

    @Test
    void redirectsToOwnerThatHasRunLongest() {
        RedisTopology topology = topology(3, 0);
        topology.endpoints()
                .replaceAll((id, node) -> new RedisTopology.NodeEndpoint(
                        node.member(), 6379, true, node.member().name().equals("n0") ? 200 : 100));

        assertThat(SlotMap.redirectAddresses(topology, 3).stream().distinct()).containsExactly("10.1.0.1:6379");
    }

    @ParameterizedTest
    @CsvSource({"3", "5"})
    void liveMasterKeepsItsSlotsWhileAnotherIsDown(int nodes) {
        assertThat(localSlots(topology(nodes, 0)).stream().allMatch(localSlots(topology(nodes, 1))::get))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource({"n0", "n1", "n2"})
    void eachSurvivorOfThreeNodesHasOneRange(String dead) {
        RedisTopology topology = topology(3, 0);
        topology.endpoints()
                .replaceAll((id, node) -> new RedisTopology.NodeEndpoint(
                        node.member(), 6379, !node.member().name().equals(dead), 0));

        assertThat(SlotMap.of(topology, 3))
                .extracting(range -> range.owners().getFirst().member().name())
                .hasSize(2)
                .doesNotHaveDuplicates()
                .doesNotContain(dead);
    }

    private static BitSet localSlots(RedisTopology topology) {
        MasterSlots slots = new MasterSlots(topology.self());
        slots.update(topology);
        return slots.get(3).localSlots();
    }

    @Test
    void listsAllOwnersWhenAllAreDead() {
        assertThat(SlotMap.of(topology(3, 3), 3))
                .isNotEmpty()
                .allMatch(range -> range.owners().size() == 3);
    }
}
