package io.murmur.protocol;

import io.murmur.model.Limits;
import io.murmur.protocol.schema.Wire.Max;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An element of a collection, in a {@link ViewOperation} or its result.
 *
 * @param name a hash field, a member, or the id of a message
 * @param value the value of a field or the body of a message, otherwise null
 * @param number the bits of a member's score or the delivery count or delay of a message, otherwise 0
 */
public record ViewElement(
        @Max(Limits.VALUE_CEILING_BYTES) byte[] name,
        @Max(Limits.VALUE_CEILING_BYTES) byte @Nullable [] value,
        long number) {
    /** An upper bound on the encoded size of the lengths and the number. */
    public static final int OVERHEAD_BYTES = 19;

    /** Returns an element that has only a name. */
    public static ViewElement named(byte[] name) {
        return new ViewElement(name, null, 0);
    }

    /** Returns a member of a sorted set. */
    public static ViewElement scored(byte[] member, double score) {
        return new ViewElement(member, null, Double.doubleToLongBits(score));
    }

    /** Returns an upper bound on the encoded size of the elements, in bytes. */
    public static long totalBytes(List<ViewElement> elements) {
        return elements.stream()
                .mapToLong(element -> OVERHEAD_BYTES + element.name().length + element.valueBytes())
                .sum();
    }

    /** Returns the size of the value, or 0 if there is none. */
    public int valueBytes() {
        return value == null ? 0 : value.length;
    }

    public double score() {
        return Double.longBitsToDouble(number);
    }
}
