package io.murmur.node.http.endpoints;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.engine.ClusterView;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.node.http.HttpStatusException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when a member never seen in gossip counts as dead. {@link OperatorTest} covers the other requests. */
class RingChangeRequestTest {

    private static final Member A = member(1, "a");
    private static final Member B = member(2, "b");
    private static final Ring RING = RingPlanner.first(4, 2, List.of(A, B));

    private static Member member(long id, String name) {
        return new Member(new NodeId(0, id), name, name, 7000, "region", "zone-" + name, 1);
    }

    private static RingChange read(String json, Duration listening) throws HttpStatusException {
        return RingChangeRequest.read(json, new ClusterView(RING, List.of(), listening, null, null), RING);
    }

    @Test
    void unseenMemberIsNotDeadShortlyAfterStartup() {
        Duration shortly = Duration.ofSeconds(3);

        assertThatThrownBy(() -> read("{\"change\": \"remove\", \"node\": \"b\"}", shortly))
                .isInstanceOf(HttpStatusException.class)
                .hasMessageContaining("'b' has not been seen in gossip yet")
                .hasMessageContaining("--even-if-alive");
        assertThatThrownBy(() -> read("{\"change\": \"replace\", \"node\": \"b\", \"by\": \"c\"}", shortly))
                .isInstanceOf(HttpStatusException.class)
                .hasMessageContaining("'b' has not been seen in gossip yet");
    }

    @Test
    void unseenMemberIsDeadAfterTimeout() throws HttpStatusException {
        assertThat(read("{\"change\": \"remove\", \"node\": \"b\", \"acceptRisk\": true}", Duration.ofSeconds(30)))
                .isEqualTo(new RingChange.Remove(B.id()));
    }

    @Test
    void evenIfAliveForcesRemoval() throws HttpStatusException {
        assertThat(read(
                        "{\"change\": \"remove\", \"node\": \"b\", \"evenIfAlive\": true, \"acceptRisk\": true}",
                        Duration.ZERO))
                .isEqualTo(new RingChange.Remove(B.id()));
    }
}
