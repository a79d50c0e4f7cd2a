package io.murmur.redis.pubsub;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Multiset;
import com.google.common.hash.Hashing;
import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Database;
import io.murmur.model.Expiration;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Caches;
import io.murmur.peer.Publication;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.pubsub.MessageOrigin;
import io.murmur.spi.ExpiryEvents;
import io.murmur.spi.Publisher;
import io.murmur.spi.Requester;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the keyspace notifications that no Redis command causes: those of expiry and of the writes of Java clients.
 * A node without a Redis port publishes them too. Thread-safe.
 */
public final class NodeKeyEvents implements ExpiryEvents {

    private final Channels channels;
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
        this.caches = caches;
        this.defaultCache = defaultCache;
        this.routesByPrefix = routesByPrefix;
    }

    @Override
    public Publisher ofKey(Key key, Expiration expiration, Cell.@Nullable Live value) {
        return publishing(messages -> {
            // Several nodes may repeat the notifications after a failure.
            KeyspaceNotifier notifier = new KeyspaceNotifier(notification ->
                    messages.add(notification.withOrigin(origin(expiration.atMillis(), key, messages.size()))));
            if (expiration.cause() == Expiration.Cause.KEY) {
                notifier.expired(subscriberCache(key), key, events(key));
            } else {
                boolean isHash = expiration.cause() == Expiration.Cause.LAST_FIELD;
                notifier.elementsExpired(subscriberCache(key), key, events(key), isHash, fieldsOf(value), true);
            }
        });
    }

    /** Returns the names in a flat hash. Those of a paged one could be millions. */
    private static List<byte[]> fieldsOf(Cell.@Nullable Live value) {
        return value == null || value.kind() != TypedValue.Kind.HASH
                ? List.of()
                : Lists.transform(HashFields.of(value, 0, MemoryPages.none()).names(), BinaryString::bytes);
    }

    @Override
    public Publisher ofElements(Key key, boolean isHash, List<byte[]> names) {
        return publishing(messages -> new KeyspaceNotifier(messages::add)
                .elementsExpired(subscriberCache(key), key, events(key), isHash, names, false));
    }

    /** Returns a publisher that creates and publishes its messages at the commit. */
    private Publisher publishing(Consumer<List<Publication>> addMessages) {
        return (first, replaced) -> {
            CommitMessages messages = new CommitMessages(channels);
            Publisher.Reservation reservation = messages.reserve(first, replaced);
            return new Publisher.Reservation(reservation.stamp(), () -> {
                reservation.onCommit().run();
                addMessages.accept(messages.list());
                messages.publish();
            });
        };
    }

    /** Returns the origin of a numbered notification about a key, which is equal on all nodes. */
    private static MessageOrigin origin(long changeId, Key key, int sequence) {
        long publisher = Hashing.murmur3_128()
                .newHasher()
                .putLong(changeId)
                .putInt(key.cache().length())
                .putUnencodedChars(key.cache())
                .putBytes(key.bytes())
                .hash()
                .asLong();
        return new MessageOrigin(publisher, sequence);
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
            return publishing(messages -> {
                committed.add(key);
                add(messages, key, command, change);
            });
        }

        /** Implements {@link Requester#publisher}. */
        public @Nullable Publisher publisher(Key key) {
            return publishers.get(key);
        }

        /** Publishes the remaining notifications of the writes that have succeeded. */
        public void onReply(ClientReply reply) {
            NonRedisWrites.forEachWrite(request, reply, (key, command, change) -> {
                if (!committed.contains(key)) {
                    add(shared.list(), key, command, change);
                }
            });
            shared.publish();
        }

        private void add(List<Publication> messages, Key key, String command, KeyChange change) {
            new KeyspaceNotifier(notification -> messages.add(withOrigin(key, notification)))
                    .changed(subscriberCache(key), key, events(key), command, change);
        }

        private Publication withOrigin(Key key, Publication notification) {
            return writeId == null
                    ? notification
                    : notification.withOrigin(origin(writeId, key, published.add(key, 1)));
        }
    }
}
