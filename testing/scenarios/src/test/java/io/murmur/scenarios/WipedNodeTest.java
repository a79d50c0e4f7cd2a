package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that a node that restarts with an empty data directory takes its former place in the ring. */
class WipedNodeTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @Test
    void onlySeedReplacesItsPreviousIdentity() {
        assertThat(recoversFromWipedSeed(Mutant.NONE)).isTrue();
        assertThat(recoversFromWipedSeed(MembershipMutants.FOUND_WITHOUT_DELAY)).isFalse();
    }

    private static boolean recoversFromWipedSeed(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.startEmpty("a", "a");
        return cluster.converges();
    }

    @Test
    void handshakeOfMemberPreventsFounding() {
        assertThat(foundsWithoutGossip(Mutant.NONE)).isFalse();
        assertThat(foundsWithoutGossip(MembershipMutants.OMIT_CLUSTER_FROM_HANDSHAKE))
                .isTrue();
    }

    /** The members connect to node c, but do not gossip with its new id, because it is not their seed. */
    private static boolean foundsWithoutGossip(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        NodeId wiped = cluster.startEmpty("c", "c");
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
        return cluster.converges();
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
            for (String name : List.of("a", "b", "c")) {
                startEmpty(name, "a");
                assertThat(converges()).isTrue();
            }
        }

        /** Starts a node with a new id, and destroys the node that had its name and address. */
        NodeId startEmpty(String name, String seed) {
            NodeId id = new NodeId(plans.size() + 1L, 1);
            Member self = new Member(id, name, name, 7000, "region", "zone", 1);
            plans.put(id, new HandshakeProcess.Plan(self, List.of(seed + ":7000"), byAddress::get, ring -> {}));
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
