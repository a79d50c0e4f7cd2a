package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.simulation.register.LinearizabilityCheck;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.simulation.register.RegisterOperation.Done;
import io.murmur.simulation.register.RegisterOperation.Result;
import io.murmur.simulation.register.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that atomic operations without ids, as Redis clients send them, get a definite and correct outcome when
 * they race with puts on slow nodes.
 */
class OverwrittenProposalTest {

    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "contended");
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int CLIENTS = 4;
    private static final int OPERATIONS = 600;

    enum Writes {
        PLAIN,
        MAJORITY
    }

    enum Faults {
        NONE,
        REPLICA_DOWN,
        /** Skewed clocks, lost and duplicated messages, and links that are cut in turn. */
        NETWORK
    }

    @ParameterizedTest
    @CsvSource({
        "3, NONE, PLAIN",
        "3, REPLICA_DOWN, PLAIN",
        "5, NONE, PLAIN",
        "3, NONE, MAJORITY",
        "3, REPLICA_DOWN, MAJORITY",
        "5, NONE, MAJORITY"
    })
    void everyAtomicOperationSucceeds(int nodes, Faults faults, Writes writes) {
        Run run = new Run(1, Mutant.NONE, ring(nodes), faults, writes);

        assertThat(run.failedAppends()).isEmpty();
        assertThat(run.verdict()).isInstanceOf(Verdict.Linearizable.class);
    }

    @ParameterizedTest
    @EnumSource
    void isLinearizableUnderNetworkFaults(Writes writes) {
        for (int seed = 1; seed <= 2; seed++) {
            assertThat(new Run(seed, Mutant.NONE, ring(3 + seed % 2), Faults.NETWORK, writes).verdict())
                    .as("seed %d", seed)
                    .isInstanceOf(Verdict.Linearizable.class);
        }
    }

    @Test
    void mutantWithoutReportsCannotDetermineOutcomes() {
        assertThat(new Run(1, ExactlyOnceMutants.OMIT_ACKNOWLEDGED_CELLS, ring(5), Faults.NONE).failedAppends())
                .isNotEmpty();
    }

    @Test
    void mutantWithoutHeldKeysCannotDetermineOutcomes() {
        assertThat(new Run(1, ExactlyOnceMutants.IGNORE_HELD_KEYS, ring(3), Faults.REPLICA_DOWN).failedAppends())
                .isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"DENY_ACKNOWLEDGED_CELLS", "ACKNOWLEDGE_REJECTED_PROPOSAL"})
    @Tag("slow")
    void mutantIsNotLinearizable(Mutant mutant) {
        assertThat(IntStream.rangeClosed(1, 20)
                        .mapToObj(seed -> new Run(seed, mutant, ring(5), Faults.NONE).verdict())
                        .anyMatch(Verdict.NotLinearizable.class::isInstance))
                .isTrue();
    }

    private static Ring ring(int nodes) {
        List<Member> members = IntStream.rangeClosed(1, nodes)
                .mapToObj(n -> new Member(new NodeId(n, n), "node" + n, "host" + n, 7000, "region", "zone", 1))
                .toList();
        return RingPlanner.first(16, 3, members);
    }

    /** The history of clients that append to, overwrite and read one key through random nodes. */
    private static final class Run {
        private final World world;
        private final RandomGenerator random;
        private final List<NodeId> coordinators;
        private final List<RegisterOperation> history = new ArrayList<>();
        private final Writes writes;
        private int started;

        Run(long seed, Mutant mutant, Ring ring, Faults faults) {
            this(seed, mutant, ring, faults, Writes.PLAIN);
        }

        Run(long seed, Mutant mutant, Ring ring, Faults faults, Writes writes) {
            this.writes = writes;
            world = new World(
                    seed, WorldSettings.DEFAULT, MurmurProcess.with(mutant, SimulationProfile.BRIEF), Transcript.NONE);
            random = world.newRandom();
            ring.members().forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(ring);
            world.startAll();
            world.run(Duration.ofSeconds(2));
            if (faults == Faults.REPLICA_DOWN) {
                world.kill(ring.owners(ring.partitionOf(KEY.slot())).getFirst());
            }
            world.run(Duration.ofSeconds(1));
            coordinators = world.nodes().stream().filter(world::isUp).toList();
            coordinators.forEach(node -> world.slowDown(node, random.nextInt(10, 100)));
            if (faults == Faults.NETWORK) {
                world.conditions(world.conditions().withLoss(0.01).withDuplication(0.05));
                coordinators.forEach(node -> world.skew(node, random.nextInt(-20, 20)));
                cutNextLink();
            }
            for (int client = 0; client < CLIENTS; client++) {
                sendNext("client" + client);
            }
            assertThat(world.runUntil(() -> history.size() == OPERATIONS, Duration.ofMinutes(5)))
                    .as("all operations complete")
                    .isTrue();
            assertThat(world.violations()).isEmpty();
        }

        private NodeId randomNode() {
            return coordinators.get(random.nextInt(coordinators.size()));
        }

        private void cutNextLink() {
            NodeId from = randomNode();
            NodeId to = randomNode();
            Runnable heal = from.equals(to) ? () -> {} : world.cut(Set.of(from), Set.of(to));
            world.after(Duration.ofMillis(random.nextInt(1_500)), () -> {
                heal.run();
                cutNextLink();
            });
        }

        private void sendNext(String client) {
            if (started == OPERATIONS) {
                return;
            }
            String word = "<" + started++ + ">";
            RegisterAction action = switch (random.nextInt(3)) {
                case 0 -> new RegisterAction.Write(word, RegisterAction.FOREVER, false);
                case 1 -> new RegisterAction.Append(word);
                default -> new RegisterAction.Read();
            };
            // A plain write is restamped after a conflict, so it can take effect more than once.
            boolean isPlainWrite = writes == Writes.PLAIN && action instanceof RegisterAction.Write;
            long invokedNanos = world.nowNanos();
            Consumer<Result> callback = result -> {
                history.add(
                        new RegisterOperation(client, action, invokedNanos, world.nowNanos(), result, isPlainWrite));
                world.after(Duration.ofMillis(random.nextInt(1, 20)), () -> sendNext(client));
            };
            world.runInProcess(randomNode(), node -> {
                if (action instanceof RegisterAction.Read) {
                    node.get(KEY, TIMEOUT, callback);
                } else if (isPlainWrite) {
                    ((MurmurProcess) node).changePlainly(KEY, action, TIMEOUT, null, callback);
                } else {
                    node.change(KEY, action, TIMEOUT, null, callback);
                }
            });
        }

        List<RegisterOperation> failedAppends() {
            return history.stream()
                    .filter(it -> it.action() instanceof RegisterAction.Append && !(it.result() instanceof Done))
                    .toList();
        }

        Verdict verdict() {
            return new LinearizabilityCheck(Duration.ZERO).check(history);
        }
    }

    @Test
    @Tag("random")
    void isLinearizableUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(15), seed -> {
            for (Writes writes : Writes.values()) {
                assertThat(new Run(seed, Mutant.NONE, ring(3 + Math.floorMod(seed, 2)), Faults.NETWORK, writes)
                                .verdict())
                        .isInstanceOf(Verdict.Linearizable.class);
            }
        });
    }
}
