package io.murmur.spring.session;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.murmur.client.BatchResult;
import io.murmur.client.Codec;
import io.murmur.client.RequestOptions;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;

/**
 * Reads and writes sessions, and maintains the index by user, for both repositories. The {@link SessionCache}
 * determines whether the methods block. Thread-safe.
 *
 * <p>An index entry is added before the session that needs it is written, and removed only after the session has
 * stopped referring to it. A crash between two writes can therefore leave an obsolete entry, but no session without an
 * entry.
 */
final class SessionStore {

    private static final int MAX_ID_LENGTH = 1024;
    private static final int SESSIONS_PER_READ = 256;

    /** Prevents a forged cookie from addressing any other entry of the cache. */
    private static final String KEY_PREFIX = "session:";

    private static final PrincipalNameIndexResolver<Session> USER_NAMES = new PrincipalNameIndexResolver<>();

    private final SessionCache cache;
    private final SessionIndex index;
    private final Duration timeout;
    private final Codec<Object> codec;
    private final SessionIdGenerator ids;
    private final Clock clock;

    SessionStore(SessionCache cache, Duration timeout, Codec<Object> codec, SessionIdGenerator ids, Clock clock) {
        this.cache = cache;
        this.index = new SessionIndex(cache, clock);
        // Servlet containers take zero to mean no limit, whereas a Spring session would expire immediately.
        this.timeout = timeout.isZero() ? Duration.ofSeconds(-1) : timeout;
        this.codec = Objects.requireNonNull(codec, "codec");
        this.ids = Objects.requireNonNull(ids, "ids");
        this.clock = clock;
    }

    boolean isBlocking() {
        return cache.isBlocking();
    }

    String newId() {
        return ids.generate();
    }

    Instant now() {
        return clock.instant();
    }

    Session create() {
        Instant now = now().truncatedTo(ChronoUnit.MILLIS);
        return new MurmurSession(this, codec, null, new StoredSession(now, now, timeout, Map.of()));
    }

    /** Returns a session, unless it is absent, expired or malformed. */
    CompletableFuture<Optional<Session>> find(String id) {
        if (id.length() > MAX_ID_LENGTH) {
            return completedFuture(Optional.empty());
        }
        return cache.call(
                        entries -> entries.get(key(id), cache.quorum()),
                        entries -> entries.get(key(id), cache.quorum()))
                .thenApply(bytes -> bytes.flatMap(StoredSession::decode).flatMap(state -> unexpired(id, state)));
    }

    private Optional<Session> unexpired(String id, StoredSession state) {
        return Optional.<Session>of(new MurmurSession(this, codec, id, state)).filter(session -> !session.isExpired());
    }

    /** Returns a user's sessions by id, and removes the obsolete index entries that it finds. */
    CompletableFuture<Map<String, Session>> findByIndex(String indexName, String userName) {
        Map<String, Session> found = new HashMap<>();
        if (!SessionAttributes.USER_INDEX_NAMES.contains(indexName)) {
            return completedFuture(found);
        }
        return index.list(SessionIndex.hash(userName)).thenCompose(entries -> {
            CompletableFuture<?> done = completedFuture(found);
            for (int from = 0; from < entries.size(); from += SESSIONS_PER_READ) {
                List<IndexEntry> batch = entries.subList(from, Math.min(from + SESSIONS_PER_READ, entries.size()));
                done = done.thenCompose(previous -> collect(batch, found));
            }
            return done.thenApply(last -> found);
        });
    }

    private CompletableFuture<?> collect(List<IndexEntry> batch, Map<String, Session> found) {
        // An entry's age is judged before its session is read.
        List<IndexEntry> obsolete =
                batch.stream().filter(entry -> !index.isRecent(entry)).collect(Collectors.toCollection(ArrayList::new));
        List<String> keys =
                batch.stream().map(entry -> key(entry.sessionId())).distinct().toList();
        return cache.callBlocking(entries -> {
                    BatchResult<String, byte[]> result = entries.getAll(keys, cache.quorum());
                    if (!result.failed().isEmpty()) {
                        throw result.failed().values().iterator().next();
                    }
                    return result.succeeded();
                })
                .thenCompose(stored -> {
                    for (IndexEntry entry : batch) {
                        String id = entry.sessionId();
                        Optional<StoredSession> state =
                                Optional.ofNullable(stored.get(key(id))).flatMap(StoredSession::decode);
                        state.filter(session -> userOf(id, session).equals(Optional.of(entry.user())))
                                .flatMap(session -> unexpired(id, session))
                                .ifPresent(session -> found.put(id, session));
                        if (entry.isNeededBy(state)) {
                            obsolete.remove(entry);
                        }
                    }
                    return index.remove(obsolete);
                });
    }

    /**
     * Returns the hash of a session's user name. The attributes decide, because a stored index entry may be missing or
     * stale. The entry decides if this version of the application cannot decode them.
     */
    private Optional<String> userOf(String id, StoredSession state) {
        MurmurSession session = new MurmurSession(this, codec, id, state);
        return SessionAttributes.USER_INDEX_NAMES.stream()
                .flatMap(name -> Stream.ofNullable(session.<String>getAttribute(name)))
                .findFirst()
                .or(() -> Optional.ofNullable(USER_NAMES.resolveIndexValueFor(session)))
                .map(SessionIndex::hash)
                .or(() -> state.indexEntry().map(IndexEntry::user).filter(user -> session.hasUnreadableLogin()));
    }

    /** Returns whether a stored session has a user but no index entry that outlives it. */
    boolean lacksIndexEntry(String id, StoredSession state) {
        return !SessionIndex.covers(id, state) && userOf(id, state).isPresent();
    }

    /** Adds an index entry if the session needs one, and returns the state to write. */
    private CompletableFuture<StoredSession> indexed(String id, StoredSession state) {
        Optional<String> user = userOf(id, state);
        if (user.isEmpty()) {
            return completedFuture(state.withIndexEntry(Optional.empty()));
        }
        if (SessionIndex.covers(id, state) && user.equals(state.indexEntry().map(IndexEntry::user))) {
            return completedFuture(state);
        }
        return index.add(user.get(), id, state).thenApply(entry -> state.withIndexEntry(Optional.of(entry)));
    }

    /** Removes the index entry of a state that is not stored, unless the current state needs it. Returns the latter. */
    private CompletableFuture<Optional<StoredSession>> discard(StoredSession state, Optional<StoredSession> current) {
        return index.remove(state.indexEntry().filter(entry -> !entry.isNeededBy(current)).stream()
                        .toList())
                .thenApply(removed -> current);
    }

    /** Stores a session under an id that has never been used, and returns the stored state. */
    CompletableFuture<Optional<StoredSession>> insert(String id, StoredSession session) {
        return indexed(id, session).thenCompose(state -> {
            RequestOptions options = withExpiry(cache.quorum(), state);
            return cache.call(
                            entries -> entries.put(key(id), state.encode(), options),
                            entries -> entries.put(key(id), state.encode(), options))
                    .thenApply(written -> Optional.of(state));
        });
    }

    /**
     * Atomically changes a session, and returns the stored state. Returns empty if the session no longer exists.
     *
     * @param expected the state that the caller last saw, which saves a read if it is still current
     */
    CompletableFuture<Optional<StoredSession>> update(
            String id, StoredSession expected, UnaryOperator<StoredSession> change) {
        return indexed(id, change.apply(expected)).thenCompose(changed -> {
            RequestOptions options = withExpiry(RequestOptions.defaults(), changed);
            return cache.call(
                            entries -> entries.compareAndSet(key(id), expected.encode(), changed.encode(), options),
                            entries -> entries.compareAndSet(key(id), expected.encode(), changed.encode(), options))
                    .thenCompose(result -> result.applied()
                            ? discard(expected, Optional.of(changed))
                            : discard(changed, result.currentValue().flatMap(StoredSession::decode))
                                    .thenCompose(current -> current.isPresent()
                                            ? update(id, current.get(), change)
                                            : completedFuture(current)));
        });
    }

    /**
     * Gives a session a new id, and returns the stored state. Returns empty if the session no longer exists.
     *
     * @param expected the state that the caller last saw
     */
    CompletableFuture<Optional<StoredSession>> move(String id, String newId, StoredSession expected) {
        // The entry is added first, so that a failure of the index does not lose the session.
        return indexed(newId, expected)
                .thenCompose(prepared -> getAndDelete(id)
                        .thenCompose(last -> last.isEmpty()
                                ? completedFuture(last)
                                : insert(newId, withPreparedEntry(last.get(), prepared, expected))
                                        .thenCompose(moved -> discard(last.get(), moved)))
                        .thenCompose(moved -> discard(prepared, moved)));
    }

    /** Uses the entry for the new id, unless a concurrent request has replaced the entry on which it was based. */
    private static StoredSession withPreparedEntry(StoredSession last, StoredSession prepared, StoredSession expected) {
        return last.indexEntry().equals(expected.indexEntry()) ? last.withIndexEntry(prepared.indexEntry()) : last;
    }

    CompletableFuture<?> delete(String id) {
        return getAndDelete(id)
                .thenCompose(last -> last.isPresent() ? discard(last.get(), Optional.empty()) : completedFuture(last));
    }

    private CompletableFuture<Optional<StoredSession>> getAndDelete(String id) {
        if (id.length() > MAX_ID_LENGTH) {
            return completedFuture(Optional.empty());
        }
        return cache.call(entries -> entries.getAndDelete(key(id)), entries -> entries.getAndDelete(key(id)))
                .thenApply(bytes -> bytes.flatMap(StoredSession::decode));
    }

    private static String key(String id) {
        return KEY_PREFIX + id;
    }

    private static RequestOptions withExpiry(RequestOptions options, StoredSession session) {
        Duration timeout = session.timeout();
        return timeout.isNegative()
                ? options.noExpiry()
                : options.ttl(timeout.plus(StoredSession.accessResolution(timeout)));
    }
}
