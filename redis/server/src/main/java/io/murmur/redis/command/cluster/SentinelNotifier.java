package io.murmur.redis.command.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.model.NodeId;
import io.murmur.peer.Publication;
import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.backend.RedisTopology.NodeEndpoint;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.pubsub.Clients;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.ServerMode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Publishes Sentinel failover events when a node stops serving. Some clients look up their master only once, and stay
 * with a dead node until notified. It is not known which node a client uses, so every subscriber is notified of every
 * failure; clients of other nodes keep their master. No event is sent when a node recovers. Thread-safe.
 */
public final class SentinelNotifier {

    static final String DOWN = "+sdown";
    static final String SWITCHED = "+switch-master";

    private final RedisTopology.Source source;
    private final Clients clients;
    private final LongSupplier wallMillis;
    private Map<NodeId, NodeEndpoint> serving = Map.of();
    private @Nullable RedisTopology lastTopology;

    /**
     * Creates a notifier.
     *
     * @param wallMillis supplies the time in milliseconds since the Unix epoch
     */
    public SentinelNotifier(RedisTopology.Source source, Clients clients, LongSupplier wallMillis) {
        this.source = source;
        this.clients = clients;
        this.wallMillis = wallMillis;
    }

    /**
     * Fetches the topology and publishes events for nodes lost since the last check. Completes once the events are
     * queued on the clients' event loops. Clients that are given this topology are guaranteed to be notified if a node
     * in it is later lost.
     */
    public CompletableFuture<RedisTopology> refresh() {
        return source.fetch().thenApply(topology -> {
            reportLostNodes(topology);
            return topology;
        });
    }

    /** Reports lost nodes. Does nothing in a minority partition, where healthy nodes would appear dead. */
    private synchronized void reportLostNodes(RedisTopology topology) {
        if (topology.equals(lastTopology) || !topology.isAtLeastHalfAlive()) {
            return;
        }
        lastTopology = topology;
        Map<NodeId, NodeEndpoint> next = new LinkedHashMap<>();
        SentinelMasterSelector.serving(topology)
                .forEach(node -> next.put(node.member().id(), node));
        List<NodeEndpoint> lost = new ArrayList<>(serving.values());
        lost.removeIf(node -> next.containsKey(node.member().id()));
        serving = next;
        if (!lost.isEmpty()) {
            clients.forEachSession(session -> lost.forEach(node -> publish(session, node, topology)));
        }
    }

    private void publish(ClientSession session, NodeEndpoint lost, RedisTopology topology) {
        if (session.connection().mode() != ServerMode.SENTINEL
                || !session.subscriptions().isSubscribed()) {
            return;
        }
        String name = session.masterName();
        NodeEndpoint master =
                SentinelMasterSelector.of(topology, name, session.connection().host(), wallMillis.getAsLong());
        if (master != null) {
            // Same order as Sentinel. node-redis 6 reacts to the first event; ioredis and Jedis react to the second.
            publish(session, DOWN, "master " + name + " " + address(lost, session, topology));
            publish(
                    session,
                    SWITCHED,
                    name + " " + address(lost, session, topology) + " " + address(master, session, topology));
        }
    }

    private static void publish(ClientSession session, String channel, String message) {
        Channels.deliver(session, new Publication(false, channel.getBytes(UTF_8), message.getBytes(UTF_8)));
    }

    private static String address(NodeEndpoint endpoint, ClientSession session, RedisTopology topology) {
        NodeEndpoint node = session.connection().isExternal() ? topology.withExternalAddress(endpoint) : endpoint;
        return node.member().host() + " " + node.respPort();
    }
}
