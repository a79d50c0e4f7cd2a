package io.murmur.spring.session;

import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;

/**
 * A Spring Session repository that stores each session as one cache entry with a TTL, and finds sessions by id or by
 * user. The repository is thread-safe; its sessions are not.
 *
 * <p>All methods except {@link #createSession} block, as does {@link Session#changeSessionId}. They throw a
 * {@link io.murmur.client.MurmurException} if a majority of the session's replicas is unavailable.
 */
public final class MurmurSessionRepository implements FindByIndexNameSessionRepository<Session> {

    private final SessionStore store;

    /**
     * Creates a repository. If the cache is missing, it is created without eviction, now or once the cluster is
     * reachable.
     *
     * @param client the client, which the caller closes
     * @param cacheName the cache for the sessions
     * @param timeout how long a new session may be idle, at most 36,500 days; zero or negative for no limit
     * @param codec converts the values of attributes
     * @param ids generates unique, unpredictable ids of at most 1,024 characters
     * @throws io.murmur.client.MurmurException if the cluster refuses to create the cache
     */
    public MurmurSessionRepository(
            MurmurClient client, String cacheName, Duration timeout, Codec<Object> codec, SessionIdGenerator ids) {
        this(client, cacheName, "", timeout, codec, ids);
    }

    /** Creates a repository whose keys start with a prefix and a colon, unless the prefix is empty. */
    public MurmurSessionRepository(
            MurmurClient client,
            String cacheName,
            String keyPrefix,
            Duration timeout,
            Codec<Object> codec,
            SessionIdGenerator ids) {
        this(client, new SessionCache.Settings(cacheName, keyPrefix, null), timeout, codec, ids);
    }

    MurmurSessionRepository(
            MurmurClient client,
            SessionCache.Settings cache,
            Duration timeout,
            Codec<Object> codec,
            SessionIdGenerator ids) {
        this(new SessionStore(new SessionCache(client, cache, null), timeout, codec, ids, Clock.systemUTC()));
    }

    MurmurSessionRepository(SessionStore store) {
        this.store = store;
    }

    /** Returns a new session, which is not stored until it is saved. */
    @Override
    public Session createSession() {
        return store.create();
    }

    /**
     * Atomically applies the session's changes, and preserves concurrent changes of other attributes. Has no effect if
     * the session was deleted, has expired, or got a new id in another request. A change of only the access time is
     * stored once it exceeds 1% of the timeout, or one minute if that is less.
     *
     * @throws IllegalArgumentException if the session comes from another kind of repository, or the codec rejects an
     *     attribute
     */
    @Override
    public void save(Session session) {
        SessionCache.await(MurmurSession.from(session).save());
    }

    /** Returns a session, or null if it is absent, expired or malformed. The id may be untrusted input. */
    @Override
    public @Nullable Session findById(String id) {
        return SessionCache.await(store.find(id)).orElse(null);
    }

    /**
     * Returns the unexpired sessions of a user, by id. The user of a session is its attribute
     * {@link #PRINCIPAL_NAME_INDEX_NAME}, or else the name in Spring Security's context. The result has every session
     * that keeps its id and user during the call.
     *
     * @param indexName {@link #PRINCIPAL_NAME_INDEX_NAME}; any other index is empty
     * @param indexValue the user name, which is case-sensitive
     */
    @Override
    public Map<String, Session> findByIndexNameAndIndexValue(String indexName, String indexValue) {
        return SessionCache.await(store.findByIndex(indexName, indexValue));
    }

    /** Deletes a session, if it exists. Requests that are still using the session cannot restore it. */
    @Override
    public void deleteById(String id) {
        SessionCache.await(store.delete(id));
    }
}
