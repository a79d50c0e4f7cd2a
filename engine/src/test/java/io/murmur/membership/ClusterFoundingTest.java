package io.murmur.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ClusterFoundingTest {

    private static final ClusterFounding.InitialSettings THREE =
            new ClusterFounding.InitialSettings(Nodes.PARTITIONS, 3, 3, 2, List.of(), Map.of());

    // ---- preconditions

    @Test
    void seedProposesRingOfAllDiscoveredNodes() {
        ClusterFounding.Decision decision = ClusterFounding.decide(
                Nodes.id(0),
                THREE,
                new ClusterFounding.Discovered(
                        Nodes.members(4), Nodes.ids(2), false, ClusterVersion.SUPPORTED.newest()));

        assertThat(decision)
                .isEqualTo(new ClusterFounding.Decision.Propose(
                        RingPlanner.first(Nodes.PARTITIONS, 3, Nodes.members(4)), Nodes.ids(2)));
    }

    @Test
    void reportsReasonForWaiting() {
        assertWaits(
                0,
                new ClusterFounding.Discovered(Nodes.members(4), Nodes.ids(2), true, ClusterVersion.SUPPORTED.newest()),
                "the cluster has a ring");
        assertWaits(
                0,
                new ClusterFounding.Discovered(
                        Nodes.members(4), Nodes.ids(1), false, ClusterVersion.SUPPORTED.newest()),
                "waiting to reach 1 of 2 seeds");
        assertWaits(
                0,
                new ClusterFounding.Discovered(
                        Nodes.members(4), Nodes.ids(3), false, ClusterVersion.SUPPORTED.newest()),
                "a seed lost its data directory");
        assertWaits(
                0,
                new ClusterFounding.Discovered(
                        Nodes.members(1), Nodes.ids(2), false, ClusterVersion.SUPPORTED.newest()),
                "waiting for 2 more of 3 initial nodes");
        assertWaits(
                3,
                new ClusterFounding.Discovered(
                        Nodes.members(4), Nodes.ids(2), false, ClusterVersion.SUPPORTED.newest()),
                "waiting for a seed");
    }

    @Test
    void duplicateNodeNameBlocksClusterCreation() {
        List<Member> members = new ArrayList<>(Nodes.members(3));
        members.add(new Member(Nodes.id(9), "b", "elsewhere", 1, "region", "zone-0", 1));

        assertWaits(
                0,
                new ClusterFounding.Discovered(members, Nodes.ids(2), false, ClusterVersion.SUPPORTED.newest()),
                "two nodes are named 'b'");
    }

    private static void assertWaits(int self, ClusterFounding.Discovered discovered, String reason) {
        assertThat(ClusterFounding.decide(Nodes.id(self), THREE, discovered))
                .isInstanceOfSatisfying(
                        ClusterFounding.Decision.Wait.class,
                        wait -> assertThat(wait.reason()).contains(reason));
    }

    // ---- simulated clusters

    private final Map<NodeId, MembershipProcess> processes = new LinkedHashMap<>();
    private final Map<NodeId, ClusterFounding.Discovered> discovered = new LinkedHashMap<>();
    private ClusterFounding.InitialSettings terms = THREE;
    private final World world = new World(1, WorldSettings.DEFAULT, this::start, Transcript.NONE);

    private MembershipProcess start(NodeEnvironment environment) throws Exception {
        MembershipProcess process = new MembershipProcess(environment, ConsensusMutant.NONE, ring -> {});
        processes.put(environment.id(), process);
        return process.founding(terms, () -> Objects.requireNonNull(discovered.get(environment.id())));
    }

    private void add(int number, ClusterFounding.Discovered view) {
        discovered.put(Nodes.id(number), view);
        world.addNode(Nodes.id(number), Nodes.name(number));
    }

    private List<Ring> rings() {
        List<Ring> rings = new ArrayList<>();
        processes.values().forEach(process -> {
            if (process.ring() != null) {
                rings.add(process.ring());
            }
        });
        return rings;
    }

    @Test
    void seedsWithDifferentViewsCreateOneCluster() {
        add(
                0,
                new ClusterFounding.Discovered(
                        Nodes.members(3), Nodes.ids(2), false, ClusterVersion.SUPPORTED.newest()));
        add(
                1,
                new ClusterFounding.Discovered(
                        Nodes.members(4), Nodes.ids(2), false, ClusterVersion.SUPPORTED.newest()));
        add(
                2,
                new ClusterFounding.Discovered(
                        Nodes.members(4), Nodes.ids(2), false, ClusterVersion.SUPPORTED.newest()));
        world.startAll();

        world.run(Duration.ofSeconds(5));

        assertThat(rings()).hasSize(3).allMatch(rings().getFirst()::equals);
    }

    @Test
    void oneIntactSeedPreventsSecondCluster() {
        terms = new ClusterFounding.InitialSettings(Nodes.PARTITIONS, 3, 3, 3, List.of(), Map.of());
        for (int node = 0; node < 3; node++) {
            add(
                    node,
                    new ClusterFounding.Discovered(
                            Nodes.members(3), Nodes.ids(3), false, ClusterVersion.SUPPORTED.newest()));
        }
        world.startAll();
        world.run(Duration.ofSeconds(5));
        assertThat(rings()).hasSize(3);
        Ring ring = rings().getFirst();
        // Two seeds return with new identities and see enough nodes to create a cluster. The third seed is down.
        for (int node = 0; node < 3; node++) {
            world.kill(Nodes.id(node));
        }
        List<NodeId> seeds = List.of(Nodes.id(5), Nodes.id(6), Nodes.id(2));
        ClusterFounding.Discovered others = new ClusterFounding.Discovered(
                List.of(Nodes.member(5), Nodes.member(6), Nodes.member(7)),
                seeds,
                false,
                ClusterVersion.SUPPORTED.newest());
        add(5, others);
        add(6, others);
        world.start(Nodes.id(5));
        world.start(Nodes.id(6));

        world.run(Duration.ofSeconds(20));
        assertThat(Objects.requireNonNull(processes.get(Nodes.id(5))).ring()).isNull();
        world.start(Nodes.id(2));
        world.run(Duration.ofSeconds(5));

        assertThat(Objects.requireNonNull(processes.get(Nodes.id(5))).ring()).isEqualTo(ring);
    }

    @Test
    void unreachableSeedBlocksClusterCreation() {
        ClusterFounding.Discovered all = new ClusterFounding.Discovered(
                Nodes.members(3), Nodes.ids(2), false, ClusterVersion.SUPPORTED.newest());
        add(0, all);
        add(1, all);
        add(2, all);
        world.startAll();
        Set<NodeId> others = new LinkedHashSet<>(Nodes.ids(3));
        others.remove(Nodes.id(1));
        Runnable heal = world.cut(others, Set.of(Nodes.id(1)));

        world.run(Duration.ofSeconds(20));
        assertThat(rings()).isEmpty();
        heal.run();
        world.run(Duration.ofSeconds(10));

        assertThat(rings()).isNotEmpty();
    }
}
