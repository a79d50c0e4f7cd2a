package io.murmur.redis.command.cluster;

import com.google.common.hash.Hashing;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.backend.RedisTopology.NodeEndpoint;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Selects the node that a Sentinel client should use as its master. Some clients query all nodes and use the first
 * reply, so all nodes must agree without communicating. They use weighted rendezvous hashing (Thaler and Ravishankar,
 * 1998) of the client's address over the live nodes. Clients are spread by node weight, and a failure moves only the
 * failed node's clients.
 *
 * <p>A restarted node regains its clients gradually over {@link #RAMP_UP_SECONDS}. Its caches are cold, and clients
 * that poll every second would otherwise all return simultaneously.
 */
final class SentinelMasterSelector {

    static final int RAMP_UP_SECONDS = 60;

    private SentinelMasterSelector() {}

    /**
     * Returns the master for a client, or null if no node is serving.
     *
     * @param name the client's master name; if it names a zone or region, nodes located there are preferred
     * @param client the client's address, without the port
     */
    static @Nullable NodeEndpoint of(RedisTopology topology, String name, String client, long wallMillis) {
        List<NodeEndpoint> candidates = candidates(topology, name);
        long earliestStart = candidates.stream()
                .mapToLong(NodeEndpoint::startedSeconds)
                .min()
                .orElse(0);
        return candidates.stream()
                .filter(endpoint -> {
                    long age = wallMillis / 1000 - endpoint.startedSeconds();
                    // Nodes that started together do not count as restarted. A start time in the future means clock
                    // skew.
                    boolean isRestarted = endpoint.startedSeconds() > earliestStart + RAMP_UP_SECONDS && age >= 0;
                    return !isRestarted || age >= Long.remainderUnsigned(hash(client, endpoint), RAMP_UP_SECONDS);
                })
                .max(Comparator.comparingDouble((NodeEndpoint endpoint) -> score(client, endpoint))
                        .thenComparing(endpoint -> endpoint.member().id()))
                .orElse(null);
    }

    /**
     * Returns the serving nodes of the named zone or region, falling back to the local region and then to all regions.
     */
    private static List<NodeEndpoint> candidates(RedisTopology topology, String name) {
        List<NodeEndpoint> serving = serving(topology);
        NodeEndpoint self = topology.endpoints().get(topology.self());
        List<Predicate<Member>> preferences = List.of(
                member -> member.zone().equals(name),
                member -> member.region().equals(name),
                member -> self != null && member.region().equals(self.member().region()));
        for (Predicate<Member> preference : preferences) {
            List<NodeEndpoint> found = serving.stream()
                    .filter(endpoint -> preference.test(endpoint.member()))
                    .toList();
            if (!found.isEmpty()) {
                return found;
            }
        }
        return serving;
    }

    /** Returns the nodes that a Sentinel may name as master. */
    static List<NodeEndpoint> serving(RedisTopology topology) {
        return topology.endpoints().values().stream()
                .filter(node -> topology.takesClients(node) && topology.isStayingMember(node))
                .toList();
    }

    /** Returns the rendezvous score. The highest score wins, with a probability proportional to the node's weight. */
    private static double score(String client, NodeEndpoint endpoint) {
        double share = ((hash(client, endpoint) >>> 11) + 0.5) * 0x1.0p-53;
        return -endpoint.member().weight() / Math.log(share);
    }

    private static long hash(String client, NodeEndpoint endpoint) {
        NodeId node = endpoint.member().id();
        return Hashing.murmur3_128()
                .newHasher()
                .putLong(node.high())
                .putLong(node.low())
                .putString(client, StandardCharsets.UTF_8)
                .hash()
                .asLong();
    }
}
