package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.redis.pubsub.FieldChange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Base class of hashes and sets, whose elements (fields or members) can expire individually. Preserves insertion order.
 *
 * @param <P> the data stored for each element name
 */
public abstract class ExpiringElements<P> extends RedisCollection {

    private final Map<BinaryString, P> elements = new LinkedHashMap<>();
    private List<BinaryString> expired = List.of();
    private @Nullable List<FieldChange> recordedChanges;
    /** The number of elements that have an expiry time. */
    private int expiringCount;

    /** Returns an element's expiry time, or {@link Cell#NEVER}. */
    abstract long expiry(P element);

    /** Returns a copy of the element with a new expiry time. */
    abstract P expiringAt(P element, long millis);

    /** Adds a decoded element, or records it as expired if its time has passed. */
    final void addDecoded(BinaryString name, P element, long nowMillis) {
        if (nowMillis < expiry(element)) {
            expiringCount += hasExpiry(element) ? 1 : 0;
            elements.put(name, element);
        } else {
            expired = expired.isEmpty() ? new ArrayList<>() : expired;
            expired.add(name);
        }
    }

    private boolean hasExpiry(@Nullable P element) {
        return element != null && expiry(element) != Cell.NEVER;
    }

    @Override
    public final int size() {
        return elements.size();
    }

    /** Returns when the last element expires, or {@link Cell#NEVER} if any element is persistent. */
    final long lastExpiresAtMillis() {
        return expiringCount < elements.size()
                ? Cell.NEVER
                : elements.values().stream().mapToLong(this::expiry).max().orElse(Cell.NEVER);
    }

    @Override
    public final boolean mayElementsExpire() {
        return expiringCount > 0;
    }

    /** Returns the field names or members, in insertion order. */
    public final List<BinaryString> names() {
        return List.copyOf(elements.keySet());
    }

    final void forEach(BiConsumer<BinaryString, P> action) {
        elements.forEach(action);
    }

    public final @Nullable P get(BinaryString name) {
        return elements.get(name);
    }

    /** Returns an element's expiry time, or null if the element does not exist. */
    public final @Nullable Long expiresAtMillis(BinaryString name) {
        P element = elements.get(name);
        return element == null ? null : (Long) expiry(element);
    }

    /** Stores an element, and returns whether it is new. */
    final boolean put(BinaryString name, P element) {
        return !onReplaced(FieldChange.Kind.WRITTEN, name, element, elements.put(name, element));
    }

    /** Sets the expiry time of an existing element. {@link Cell#NEVER} makes it persistent. */
    public final void expireAt(BinaryString name, long millis) {
        P next = expiringAt(Objects.requireNonNull(elements.get(name)), millis);
        onReplaced(
                millis == Cell.NEVER ? FieldChange.Kind.PERSISTED : FieldChange.Kind.EXPIRY_SET,
                name,
                next,
                elements.put(name, next));
    }

    /** Removes an element, and returns whether it existed. */
    public final boolean remove(BinaryString name) {
        P previous = elements.remove(name);
        return previous != null && onReplaced(FieldChange.Kind.REMOVED, name, null, previous);
    }

    private boolean onReplaced(FieldChange.Kind kind, BinaryString name, @Nullable P current, @Nullable P previous) {
        expiringCount += (hasExpiry(current) ? 1 : 0) - (hasExpiry(previous) ? 1 : 0);
        markChanged();
        if (recordedChanges != null) {
            recordedChanges.add(new FieldChange(kind, name.bytes()));
        }
        return previous != null;
    }

    @Override
    public final List<FieldChange> recordChanges() {
        List<FieldChange> changes = new ArrayList<>();
        expired.forEach(name -> changes.add(new FieldChange(FieldChange.Kind.EXPIRED, name.bytes())));
        recordedChanges = changes;
        return changes;
    }

    @Override
    final void clearExpired() {
        expired = List.of();
    }

    @Override
    public final void stopRecording() {
        recordedChanges = null;
    }
}
