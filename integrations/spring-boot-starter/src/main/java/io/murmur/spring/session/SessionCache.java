package io.murmur.spring.session;

import io.murmur.client.Cache;
import io.murmur.client.CacheDescription;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.ConditionalResult;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads and writes sessions in a cache, and creates the cache whenever it is missing. Thread-safe. */
final class SessionCache {

    private static final Logger LOG = LoggerFactory.getLogger(SessionCache.class);
    private static final int MAX_ID_LENGTH = 1024;

    /** Prevents a forged cookie from addressing any other entry of the cache. */
    private static final String KEY_PREFIX = "session:";

    /** Requests at this level are ordered with the client's compare-and-set, whatever the cache's defaults are. */
    private final ConsistencyLevel level;

    private final MurmurClient client;
    private final String name;
    private final Cache<String, byte[]> cache;

    SessionCache(MurmurClient client, String name) {
        this.client = client;
        this.name = name;
        this.level = client.serialConsistency().equals(ConsistencyLevel.LOCAL_SERIAL)
                ? ConsistencyLevel.LOCAL_QUORUM
                : ConsistencyLevel.QUORUM;
        this.cache = client.cache(name, Codec.string(), Codec.bytes());
        try {
            // While the cluster is down, this fails after the request timeout, whereas creation would take 30 s.
            Optional<CacheDescription> existing = client.describeCache(name);
            if (existing.isEmpty()) {
                createCache();
            } else if (existing.get().eviction().isPresent()) {
                LOG.warn("the cache '{}' may evict sessions; run './murmur cache set {} --eviction none'", name, name);
            }
        } catch (MurmurException e) {
            if (!e.isTransient()) {
                throw e;
            }
            LOG.warn("cannot create the session cache '{}' yet; will retry on first use: {}", name, e.getMessage());
        }
    }

    Optional<StoredSession> get(String id) {
        return id.length() > MAX_ID_LENGTH
                ? Optional.empty()
                : request(() -> cache.get(KEY_PREFIX + id, level)).flatMap(StoredSession::decode);
    }

    /** Stores a session under an id that has never been used. */
    void insert(String id, StoredSession session) {
        request(() ->
                cache.put(KEY_PREFIX + id, session.encode(), expiryOf(session).consistency(level)));
    }

    /**
     * Atomically changes a session, unless it no longer exists.
     *
     * @param expected the state that the caller last saw, which saves a read if it is still current
     */
    void update(String id, StoredSession expected, UnaryOperator<StoredSession> change) {
        Optional<StoredSession> current = Optional.of(expected);
        while (current.isPresent()) {
            byte[] before = current.get().encode();
            StoredSession after = change.apply(current.get());
            ConditionalResult<byte[]> result =
                    request(() -> cache.compareAndSet(KEY_PREFIX + id, before, after.encode(), expiryOf(after)));
            if (result.applied()) {
                return;
            }
            current = result.currentValue().flatMap(StoredSession::decode);
        }
    }

    /** Atomically deletes a session and returns its last state. */
    Optional<StoredSession> delete(String id) {
        return id.length() > MAX_ID_LENGTH
                ? Optional.empty()
                : request(() -> cache.getAndDelete(KEY_PREFIX + id)).flatMap(StoredSession::decode);
    }

    private static RequestOptions expiryOf(StoredSession session) {
        Duration timeout = session.timeout();
        return timeout.isNegative()
                ? RequestOptions.defaults().noExpiry()
                : RequestOptions.defaults().ttl(timeout.plus(StoredSession.accessResolution(timeout)));
    }

    private <T> T request(Supplier<T> request) {
        try {
            return request.get();
        } catch (InvalidRequestException e) {
            // The request had no effect. If a missing cache was not the cause, it fails again.
            createCache();
            return request.get();
        }
    }

    private void createCache() {
        client.createCacheIfAbsent(name, CacheOptions.defaults().noEviction());
    }
}
