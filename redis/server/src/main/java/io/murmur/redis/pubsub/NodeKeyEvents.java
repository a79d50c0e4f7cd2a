package io.murmur.redis.pubsub;

import com.google.common.collect.ConcurrentHashMultiset;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
        private final Multiset<Key> published = ConcurrentHashMultiset.create();

        /** The messages of a request that is not a batch, whose keys share one commit. */
        private final CommitMessages shared = new CommitMessages(channels);

        private final Map<Key, Publisher> publishers = new HashMap<>();

        /** The keys of a batch that have published their own commit. */
        private final Set<Key> committed = ConcurrentHashMap.newKeySet();

        private RequestNotifier(ClientRequest request) {
            this.request = request;
            this.writeId = NonRedisWrites.writeId(request);
            if (request instanceof ClientRequest.Batch batch) {
                NonRedisWrites.forEachEntry(
                        batch, (key, command, change) -> publishers.put(key, publisherOfEntry(key, command, change)));
            } else {
                request.keys().forEach(key -> publishers.put(key, shared));
            }
        }

        /** Publishes at the commit, because the key's later messages would otherwise wait for the batch's slowest key. */
        private Publisher publisherOfEntry(Key key, String command, KeyChange change) {
            return (first, replaced) -> {
                CommitMessages messages = new CommitMessages(channels);
                Publisher.Reservation reservation = messages.reserve(first, replaced);
                return new Publisher.Reservation(reservation.stamp(), () -> {
                    reservation.onCommit().run();
                    committed.add(key);
                    add(messages, key, command, change);
                    messages.publish();
                });
            };
        }

        /** Implements {@link Requester#publisher}. */
        public @Nullable Publisher publisher(Key key) {
            return publishers.get(key);
        }

        /** Publishes the remaining notifications of the writes that have succeeded. */
        public void onReply(ClientReply reply) {
            NonRedisWrites.forEachWrite(request, reply, (key, command, change) -> {
                if (!committed.contains(key)) {
                    add(shared, key, command, change);
                }
            });
            shared.publish();
        }

        private void add(CommitMessages messages, Key key, String command, KeyChange change) {
            new KeyspaceNotifier(notification -> messages.list().add(withOrigin(key, notification)))
                    .changed(subscriberCache(key), key, events(key), command, change);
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
