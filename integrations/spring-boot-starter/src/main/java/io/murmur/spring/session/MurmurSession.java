package io.murmur.spring.session;

import io.murmur.client.Codec;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.session.Session;

/**
 * One request's view of a session. It records changes so that they can be merged with those of concurrent requests. Not
 * thread-safe, but an asynchronous save may complete on another thread while the session is in use.
 */
final class MurmurSession implements Session {

    private final SessionStore store;
    private final SessionAttributes attributes;

    /** The state that was loaded, plus the changes that this view has saved. */
    private volatile StoredSession saved;

    /** The id under which the session is stored; null if it is new. */
    private volatile @Nullable String storedId;

    private CompletableFuture<?> lastSave = CompletableFuture.completedFuture(null);
    private Map<String, Optional<byte[]>> lastChanges = Map.of();
    private String id;
    private Instant accessed;
    private Duration timeout;

    /** Creates a view of a stored session, or of a new one if {@code id} is null. */
    MurmurSession(SessionStore store, Codec<Object> codec, @Nullable String id, StoredSession state) {
        this.store = store;
        this.attributes = new SessionAttributes(codec);
        this.id = id == null ? store.newId() : id;
        this.storedId = id;
        this.saved = state;
        this.accessed = state.accessed();
        this.timeout = state.timeout();
    }

    /** Returns the argument, or throws an {@link IllegalArgumentException} if it is another kind of session. */
    static MurmurSession from(Session session) {
        if (session instanceof MurmurSession own) {
            return own;
        }
        throw new IllegalArgumentException(
                "cannot save a " + session.getClass().getName() + "; use createSession or findById");
    }

    /** Saves the changes so far, after the previous save has ended. */
    CompletableFuture<?> save() {
        String newId = id;
        Instant newAccessed = accessed;
        Duration newTimeout = timeout;
        // A save in flight may store a value that the application has reverted since.
        Map<String, Optional<byte[]>> changes = new HashMap<>(lastSave.isDone() ? Map.of() : lastChanges);
        changes.putAll(attributes.changes(saved.withAttributes(changes).attributes()));
        lastChanges = changes;
        lastSave = lastSave.exceptionally(failure -> null)
                .thenCompose(previous -> moveTo(newId))
                .thenCompose(moved -> write(newId, newAccessed, newTimeout, changes));
        return lastSave;
    }

    private CompletableFuture<?> moveTo(String newId) {
        String oldId = storedId;
        if (oldId == null || oldId.equals(newId)) {
            return CompletableFuture.completedFuture(null);
        }
        return store.move(oldId, newId, saved).thenAccept(stored -> remember(newId, saved, stored));
    }

    private CompletableFuture<?> write(
            String newId, Instant newAccessed, Duration newTimeout, Map<String, Optional<byte[]>> changes) {
        StoredSession before = saved;
        boolean isNew = storedId == null;
        boolean hasNewTimeout = !newTimeout.equals(before.timeout());
        boolean needsTouch = newAccessed.isAfter(before.accessed().plus(StoredSession.accessResolution(newTimeout)));
        if (!isNew && !needsTouch && !hasNewTimeout && changes.isEmpty() && !store.lacksIndexEntry(newId, before)) {
            return CompletableFuture.completedFuture(null);
        }
        UnaryOperator<StoredSession> merge = current -> new StoredSession(
                        current.created(),
                        isNew || newAccessed.isAfter(current.accessed()) ? newAccessed : current.accessed(),
                        hasNewTimeout ? newTimeout : current.timeout(),
                        current.attributes())
                .withAttributes(changes);
        StoredSession after = merge.apply(before);
        return (isNew ? store.insert(newId, after) : store.update(newId, before, merge))
                .thenAccept(stored -> remember(newId, after, stored));
    }

    private void remember(String newId, StoredSession state, Optional<StoredSession> stored) {
        saved = state.withIndexEntry(stored.flatMap(StoredSession::indexEntry));
        storedId = newId;
    }

    boolean hasUnreadableLogin() {
        return attributes.hasUnreadableLogin(saved.attributes());
    }

    @Override
    public String getId() {
        return id;
    }

    /**
     * Moves a servlet session immediately. Otherwise the old id would stay valid if the request then invalidated it.
     * WebFlux saves the session as part of the change, and must not block here.
     */
    @Override
    public String changeSessionId() {
        String newId = store.newId();
        if (store.isBlocking()) {
            SessionCache.await(moveTo(newId));
        }
        id = newId;
        return id;
    }

    @Override
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    public <T> @Nullable T getAttribute(String name) {
        return (T) attributes.get(name, saved.attributes()).orElse(null);
    }

    @Override
    public Set<String> getAttributeNames() {
        return attributes.names(saved.attributes());
    }

    @Override
    public void setAttribute(String name, @Nullable Object value) {
        attributes.set(name, value);
    }

    @Override
    public void removeAttribute(String name) {
        attributes.set(name, null);
    }

    @Override
    public Instant getCreationTime() {
        return saved.created();
    }

    @Override
    public Instant getLastAccessedTime() {
        return accessed;
    }

    @Override
    public void setLastAccessedTime(Instant time) {
        accessed = Objects.requireNonNull(time, "time");
    }

    @Override
    public Duration getMaxInactiveInterval() {
        return timeout;
    }

    @Override
    public void setMaxInactiveInterval(Duration interval) {
        timeout = Objects.requireNonNull(interval, "interval");
    }

    @Override
    public boolean isExpired() {
        return timeout.isZero() || store.now().toEpochMilli() > StoredSession.expiresAtMillis(accessed, timeout);
    }
}
