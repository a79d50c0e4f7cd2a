package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.EndpointAttributes;
import io.murmur.cluster.message.EndpointDigest;
import io.murmur.cluster.message.EndpointLoad;
import io.murmur.cluster.message.EndpointState;
import io.murmur.cluster.message.EndpointStatus;
import io.murmur.engine.ClusterView;
import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.node.redis.ClusterAdapter;
import io.murmur.redis.backend.RedisTopology;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Which nodes clients of Redis are led to. */
class RespPortTest {

    private static final NodeId SELF = new NodeId(0, 1);
    private static final NodeId MOVED = new NodeId(0, 2);

    private static Member member(NodeId node, int port) {
        return new Member(node, "n" + node.low(), "127.0.0.1", port, "region", "zone", 1);
    }

    private static EndpointView heard(Member member, LivenessState standing) {
        EndpointAttributes attributes =
                new EndpointAttributes(member, 8000, 6379, EndpointStatus.UP, EndpointLoad.NONE, "test", 1);
        return new EndpointView(
                new EndpointState(new EndpointDigest(member.id(), 1, 1, 1, 1), attributes), standing, 0, 0);
    }

    private static boolean isAlive(Member inTheRing, Member heard) {
        return isAlive(inTheRing, heard, LivenessState.ALIVE);
    }

    private static boolean isAlive(Member inTheRing, Member heard, LivenessState standing) {
        Member self = member(SELF, 7001);
        Ring ring = new Ring(1, 1, 2, List.of(self, inTheRing), List.of(List.of(SELF, MOVED)));
        List<EndpointView> endpoints = List.of(heard(self, LivenessState.ALIVE), heard(heard, standing));
        ClusterView view = new ClusterView(ring, endpoints, Duration.ofMinutes(1), null, null);
        RedisTopology topology = ClusterAdapter.topology(view, SELF);
        return Objects.requireNonNull(topology.places().get(MOVED)).isAlive();
    }

    @Test
    void nobodyIsLedToANodeThatHasMovedBeforeItsAddressIsAgreedOn() {
        assertThat(isAlive(member(MOVED, 7002), member(MOVED, 7002))).isTrue();
        assertThat(isAlive(member(MOVED, 7002), member(MOVED, 7003))).isFalse();
    }

    /** Jedis asks after 4 s, when a frozen node is a suspect and not yet dead, and gives up after 10 s. */
    @Test
    void nobodyIsLedToASuspect() {
        Member member = member(MOVED, 7002);

        assertThat(isAlive(member, member, LivenessState.SUSPECT)).isFalse();
    }
}
