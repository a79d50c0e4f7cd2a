package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.redis.pubsub.PartChange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Collection of which each part may expire by itself: a hash with its fields, or a set with its members. They are in the order in which they came.
 *
 * @param <P> what is held of a part besides its name
 */
public abstract class TimedParts<P> extends HeldCollection {

    private final Map<Word, P> parts = new LinkedHashMap<>();
    private List<Word> expired = List.of();
    private @Nullable List<PartChange> noted;
    /** Parts that expire. */
    private int mortal;

    /** Returns when a part expires; {@link Cell#NEVER} for never. */
    abstract long expiry(P part);

    /** Returns the same part with another expiry. */
    abstract P expiringAt(P part, long millis);

    /** Takes a part as it was written; one that has expired is not there. */
    final void read(Word name, P part, long nowMillis) {
        if (nowMillis < expiry(part)) {
            mortal += isMortal(part) ? 1 : 0;
            parts.put(name, part);
        } else {
            expired = expired.isEmpty() ? new ArrayList<>() : expired;
            expired.add(name);
        }
    }

    private boolean isMortal(@Nullable P part) {
        return part != null && expiry(part) != Cell.NEVER;
    }

    @Override
    public final int size() {
        return parts.size();
    }

    /** Returns when the last part expires, or {@link Cell#NEVER} if any part is persistent. */
    final long lastExpiresAtMillis() {
        return mortal < parts.size()
                ? Cell.NEVER
                : parts.values().stream().mapToLong(this::expiry).max().orElse(Cell.NEVER);
    }

    @Override
    public final boolean mayPartsExpire() {
        return mortal > 0;
    }

    /** Returns the names of all parts. */
    public final List<Word> names() {
        return List.copyOf(parts.keySet());
    }

    final void each(BiConsumer<Word, P> what) {
        parts.forEach(what);
    }

    public final @Nullable P get(Word name) {
        return parts.get(name);
    }

    /** Returns when a part expires; null when it is not there. */
    public final @Nullable Long expiresAtMillis(Word name) {
        P part = parts.get(name);
        return part == null ? null : (Long) expiry(part);
    }

    /** Writes a part, and returns whether it is new. */
    final boolean put(Word name, P part) {
        return !replaced(PartChange.Kind.WRITTEN, name, part, parts.put(name, part));
    }

    /** Has a part that is there expire at another time; {@link Cell#NEVER} for never. */
    public final void expireAt(Word name, long millis) {
        P next = expiringAt(Objects.requireNonNull(parts.get(name)), millis);
        replaced(
                millis == Cell.NEVER ? PartChange.Kind.KEPT : PartChange.Kind.TIMED, name, next, parts.put(name, next));
    }

    /** Removes a part, and returns whether it was there. */
    public final boolean remove(Word name) {
        P former = parts.remove(name);
        return former != null && replaced(PartChange.Kind.REMOVED, name, null, former);
    }

    private boolean replaced(PartChange.Kind kind, Word name, @Nullable P now, @Nullable P former) {
        mortal += (isMortal(now) ? 1 : 0) - (isMortal(former) ? 1 : 0);
        changed();
        if (noted != null) {
            noted.add(new PartChange(kind, name.bytes()));
        }
        return former != null;
    }

    @Override
    public final List<PartChange> noteChanges() {
        List<PartChange> changes = new ArrayList<>();
        expired.forEach(name -> changes.add(new PartChange(PartChange.Kind.EXPIRED, name.bytes())));
        noted = changes;
        return changes;
    }

    @Override
    final void forgetExpired() {
        expired = List.of();
    }

    @Override
    public final void noteNoMore() {
        noted = null;
    }
}
