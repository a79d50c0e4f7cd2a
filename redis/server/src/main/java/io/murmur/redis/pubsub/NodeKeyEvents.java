package io.murmur.redis.pubsub;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multiset;
import com.google.common.hash.Hashing;
import io.murmur.cluster.Publisher;
import io.murmur.cluster.Requester;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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

    /** Returns the notifier for a non-Redis client's request, or null if that causes no notifications. */
    public @Nullable RequestNotifier notifierOf(ClientRequest request) {
        boolean isRead = request instanceof ClientRequest.Get || request instanceof ClientRequest.GetAll;
        boolean mayNotify =
                !isRead && Iterables.any(request.keys(), key -> NonRedisWrites.mayCause(request, events(key)));
        return mayNotify ? new RequestNotifier(request) : null;
    }

    /**
     * Publishes the notifications of one request. A client retries a slow write on another node, and both attempts may
     * succeed. Their notifications get equal origins, so {@link Channels} drops the second ones. Each key is numbered
     * separately, because the attempts of a batch can succeed for different keys.
     */
    public final class RequestNotifier {

        private final ClientRequest request;
        private final @Nullable Long writeId;

        /** The number of notifications so far for each key. */
        private final Multiset<Key> published = HashMultiset.create();

        /** Each key of a batch is a commit of its own. The keys of any other request share one. */
        private final Map<Key, CommitMessages> commits = new LinkedHashMap<>();

        private RequestNotifier(ClientRequest request) {
            this.request = request;
            this.writeId = NonRedisWrites.writeId(request);
            CommitMessages shared = new CommitMessages(channels);
            boolean isBatch = request instanceof ClientRequest.Batch;
            request.keys().forEach(key -> commits.put(key, isBatch ? new CommitMessages(channels) : shared));
        }

        /** Implements {@link Requester#publisher}. */
        public @Nullable Publisher publisher(Key key) {
            return commits.get(key);
        }

        /** Publishes the notifications of the writes that have succeeded. */
        public void onReply(ClientReply reply) {
            NonRedisWrites.forEachWrite(request, reply, (key, command, change) -> {
                List<Publication> messages =
                        Objects.requireNonNull(commits.get(key)).list();
                new KeyspaceNotifier(notification -> messages.add(withOrigin(key, notification)))
                        .changed(subscriberCache(key), key, events(key), command, change);
            });
            commits.values().stream().distinct().forEach(CommitMessages::publish);
        }

        private Publication withOrigin(Key key, Publication notification) {
            if (writeId == null) {
                return notification;
            }
            long publisher = Hashing.murmur3_128()
                    .newHasher()
                    .putLong(writeId)
                    .putInt(key.cache().length())
                    .putUnencodedChars(key.cache())
                    .putBytes(key.bytes())
                    .hash()
                    .asLong();
            return notification.withOrigin(new MessageOrigin(publisher, published.add(key, 1)));
        }
    }
}
