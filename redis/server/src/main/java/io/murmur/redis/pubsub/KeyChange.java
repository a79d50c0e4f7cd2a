package io.murmur.redis.pubsub;

import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.model.Cell;
import io.murmur.model.TaggedValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Difference that a command has made to a key.
 *
 * @param wasThere whether it held a value before
 * @param isThere whether it holds one now
 * @param isTimed whether that expires, and at another time than what was there
 * @param isOfAnotherType whether it held another type of value before
 * @param parts what has become of fields or members, as far as that is known
 * @param isFormerKnown whether it is known what it held before; else {@code wasThere} is a guess
 */
public record KeyChange(
        boolean wasThere,
        boolean isThere,
        boolean isTimed,
        boolean isOfAnotherType,
        List<PartChange> parts,
        boolean isFormerKnown) {

    /** A value is there no more. */
    static final KeyChange DELETED = new KeyChange(true, false, false, false, List.of(), true);

    /** Returns what a step makes of a key; null when that stays as it is. */
    public static @Nullable KeyChange of(Cell.@Nullable Live before, Step<?> step) {
        List<PartChange> parts = step.answer() instanceof PartsAnswer answer ? answer.parts() : List.of();
        return switch (step) {
            case Step.Keep<?> ignored -> null;
            case Step.Remove<?> ignored -> new KeyChange(before != null, false, false, false, parts, true);
            case Step.Put<?> put -> {
                boolean isSame = before != null && before.expiresAtMillis() == put.expiresAtMillis();
                yield written(before, put.value(), put.expiresAtMillis() != Cell.NEVER && !isSame, parts);
            }
        };
    }

    /** Returns what a deletion makes of a key. */
    public static KeyChange removed(Cell.@Nullable Live before) {
        return new KeyChange(before != null, false, false, false, List.of(), true);
    }

    /** Returns what a value makes of a key. */
    public static KeyChange written(Cell.@Nullable Live before, byte[] value, boolean isTimed, List<PartChange> parts) {
        boolean isOfAnotherType = before != null && type(before.value()) != type(value);
        return new KeyChange(before != null, true, isTimed, isOfAnotherType, parts, true);
    }

    private static TaggedValue.@Nullable Kind type(byte[] value) {
        TaggedValue.Kind kind = TaggedValue.kindOf(value);
        return kind == TaggedValue.Kind.EXPIRING_SET ? TaggedValue.Kind.SET : kind;
    }

    /**
     * Returns what a value makes of a key of which nobody knows what it held.
     *
     * @param timeToLiveMillis 0 or less for none of its own
     */
    public static KeyChange overwritten(long timeToLiveMillis) {
        return new KeyChange(true, true, timeToLiveMillis > 0, false, List.of(), false);
    }

    /** As {@link #overwritten}, where it is known whether it held anything. */
    static KeyChange made(boolean wasThere, long timeToLiveMillis) {
        return new KeyChange(wasThere, true, timeToLiveMillis > 0, false, List.of(), true);
    }
}
