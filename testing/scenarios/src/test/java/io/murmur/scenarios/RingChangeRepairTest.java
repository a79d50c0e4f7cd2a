package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.peer.RingMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.Storage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that all replicas have the writes of a ring change soon after it, long before the next periodic repair. */
class RingChangeRepairTest {
    private static final List<NodeId> NODES =
            IntStream.rangeClosed(1, 5).mapToObj(i -> new NodeId(i, i)).toList();
    private static final NodeId JOINING = NODES.getLast();
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Allows for the retry of a repair that the ring change has interrupted. Periodic repairs are 150 to 300 s apart. */
    private static final Duration REPAIR_TIMEOUT = Duration.ofSeconds(50);

    /** In about four of ten seeds, a replica misses a write and gets no hint. */
    static LongStream seeds() {
        return LongStream.rangeClosed(1, 10);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void allReplicasHaveAcknowledgedWrites(long seed) {
        assertThat(new Cluster(seed, Mutant.NONE).missingAfterJoinAndLeave()).isEmpty();
    }

    @Test
    @Tag("random")
    void allReplicasHaveAcknowledgedWritesWithNewSeeds() {
        Seeds.runFor(Duration.ofSeconds(15), this::allReplicasHaveAcknowledgedWrites);
    }

    @Test
    void mutantLeavesWritesOnMajority() {
        assertThat(seeds())
                .anyMatch(seed -> !new Cluster(seed, RepairMutants.SKIP_REPAIR_AFTER_MOVE)
                        .missingAfterJoinAndLeave()
                        .isEmpty());
    }

    /** Four nodes with CPU quotas, so that they adopt each ring at different times. */
    private static final class Cluster {
        private final List<Key> acknowledged = new ArrayList<>();
        private final World world;
        private final RandomGenerator random;
        private final ClientEnvironment client;
        private long lastId;

        Cluster(long seed, Mutant mutant) {
            world = new World(
                    seed,
                    WorldSettings.DEFAULT,
                    node -> new MurmurProcess(
                            node, mutant, SimulationProfile.RARE_REPAIRS, plan(node.id()), ClusterScenario.CACHES),
                    Transcript.NONE);
            random = world.newRandom();
            NODES.subList(0, 4).forEach(node -> world.addNode(node, "n" + node.low()));
            world.addSpare(JOINING, "joining");
            client = world.addClient(new NodeId(9, 9), "client", (from, message) -> {
                if (message instanceof ClientReply.One reply && !(reply.result() instanceof ClientReply.Failed)) {
                    acknowledged.add(key(reply.id()));
                }
            });
            world.startAll();
            assertThat(world.runUntil(() -> isStable(4), TIMEOUT)).isTrue();
            world.run(Duration.ofSeconds(2));
        }

        private static ChangeScenario.Plan plan(NodeId id) {
            Member self = new Member(id, "n" + id.low(), "host" + id.low(), 7000, "region", "zone", 1);
            return new ChangeScenario.Plan(self, NODES.subList(0, 1), 4, 16, 3, null);
        }

        private static Key key(long id) {
            return Key.of(ClusterScenario.CACHE.name(), "key" + id);
        }

        private boolean isStable(int members) {
            Ring ring = world.newestRing();
            return ring != null
                    && ring.transition() == null
                    && ring.members().size() == members
                    && ring.members().stream().allMatch(member -> ring.equals(world.ringOf(member.id())));
        }

        /** Writes while one node joins and another leaves. Returns each write that a replica lacks after either change. */
        List<String> missingAfterJoinAndLeave() {
            world.start(JOINING);
            NODES.forEach(node -> world.throttle(node, 0.5, Duration.ofMillis(random.nextInt(5, 100))));
            writeUntilStable(5);
            List<String> missing = missing();
            client.network().send(JOINING, new RingMessage.Change(++lastId, new RingChange.Leave(NODES.get(1))));
            writeUntilStable(4);
            missing.addAll(missing());
            assertThat(world.violations()).isEmpty();
            assertThat(acknowledged).hasSizeGreaterThan((int) lastId / 2);
            return missing;
        }

        private void writeUntilStable(int members) {
            long endNanos = world.nowNanos() + TIMEOUT.toNanos();
            while (!isStable(members)) {
                assertThat(world.nowNanos()).isLessThan(endNanos);
                client.network().send(NODES.get(random.nextInt(NODES.size())), nextWrite());
                world.run(Duration.ofMillis(2));
            }
            world.run(REPAIR_TIMEOUT);
        }

        /** Returns a write of a new key. Those at QUORUM use Paxos, and those at ONE do not. */
        private ClientRequest nextWrite() {
            long deadline =
                    client.clock().monotonicNanos() + Duration.ofSeconds(2).toNanos();
            Consistency level = ++lastId % 2 == 0 ? Consistency.ONE : Consistency.QUORUM;
            return new ClientRequest.Put(
                    lastId, 0, deadline, key(lastId), TypedValue.string(new byte[1]), ClientRequest.TTL_NONE, level);
        }

        private List<String> missing() {
            Ring ring = Objects.requireNonNull(world.newestRing());
            List<String> missing = new ArrayList<>();
            for (Member member : ring.members()) {
                Set<Key> stored = storedOn(member.id());
                acknowledged.stream()
                        .filter(key ->
                                ring.isOwner(member.id(), ring.partitionOf(key.slot()), 3) && !stored.contains(key))
                        .forEach(key -> missing.add(key + " on " + member.name()));
            }
            return missing;
        }

        private Set<Key> storedOn(NodeId node) {
            Set<Key> stored = new HashSet<>();
            world.runInProcess(
                    node,
                    process -> Objects.requireNonNull(process.replica())
                            .storages()
                            .forEach(storage -> storage.scan(
                                    0,
                                    Slots.COUNT - 1,
                                    null,
                                    Integer.MAX_VALUE,
                                    page -> ((Storage.ScanOutcome.CellPage) page)
                                            .entries()
                                            .forEach(entry -> stored.add(entry.key())))));
            world.run(Duration.ofSeconds(1));
            return stored;
        }
    }
}
