package io.murmur.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.EndpointFaults;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointState;
import io.murmur.peer.EndpointStatus;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which nodes are reported as not having adopted a ring. */
class ClusterViewTest {

    private static final Member A = member(1);
    private static final Member B = member(2);
    private static final Member C = member(3);
    private static final Ring RING = RingPlanner.first(4, 3, List.of(A, B, C));

    private static Member member(int number) {
        return new Member(new NodeId(0, number), "n" + number, "127.0.0.1", 7000 + number, "region", "zone", 1);
    }

    private static EndpointView endpoint(Member member, long ringEpoch, LivenessState liveness) {
        EndpointAttributes attributes = new EndpointAttributes(
                member,
                8000,
                6379,
                EndpointStatus.UP,
                EndpointLoad.NONE,
                "test",
                ClusterVersion.SUPPORTED,
                null,
                null,
                null,
                EndpointFaults.NONE);
        return new EndpointView(
                new EndpointState(new EndpointDigest(member.id(), 1, 1, 1, ringEpoch), attributes), liveness, 0, 0);
    }

    private static ClusterView view(Duration gossipUptime, EndpointView... endpoint) {
        return new ClusterView(RING, List.of(endpoint), gossipUptime, null, null);
    }

    @Test
    void nodesBehindIncludesUndiscoveredButNotDeadNodes() {
        EndpointView self = endpoint(A, 7, LivenessState.ALIVE);
        Duration started = Duration.ofSeconds(1);

        assertThat(view(started, self, endpoint(C, 6, LivenessState.DEAD)).nodesBehind(7))
                .containsExactly(B.id());
        assertThat(view(started, self, endpoint(B, 6, LivenessState.SUSPECT), endpoint(C, 8, LivenessState.ALIVE))
                        .nodesBehind(7))
                .containsExactly(B.id());
        assertThat(view(ClusterView.DISCOVERY_TIMEOUT, self).nodesBehind(7)).isEmpty();
    }
}
