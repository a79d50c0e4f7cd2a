package io.murmur.spring.session;

import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.spring.session.SessionCache.AsyncExecutors;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.springframework.session.ReactiveFindByIndexNameSessionRepository;
import org.springframework.session.ReactiveSessionRepository;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * The non-blocking form of {@link MurmurSessionRepository}, for WebFlux. Both have the same guarantees, and can share a
 * cache. The repository is thread-safe; its sessions are not.
 *
 * <p>Only the constructor blocks. Sessions are read and written asynchronously, and the index by user on
 * {@link Schedulers#boundedElastic}. Results are never emitted on the client's event loop. A {@code Mono} fails with a
 * {@link io.murmur.client.MurmurException} if a majority of replicas is unavailable. Cancelling it does not stop a
 * change that has begun.
 */
public final class ReactiveMurmurSessionRepository
        implements ReactiveSessionRepository<Session>, ReactiveFindByIndexNameSessionRepository<Session> {

    private static final AsyncExecutors EXECUTORS = new AsyncExecutors(
            task -> Schedulers.parallel().schedule(task),
            task -> Schedulers.boundedElastic().schedule(task));

    private final SessionStore store;

    /** Creates a repository. The arguments and errors are those of {@link MurmurSessionRepository}'s constructor. */
    public ReactiveMurmurSessionRepository(
            MurmurClient client, String cacheName, Duration timeout, Codec<Object> codec, SessionIdGenerator ids) {
        this(client, cacheName, "", timeout, codec, ids);
    }

    /** Creates a repository whose keys start with a prefix and a colon, unless the prefix is empty. */
    public ReactiveMurmurSessionRepository(
            MurmurClient client,
            String cacheName,
            String keyPrefix,
            Duration timeout,
            Codec<Object> codec,
            SessionIdGenerator ids) {
        this(client, new SessionCache.Settings(cacheName, keyPrefix, null), timeout, codec, ids);
    }

    ReactiveMurmurSessionRepository(
            MurmurClient client,
            SessionCache.Settings cache,
            Duration timeout,
            Codec<Object> codec,
            SessionIdGenerator ids) {
        this.store =
                new SessionStore(new SessionCache(client, cache, EXECUTORS), timeout, codec, ids, Clock.systemUTC());
    }

    /** Emits a new session, which is not stored until it is saved. */
    @Override
    public Mono<Session> createSession() {
        // A secure random number generator may block.
        return Mono.fromSupplier(store::create)
                .subscribeOn(Schedulers.boundedElastic())
                .publishOn(Schedulers.parallel());
    }

    /**
     * Applies the session's changes like {@link MurmurSessionRepository#save}. After {@link Session#changeSessionId},
     * it first moves the session, and only then does the old id become invalid.
     */
    @Override
    public Mono<Void> save(Session session) {
        return mono(() -> MurmurSession.from(session).save()).then();
    }

    /** Emits a session, or nothing if it is absent, expired or malformed. The id may be untrusted input. */
    @Override
    public Mono<Session> findById(String id) {
        return mono(() -> store.find(id)).flatMap(Mono::justOrEmpty);
    }

    /** Emits the sessions of a user by id, like {@link MurmurSessionRepository#findByIndexNameAndIndexValue}. */
    @Override
    public Mono<Map<String, Session>> findByIndexNameAndIndexValue(String indexName, String indexValue) {
        return mono(() -> store.findByIndex(indexName, indexValue));
    }

    /** Deletes a session, if it exists. Requests that are still using the session cannot restore it. */
    @Override
    public Mono<Void> deleteById(String id) {
        return mono(() -> store.delete(id)).then();
    }

    private static <T> Mono<T> mono(Supplier<CompletableFuture<? extends T>> operation) {
        // Cancelling the future would skip the operation's last step.
        return Mono.fromFuture(operation, true);
    }
}
