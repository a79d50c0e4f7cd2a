package io.murmur.scenarios;

import static io.murmur.scenarios.ThreeNodes.MEMBERS;
import static io.murmur.scenarios.ThreeNodes.RING;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.simulation.ClusterScenario;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Verifies that an isolated or late coordinator does not repeat a write that its client completes elsewhere. */
class IsolatedCoordinatorTest {

    private static final NodeId FIRST = MEMBERS.get(0).id();
    private static final NodeId SECOND = MEMBERS.get(1).id();
    private static final NodeId ISOLATED = MEMBERS.get(2).id();
    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "key");
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @Test
    void overwrittenValueDoesNotReturn() {
        assertThat(new Cluster(Mutant.NONE).valueAfterCut()).isIn("latest", "unacknowledged");
    }

    @Test
    void mutantRestoresOverwrittenValue() {
        assertThat(new Cluster(QuorumMutants.RESTAMP_ON_EVERY_RETRY).valueAfterCut())
                .isEqualTo("overwritten");
    }

    @Test
    void writeThatWaitedForTheClockCheckIsNotAppliedAgain() {
        assertThat(new Cluster(Mutant.NONE).valueAfterClockCheck()).isEqualTo("latest");
    }

    @Test
    void lateAttemptIsNotAppliedAgainWhileAReplicaIsDown() {
        assertThat(new Cluster(Mutant.NONE).valueAfterLateAttempt()).isEqualTo("latest");
    }

    private static final class Cluster {
        private final Map<Long, ClientReply.Result> results = new HashMap<>();
        private final ThreeNodes nodes;
        private long lastId;

        Cluster(Mutant mutant) {
            nodes = ThreeNodes.start(mutant, SimulationProfile.HINTS_ALONE, message -> {
                ClientReply.One reply = (ClientReply.One) message;
                results.put(reply.id(), reply.result());
            });
        }

        /** The isolated node has already issued a ballot above the later write. */
        String valueAfterCut() {
            Runnable heal = nodes.world().cut(Set.of(ISOLATED), Set.of(FIRST, SECOND));
            put(ISOLATED, "unacknowledged", nodes.newOrigin(300));
            nodes.world().run(Duration.ofMillis(10));
            return valueAfterRetry(heal);
        }

        /** The isolated node holds the write until it has checked its clock, which is behind by more than that wait. */
        String valueAfterClockCheck() {
            nodes.world().crash(ISOLATED);
            nodes.world().skew(ISOLATED, -300);
            Runnable heal = nodes.world().cut(Set.of(ISOLATED), Set.of(FIRST, SECOND));
            nodes.world().start(ISOLATED);
            // The retry must succeed although the key has a version above its id.
            put(FIRST, "earlier", nodes.newOrigin(100));
            assertThat(lastResult()).isInstanceOf(ClientReply.Written.class);
            return valueAfterRetry(heal);
        }

        /**
         * A write succeeds without the isolated node and is overwritten. Its first attempt reaches that node only after
         * one of the two replicas that stored it has crashed.
         */
        String valueAfterLateAttempt() {
            put(FIRST, "earlier", nodes.newOrigin(0));
            nodes.world().run(Duration.ofMillis(100));
            Runnable heal = nodes.world().cut(Set.of(FIRST), Set.of(ISOLATED));
            IdempotencyKey origin = nodes.newOrigin(0);
            put(FIRST, "overwritten", origin.asRetry());
            assertThat(lastResult()).isInstanceOf(ClientReply.Written.class);
            nodes.world().crash(FIRST);
            put(SECOND, "latest", nodes.newOrigin(1));
            assertThat(lastResult()).isInstanceOf(ClientReply.Written.class);
            nodes.world().run(Duration.ofSeconds(4));

            // A request does not show how long it was in a socket buffer, so the write appears to start now.
            put(
                    ISOLATED,
                    "overwritten",
                    new IdempotencyKey(origin.version(), nodes.deadline(Duration.ZERO), false, origin.clientId()));
            lastResult();
            heal.run();
            nodes.world().start(FIRST);
            return valueAfterRepair();
        }

        /** Retries a write past the isolated node, overwrites it, and returns the value after the cut has ended. */
        private String valueAfterRetry(Runnable heal) {
            IdempotencyKey origin = nodes.newOrigin(0);
            put(ISOLATED, "overwritten", origin);
            nodes.world().run(Duration.ofMillis(50));

            put(FIRST, "overwritten", origin.asRetry());
            assertThat(lastResult()).isInstanceOf(ClientReply.Written.class);
            put(FIRST, "latest", nodes.newOrigin(0));
            assertThat(lastResult()).isInstanceOf(ClientReply.Written.class);
            heal.run();
            return valueAfterRepair();
        }

        private String valueAfterRepair() {
            nodes.world().run(Duration.ofSeconds(10));
            ClientRequest get =
                    new ClientRequest.Get(++lastId, RING.epoch(), nodes.deadline(TIMEOUT), KEY, Consistency.ALL);
            nodes.send(FIRST, get);
            ClientReply.Value value = (ClientReply.Value) lastResult();
            return new String(Objects.requireNonNull(value.cell()).bytes(), UTF_8);
        }

        private void put(NodeId node, String text, IdempotencyKey origin) {
            ClientRequest request = new ClientRequest.Put(
                    ++lastId,
                    RING.epoch(),
                    nodes.deadline(TIMEOUT),
                    KEY,
                    TypedValue.string(text.getBytes(UTF_8)),
                    ClientRequest.TTL_NONE,
                    Consistency.QUORUM,
                    false,
                    false,
                    origin,
                    List.of());
            nodes.send(node, request);
        }

        private ClientReply.Result lastResult() {
            assertThat(nodes.world().runUntil(() -> results.containsKey(lastId), TIMEOUT))
                    .isTrue();
            return Objects.requireNonNull(results.get(lastId));
        }
    }
}
