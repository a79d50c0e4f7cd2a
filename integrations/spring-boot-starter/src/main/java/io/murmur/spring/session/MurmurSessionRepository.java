package io.murmur.spring.session;

import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.SessionRepository;

/**
 * A Spring Session repository that stores each session as one cache entry with a TTL. The repository is thread-safe;
 * its sessions are not.
 *
 * <p>All methods except {@link #createSession} block, as does {@link Session#changeSessionId}. They throw a
 * {@link io.murmur.client.MurmurException} if a majority of the session's replicas is unavailable.
 */
public final class MurmurSessionRepository implements SessionRepository<Session> {

    private final SessionCache cache;
    private final Duration timeout;
    private final Codec<Object> codec;
    private final SessionIdGenerator ids;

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
        // Servlet containers take zero to mean no limit, whereas a Spring session would expire immediately.
        this.timeout = timeout.isZero() ? Duration.ofSeconds(-1) : timeout;
        this.codec = Objects.requireNonNull(codec, "codec");
        this.ids = Objects.requireNonNull(ids, "ids");
        this.cache = new SessionCache(client, cacheName);
    }

    /** Returns a new session, which is not stored until it is saved. */
    @Override
    public Session createSession() {
        Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        return new MurmurSession(cache, codec, ids, null, new StoredSession(now, now, timeout, Map.of()));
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
        if (!(session instanceof MurmurSession own)) {
            throw new IllegalArgumentException(
                    "cannot save a " + session.getClass().getName() + "; use createSession or findById");
        }
        own.save();
    }

    /** Returns a session, or null if it is absent, expired or malformed. The id may be untrusted input. */
    @Override
    public @Nullable Session findById(String id) {
        return cache.get(id)
                .map(state -> new MurmurSession(cache, codec, ids, id, state))
                .filter(session -> !session.isExpired())
                .orElse(null);
    }

    /** Deletes a session, if it exists. Requests that are still using the session cannot restore it. */
    @Override
    public void deleteById(String id) {
        cache.delete(id);
    }
}
