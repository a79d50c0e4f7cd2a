package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.ClusterView;
import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.node.redis.ClusterAdapter;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.EndpointFaults;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointState;
import io.murmur.peer.EndpointStatus;
import io.murmur.redis.backend.RedisTopology;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which nodes the cluster topology advertises to Redis clients. */
class RespTopologyTest {

    private static final NodeId SELF = new NodeId(0, 1);
    private static final NodeId MOVED = new NodeId(0, 2);

    private static Member member(NodeId node, int port) {
        return new Member(node, "n" + node.low(), "127.0.0.1", port, "region", "zone", 1);
    }

    private static EndpointView gossiped(Member member, LivenessState liveness) {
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
                new EndpointState(new EndpointDigest(member.id(), 1, 1, 1, 1), attributes), liveness, 0, 0);
    }

    private static boolean isAlive(Member inTheRing, Member gossiped) {
        return isAlive(inTheRing, gossiped, LivenessState.ALIVE);
    }

    private static boolean isAlive(Member inTheRing, Member gossiped, LivenessState liveness) {
        Member self = member(SELF, 7001);
        Ring ring = new Ring(1, 1, 2, List.of(self, inTheRing), List.of(List.of(SELF, MOVED)));
        List<EndpointView> endpoints = List.of(gossiped(self, LivenessState.ALIVE), gossiped(gossiped, liveness));
        ClusterView view = new ClusterView(ring, endpoints, Duration.ofMinutes(1), null, null);
        RedisTopology topology = ClusterAdapter.topology(view, SELF);
        return Objects.requireNonNull(topology.endpoints().get(MOVED)).isAlive();
    }

    @Test
    void hidesMovedNodeUntilRingHasItsAddress() {
        assertThat(isAlive(member(MOVED, 7002), member(MOVED, 7002))).isTrue();
        assertThat(isAlive(member(MOVED, 7002), member(MOVED, 7003))).isFalse();
    }

    @Test
    void nodeOutsideTheRingListsItselfButDoesNotCountAsAMember() {
        Member member = member(MOVED, 7002);
        Ring ring = new Ring(1, 1, 1, List.of(member), List.of(List.of(MOVED)));
        List<EndpointView> endpoints =
                List.of(gossiped(member(SELF, 7001), LivenessState.ALIVE), gossiped(member, LivenessState.DEAD));
        ClusterView view = new ClusterView(ring, endpoints, Duration.ofMinutes(1), null, null);

        assertThat(ClusterAdapter.topology(view, SELF).endpoints()).containsOnlyKeys(SELF, MOVED);
        assertThat(ClusterAdapter.topology(view, SELF).isAtLeastHalfAlive()).isFalse();
        assertThat(ClusterAdapter.topology(view, MOVED).endpoints()).containsOnlyKeys(MOVED);
    }

    /** Jedis refreshes its topology after 4 s, when a paused node is only suspect, and gives up after 10 s. */
    @Test
    void hidesSuspectNode() {
        Member member = member(MOVED, 7002);

        assertThat(isAlive(member, member, LivenessState.SUSPECT)).isFalse();
    }

    /** Node 1 of five announces cut links. It must also avoid itself. */
    @ParameterizedTest
    @CsvSource({"3, 2, false", "3, 2 3, true", "3, 2 9, false", "2, 2, true", "5, 2 3, false"})
    void avoidsNodeThatIsCutOffFromAQuorum(int replicas, String cut, boolean isAvoided) {
        List<Member> members = IntStream.range(0, 5)
                .mapToObj(n -> member(new NodeId(0, n), 7000 + n))
                .toList();
        List<NodeId> unreachable = Stream.of(cut.split(" "))
                .map(n -> new NodeId(0, Long.parseLong(n)))
                .toList();
        EndpointState healthy = gossiped(members.get(1), LivenessState.ALIVE).state();
        EndpointState state = new EndpointState(
                healthy.digest(), healthy.attributes().withFaults(new EndpointFaults(false, unreachable)));
        ClusterView view = new ClusterView(
                RingPlanner.first(16, replicas, members),
                List.of(new EndpointView(state, LivenessState.ALIVE, 0, 0)),
                Duration.ofMinutes(1),
                null,
                null);

        assertThat(ClusterAdapter.topology(view, members.get(1).id()).faulty())
                .isEqualTo(isAvoided ? Set.of(members.get(1).id()) : Set.of());
    }
}
