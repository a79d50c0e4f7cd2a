package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RingPlanner;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Verifies that anti-entropy spreads a cell that reaches one replica after the rounds that covered its version. */
class IncrementalRepairTest {

    private static final List<NodeId> NODES = List.of(new NodeId(1, 1), new NodeId(2, 2), new NodeId(3, 3));
    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "key");

    @Test
    void lateCellReachesAllReplicas() {
        assertThat(replicasWithLateCell(Mutant.NONE)).isEqualTo(NODES);
    }

    @Test
    void mutantLeavesLateCellOnOneReplica() {
        assertThat(replicasWithLateCell(RepairMutants.IGNORE_LATE_CELLS)).containsExactly(NODES.getLast());
    }

    private static List<NodeId> replicasWithLateCell(Mutant mutant) {
        World world = new World(
                1, WorldSettings.DEFAULT, MurmurProcess.with(mutant, SimulationProfile.ROUNDS_ALONE), Transcript.NONE);
        List<Member> members = NODES.stream()
                .map(id -> new Member(id, "n" + id.low(), "host", 7000, "region", "zone", 1))
                .toList();
        members.forEach(member -> world.addNode(member.id(), member.name()));
        world.publish(RingPlanner.first(16, 3, members));
        ClientEnvironment client = world.addClient(new NodeId(9, 9), "client", (from, reply) -> {});
        world.startAll();
        Version version = new Version(client.clock().wallMillis() << 16, NODES.getFirst());
        Cell late = new Cell.Live(version, Cell.NEVER, TypedValue.string(new byte[] {1}));
        world.run(Duration.ofMinutes(2));

        withStorage(world, NODES.getLast(), storage -> storage.write(KEY, late, Durability.FSYNC, outcome -> {}));
        world.run(Duration.ofMinutes(1));

        List<NodeId> holders = new ArrayList<>();
        for (NodeId node : NODES) {
            withStorage(
                    world,
                    node,
                    storage -> storage.read(KEY, outcome -> {
                        if (outcome instanceof ReadOutcome.Found found && late.equals(found.cell())) {
                            holders.add(node);
                        }
                    }));
            world.run(Duration.ofSeconds(1));
        }
        return holders;
    }

    private static void withStorage(World world, NodeId node, Consumer<Storage> task) {
        world.runInProcess(
                node,
                process -> task.accept(
                        Objects.requireNonNull(process.replica()).storages().get(0)));
    }
}
