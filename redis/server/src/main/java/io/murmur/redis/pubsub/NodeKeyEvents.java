package io.murmur.redis.pubsub;

import io.murmur.datatypes.collection.FieldChange;
import io.murmur.model.CacheSettings;
import io.murmur.model.Database;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.util.List;
import java.util.Set;

/**
 * Publishes the keyspace notifications that no Redis command causes: those of expiry and of the writes of Java clients.
 * A node without a Redis port publishes them too. Thread-safe.
 */
public final class NodeKeyEvents {

    private final KeyspaceNotifier notifier;
    private final Caches caches;
    private final String defaultCache;
    private final boolean routesByPrefix;

    /**
     * Creates a publisher of notifications.
     *
     * @param defaultCache the setting {@code resp.cache}
     * @param routesByPrefix the setting {@code resp.cache-by-prefix}
     */
    public NodeKeyEvents(Channels channels, Caches caches, String defaultCache, boolean routesByPrefix) {
        this.notifier = new KeyspaceNotifier(channels::publish);
        this.caches = caches;
        this.defaultCache = defaultCache;
        this.routesByPrefix = routesByPrefix;
    }

    /** Publishes the keyspace notification for a key that has expired. */
    public void expired(Key key) {
        notifier.expired(subscriberCache(key), key, events(key));
    }

    /** Publishes the keyspace notifications for expired hash fields or set members that no command has deleted. */
    public void elementsExpired(Key key, boolean isHash, List<FieldChange> elements) {
        KeyChange change = new KeyChange(true, true, false, false, elements, true, List.of());
        notifier.changed(subscriberCache(key), key, events(key), isHash ? "hdel" : "srem", change);
    }

    /**
     * Returns the cache whose subscribers are notified about a key. With prefix routing, subscribers of database 0 have
     * selected the default cache.
     */
    private String subscriberCache(Key key) {
        return routesByPrefix && Database.of(key.cache()).index() == 0 ? defaultCache : key.cache();
    }

    /** Returns the keyspace events that are enabled for a key. Internal records have none. */
    private Set<KeyEvent> events(Key key) {
        CacheSettings cache = caches.get(key.cache());
        return cache == null || !key.isEntry() ? Set.of() : cache.events();
    }

    /** Publishes keyspace notifications for a non-Redis client's request. */
    public void onRequestCompleted(ClientRequest request, ClientReply reply) {
        NonRedisWrites.forEachWrite(request, reply, (key, command, change) -> {
            Set<KeyEvent> events = events(key);
            if (!events.isEmpty()) {
                notifier.changed(subscriberCache(key), key, events, command, change);
            }
        });
    }
}
