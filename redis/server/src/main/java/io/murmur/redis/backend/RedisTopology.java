package io.murmur.redis.backend;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.Transition;
import io.murmur.peer.AdvertisedPorts;
import io.murmur.peer.ExternalAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * This node's view of the cluster, from which the {@code CLUSTER} and {@code SENTINEL} replies are built.
 *
 * @param self this node
 * @param ring null until this node has a ring
 * @param endpoints the status of each ring member, of each node known to be joining, and of this node if it has a ring
 * @param externalAddresses the addresses for clients outside the nodes' network
 * @param clusterModePorts the ports for cluster clients, of the nodes that have published them
 * @param sentinelPorts the same for Sentinel clients
 * @param faulty the nodes that run, but whose disk, clock, data or links keep them from serving all requests
 */
public record RedisTopology(
        NodeId self,
        @Nullable Ring ring,
        Map<NodeId, NodeEndpoint> endpoints,
        Map<NodeId, ExternalAddress> externalAddresses,
        Map<NodeId, AdvertisedPorts> clusterModePorts,
        Map<NodeId, AdvertisedPorts> sentinelPorts,
        Set<NodeId> faulty) {

    /** Creates a topology without external addresses, cluster-mode ports, Sentinel ports or faulty nodes. */
    public RedisTopology(NodeId self, @Nullable Ring ring, Map<NodeId, NodeEndpoint> endpoints) {
        this(self, ring, endpoints, Map.of(), Map.of(), Map.of(), Set.of());
    }

    /**
     * The address and liveness of a node.
     *
     * @param respPort the Redis port, or 0 if it is disabled or unknown
     * @param isAlive whether the local node considers the node alive
     * @param isStopping whether the node is shutting down but still redirecting clients
     * @param startedSeconds the start time that the node reports, in seconds since the Unix epoch, or 0 if unknown
     */
    public record NodeEndpoint(Member member, int respPort, boolean isAlive, boolean isStopping, long startedSeconds) {

        /** Creates the status of a node that is not shutting down. */
        public NodeEndpoint(Member member, int respPort, boolean isAlive, long startedSeconds) {
            this(member, respPort, isAlive, false, startedSeconds);
        }

        /**
         * Hashes only the node id, for speed: {@code SlotMasters} makes tens of thousands of lookups per slot map,
         * possibly before JIT warm-up.
         */
        @Override
        public int hashCode() {
            return member.id().hashCode();
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return this == other
                    || (other instanceof NodeEndpoint that
                            && member.id().equals(that.member.id())
                            && member.equals(that.member)
                            && respPort == that.respPort
                            && isAlive == that.isAlive
                            && isStopping == that.isStopping
                            && startedSeconds == that.startedSeconds);
        }

        /** Returns the node id in Redis' format of 40 hexadecimal digits. */
        public String id() {
            return RedisTopology.id(member.id());
        }

        /** Returns {@code host:port} as Redis does, without brackets around an IPv6 address. */
        public String address() {
            return member.host() + ":" + respPort;
        }

        public boolean isServing() {
            return isAlive && respPort != 0;
        }
    }

    /**
     * Returns a copy in which unreachable nodes are marked down. A killed node is unreachable long before gossip
     * declares it dead, and clients must not be routed to it meanwhile.
     *
     * @param isConnected tests whether a stopping node is still connected, that is, has not exited yet
     */
    public RedisTopology withReachability(Predicate<NodeId> isReachable, Predicate<NodeId> isConnected) {
        Map<NodeId, NodeEndpoint> reached = new LinkedHashMap<>();
        endpoints.forEach((node, endpoint) -> reached.put(
                node,
                new NodeEndpoint(
                        endpoint.member(),
                        endpoint.respPort(),
                        endpoint.isAlive() && isReachable.test(node),
                        endpoint.isStopping() && isConnected.test(node),
                        endpoint.startedSeconds())));
        return withEndpoints(reached);
    }

    private RedisTopology withEndpoints(Map<NodeId, NodeEndpoint> others) {
        return new RedisTopology(self, ring, others, externalAddresses, clusterModePorts, sentinelPorts, faulty);
    }

    /** Returns whether a node is a serving {@linkplain #isStayingMember member} of the local region, without a fault. */
    public boolean isHealthy(NodeEndpoint node) {
        return node.isServing()
                && !faulty.contains(node.member().id())
                && isInLocalRegion(node)
                && isStayingMember(node);
    }

    /** Returns whether a node is a ring member both before and after any ring change in progress. */
    public boolean isStayingMember(NodeEndpoint node) {
        Predicate<Member> isNode = member -> member.id().equals(node.member().id());
        Transition transition = ring == null ? null : ring.transition();
        return ring != null
                && ring.members().stream().anyMatch(isNode)
                && (transition == null || transition.members().stream().anyMatch(isNode));
    }

    /**
     * Returns whether clients should be sent to a node: it serves, and is not faulty. Faults are ignored if no healthy
     * node is left, so that clients can still read and delete keys when all disks are full.
     */
    public boolean takesClients(NodeEndpoint node) {
        return node.isServing()
                && (!faulty.contains(node.member().id())
                        || endpoints.values().stream().noneMatch(this::isHealthy));
    }

    /** Returns the topology whose {@link #endpoints} have the addresses for a standalone or Sentinel client. */
    public RedisTopology forClient(boolean isExternal) {
        if (!isExternal) {
            return this;
        }
        Map<NodeId, NodeEndpoint> mapped = new LinkedHashMap<>();
        endpoints.forEach((node, endpoint) -> mapped.put(node, withExternalAddress(endpoint)));
        return new RedisTopology(self, ring, mapped, Map.of(), Map.of(), Map.of(), faulty);
    }

    /** Returns the topology whose {@link #endpoints} have the addresses for a cluster client. */
    public RedisTopology forClusterClient(boolean isExternal) {
        Map<NodeId, NodeEndpoint> mapped = new LinkedHashMap<>();
        endpoints.forEach((node, endpoint) -> mapped.put(node, forClusterClient(endpoint, isExternal)));
        return new RedisTopology(self, ring, mapped, Map.of(), Map.of(), Map.of(), faulty);
    }

    /** Returns the endpoint with its cluster-mode port, or with its Redis port if it has none. */
    public NodeEndpoint forClusterClient(NodeEndpoint endpoint, boolean isExternal) {
        return withPort(endpoint, clusterModePorts, isExternal);
    }

    /** Returns the nodes whose Sentinel port is known, with that port. */
    public List<NodeEndpoint> sentinels(boolean isExternal) {
        return endpoints.values().stream()
                .filter(node -> sentinelPorts.containsKey(node.member().id()))
                .map(node -> withPort(node, sentinelPorts, isExternal))
                .toList();
    }

    private NodeEndpoint withPort(NodeEndpoint endpoint, Map<NodeId, AdvertisedPorts> portsByNode, boolean isExternal) {
        NodeEndpoint standalone = isExternal ? withExternalAddress(endpoint) : endpoint;
        NodeId node = endpoint.member().id();
        AdvertisedPorts ports = portsByNode.get(node);
        return ports == null
                ? standalone
                : new NodeEndpoint(
                        standalone.member(),
                        isExternal && externalAddresses.containsKey(node) ? ports.externalPort() : ports.port(),
                        endpoint.isAlive(),
                        endpoint.isStopping(),
                        endpoint.startedSeconds());
    }

    /** Returns the nodes whose Redis port is known, with that port. */
    public List<NodeEndpoint> redisServers(boolean isExternal) {
        return forClient(isExternal).endpoints.values().stream()
                .filter(node -> node.respPort() != 0)
                .toList();
    }

    /**
     * Returns the fewest live replicas of any key of a cache, minus one for the master. {@code WAIT} must be able to
     * confirm that many, because Redisson makes each lock wait for as many replicas as {@code INFO} reports.
     */
    public int liveReplicas(int replicasOfCache) {
        if (ring == null) {
            return 0;
        }
        int fewest = replicasOfCache;
        for (int partition = 0; partition < ring.partitions(); partition++) {
            int live = 0;
            for (NodeId owner : ring.owners(partition, replicasOfCache)) {
                NodeEndpoint endpoint = endpoints.get(owner);
                if (endpoint != null && endpoint.isAlive()) {
                    live++;
                }
            }
            fewest = Math.min(fewest, live);
        }
        return Math.max(0, fewest - 1);
    }

    /** Returns whether a node is in the region of this node. */
    public boolean isInLocalRegion(NodeEndpoint node) {
        NodeEndpoint local = endpoints.get(self);
        return local == null || local.member().region().equals(node.member().region());
    }

    /** Returns the endpoint with its node's external address, or unchanged if the node has none. */
    public NodeEndpoint withExternalAddress(NodeEndpoint endpoint) {
        ExternalAddress external = externalAddresses.get(endpoint.member().id());
        return external == null
                ? endpoint
                : new NodeEndpoint(
                        external.applyTo(endpoint.member()),
                        external.respPortFor(endpoint.respPort()),
                        endpoint.isAlive(),
                        endpoint.isStopping(),
                        endpoint.startedSeconds());
    }

    /**
     * Returns whether at least half of the nodes in the ring are alive. If not, this node is probably the isolated one.
     */
    public boolean isAtLeastHalfAlive() {
        return 2 * inRing().filter(NodeEndpoint::isAlive).count() >= inRing().count();
    }

    /** Returns whether at least two nodes in the ring serve clients and at most one does not. */
    public boolean isMostlyHealthy() {
        long serving = inRing().filter(NodeEndpoint::isServing).count();
        return serving > 1 && serving >= inRing().count() - 1;
    }

    private Stream<NodeEndpoint> inRing() {
        return endpoints.values().stream()
                .filter(node -> ring == null || ring.member(node.member().id()) != null);
    }

    /** Returns a copy without the nodes of other regions, so that clients cannot discover them. */
    public RedisTopology withinLocalRegion() {
        Map<NodeId, NodeEndpoint> near = new LinkedHashMap<>(endpoints);
        near.values().removeIf(node -> !isInLocalRegion(node));
        return withEndpoints(near);
    }

    /** Returns the ring's epoch, or 0 if there is no ring yet. */
    public long epoch() {
        return ring == null ? 0 : ring.epoch();
    }

    /** Supplies the current topology. */
    @FunctionalInterface
    public interface Source {

        /** Fetches the topology. Thread-safe; the future completes on any event loop. */
        CompletableFuture<RedisTopology> fetch();
    }

    /** Formats a node id as Redis does, by padding the UUID's 32 hexadecimal digits to 40. */
    public static String id(NodeId node) {
        return node.toString().replace("-", "") + "00000000";
    }
}
