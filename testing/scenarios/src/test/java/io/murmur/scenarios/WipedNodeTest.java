package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that a node that restarts with an empty data directory takes its former place in the ring. */
class WipedNodeTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @Test
    void wipedSeedWaitsForTheOtherMembers() {
        assertThat(recoversFromSeedThatStartsAlone(Mutant.NONE)).isTrue();
        assertThat(recoversFromSeedThatStartsAlone(MembershipMutants.FOUND_WITHOUT_REQUEST))
                .isFalse();
    }

    private static boolean recoversFromSeedThatStartsAlone(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        List<NodeId> others = cluster.world.nodes().subList(1, 3);
        ClusterId original = cluster.idOf(others.getFirst());
        cluster.world.nodes().forEach(cluster.world::kill);
        NodeId wiped = cluster.startEmpty("a", "a");
        cluster.world.run(TIMEOUT);
        others.forEach(cluster.world::start);
        return cluster.converges() && cluster.idOf(wiped).equals(original);
    }

    @Test
    void standaloneNodeCannotBeJoined() {
        assertThat(joinsStandaloneNode(Mutant.NONE)).isFalse();
        assertThat(joinsStandaloneNode(MembershipMutants.JOIN_STANDALONE_NODE)).isTrue();
    }

    private static boolean joinsStandaloneNode(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        NodeId standalone = cluster.startEmpty("x");
        assertThat(cluster.world.runUntil(() -> cluster.isInRing(standalone), TIMEOUT))
                .isTrue();
        NodeId joining = cluster.startEmpty("y", "x");
        return cluster.world.runUntil(() -> cluster.isInRing(joining), TIMEOUT);
    }

    @Test
    void onlySeedReplacesItsPreviousIdentity() {
        assertThat(recoversFromMistakenRequest(Mutant.NONE)).isTrue();
        assertThat(recoversFromMistakenRequest(MembershipMutants.FOUND_WITHOUT_DELAY))
                .isFalse();
    }

    private static boolean recoversFromMistakenRequest(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.requestFounding(cluster.startEmpty("a", "a"));
        return cluster.converges();
    }

    @Test
    void handshakeOfMemberPreventsFounding() {
        assertThat(foundsWithoutSeeds(Mutant.NONE)).isFalse();
        assertThat(foundsWithoutSeeds(MembershipMutants.OMIT_CLUSTER_FROM_HANDSHAKE))
                .isTrue();
    }

    /** Node c starts as a standalone node, to which the members connect. */
    private static boolean foundsWithoutSeeds(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        NodeId wiped = cluster.startEmpty("c");
        return cluster.world.runUntil(() -> cluster.world.ringOf(wiped) != null, TIMEOUT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "c", "new"})
    void nodeThatIsWipedWhileItCopiesStartsAgain(String name) {
        assertThat(recoversFromWipeDuringChange(name, Mutant.NONE)).isTrue();
        assertThat(recoversFromWipeDuringChange(name, MembershipMutants.KEEP_BLOCKED_CHANGE))
                .isFalse();
    }

    private static boolean recoversFromWipeDuringChange(String name, Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        NodeId lost = cluster.startEmpty(name, "a");
        assertThat(cluster.world.runUntil(() -> cluster.isInRing(lost), TIMEOUT))
                .isTrue();
        cluster.startEmpty(name, "a");
        // Otherwise the members abandon the change, but later.
        return cluster.converges()
                && Objects.requireNonNull(cluster.world.newestRing()).abandonment() == null;
    }

    /** Three nodes that have grown from node a, which is their only seed. */
    private static final class Cluster {
        private final Map<NodeId, HandshakeProcess.Plan> plans = new HashMap<>();
        private final Map<String, NodeId> byAddress = new HashMap<>();
        private final World world;

        Cluster(Mutant mutant) {
            world = new World(
                    1,
                    WorldSettings.DEFAULT,
                    node -> new HandshakeProcess(node, Objects.requireNonNull(plans.get(node.id())), mutant),
                    Transcript.NONE);
            requestFounding(startEmpty("a", "a"));
            assertThat(converges()).isTrue();
            for (String name : List.of("b", "c")) {
                startEmpty(name, "a");
                assertThat(converges()).isTrue();
            }
        }

        /** Starts a node with a new id, and destroys the node that had its name and address. */
        NodeId startEmpty(String name, String... seeds) {
            NodeId id = new NodeId(plans.size() + 1L, 1);
            Member self = new Member(id, name, name, 7000, "region", "zone", 1);
            List<String> addresses =
                    Stream.of(seeds).map(seed -> seed + ":7000").toList();
            plans.put(id, new HandshakeProcess.Plan(self, addresses, byAddress::get, ring -> {}));
            NodeId previous = byAddress.put(self.address(), id);
            if (previous != null) {
                world.lose(previous);
            }
            world.addSpare(id, name);
            world.start(id);
            return id;
        }

        /** Returns whether every node gets a ring whose members are exactly the running nodes. */
        boolean converges() {
            boolean hasConverged = world.runUntil(() -> world.nodes().stream().allMatch(this::hasFinalRing), TIMEOUT);
            assertThat(world.violations()).isEmpty();
            return hasConverged;
        }

        void requestFounding(NodeId node) {
            world.runInProcess(node, process -> ((HandshakeProcess) process).requestFounding());
        }

        ClusterId idOf(NodeId node) {
            return Objects.requireNonNull(world.ringOf(node)).cluster();
        }

        boolean isInRing(NodeId node) {
            Ring ring = world.ringOf(node);
            return ring != null && ring.member(node) != null;
        }

        private boolean hasFinalRing(NodeId node) {
            Ring ring = world.ringOf(node);
            return ring != null
                    && ring.transition() == null
                    && ring.members().stream().map(Member::id).sorted().toList().equals(world.nodes());
        }
    }
}
