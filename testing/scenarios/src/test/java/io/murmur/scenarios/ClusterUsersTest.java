package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.Engine;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterUsers;
import io.murmur.model.ring.Member;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.InstalledBuilds;
import io.murmur.simulation.NetworkConditions;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that each change of the users takes effect once on all nodes, and that a removed user stays removed. */
class ClusterUsersTest {

    private static final NodeId A = new NodeId(1, 1);
    private static final NodeId B = new NodeId(2, 2);
    private static final NodeId C = new NodeId(3, 3);
    private static final NodeId JOINER = new NodeId(4, 4);
    private static final List<NodeId> FOUNDERS = List.of(A, B, C);
    private static final String INITIAL = "alice";
    private static final String NOBODY = "[]";

    @Test
    void restartedNodeNeverServesRemovedUser() {
        assertThat(usersAfterMissedRemoval(Mutant.NONE)).containsOnly(NOBODY);
        assertThat(usersAfterMissedRemoval(MembershipMutants.CONFIRM_OUTDATED_USERS))
                .contains(INITIAL);
    }

    private static List<String> usersAfterMissedRemoval(Mutant mutant) {
        Cluster cluster = new Cluster(1, mutant, "east");
        Runnable heal = cluster.restartIsolatedAfterRemoval();
        cluster.world.run(Duration.ofSeconds(15));
        assertThat(cluster.served(C)).isEmpty();
        cluster.world.after(Duration.ofSeconds(2), cluster.world.blockRingUpdates(C));
        heal.run();
        cluster.awaitServing(C, NOBODY);
        return cluster.served(C);
    }

    @Test
    void regionThatIsCutOffUsesItsStoredUsersAfterTimeout() {
        Cluster cluster = new Cluster(1, Mutant.NONE, "west");
        Runnable heal = cluster.restartIsolatedAfterRemoval();
        cluster.world.run(Duration.ofSeconds(9));
        assertThat(cluster.served(C)).isEmpty();
        cluster.awaitServing(C, INITIAL);
        heal.run();
        cluster.awaitServing(C, NOBODY);
    }

    @Test
    void joiningNodeDoesNotRestoreInitialUsers() {
        assertThat(usersOfJoiningNode(Mutant.NONE)).containsOnly(NOBODY);
        assertThat(usersOfJoiningNode(MembershipMutants.TREAT_NO_USERS_AS_UNSET))
                .contains(INITIAL);
    }

    private static List<String> usersOfJoiningNode(Mutant mutant) {
        Cluster cluster = new Cluster(1, mutant, "east");
        cluster.removeAll();
        cluster.start(JOINER);
        cluster.await(() -> !cluster.served(JOINER).isEmpty());
        return cluster.served(JOINER);
    }

    @Test
    void recoveryKeepsUsersAndEndsTheWaitForLostNodes() {
        Cluster cluster = new Cluster(1, Mutant.NONE, "east");
        cluster.removeAll();
        FOUNDERS.forEach(cluster.world::kill);
        cluster.start(A);
        cluster.world.run(Duration.ofSeconds(35));
        assertThat(cluster.served(A)).isEmpty();
        cluster.on(
                A,
                engine -> engine.recover(
                        Set.of(B, C), true, (ring, error) -> assertThat(error).isNull()));
        cluster.awaitServing(A, NOBODY);
    }

    /** Each change appends a unique word, so the final text shows every lost, repeated or reverted change. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void concurrentChangesApplyOnceDuringJoinAndFaults(long seed) {
        Cluster cluster = new Cluster(seed, Mutant.NONE, "east");
        World world = cluster.world;
        RandomGenerator random = world.newRandom();
        Set<String> acknowledged = new HashSet<>();
        Set<String> rejected = new HashSet<>();
        cluster.start(JOINER);
        world.conditions(NetworkConditions.HEALTHY.withLoss(0.1).withDuplication(0.2));
        for (int step = 0; step < 60; step++) {
            String word = "u" + step;
            NodeId node = FOUNDERS.get(random.nextInt(3));
            cluster.on(
                    node,
                    engine ->
                            engine.changeUsers(users -> new ClusterUsers(users.json() + " " + word), (ring, error) -> {
                                if (error == null) {
                                    acknowledged.add(word);
                                } else if (!error.startsWith("unknown")) {
                                    rejected.add(word);
                                }
                            }));
            world.run(Duration.ofMillis(random.nextInt(step % 3 == 0 ? 600 : 10)));
            if (random.nextInt(12) == 0) {
                world.crash(node);
                cluster.start(node);
            } else if (random.nextInt(6) == 0) {
                world.after(Duration.ofMillis(500), world.blockRingUpdates(node));
            }
        }
        world.heal();
        world.run(Duration.ofSeconds(30));

        String last = cluster.served(JOINER).getLast();
        assertThat(acknowledged).hasSizeGreaterThan(10);
        assertThat(last.split(" ", -1))
                .doesNotHaveDuplicates()
                .containsAll(acknowledged)
                .noneMatch(rejected::contains);
        for (NodeId node : FOUNDERS) {
            assertThat(cluster.served(node))
                    .isSorted()
                    .allMatch(last::startsWith)
                    .endsWith(last);
        }
        assertThat(world.violations()).isEmpty();
    }

    private static final class Cluster {
        private final Map<NodeId, List<String>> served = new HashMap<>();
        private final World world;

        Cluster(long seed, Mutant mutant, String regionOfC) {
            world = new World(
                    seed,
                    WorldSettings.DEFAULT,
                    node -> {
                        String name = "n" + node.id().low();
                        Member self = new Member(
                                node.id(), name, name, 7000, node.id().equals(C) ? regionOfC : "east", "zone", 1);
                        SimulationProfile profile = SimulationProfile.LONG;
                        ChangeScenario.Plan plan = new ChangeScenario.Plan(self, List.of(A), 3, 4, 3, null);
                        return MurmurProcess.upgrading(mutant, profile)
                                .start(node, plan, InstalledBuilds.Build.CURRENT);
                    },
                    Transcript.NONE);
            List.of(A, B, C, JOINER).forEach(node -> world.addSpare(node, "n" + node.low()));
            FOUNDERS.forEach(this::start);
            FOUNDERS.forEach(node -> awaitServing(node, INITIAL));
        }

        void start(NodeId node) {
            List<String> history = new ArrayList<>();
            served.put(node, history);
            world.start(node);
            await(() -> world.isUp(node));
            on(node, engine -> engine.followUsers(new ClusterUsers(INITIAL), users -> history.add(users.json())));
        }

        /** Returns the users that a node has served since its last start. */
        List<String> served(NodeId node) {
            return Objects.requireNonNull(served.get(node));
        }

        void on(NodeId node, Consumer<Engine> task) {
            world.runInProcess(node, process -> task.accept(((MurmurProcess) process).engine()));
        }

        void removeAll() {
            on(A, engine -> engine.changeUsers(users -> new ClusterUsers(NOBODY), (ring, error) -> {}));
            awaitServing(A, NOBODY);
        }

        /** Removes all users while node C is down, and starts it behind a partition, which the result heals. */
        Runnable restartIsolatedAfterRemoval() {
            world.crash(C);
            removeAll();
            awaitServing(B, NOBODY);
            Runnable heal = world.cut(Set.of(A, B), Set.of(C));
            start(C);
            return heal;
        }

        void awaitServing(NodeId node, String users) {
            await(() -> served(node).contains(users));
        }

        void await(BooleanSupplier condition) {
            assertThat(world.runUntil(condition, Duration.ofSeconds(60))).isTrue();
        }
    }
}
