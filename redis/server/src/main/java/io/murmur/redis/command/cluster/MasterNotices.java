package io.murmur.redis.command.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.cluster.message.Publication;
import io.murmur.model.NodeId;
import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.backend.RedisTopology.Place;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.pubsub.Clients;
import io.murmur.redis.session.ClientSession;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Notices to clients that listen as they would to a Redis Sentinel, when a node serves no more, and where to go instead: some ask once, and stay
 * with a dead node until they are told. Which node each is at is not known, so all are told of all; who is elsewhere stays there. Of a node
 * that is back nobody is told. From any thread.
 */
public final class MasterNotices {

    static final String DOWN = "+sdown";
    static final String SWITCHED = "+switch-master";

    /** For who listens without having asked for its master on the same connection, as ioredis does. */
    private static final String USUAL_NAME = "mymaster";

    private final RedisTopology.Source source;
    private final Clients clients;
    private final LongSupplier wallMillis;
    private Map<NodeId, Place> serving = Map.of();

    /** @param wallMillis since the Unix epoch */
    public MasterNotices(RedisTopology.Source source, Clients clients, LongSupplier wallMillis) {
        this.source = source;
        this.clients = clients;
        this.wallMillis = wallMillis;
    }

    static String nameFor(ClientSession session) {
        return session.masterName().isEmpty() ? USUAL_NAME : session.masterName();
    }

    /**
     * Looks who has gone since the last time; completes when the tellings are on the clients' loops. Whoever answers clients with what is
     * seen here can be sure that they are told when it changes.
     */
    public CompletableFuture<RedisTopology> look() {
        return source.look().thenApply(now -> {
            compare(now);
            return now;
        });
    }

    /** Who is cut off from most takes all others for dead: it tells nobody, and compares again when it is back. */
    private synchronized void compare(RedisTopology now) {
        if (!now.hasHalf()) {
            return;
        }
        Map<NodeId, Place> next = new LinkedHashMap<>();
        MasterChoice.serving(now).forEach(place -> next.put(place.member().id(), place));
        List<Place> gone = new ArrayList<>(serving.values());
        gone.removeIf(place -> next.containsKey(place.member().id()));
        serving = next;
        if (!gone.isEmpty()) {
            clients.each(session -> gone.forEach(place -> tell(session, place, now)));
        }
    }

    private void tell(ClientSession session, Place gone, RedisTopology now) {
        if (!session.subscriptions().areAny()) {
            return;
        }
        String name = nameFor(session);
        Place master = MasterChoice.of(now, name, session.line().host(), wallMillis.getAsLong());
        if (master != null) {
            // In Sentinel's order. node-redis 6 goes by the first, ioredis and Jedis by the second.
            tell(session, DOWN, "master " + name + " " + address(gone));
            tell(session, SWITCHED, name + " " + address(gone) + " " + address(master));
        }
    }

    private static void tell(ClientSession session, String channel, String message) {
        Channels.tell(session, new Publication(false, channel.getBytes(UTF_8), message.getBytes(UTF_8)));
    }

    private static String address(Place place) {
        return place.member().host() + " " + place.respPort();
    }
}
