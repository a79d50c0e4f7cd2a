package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.PeerReply;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Changed;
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
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Verifies how atomic operations treat expiry times when each request goes through a different coordinator. */
class TtlOperationsTest {

    private static final List<Member> MEMBERS = IntStream.rangeClosed(1, 3)
            .mapToObj(n -> new Member(new NodeId(n, n), "node" + n, "host" + n, 7000, "region", "zone", 1))
            .toList();
    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "session");
    private static final Duration TTL = Duration.ofSeconds(3);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** The smallest value that replicas cannot record as a result. */
    private static final byte[] LARGE = new byte[PeerReply.MAX_RESULT_BYTES];

    @Test
    void updatedValueExpiresAtItsOriginalTime() {
        assertThat(survivesUpdates(Mutant.NONE)).isFalse();
        assertThat(survivesUpdates(Mutant.REPLACE_DROPS_TTL)).isTrue();
    }

    private static boolean survivesUpdates(Mutant mutant) {
        Client client = new Client(mutant);
        client.apply(new AtomicOperation.PutIfAbsent(new byte[1], TTL.toMillis()), null);
        client.apply(new AtomicOperation.Replace(new byte[2], AtomicOperation.TTL_KEEP), null);
        client.apply(new AtomicOperation.CompareAndSet(new byte[2], new byte[3], AtomicOperation.TTL_KEEP), null);
        client.apply(new AtomicOperation.GetAndPut(new byte[4], AtomicOperation.TTL_KEEP), null);
        return client.isPresentAfterTtl();
    }

    @Test
    void retriedTouchOfLargeValueSucceedsWithoutUndoingALaterTtlChange() {
        assertThat(survivesRetriedTouch(Mutant.NONE)).isTrue();
        assertThat(survivesRetriedTouch(Mutant.REPEAT_RETRIED_TOUCH)).isFalse();
    }

    private static boolean survivesRetriedTouch(Mutant mutant) {
        Client client = new Client(mutant);
        client.apply(new AtomicOperation.PutIfAbsent(LARGE, ClientRequest.TTL_NONE), null);
        AtomicOperation touch = new AtomicOperation.GetAndTouch(TTL.toMillis());
        Origin first = client.newOrigin();
        assertThat(client.apply(touch, first).value()).isEqualTo(LARGE);
        client.apply(new AtomicOperation.Expire(ClientRequest.TTL_NONE), null);
        client.apply(touch, new Origin(first.version(), first.sinceNanos(), true));
        return client.isPresentAfterTtl();
    }

    /** A client of a new cluster. */
    private static final class Client {
        private static final NodeId ID = new NodeId(9, 9);

        private final Queue<Message> replies = new ArrayDeque<>();
        private final World world;
        private final ClientEnvironment environment;
        private int lastId;

        Client(Mutant mutant) {
            world = new World(
                    1, WorldSettings.DEFAULT, MurmurProcess.with(mutant, SimulationProfile.BRIEF), Transcript.NONE);
            MEMBERS.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(RingPlanner.first(16, 3, MEMBERS));
            environment = world.addClient(ID, "client", (from, reply) -> replies.add(reply));
            world.startAll();
            world.run(Duration.ofSeconds(3));
        }

        Origin newOrigin() {
            Version id =
                    new Version(Version.before(environment.clock().wallMillis()).timestamp(), ID);
            return new Origin(id, environment.clock().monotonicNanos(), false);
        }

        Changed apply(AtomicOperation operation, @Nullable Origin origin) {
            ClientReply.Result result =
                    send(new ClientRequest.Change(++lastId, 0, deadline(), KEY, operation, false, origin));
            assertThat(result).matches(it -> it instanceof Changed changed && changed.applied(), "applied");
            return (Changed) result;
        }

        boolean isPresentAfterTtl() {
            world.run(TTL.multipliedBy(2));
            ClientReply.Result result = send(new ClientRequest.Get(++lastId, 0, deadline(), KEY, Level.SERIAL));
            return ((ClientReply.Value) result).cell() != null;
        }

        private long deadline() {
            return environment.clock().monotonicNanos() + TIMEOUT.toNanos();
        }

        private ClientReply.Result send(ClientRequest request) {
            environment.network().send(MEMBERS.get(lastId % MEMBERS.size()).id(), request);
            assertThat(world.runUntil(() -> !replies.isEmpty(), TIMEOUT)).isTrue();
            return ((ClientReply.One) replies.remove()).result();
        }
    }
}
