package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.Storage.ScanOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Verifies that an old hint does not resurrect a deleted value (invariant 5). The node with the hint returns after all
 * replicas have purged the tombstone.
 */
class OldHintTest {

    private static final List<NodeId> NODES =
            List.of(new NodeId(1, 1), new NodeId(2, 2), new NodeId(3, 3), new NodeId(4, 4));
    private static final Ring RING =
            RingPlanner.first(16, 3, NODES.stream().map(OldHintTest::member).toList());

    /** The third replica of this key misses the write, and a node that is not a replica coordinates it. */
    private final Key key = Key.of(ClusterScenario.CACHE.name(), "key");

    private final List<NodeId> replicas = RING.owners(RING.partitionOf(key.slot()));
    private final NodeId downReplica = replicas.get(2);
    private final NodeId hintHolder =
            NODES.stream().filter(node -> !replicas.contains(node)).findFirst().orElseThrow();
    private final List<Message> replies = new ArrayList<>();
    private long lastId;
    private @Nullable ClientEnvironment client;

    private static Member member(NodeId id) {
        return new Member(id, "n" + id.low(), "host", 7000, "region", "zone", 1);
    }

    @Test
    void hintOlderThanPurgeBoundaryDoesNotResurrectValue() {
        World world = runWithLateHint(Mutant.NONE);

        assertThat(readValue(world)).isNull();
        assertThat(storedCells(world, downReplica)).isEmpty();
    }

    @Test
    void mutantResurrectsDeletedValue() {
        World world = runWithLateHint(RepairMutants.ACCEPT_EXPIRED_HINT);

        assertThat(readValue(world)).isNotNull();
    }

    private World runWithLateHint(Mutant mutant) {
        World world = new World(
                1, WorldSettings.DEFAULT, MurmurProcess.with(mutant, SimulationProfile.BRIEF), Transcript.NONE);
        NODES.forEach(node -> world.addNode(node, member(node).name()));
        world.publish(RING);
        ClientEnvironment client = world.addClient(new NodeId(9, 9), "client", (from, reply) -> replies.add(reply));
        world.startAll();
        world.run(Duration.ofSeconds(1));

        world.kill(downReplica);
        world.run(Duration.ofSeconds(1));
        ClientReply.Result written = send(
                world,
                client,
                hintHolder,
                id -> new ClientRequest.Put(
                        id,
                        RING.epoch(),
                        deadline(client),
                        key,
                        TypedValue.string(new byte[] {1}),
                        ClientRequest.TTL_NONE,
                        Consistency.TWO));
        assertThat(written).isInstanceOf(ClientReply.Written.class);
        world.run(Duration.ofSeconds(3));
        world.kill(hintHolder);
        world.start(downReplica);
        world.run(Duration.ofSeconds(2));
        ClientReply.Result deleted = send(
                world,
                client,
                replicas.get(0),
                id -> new ClientRequest.Delete(id, RING.epoch(), deadline(client), key, Consistency.ALL));
        assertThat(deleted).isInstanceOf(ClientReply.Written.class);

        world.run(Duration.ofMinutes(2));
        replicas.forEach(owner -> assertThat(storedCells(world, owner))
                .as("cells left after the purge")
                .isEmpty());

        world.start(hintHolder);
        world.run(Duration.ofSeconds(30));
        this.client = client;
        return world;
    }

    private byte @Nullable [] readValue(World world) {
        ClientEnvironment reader = Objects.requireNonNull(client);
        ClientReply.Result read = send(
                world,
                reader,
                replicas.get(0),
                id -> new ClientRequest.Get(id, RING.epoch(), deadline(reader), key, Consistency.ALL));
        assertThat(read).isInstanceOf(ClientReply.Value.class);
        Cell.Live live = ((ClientReply.Value) read).cell();
        return live == null ? null : live.bytes();
    }

    private static long deadline(ClientEnvironment client) {
        return client.clock().monotonicNanos() + 1_000_000_000L;
    }

    private ClientReply.Result send(
            World world, ClientEnvironment client, NodeId node, LongFunction<ClientRequest> request) {
        replies.clear();
        client.network().send(node, request.apply(++lastId));
        assertThat(world.runUntil(() -> !replies.isEmpty(), Duration.ofSeconds(5)))
                .isTrue();
        return ((ClientReply.One) replies.get(0)).result();
    }

    private List<Cell> storedCells(World world, NodeId node) {
        List<List<Cell>> found = new ArrayList<>();
        world.runInProcess(
                node,
                process -> Objects.requireNonNull(process.replica())
                        .storages()
                        .get(0)
                        .scan(0, Slots.COUNT - 1, null, 1_000, outcome -> {
                            if (outcome instanceof ScanOutcome.CellPage page) {
                                found.add(page.entries().stream()
                                        .map(entry -> entry.cell())
                                        .toList());
                            }
                        }));
        assertThat(world.runUntil(() -> !found.isEmpty(), Duration.ofSeconds(5)))
                .isTrue();
        return found.get(0);
    }
}
