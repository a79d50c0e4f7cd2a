package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.protocol.Origin;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Verifies that an atomic operation sees an acknowledged write that its coordinator's replica has missed. */
class StaleCoordinatorTest {

    private static final List<Member> MEMBERS = IntStream.rangeClosed(1, 3)
            .mapToObj(n -> new Member(new NodeId(n, n), "node" + n, "host" + n, 7000, "region", "zone", 1))
            .toList();
    private static final Ring RING = RingPlanner.first(16, 3, MEMBERS);
    private static final NodeId CLIENT = new NodeId(9, 9);
    private static final Key LOCK = Key.of(ClusterScenario.CACHE.name(), "lock");
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final AtomicOperation ACQUIRE = new AtomicOperation.PutIfAbsent(new byte[] {2}, 0);
    private static final AtomicOperation REPLACE = new AtomicOperation.Replace(new byte[] {2}, 0);

    @Test
    void takenLockIsNotAcquired() {
        assertThat(new Cluster(Mutant.NONE).isApplied(LOCK, ACQUIRE)).isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = {"IGNORE_ACCEPT_CONDITION", "STORE_UNCONFIRMED_PROPOSAL"})
    void mutantAcquiresTakenLock(Mutant mutant) {
        assertThat(new Cluster(mutant).isApplied(LOCK, ACQUIRE)).isTrue();
    }

    @Test
    void presentKeyIsReplaced() {
        assertThat(new Cluster(Mutant.NONE).isApplied(LOCK, REPLACE)).isTrue();
    }

    @Test
    void mutantReportsPresentKeyAsAbsent() {
        assertThat(new Cluster(Mutant.CONFIRM_EVERY_ABSENCE).isApplied(LOCK, REPLACE))
                .isFalse();
    }

    /** Three replicas, of which only the first, which coordinates, lacks the lock. */
    private static final class Cluster {
        private final Queue<Message> replies = new ArrayDeque<>();
        private final World world;
        private final ClientEnvironment client;
        private long lastId;

        Cluster(Mutant mutant) {
            world = new World(
                    1, WorldSettings.DEFAULT, MurmurProcess.with(mutant, SimulationProfile.BRIEF), Transcript.NONE);
            MEMBERS.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(RING);
            client = world.addClient(CLIENT, "client", (from, reply) -> replies.add(reply));
            world.startAll();
            world.run(Duration.ofSeconds(3));
            Version version =
                    new Version(Version.before(client.clock().wallMillis()).timestamp(), CLIENT);
            Cell taken = new Cell.Live(version, Cell.NEVER, new byte[] {1});
            Origin origin = new Origin(version, client.clock().monotonicNanos(), false);
            for (Member replica : MEMBERS.subList(1, 3)) {
                send(replica, new PeerRequest.Write(++lastId, RING.epoch(), deadline(), LOCK, taken, origin));
            }
            // Raises the promise bound, which the fast path needs.
            assertThat(isApplied(Key.of(LOCK.cache(), "other"), ACQUIRE)).isTrue();
        }

        boolean isApplied(Key key, AtomicOperation operation) {
            Version id = new Version(Version.before(client.clock().wallMillis()).timestamp(), CLIENT);
            Origin origin =
                    operation.equals(ACQUIRE) ? new Origin(id, client.clock().monotonicNanos(), false) : null;
            Message reply = send(
                    MEMBERS.getFirst(),
                    new ClientRequest.Change(++lastId, 0, deadline(), key, operation, false, origin));
            return ((ClientReply.Changed) ((ClientReply.One) reply).result()).applied();
        }

        private long deadline() {
            return client.clock().monotonicNanos() + TIMEOUT.toNanos();
        }

        private Message send(Member node, Message request) {
            client.network().send(node.id(), request);
            assertThat(world.runUntil(() -> !replies.isEmpty(), TIMEOUT)).isTrue();
            return replies.remove();
        }
    }
}
