package io.murmur.redis.pubsub;

import io.murmur.cluster.atomic.UpdateFunction.Update;
import io.murmur.datatypes.collection.FieldChange;
import io.murmur.datatypes.stream.StreamEvent;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.redis.value.ValueType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes how a command changed a key, for keyspace notifications.
 *
 * @param existed whether the key existed before the command
 * @param exists whether the key exists now
 * @param hasNewExpiry whether the command set a new expiry time
 * @param hasTypeChanged whether the type of the value changed
 * @param fieldChanges the changes to hash fields or set members, if known
 * @param isPreviousKnown whether the previous value is known; if not, the key is assumed to have existed
 * @param streamEvents the changes that a stream command made
 */
public record KeyChange(
        boolean existed,
        boolean exists,
        boolean hasNewExpiry,
        boolean hasTypeChanged,
        List<FieldChange> fieldChanges,
        boolean isPreviousKnown,
        List<StreamEvent> streamEvents) {

    KeyChange(
            boolean existed,
            boolean exists,
            boolean hasNewExpiry,
            boolean hasTypeChanged,
            List<FieldChange> fieldChanges,
            boolean isPreviousKnown) {
        this(existed, exists, hasNewExpiry, hasTypeChanged, fieldChanges, isPreviousKnown, List.of());
    }

    /** The deletion of an existing key. */
    static final KeyChange DELETED = new KeyChange(true, false, false, false, List.of(), true);

    /** Describes the effect of an atomic operation, or returns null if it leaves the key unchanged. */
    public static @Nullable KeyChange of(Cell.@Nullable Live before, Update<?> step) {
        if (step.result() instanceof KeyChange described) {
            return described;
        }
        List<FieldChange> fieldChanges =
                step.result() instanceof ReplyWithFieldChanges reply ? reply.fieldChanges() : List.of();
        return switch (step) {
            case Update.Keep<?> ignored -> null;
            case Update.Remove<?> ignored -> new KeyChange(before != null, false, false, false, fieldChanges, true);
            case Update.Put<?> put
            when put.result() instanceof ReplyWithStreamEvents reply ->
                new KeyChange(before != null, true, false, false, List.of(), true, reply.events());
            case Update.Put<?> put -> {
                boolean isSame = before != null && before.expiresAtMillis() == put.expiresAtMillis();
                yield written(before, put.value(), put.expiresAtMillis() != Cell.NEVER && !isSame, fieldChanges);
            }
        };
    }

    /** Describes a deletion. */
    public static KeyChange removed(Cell.@Nullable Live before) {
        return new KeyChange(before != null, false, false, false, List.of(), true);
    }

    /** Describes a write whose previous value is known. */
    public static KeyChange written(
            Cell.@Nullable Live before, TypedValue value, boolean hasNewExpiry, List<FieldChange> fieldChanges) {
        boolean hasTypeChanged = before != null && !ValueType.name(before).equals(ValueType.name(value));
        return new KeyChange(before != null, true, hasNewExpiry, hasTypeChanged, fieldChanges, true);
    }

    /**
     * Describes a write whose previous value is unknown.
     *
     * @param timeToLiveMillis the TTL, or 0 or less if the write does not specify one
     */
    public static KeyChange overwritten(long timeToLiveMillis) {
        return new KeyChange(true, true, timeToLiveMillis > 0, false, List.of(), false);
    }

    /** Describes a write for which only the key's previous existence is known. */
    static KeyChange stored(boolean existed, long timeToLiveMillis) {
        return new KeyChange(existed, true, timeToLiveMillis > 0, false, List.of(), true);
    }
}
