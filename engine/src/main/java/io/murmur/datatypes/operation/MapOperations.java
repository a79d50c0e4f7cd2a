package io.murmur.datatypes.operation;

import com.google.common.primitives.Longs;
import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.collection.ScanPage;
import io.murmur.model.Cell;
import io.murmur.model.NameFormat;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation.FieldCondition;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Applies one operation of a map view to a hash. */
final class MapOperations {

    private final HashFields hash;
    private final Arguments arguments;
    private final long arrivalMillis;
    private final long nowMillis;

    MapOperations(HashFields hash, Arguments arguments, long arrivalMillis, long nowMillis) {
        this.hash = hash;
        this.arguments = arguments;
        this.arrivalMillis = arrivalMillis;
        this.nowMillis = nowMillis;
    }

    Elements apply() {
        List<BinaryString> names = arguments.names();
        if (arguments.type().isWrite()) {
            hash.prefetchForChange(names);
        }
        return switch (arguments.type()) {
            case MAP_SIZE -> Elements.of(hash.size());
            case MAP_CONTAINS -> Elements.of(hash.contains(arguments.name()) ? 1 : 0);
            case MAP_GET -> Elements.of(read(names));
            case MAP_SCAN -> {
                ScanPage<BinaryString> page = arguments.scan(hash);
                yield Elements.of(page.cursor(), read(page.elements()));
            }
            case MAP_PUT -> Arguments.countSuccesses(arguments.elements(), field -> put(field, Cell.NEVER));
            case MAP_PUT_IF_ABSENT ->
                Arguments.countSuccesses(
                        arguments.elements(),
                        field -> !hash.contains(Arguments.nameOf(field)) && put(field, Cell.NEVER));
            case MAP_COMPARE_AND_SET -> {
                boolean matches = Arrays.equals(hash.value(arguments.name()), Arguments.valueOf(arguments.element(0)));
                if (matches) {
                    put(arguments.element(1), Cell.NEVER);
                }
                yield Elements.of(matches ? 1 : 0);
            }
            case MAP_INCREMENT -> Elements.of(increment(arguments.name(), arguments.parameter(0)));
            case MAP_REMOVE -> Arguments.countSuccesses(names, hash::remove);
            case MAP_TTL -> Arguments.ttl(hash.expiresAtMillis(arguments.name()), nowMillis);
            case MAP_EXPIRE -> Elements.of(expire(arguments.name(), expiresAtMillis(0)) ? 1 : 0);
            case MAP_PUT_EXPIRING -> {
                long expiresAtMillis = expiresAtMillis(0);
                hash.prefetchForExpiry(names, expiresAtMillis);
                yield Arguments.countSuccesses(arguments.elements(), field -> put(field, expiresAtMillis));
            }
            case MAP_EXCHANGE -> exchange(arguments.element(0));
            default -> throw new IllegalArgumentException("not a map operation: " + arguments.type());
        };
    }

    private List<ViewElement> read(List<BinaryString> names) {
        hash.prefetch(names);
        return names.stream()
                .distinct()
                .map(name -> new ViewElement(name.bytes(), hash.value(name), 0))
                .filter(field -> field.value() != null)
                .toList();
    }

    private boolean put(ViewElement field, long expiresAtMillis) {
        return hash.put(Arguments.nameOf(field), Arguments.valueOf(field), expiresAtMillis);
    }

    /**
     * Returns the expiry time for a TTL parameter. The TTL counts from the request's arrival, so that a rerun produces
     * the same pages, which may already have been written.
     */
    private long expiresAtMillis(int ttlParameter) {
        return Math.max(arguments.expiresAtMillis(ttlParameter, arrivalMillis), nowMillis + 1);
    }

    private boolean expire(BinaryString name, long expiresAtMillis) {
        Long previous = hash.expiresAtMillis(name);
        if (previous != null && previous != expiresAtMillis) {
            hash.expireAt(name, expiresAtMillis);
        }
        return previous != null;
    }

    private Elements exchange(ViewElement next) {
        FieldCondition condition = arguments.constant(0, FieldCondition.class);
        HashFields.Field previous = hash.get(Arguments.nameOf(next));
        boolean isMet = switch (condition) {
            case ALWAYS -> true;
            case ABSENT -> previous == null;
            case PRESENT -> previous != null;
            case EQUAL -> previous != null && Arrays.equals(previous.value(), Arguments.valueOf(arguments.element(1)));
        };
        if (isMet && next.value() == null) {
            hash.remove(Arguments.nameOf(next));
        } else if (isMet && arguments.parameter(1) == AtomicOperation.TTL_KEEP) {
            put(next, previous == null ? Cell.NEVER : previous.expiresAtMillis());
        } else if (isMet) {
            put(next, expiresAtMillis(1));
        }
        return Elements.of(
                isMet ? 1 : 0,
                previous == null || (isMet && condition == FieldCondition.EQUAL)
                        ? List.of()
                        : List.of(new ViewElement(next.name(), previous.value(), 0)));
    }

    /** Returns null unless the value has exactly the format of {@link Long#toString(long)}. */
    private static @Nullable Long parseCounter(byte[] value) {
        String text = new String(value, StandardCharsets.ISO_8859_1);
        Long number = Longs.tryParse(text);
        return number != null && number.toString().equals(text) ? number : null;
    }

    private long increment(BinaryString name, long delta) {
        HashFields.Field field = hash.get(name);
        Long current = field == null ? Long.valueOf(0) : parseCounter(field.value());
        if (current == null) {
            throw new InvalidOperationException(
                    "the value of field " + NameFormat.quote(name.bytes()) + " is not a decimal 64-bit integer");
        }
        if (delta > 0 ? current > Long.MAX_VALUE - delta : current < Long.MIN_VALUE - delta) {
            throw new InvalidOperationException(
                    "adding " + delta + " to field " + NameFormat.quote(name.bytes()) + " would overflow");
        }
        long sum = current + delta;
        hash.put(
                name,
                Long.toString(sum).getBytes(StandardCharsets.US_ASCII),
                field == null ? Cell.NEVER : field.expiresAtMillis());
        return sum;
    }
}
