package io.murmur.node.control;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableSetMultimap;
import io.murmur.gossip.PingRoute;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.RingSteps;
import io.murmur.node.config.ConfigurationReader;
import io.murmur.quorum.plan.Availability;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AvailabilityTest {

    private static NodeId id(int node) {
        return new NodeId(1, node);
    }

    private static Ring ring(int nodes, int regions) {
        return RingPlanner.first(
                64,
                3,
                IntStream.range(0, nodes)
                        .mapToObj(node -> new Member(
                                id(node), "n" + node, "host", 7000 + node, "r" + node % regions, "z" + node, 1))
                        .toList());
    }

    /** Returns the view of node 0. */
    private static Availability view(Ring ring, String caches, int... down) {
        Set<NodeId> reachable = new HashSet<>();
        ring.members().forEach(member -> reachable.add(member.id()));
        IntStream.of(down).forEach(node -> reachable.remove(id(node)));
        return new Availability(
                ring,
                ConfigurationReader.read(null, Map.of(), Map.of("caches", caches))
                        .caches()
                        .values(),
                id(0),
                reachable);
    }

    @Test
    void countsPartitionsWithTwoOfFiveNodesDown() {
        Ring ring = ring(5, 1);
        List<NodeId> down = List.of(id(3), id(4));
        List<List<NodeId>> owners =
                IntStream.range(0, 64).mapToObj(ring::owners).toList();

        Availability view = view(ring, "default", 3, 4);

        assertThat(view.unavailablePartitions())
                .isBetween(1, 63)
                .isEqualTo(
                        owners.stream().filter(list -> list.containsAll(down)).count());
        assertThat(view.underReplicatedPartitions())
                .isEqualTo(owners.stream()
                        .filter(list -> !Collections.disjoint(list, down))
                        .count());
        assertThat(view.hasRingQuorum()).isTrue();
    }

    @Test
    void onlyTheUnreachableReplicaMayBeStopped() {
        Availability view = view(ring(3, 1), "default", 2);

        assertThat(view.stopBlocker(id(1))).contains("cache 'default'", "first restore n2");
        assertThat(view.stopBlocker(id(2))).isNull();
        assertThat(view.stopBlocker(id(9))).as("not a member").isNull();
    }

    @Test
    void stopConsidersEveryCacheAndAtomicOperations() {
        Ring ring = ring(3, 1);

        assertThat(view(ring, "default").stopBlocker(id(1))).isNull();
        assertThat(view(ring, "single:replicas=1").stopBlocker(id(1))).contains("'single'");
        assertThat(view(ring, "strict:write=ALL").stopBlocker(id(1))).contains("'strict'", "ALL");
        assertThat(view(ring, "default:read=ONE:write=ONE", 2).stopBlocker(id(1)))
                .contains("SERIAL");
    }

    @Test
    void localLevelsApplyToRegionOfStoppedNode() {
        String caches = "default:read=LOCAL_QUORUM:write=LOCAL_QUORUM";

        assertThat(view(ring(6, 2), caches, 1).stopBlocker(id(3))).contains("LOCAL_QUORUM");
        assertThat(view(ring(6, 2), caches, 1).stopBlocker(id(2))).isNull();
    }

    @Test
    void stopMustLeaveLocalSerialQuorum() {
        Availability view = view(ring(6, 2), "default:read=LOCAL_ONE:write=LOCAL_ONE", 2);

        assertThat(view.stopBlocker(id(4))).contains("LOCAL_SERIAL");
        assertThat(view.stopBlocker(id(1))).as("in the other region").isNull();
        assertThat(view(ring(3, 3), "default:read=QUORUM:write=QUORUM").stopBlocker(id(1)))
                .as("the only node of its region")
                .isNull();
    }

    @Test
    void stopConsidersLocksWhichHaveMoreReplicasThanAnyCache() {
        List<NodeId> owners =
                IntStream.range(0, 5).mapToObj(AvailabilityTest::id).toList();
        Ring ring = new Ring(1, 1, 5, ring(7, 1).members(), List.of(owners));

        assertThat(view(ring, "default:replicas=3", 3, 4).stopBlocker(id(1))).contains("murmur.locks");
    }

    @Test
    void stopMustLeaveMajorityOfVoters() {
        Ring planned = ring(3, 1);
        Ring ring = new Ring(1, 1, 3, planned.members(), List.of(planned.owners(0)), List.of(id(1)), List.of(1L), null);

        assertThat(view(ring, "default").stopBlocker(id(1))).contains("voters");
    }

    @Test
    void ringChangeBlocksStop() throws RingSteps.Refused {
        Ring joint = RingSteps.start(ring(5, 1), new RingChange.Leave(id(4)));

        assertThat(view(joint, "default").stopBlocker(id(4))).contains("'n4' leaves");
    }

    @Test
    void nodeThatIsNotReadyDoesNotCountAsReplica() {
        Health health = new Health(
                "the disk is full", false, view(ring(3, 1), "default"), Map.of(), ImmutableSetMultimap.of(), Map.of());

        assertThat(health.stopBlocker(id(1))).contains("first restore n0");
        assertThat(health.stopBlocker(id(0))).isNull();
    }

    @Test
    void peersThatAreNotReadyOrSilentDoNotCountAsReplicas() {
        Health health = new Health(
                null,
                false,
                view(ring(3, 1), "default"),
                Map.of(id(1), "is not ready"),
                ImmutableSetMultimap.of(),
                Map.of());

        assertThat(health.stopBlocker(id(0))).endsWith("first restore n1 (n1 is not ready)");
        assertThat(health.stopBlocker(id(1))).isNull();
        assertThat(health.unavailableReason()).isNull();
        assertThat(health.withSilent(Set.of(new PingRoute(id(2), id(2)))).unavailableReason())
                .endsWith("(n1 is not ready, n2 does not answer)");
    }

    /** Node 0 reaches all nodes, but node 1 does not reach node 2. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void nodeIsNeededByAMemberWithACutLink(boolean isGossiped) {
        Availability all = view(ring(3, 1), "default");
        Health health = isGossiped
                ? new Health(null, false, all, Map.of(), ImmutableSetMultimap.of(id(1), id(2)), Map.of())
                : new Health(null, false, all, Map.of(), ImmutableSetMultimap.of(), Map.of())
                        .withSilent(Set.of(new PingRoute(id(1), id(2))));

        assertThat(health.stopBlocker(id(0))).contains("which has a cut link");
        assertThat(health.stopBlocker(id(2))).isNull();
    }

    @Test
    void countsTheFailuresThatTheClusterStillSurvives() {
        Availability all = view(ring(3, 1), "default");

        assertThat(all.toleratedFailures()).isOne();
        assertThat(all.without(Set.of(id(1))).toleratedFailures()).isZero();
        assertThat(all.without(Set.of(id(1), id(2))).toleratedFailures()).isNegative();
        assertThat(view(ring(5, 1), "default").toleratedFailures()).isOne();
    }
}
