package io.murmur.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Verifies that a coordinator that is cut off does not restamp a write that its client completes elsewhere. */
class IsolatedCoordinatorTest {

    private static final NodeId FIRST = new NodeId(1, 1);
    private static final NodeId SECOND = new NodeId(2, 2);
    private static final NodeId ISOLATED = new NodeId(3, 3);
    private static final NodeId CLIENT = new NodeId(9, 9);
    private static final List<Member> MEMBERS = Stream.of(FIRST, SECOND, ISOLATED)
            .map(id -> new Member(id, "node" + id.low(), "host" + id.low(), 7000, "region", "zone", 1))
            .toList();
    private static final Ring RING = RingPlanner.first(16, 3, MEMBERS);
    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "key");
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    @Test
    void overwrittenValueDoesNotReturn() {
        assertThat(new Cluster(Mutant.NONE).valueAfterCut()).isIn("latest", "unacknowledged");
    }

    @Test
    void mutantRestoresOverwrittenValue() {
        assertThat(new Cluster(Mutant.RESTAMP_BEFORE_QUORUM_REPLIES).valueAfterCut())
                .isEqualTo("overwritten");
    }

    private static final class Cluster {
        private final Map<Long, ClientReply.Result> results = new HashMap<>();
        private final World world;
        private final ClientEnvironment client;
        private long lastId;

        Cluster(Mutant mutant) {
            world = new World(
                    1,
                    WorldSettings.DEFAULT,
                    MurmurProcess.with(mutant, SimulationProfile.HINTS_ALONE),
                    Transcript.NONE);
            MEMBERS.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(RING);
            client = world.addClient(CLIENT, "client", (from, message) -> {
                ClientReply.One reply = (ClientReply.One) message;
                results.put(reply.id(), reply.result());
            });
            world.startAll();
            world.run(Duration.ofSeconds(3));
        }

        /** Retries a write past the isolated node, overwrites it, and returns the value after the cut has ended. */
        String valueAfterCut() {
            Runnable heal = world.cut(Set.of(ISOLATED), Set.of(FIRST, SECOND));
            put(ISOLATED, "unacknowledged", newOrigin(300));
            world.run(Duration.ofMillis(10));
            IdempotencyKey origin = newOrigin(0);
            put(ISOLATED, "overwritten", origin);
            world.run(Duration.ofMillis(50));

            put(FIRST, "overwritten", new IdempotencyKey(origin.version(), origin.sinceNanos(), true));
            assertThat(lastResult()).isInstanceOf(ClientReply.Written.class);
            put(FIRST, "latest", newOrigin(0));
            assertThat(lastResult()).isInstanceOf(ClientReply.Written.class);
            heal.run();
            world.run(Duration.ofSeconds(10));

            ClientRequest get = new ClientRequest.Get(++lastId, RING.epoch(), deadline(), KEY, Consistency.ALL);
            client.network().send(FIRST, get);
            ClientReply.Value value = (ClientReply.Value) lastResult();
            return new String(Objects.requireNonNull(value.cell()).bytes(), UTF_8);
        }

        private IdempotencyKey newOrigin(long aheadMillis) {
            long timestamp =
                    Version.before(client.clock().wallMillis() + aheadMillis).timestamp();
            return new IdempotencyKey(
                    new Version(timestamp, CLIENT), client.clock().monotonicNanos(), false);
        }

        private void put(NodeId node, String text, IdempotencyKey origin) {
            ClientRequest request = new ClientRequest.Put(
                    ++lastId,
                    RING.epoch(),
                    deadline(),
                    KEY,
                    TypedValue.string(text.getBytes(UTF_8)),
                    ClientRequest.TTL_NONE,
                    Consistency.QUORUM,
                    false,
                    false,
                    origin);
            client.network().send(node, request);
        }

        private ClientReply.Result lastResult() {
            assertThat(world.runUntil(() -> results.containsKey(lastId), TIMEOUT))
                    .isTrue();
            return Objects.requireNonNull(results.get(lastId));
        }

        private long deadline() {
            return client.clock().monotonicNanos() + TIMEOUT.toNanos();
        }
    }
}
