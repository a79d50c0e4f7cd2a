package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Verifies that an atomic operation cannot bring back a value whose eviction a client has observed.
 *
 * <p>The test acts as a proposer that increments a counter from 41. Between its two phases, the counter is evicted and
 * a client finds it absent. If a later read returned 42, the history would not be linearizable. The randomized
 * scenarios rarely reach this order of events.
 */
class EvictionRaceTest {

    private static final NodeId REPLICA = new NodeId(1, 1);
    private static final Ring RING =
            RingPlanner.first(16, 1, List.of(new Member(REPLICA, "replica", "host", 7000, "region", "zone", 1)));
    private static final Key COUNTER = Key.of(ClusterScenario.CACHE.name(), "counter");
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @ParameterizedTest
    @EnumSource(names = {"LOCAL_QUORUM", "QUORUM", "SERIAL"})
    void counterStaysAbsent(Consistency.Named level) {
        assertThat(new Race(Mutant.NONE).run(level)).isNull();
    }

    @Test
    void mutantResurrectsTheCounter() {
        assertThat(new Race(EvictionMutants.EVICTION_BYPASSES_ACCEPTOR).run(Consistency.SERIAL))
                .containsExactly(42);
    }

    private static final class Race {
        private final Queue<Message> replies = new ArrayDeque<>();
        private final World world;
        private final ClientEnvironment client;
        private long lastId;

        Race(Mutant mutant) {
            world = new World(
                    1, WorldSettings.DEFAULT, MurmurProcess.with(mutant, SimulationProfile.BOUNDED), Transcript.NONE);
            world.addNode(REPLICA, "replica");
            world.publish(RING);
            client = world.addClient(new NodeId(9, 9), "client", (from, reply) -> replies.add(reply));
            world.start(REPLICA);
            world.run(Duration.ofSeconds(1));
        }

        /** Returns the final value of the counter, or null if it is absent. */
        byte @Nullable [] run(Consistency level) {
            Cell initial = new Cell.Live(nextVersion(), Cell.NEVER, TypedValue.string(new byte[] {41}));
            send(new PeerRequest.Write(++lastId, RING.epoch(), deadline(), COUNTER, initial));
            Version ballot = nextVersion();
            assertThat(send(new PeerRequest.Prepare(++lastId, RING.epoch(), deadline(), COUNTER, ballot, null)))
                    .isInstanceOfSatisfying(
                            PeerReply.Promised.class,
                            promise -> assertThat(promise.cell()).isEqualTo(initial));

            evictUpTo(initial.version());
            assertThat(read(level)).as("the evicted counter").isNull();

            Cell incremented = new Cell.Live(ballot, Cell.NEVER, TypedValue.string(new byte[] {42}));
            List<PeerReply.AncestryLink> ancestry = List.of(new PeerReply.AncestryLink(ballot, initial.version()));
            send(new PeerRequest.Accept(
                    ++lastId, RING.epoch(), deadline(), COUNTER, incremented, ancestry, null, null));
            return read(level);
        }

        private Version nextVersion() {
            world.run(Duration.ofMillis(10));
            return new Version(Version.before(client.clock().wallMillis()).timestamp(), REPLICA);
        }

        private void evictUpTo(Version version) {
            int firstSlot = RING.firstSlot(RING.partitionOf(COUNTER.slot()));
            Key key = RangeTombstone.key(COUNTER.cache(), firstSlot, firstSlot + RING.slotsPerPartition() - 1);
            Cell rangeTombstone = RangeTombstone.evicting(version.timestamp());
            client.network()
                    .send(REPLICA, new PeerRequest.Write(++lastId, RING.epoch(), deadline(), key, rangeTombstone));
            // The mutant does not reply to evicting range tombstones.
            world.run(Duration.ofMillis(500));
            replies.clear();
        }

        private byte @Nullable [] read(Consistency level) {
            Message reply = send(new ClientRequest.Get(++lastId, RING.epoch(), deadline(), COUNTER, level));
            Cell.Live cell = ((ClientReply.Value) ((ClientReply.One) reply).result()).cell();
            return cell == null ? null : cell.bytes();
        }

        private long deadline() {
            return client.clock().monotonicNanos() + TIMEOUT.toNanos();
        }

        private Message send(Message request) {
            client.network().send(REPLICA, request);
            assertThat(world.runUntil(() -> !replies.isEmpty(), TIMEOUT))
                    .as("the replica answers")
                    .isTrue();
            return replies.remove();
        }
    }
}
