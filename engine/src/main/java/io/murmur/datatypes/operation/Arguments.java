package io.murmur.datatypes.operation;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.NamedElements;
import io.murmur.datatypes.collection.RankRange;
import io.murmur.datatypes.collection.ScanPage;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.DataType;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reads the untrusted arguments of an operation. Invalid ones cause an {@link InvalidOperationException}. */
record Arguments(ViewOperation operation) {
    ViewOperation.Opcode type() {
        return operation.type();
    }

    /** Returns the type that the key must hold. */
    DataType dataType() {
        return switch (type().structure()) {
            case MAP -> DataType.HASH;
            case SET -> DataType.SET;
            case SORTED_SET -> DataType.SORTED_SET;
            case QUEUE -> DataType.STREAM;
            case LIST -> DataType.LIST;
            case ANY -> constant(0, DataType.class);
        };
    }

    List<ViewElement> elements() {
        return operation.elements();
    }

    ViewElement element(int index) {
        if (index >= elements().size()) {
            throw new InvalidOperationException(type() + " needs " + (index + 1) + " elements");
        }
        return elements().get(index);
    }

    /** Returns the name of the first element. */
    BinaryString name() {
        return nameOf(element(0));
    }

    List<BinaryString> names() {
        return elements().stream().map(Arguments::nameOf).toList();
    }

    long parameter(int index) {
        return operation.parameters().get(index);
    }

    long parameter(int index, long min, long max) {
        long value = parameter(index);
        if (value < min || value > max) {
            throw new InvalidOperationException(
                    "parameter " + index + " of " + type() + " must be from " + min + " to " + max + ", not " + value);
        }
        return value;
    }

    /** Returns the requested number of elements. */
    int count() {
        return (int) parameter(0, 1, ViewOperation.MAX_ELEMENTS);
    }

    <E extends Enum<E>> E constant(int index, Class<E> enumType) {
        return operation
                .constant(index, enumType)
                .orElseThrow(() -> new InvalidOperationException(
                        "parameter " + index + " of " + type() + " is not a " + enumType.getSimpleName()));
    }

    boolean flag(int index) {
        return parameter(index, 0, 1) == 1;
    }

    /**
     * Returns the range that the first three parameters describe: a count, an offset, and whether the offset is from
     * the end.
     */
    RankRange range(int size) {
        RankRange range = RankRange.of(0, size).limit(parameter(1, 0, Long.MAX_VALUE), parameter(0, 0, Long.MAX_VALUE));
        return flag(2) ? range.mirrored(size) : range;
    }

    /** Returns the part of a collection that a count and an offset from one end describe. */
    RankRange batch(int size, boolean isFromEnd) {
        RankRange range = RankRange.of(0, size).limit(Math.max(0, parameter(1)), count());
        return isFromEnd ? range.mirrored(size) : range;
    }

    /** Returns the expiry time for a parameter that is a TTL or {@link ClientRequest#TTL_NONE}. */
    long expiresAtMillis(int index, long startMillis) {
        long ttlMillis = parameter(index);
        return ttlMillis == ClientRequest.TTL_NONE
                ? Cell.NEVER
                : startMillis + parameter(index, 1, CacheSettings.MAX_TIME_TO_LIVE.toMillis());
    }

    /** Returns the result of a request for a TTL, given the expiry time or null if there is no such key or field. */
    static ClientReply.Elements ttl(@Nullable Long expiresAtMillis, long nowMillis) {
        if (expiresAtMillis == null) {
            return ClientReply.Elements.of(ViewOperation.TTL_ABSENT);
        }
        return ClientReply.Elements.of(
                expiresAtMillis == Cell.NEVER ? ClientRequest.TTL_NONE : Math.max(1, expiresAtMillis - nowMillis));
    }

    /**
     * Performs one step of a scan. A flat collection is returned in a single step, because a conversion to pages
     * between two steps would restart the scan, and repeat names.
     */
    ScanPage<BinaryString> scan(NamedElements collection) {
        int count = count();
        return collection.scan(parameter(1), collection.snapshot() == null ? ViewOperation.MAX_ELEMENTS : count);
    }

    static List<ViewElement> named(List<BinaryString> names) {
        return names.stream().map(name -> ViewElement.named(name.bytes())).toList();
    }

    double score(int index) {
        return checkScore(Double.longBitsToDouble(parameter(index)));
    }

    static BinaryString nameOf(ViewElement element) {
        return new BinaryString(element.name());
    }

    static byte[] valueOf(ViewElement element) {
        if (element.value() == null) {
            throw new InvalidOperationException("an element has no value");
        }
        return element.value();
    }

    static double checkScore(double score) {
        if (Double.isNaN(score)) {
            throw new InvalidOperationException("a score must not be NaN");
        }
        return score;
    }

    /** Runs an action for each item in order, and counts how often it returns true. */
    static <T> ClientReply.Elements countSuccesses(List<T> items, Predicate<T> action) {
        long count = 0;
        for (T item : items) {
            count += action.test(item) ? 1 : 0;
        }
        return ClientReply.Elements.of(count);
    }
}
