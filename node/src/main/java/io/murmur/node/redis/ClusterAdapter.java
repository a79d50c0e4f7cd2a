package io.murmur.node.redis;

import io.murmur.engine.ClusterView;
import io.murmur.engine.Engine;
import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.node.control.CacheAdmin;
import io.murmur.node.control.ControlLoop;
import io.murmur.node.net.ShardLinks;
import io.murmur.peer.AdvertisedPorts;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointStatus;
import io.murmur.redis.backend.ClusterBackend;
import io.murmur.redis.backend.RedisTopology;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Gives the Redis server this node's view of the cluster, from the ring, gossip and the links to other nodes. */
public final class ClusterAdapter implements ClusterBackend {

    private final NodeId self;
    private final Engine engine;
    private final ControlLoop control;
    private final ShardLinks links;
    private final CacheAdmin cacheAdmin;
    private final BooleanSupplier isStopping;
    private final BooleanSupplier hasLocalFault;
    private final Predicate<SocketAddress> isExternalClient;

    public ClusterAdapter(
            NodeId self,
            Engine engine,
            ControlLoop control,
            ShardLinks links,
            CacheAdmin cacheAdmin,
            BooleanSupplier isStopping,
            BooleanSupplier hasLocalFault,
            Predicate<SocketAddress> isExternalClient) {
        this.self = self;
        this.engine = engine;
        this.control = control;
        this.links = links;
        this.cacheAdmin = cacheAdmin;
        this.isStopping = isStopping;
        this.hasLocalFault = hasLocalFault;
        this.isExternalClient = isExternalClient;
    }

    @Override
    public boolean wasIsolatedSince(long nanos) {
        return engine.wasIsolatedSince(nanos);
    }

    @Override
    public boolean isExternalClient(SocketAddress client) {
        return isExternalClient.test(client);
    }

    @Override
    public @Nullable String notReadyBecause() {
        return control.notServingReason();
    }

    @Override
    public boolean hasFault() {
        return hasLocalFault.getAsBoolean();
    }

    @Override
    public CompletableFuture<Optional<String>> alterCache(String cache, List<String> settings) {
        return failureOf(cacheAdmin.set(cache, settings));
    }

    @Override
    public CompletableFuture<Optional<String>> createDatabase(String cache) {
        return failureOf(cacheAdmin.create(cache, List.of()));
    }

    private static CompletableFuture<Optional<String>> failureOf(CompletableFuture<?> change) {
        return change.handle((changed, failure) -> failure == null
                ? Optional.empty()
                : Optional.of(String.valueOf(CacheAdmin.Refused.of(failure).getMessage())));
    }

    @Override
    public CompletableFuture<RedisTopology> topology() {
        return engine.queryCluster(view -> topology(view, self))
                .thenCompose(known -> engine.shards()
                        .get(0)
                        .query(shard -> known.withReachability(
                                node -> node.equals(self) ? !isStopping.getAsBoolean() : shard.isAlive(node),
                                node -> node.equals(self) ? isStopping.getAsBoolean() : links.isConnected(node))));
    }

    /** Returns whether a node announces a fault, or is cut off from enough nodes of its region to lose a quorum. */
    private static boolean isFaulty(EndpointAttributes node, Ring ring) {
        long cutLinks = node.faults().unreachable().stream()
                .map(ring::member)
                .filter(peer ->
                        peer != null && peer.region().equals(node.member().region()))
                .count();
        return node.faults().isFaulty() || 2 * cutLinks >= ring.replicas();
    }

    /**
     * Builds the topology for Redis clients from the ring and gossip. A node that gossip has not reported yet has port
     * 0.
     *
     * <p>This node is included even if it has left the ring. Lettuce prefers the view with the most nodes, so it keeps
     * its connection to this node instead of failing the commands in flight.
     */
    public static RedisTopology topology(ClusterView view, NodeId self) {
        Map<NodeId, RedisTopology.NodeEndpoint> nodes = new LinkedHashMap<>();
        Ring ring = view.ring();
        if (ring != null) {
            for (Member member : ring.participants()) {
                boolean isAlive = member.id().equals(self) || !view.isDead(member.id());
                nodes.put(member.id(), new RedisTopology.NodeEndpoint(member, 0, isAlive, 0));
            }
        }
        Map<NodeId, AdvertisedPorts> clusterModePorts = new HashMap<>();
        Map<NodeId, AdvertisedPorts> sentinelPorts = new HashMap<>();
        Set<NodeId> faulty = new HashSet<>();
        for (EndpointView endpoint : view.endpoints()) {
            NodeId id = endpoint.state().digest().node();
            Member gossiped = endpoint.state().attributes().member();
            if (ring != null && id.equals(self)) {
                nodes.putIfAbsent(self, new RedisTopology.NodeEndpoint(gossiped, 0, true, 0));
            }
            if (ring != null && isFaulty(endpoint.state().attributes(), ring)) {
                faulty.add(id);
            }
            RedisTopology.NodeEndpoint entry = nodes.get(id);
            if (entry != null) {
                // The ring and gossip learn a node's new address at different times. Clients may not reach the node
                // until both agree.
                boolean addressMatches =
                        gossiped.address().equals(entry.member().address());
                // Do not send clients to a suspected node either: Jedis requests the slot map after waiting 4 s, and
                // gives up after 10 s. If the node is alive after all, the other replicas can still serve its keys.
                boolean serves = addressMatches && (id.equals(self) || endpoint.liveness() == LivenessState.ALIVE);
                nodes.put(
                        id,
                        new RedisTopology.NodeEndpoint(
                                entry.member(),
                                endpoint.state().attributes().respPort(),
                                serves,
                                endpoint.state().attributes().status() == EndpointStatus.STOPPING,
                                endpoint.state().digest().generation()));
                AdvertisedPorts ports = endpoint.state().attributes().clusterMode();
                if (ports != null) {
                    clusterModePorts.put(id, ports);
                }
                AdvertisedPorts sentinel = endpoint.state().attributes().sentinel();
                if (sentinel != null) {
                    sentinelPorts.put(id, sentinel);
                }
            }
        }
        return new RedisTopology(self, ring, nodes, view.externalAddresses(), clusterModePorts, sentinelPorts, faulty);
    }
}
