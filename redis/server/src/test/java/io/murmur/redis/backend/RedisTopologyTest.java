package io.murmur.redis.backend;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RedisTopologyTest {

    private static final NodeId A = new NodeId(0, 1);
    private static final NodeId B = new NodeId(0, 2);
    private static final NodeId C = new NodeId(0, 3);

    private static RedisTopology.NodeEndpoint endpoint(NodeId node, boolean isAlive) {
        return new RedisTopology.NodeEndpoint(
                new Member(node, "n", "127.0.0.1", 7101, "region", "zone", 1), 6379, isAlive, 0);
    }

    @Test
    void marksUnreachableNodesAsDown() {
        RedisTopology known =
                new RedisTopology(A, null, Map.of(A, endpoint(A, true), B, endpoint(B, true), C, endpoint(C, false)));

        RedisTopology reached = known.withReachability(node -> !node.equals(B), node -> false);

        assertThat(reached.endpoints())
                .isEqualTo(Map.of(A, endpoint(A, true), B, endpoint(B, false), C, endpoint(C, false)));
    }
}
