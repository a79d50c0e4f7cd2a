package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Member;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Verifies that a node whose configuration differs from its cluster's uses the cluster's values or does not serve. */
class ConflictingSettingsTest {
    private static final NodeId FIRST = new NodeId(1, 1);
    private static final NodeId SECOND = new NodeId(2, 2);
    private static final NodeId DEVIANT = new NodeId(3, 3);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int LOCKS = 30;

    private record Configuration(int partitions, int replicas, int cacheReplicas, SimulationProfile profile) {}

    private static final Configuration USUAL = new Configuration(4, 3, 3, SimulationProfile.LONG);
    private static final Configuration OTHER_PARTITIONS = new Configuration(8, 3, 3, SimulationProfile.LONG);
    private static final Configuration OTHER_REPLICAS = new Configuration(4, 1, 1, SimulationProfile.LONG);
    private static final Configuration OTHER_CACHE = new Configuration(4, 3, 1, SimulationProfile.LONG);
    private static final Configuration OTHER_HINT_WINDOW = new Configuration(4, 3, 3, SimulationProfile.BRIEF);

    /** When the deviant node first runs with a different configuration. */
    enum Moment {
        FOUNDING,
        JOINING,
        RESTART
    }

    @ParameterizedTest
    @EnumSource
    void grantsEachLockOnceDespiteDifferentCacheDefinition(Moment moment) {
        assertThat(new Cluster(moment, OTHER_CACHE, Mutant.NONE).grants()).isEqualTo(LOCKS);
        assertThat(new Cluster(moment, OTHER_REPLICAS, Mutant.NONE).grants()).isEqualTo(LOCKS);
    }

    @Test
    void mutantGrantsLocksTwice() {
        assertThat(new Cluster(Moment.RESTART, OTHER_CACHE, RingChangeMutants.USE_CONFIGURED_CACHES).grants())
                .isGreaterThan(LOCKS);
    }

    @ParameterizedTest
    @EnumSource
    void nodeWithDifferentFixedSettingServesOnlyAfterCorrection(Moment moment) {
        for (Configuration deviant : List.of(OTHER_PARTITIONS, OTHER_HINT_WINDOW)) {
            Cluster cluster = new Cluster(moment, deviant, Mutant.NONE);

            assertThat(cluster.deviantServes()).as("%s", deviant).isFalse();
            assertThat(Objects.requireNonNull(cluster.world.ringOf(FIRST)).epoch())
                    .isEqualTo(1);

            cluster.restartMisconfiguredNode(USUAL);
            assertThat(cluster.grants()).isEqualTo(LOCKS);
        }
    }

    @Test
    void mutantAdmitsNodeWithDifferentHintWindow() {
        assertThat(new Cluster(Moment.JOINING, OTHER_HINT_WINDOW, MembershipMutants.OMIT_FIXED_SETTINGS)
                        .deviantServes())
                .isTrue();
    }

    private static final class Cluster {
        private final Queue<Message> replies = new ArrayDeque<>();
        private final Map<NodeId, Configuration> configurations = new HashMap<>();
        private final World world;
        private final ClientEnvironment client;
        private long lastId;

        Cluster(Moment moment, Configuration deviant, Mutant mutant) {
            List<NodeId> founders = moment == Moment.JOINING ? List.of(FIRST, SECOND) : List.of(FIRST, SECOND, DEVIANT);
            world = new World(1, WorldSettings.DEFAULT, node -> start(node, founders.size(), mutant), Transcript.NONE);
            List.of(FIRST, SECOND, DEVIANT).forEach(node -> world.addNode(node, "n" + node.low()));
            client = world.addClient(new NodeId(9, 9), "client", (from, reply) -> replies.add(reply));
            founders.forEach(world::start);
            if (moment != Moment.FOUNDING) {
                awaitMembers(founders);
            }
            restartMisconfiguredNode(deviant);
        }

        private MurmurProcess start(NodeEnvironment node, int founders, Mutant mutant) throws IOException {
            Configuration configuration = configurations.getOrDefault(node.id(), USUAL);
            Member self = new Member(
                    node.id(), "n" + node.id().low(), "host" + node.id().low(), 7000, "region", "zone", 1);
            ChangeScenario.Plan plan = new ChangeScenario.Plan(
                    self, List.of(FIRST), founders, configuration.partitions(), configuration.replicas(), null);
            CacheSettings cache = new CacheSettings(
                    "locks",
                    configuration.cacheReplicas(),
                    Consistency.QUORUM,
                    Consistency.QUORUM,
                    Durability.FSYNC,
                    null);
            return new MurmurProcess(node, mutant, configuration.profile(), plan, Map.of(cache.name(), cache));
        }

        void restartMisconfiguredNode(Configuration configuration) {
            world.kill(DEVIANT);
            configurations.put(DEVIANT, configuration);
            world.start(DEVIANT);
        }

        boolean deviantServes() {
            return world.runUntil(() -> world.ringOf(DEVIANT) != null, Duration.ofSeconds(10));
        }

        private void awaitMembers(List<NodeId> nodes) {
            assertThat(world.runUntil(
                            () -> nodes.stream()
                                    .map(world::ringOf)
                                    .allMatch(ring ->
                                            ring != null && ring.members().size() == nodes.size()),
                            TIMEOUT))
                    .isTrue();
        }

        /** Requests each lock through the deviant node and then through another, and returns the number of grants. */
        int grants() {
            awaitMembers(List.of(FIRST, SECOND, DEVIANT));
            int grants = 0;
            for (int lock = 0; lock < LOCKS; lock++) {
                for (NodeId node : List.of(DEVIANT, FIRST)) {
                    grants += acquire(node, Key.of("locks", "lock" + lock)) ? 1 : 0;
                }
            }
            assertThat(world.violations()).isEmpty();
            return grants;
        }

        private boolean acquire(NodeId node, Key lock) {
            long deadline = client.clock().monotonicNanos() + TIMEOUT.toNanos();
            AtomicOperation operation =
                    new AtomicOperation.PutIfAbsent(TypedValue.string(new byte[1]), ClientRequest.TTL_NONE);
            client.network().send(node, new ClientRequest.AtomicUpdate(++lastId, 0, deadline, lock, operation));
            assertThat(world.runUntil(() -> !replies.isEmpty(), TIMEOUT)).isTrue();
            return ((ClientReply.One) replies.remove()).result() instanceof ClientReply.Changed changed
                    && changed.applied();
        }
    }
}
