package io.murmur.spring.session;

import io.murmur.client.Codec;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;

/**
 * One request's view of a session. It decodes attributes on first use, and records changes so that they can be merged
 * with those of concurrent requests. Not thread-safe.
 */
final class MurmurSession implements Session {

    private static final Logger LOG = LoggerFactory.getLogger(MurmurSession.class);

    private final SessionCache cache;
    private final Codec<Object> codec;
    private final SessionIdGenerator ids;

    /** The attributes that were read or set. A removed or unreadable attribute is empty. */
    private final Map<String, Optional<Object>> values = new HashMap<>();

    private final Set<String> unsavedNames = new HashSet<>();

    /** The state that was loaded, plus the changes that this view has saved. */
    private StoredSession saved;

    private String id;
    private boolean isNew;
    private Instant accessed;
    private Duration timeout;

    /** Creates a view of a stored session, or of a new one if {@code id} is null. */
    MurmurSession(
            SessionCache cache, Codec<Object> codec, SessionIdGenerator ids, @Nullable String id, StoredSession state) {
        this.cache = cache;
        this.codec = codec;
        this.ids = ids;
        this.id = id == null ? ids.generate() : id;
        this.isNew = id == null;
        this.saved = state;
        this.accessed = state.accessed();
        this.timeout = state.timeout();
    }

    void save() {
        Map<String, Optional<byte[]>> changes = new HashMap<>();
        for (String name : unsavedNames) {
            Optional<byte[]> bytes = value(name).map(codec::encode);
            // Spring sets session-scoped beans again after every request that uses them.
            if (!Arrays.equals(bytes.orElse(null), saved.attributes().get(name))) {
                changes.put(name, bytes);
            }
        }
        boolean needsTouch = accessed.isAfter(saved.accessed().plus(StoredSession.accessResolution(timeout)));
        if (isNew || needsTouch || !changes.isEmpty() || !timeout.equals(saved.timeout())) {
            StoredSession updated = merge(saved, changes);
            if (isNew) {
                cache.insert(id, updated);
            } else {
                cache.update(id, saved, current -> merge(current, changes));
            }
            saved = updated;
            isNew = false;
        }
        unsavedNames.clear();
    }

    private StoredSession merge(StoredSession current, Map<String, Optional<byte[]>> changes) {
        Map<String, byte[]> attributes = new HashMap<>(current.attributes());
        changes.forEach((name, value) ->
                value.ifPresentOrElse(bytes -> attributes.put(name, bytes), () -> attributes.remove(name)));
        return new StoredSession(
                current.created(),
                isNew || accessed.isAfter(current.accessed()) ? accessed : current.accessed(),
                timeout.equals(saved.timeout()) ? current.timeout() : timeout,
                attributes);
    }

    @Override
    public String getId() {
        return id;
    }

    /** Moves the session immediately. Otherwise the old id would stay valid if the request then invalidated it. */
    @Override
    public String changeSessionId() {
        String newId = ids.generate();
        if (!isNew) {
            cache.delete(id).ifPresent(current -> cache.insert(newId, current));
        }
        id = newId;
        return id;
    }

    @Override
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    public <T> @Nullable T getAttribute(String name) {
        return (T) value(name).orElse(null);
    }

    private Optional<Object> value(String name) {
        return values.computeIfAbsent(name, this::decode);
    }

    private Optional<Object> decode(String name) {
        try {
            return Optional.ofNullable(saved.attributes().get(name)).map(codec::decode);
        } catch (RuntimeException | LinkageError e) {
            LOG.warn("cannot decode the session attribute '{}', so it is treated as absent: {}", name, e.toString());
            return Optional.empty();
        }
    }

    @Override
    public Set<String> getAttributeNames() {
        Set<String> names = new HashSet<>(saved.attributes().keySet());
        names.addAll(unsavedNames);
        names.removeIf(name -> value(name).isEmpty());
        return names;
    }

    @Override
    public void setAttribute(String name, @Nullable Object value) {
        values.put(Objects.requireNonNull(name, "name"), Optional.ofNullable(value));
        unsavedNames.add(name);
    }

    @Override
    public void removeAttribute(String name) {
        setAttribute(name, null);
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
        Instant expiry = accessed.plus(timeout).plus(StoredSession.accessResolution(timeout));
        return timeout.isZero() || (!timeout.isNegative() && Instant.now().isAfter(expiry));
    }
}
