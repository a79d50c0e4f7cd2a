package io.murmur.engine.survey;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that each partition counts once, in a ring of two regions with three nodes each. */
class SurveyAssignmentTest {

    private static final List<NodeId> NODES =
            IntStream.range(0, 6).mapToObj(index -> new NodeId(1, index)).toList();
    private static final Ring RING = RingPlanner.first(
            32,
            3,
            IntStream.range(0, 6)
                    .mapToObj(index -> new Member(
                            NODES.get(index), "n" + index, "host", 1 + index, "r" + index / 3, "z" + index, 1))
                    .toList());

    @Test
    void selectsOneReplicaOfEveryCacheWhileAnyNodeIsDown() {
        for (NodeId down : NODES) {
            List<SurveyAssignment> assignments = NODES.stream()
                    .filter(node -> !node.equals(down))
                    .map(node -> assignment(node, Set.of(down)))
                    .toList();
            for (int replicas = 1; replicas <= 3; replicas++) {
                CacheSettings cache = new CacheSettings(
                        "c", replicas, Consistency.QUORUM, Consistency.QUORUM, Durability.FSYNC, null);
                assertThat(IntStream.range(0, RING.partitions())
                                .mapToLong(partition -> assignments.stream()
                                        .filter(assignment -> assignment.covers(cache, partition))
                                        .count()))
                        .containsOnly(1L);
            }
        }
    }

    @Test
    void countsNoPartitionTwiceIfANodeTakesLiveNodesForDead() {
        List<SpaceReport> reports = NODES.stream()
                .map(node -> report(assignment(node, node.equals(NODES.getFirst()) ? Set.copyOf(NODES) : Set.of())))
                .toList();

        assertThat(SpaceReport.total(List.of(reports.getFirst())).partitions()).hasSize(RING.partitions());
        assertThat(SpaceReport.total(reports).summary().scannedPartitions()).isEqualTo(RING.partitions());
    }

    private static SurveyAssignment assignment(NodeId self, Set<NodeId> down) {
        return new SurveyAssignment(RING, self, node -> !down.contains(node), partition -> true);
    }

    private static SpaceReport report(SurveyAssignment assignment) {
        return SpaceReport.ofShards(assignment.bySkippedOwners().entrySet().stream()
                .map(entry -> new SpaceReport.Part(
                        entry.getKey().stream().map(NodeId::toString).toList(),
                        entry.getValue(),
                        0,
                        new SpaceSummary(entry.getValue().size(), Map.of(), List.of(), List.of()))));
    }
}
