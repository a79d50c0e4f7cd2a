package io.murmur.redis.pubsub;

import io.murmur.datatypes.collection.FieldChange;
import io.murmur.datatypes.stream.StreamEvent;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.redis.value.ValueType;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes how a command changed a key, for keyspace notifications.
 *
 * @param existed whether the key existed before the command
 * @param exists whether the key exists now
 * @param ttl how the key's expiry time changed
 * @param hasTypeChanged whether the type of the value changed
 * @param fieldChanges the changes to hash fields or set members, if known
 * @param isPreviousKnown whether the previous value is known; if not, the key is assumed to have existed
 * @param streamEvents the changes that a stream command made
 * @param hasUsualEvent false if only the creation of the key and the {@code streamEvents} are published
 */
public record KeyChange(
        boolean existed,
        boolean exists,
        Ttl ttl,
        boolean hasTypeChanged,
        List<FieldChange> fieldChanges,
        boolean isPreviousKnown,
        List<StreamEvent> streamEvents,
        boolean hasUsualEvent) {

    /** A change of a key's expiry time. */
    public enum Ttl {
        UNCHANGED,
        SET,
        /** Set to a time in the past, so that the written value expired immediately. */
        ELAPSED,
        REMOVED;

        /** Returns the change from a key's previous expiry time to one in the future. */
        public static Ttl between(Cell.@Nullable Live before, long afterMillis) {
            long beforeMillis = before == null ? Cell.NEVER : before.expiresAtMillis();
            return beforeMillis == afterMillis ? UNCHANGED : afterMillis == Cell.NEVER ? REMOVED : SET;
        }

        /** Returns the change of a write with a TTL in milliseconds, which is 0 or less if it specifies none. */
        public static Ttl of(long timeToLiveMillis) {
            return timeToLiveMillis > 0 ? SET : UNCHANGED;
        }
    }

    KeyChange(boolean existed, boolean exists, List<FieldChange> fieldChanges) {
        this(existed, exists, Ttl.UNCHANGED, false, fieldChanges, true, List.of(), true);
    }

    /** The deletion of an existing key. */
    static final KeyChange DELETED = new KeyChange(true, false, List.of());

    /** The deletion of expired fields or members whose names are unknown. */
    static final KeyChange ELEMENTS_EXPIRED =
            new KeyChange(true, true, List.of(new FieldChange(FieldChange.Kind.EXPIRED, new byte[0])));

    /** Describes the effect of an atomic operation, or returns null if it has neither a change nor an event. */
    public static @Nullable KeyChange of(Cell.@Nullable Live before, Update<?> step) {
        if (step.result() instanceof KeyChange described) {
            return described;
        }
        List<FieldChange> fieldChanges =
                step.result() instanceof ReplyWithFieldChanges reply ? reply.fieldChanges() : List.of();
        return switch (step) {
            case Update.Keep<?> keep
            when keep.result() instanceof ReplyWithStreamEvents reply
                    && !reply.events().isEmpty() ->
                new KeyChange(true, true, Ttl.UNCHANGED, false, List.of(), true, reply.events(), false);
            case Update.Keep<?> ignored -> null;
            case Update.Remove<?> ignored -> new KeyChange(before != null, false, fieldChanges);
            case Update.Put<?> put
            when put.result() instanceof ReplyWithStreamEvents reply ->
                new KeyChange(
                        before != null,
                        true,
                        Ttl.UNCHANGED,
                        false,
                        List.of(),
                        true,
                        reply.events(),
                        reply.events().isEmpty());
            case Update.Put<?> put
            when put.result() instanceof ReplyWithOptionalEvent reply ->
                new KeyChange(before != null, true, Ttl.UNCHANGED, false, List.of(), true, List.of(), reply.hasEvent());
            case Update.Put<?> put ->
                written(before, put.value(), Ttl.between(before, put.expiresAtMillis()), fieldChanges);
        };
    }

    /** Describes a deletion. */
    public static KeyChange removed(Cell.@Nullable Live before) {
        return new KeyChange(before != null, false, List.of());
    }

    /** Describes a write whose previous value is known. */
    public static KeyChange written(
            Cell.@Nullable Live before, TypedValue value, Ttl ttl, List<FieldChange> fieldChanges) {
        boolean hasTypeChanged = before != null && !ValueType.name(before).equals(ValueType.name(value));
        return new KeyChange(before != null, true, ttl, hasTypeChanged, fieldChanges, true, List.of(), true);
    }

    /**
     * Describes a write whose previous value is unknown.
     *
     * @param timeToLiveMillis the TTL, or 0 or less if the write does not specify one
     */
    public static KeyChange overwritten(long timeToLiveMillis) {
        return new KeyChange(true, true, Ttl.of(timeToLiveMillis), false, List.of(), false, List.of(), true);
    }

    /** Describes a write for which only the key's previous existence is known. */
    static KeyChange stored(boolean existed, long timeToLiveMillis) {
        return new KeyChange(existed, true, Ttl.of(timeToLiveMillis), false, List.of(), true, List.of(), true);
    }

    /** Returns whether the command created the key, even if it then removed all elements again. */
    boolean isCreation() {
        return !existed && (exists || !fieldChanges.isEmpty());
    }
}
