package io.murmur.redis.pubsub;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.hash.Hashing;
import io.murmur.cluster.message.Publication;
import io.murmur.datatypes.collection.FieldChange;
import io.murmur.model.CacheSettings;
import io.murmur.model.Database;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.pubsub.MessageOrigin;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the keyspace notifications that no Redis command causes: those of expiry and of the writes of Java clients.
 * A node without a Redis port publishes them too. Thread-safe.
 */
public final class NodeKeyEvents {

    private final Channels channels;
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
        this.channels = channels;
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
        KeyChange change = new KeyChange(true, true, elements);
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
        NonRedisWrites.forEachWrite(request, reply, new RequestNotifier(request));
    }

    /**
     * Publishes the notifications of one request. A client retries a slow write on another node, and both attempts may
     * succeed. Their notifications get equal origins, so {@link Channels} drops the second ones. Each key is numbered
     * separately, because the attempts of a batch can succeed for different keys.
     */
    private final class RequestNotifier implements NonRedisWrites.Listener {

        private final ClientRequest request;

        /** The number of notifications so far for each key. Null before the first one, as most requests have none. */
        private @Nullable Multiset<Key> published;

        private @Nullable Long writeId;

        RequestNotifier(ClientRequest request) {
            this.request = request;
        }

        @Override
        public void written(Key key, String command, KeyChange change) {
            Set<KeyEvent> events = events(key);
            if (!events.isEmpty()) {
                new KeyspaceNotifier(notification -> publish(key, notification))
                        .changed(subscriberCache(key), key, events, command, change);
            }
        }

        private void publish(Key key, Publication notification) {
            if (published == null) {
                published = HashMultiset.create();
                writeId = NonRedisWrites.writeId(request);
            }
            if (writeId == null) {
                channels.publish(notification);
                return;
            }
            long publisher = Hashing.murmur3_128()
                    .newHasher()
                    .putLong(writeId)
                    .putInt(key.cache().length())
                    .putUnencodedChars(key.cache())
                    .putBytes(key.bytes())
                    .hash()
                    .asLong();
            channels.publish(notification.withOrigin(new MessageOrigin(publisher, published.add(key, 1))));
        }
    }
}
