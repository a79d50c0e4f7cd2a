package io.murmur.node.redis;

import io.murmur.cluster.message.EndpointStatus;
import io.murmur.engine.ClusterView;
import io.murmur.engine.Engine;
import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.node.control.CacheAdmin;
import io.murmur.node.control.Control;
import io.murmur.node.net.ShardLinks;
import io.murmur.redis.backend.ClusterBackend;
import io.murmur.redis.backend.RedisTopology;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Gives the Redis server this node's view of the cluster, from the ring, gossip and the links to other nodes. */
public final class ClusterAdapter implements ClusterBackend {

    private final NodeId self;
    private final Engine engine;
    private final Control control;
    private final ShardLinks links;
    private final CacheAdmin cacheAdmin;
    private final BooleanSupplier isStopping;

    public ClusterAdapter(
            NodeId self,
            Engine engine,
            Control control,
            ShardLinks links,
            CacheAdmin cacheAdmin,
            BooleanSupplier isStopping) {
        this.self = self;
        this.engine = engine;
        this.control = control;
        this.links = links;
        this.cacheAdmin = cacheAdmin;
        this.isStopping = isStopping;
    }

    @Override
    public @Nullable String notReadyBecause() {
        return control.awaitedByClients();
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
        return engine.look(view -> topology(view, self))
                .thenCompose(known -> engine.shards()
                        .get(0)
                        .ask(shard -> known.reaching(
                                node -> node.equals(self) ? !isStopping.getAsBoolean() : shard.isAlive(node),
                                node -> node.equals(self) ? isStopping.getAsBoolean() : links.isConnected(node))));
    }

    /** Combines the ring with gossip. A node that gossip has not reported yet has port 0. */
    public static RedisTopology topology(ClusterView view, NodeId self) {
        Map<NodeId, RedisTopology.Place> places = new LinkedHashMap<>();
        Ring ring = view.ring();
        if (ring != null) {
            for (Member member : ring.participants()) {
                boolean isAlive = member.id().equals(self) || !view.isDead(member.id());
                places.put(member.id(), new RedisTopology.Place(member, 0, isAlive, 0));
            }
        }
        for (EndpointView heard : view.endpoints()) {
            NodeId id = heard.state().digest().node();
            RedisTopology.Place place = places.get(id);
            if (place != null) {
                // Of a node that has moved the ring and rumour tell one after the other; until they agree clients would
                // miss it.
                boolean isAtHome = heard.state()
                        .attributes()
                        .member()
                        .address()
                        .equals(place.member().address());
                // Nor is a client sent to a suspect: Jedis has waited 4 s for it when it asks for the map, and gives up
                // after 10 s.
                // Should the suspect live after all, the other owners serve its keys as well.
                boolean serves = isAtHome && (id.equals(self) || heard.standing() == LivenessState.ALIVE);
                places.put(
                        id,
                        new RedisTopology.Place(
                                place.member(),
                                heard.state().attributes().respPort(),
                                serves,
                                heard.state().attributes().status() == EndpointStatus.STOPPING,
                                heard.state().digest().generation()));
            }
        }
        return new RedisTopology(self, ring, places);
    }
}
