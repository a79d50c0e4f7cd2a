package io.murmur.datatypes.operation;

import com.google.common.primitives.Longs;
import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.collection.ScanPage;
import io.murmur.model.Cell;
import io.murmur.model.NameFormat;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ViewElement;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Applies the operations of a map view to a hash. */
final class MapOperations {
    private MapOperations() {}

    static Elements apply(HashFields hash, Arguments arguments) {
        List<BinaryString> names = arguments.names();
        if (arguments.type().isWrite()) {
            hash.prefetchForChange(names);
        }
        return switch (arguments.type()) {
            case MAP_SIZE -> Elements.of(hash.size());
            case MAP_CONTAINS -> Elements.of(hash.contains(arguments.name()) ? 1 : 0);
            case MAP_GET -> Elements.of(read(hash, names));
            case MAP_SCAN -> {
                ScanPage<BinaryString> page = hash.scan(arguments.parameter(1), arguments.count());
                yield Elements.of(page.cursor(), read(hash, page.elements()));
            }
            case MAP_PUT -> Arguments.countSuccesses(arguments.elements(), field -> put(hash, field));
            case MAP_PUT_IF_ABSENT ->
                Arguments.countSuccesses(
                        arguments.elements(), field -> !hash.contains(Arguments.nameOf(field)) && put(hash, field));
            case MAP_COMPARE_AND_SET -> {
                boolean matches = Arrays.equals(hash.value(arguments.name()), Arguments.valueOf(arguments.element(0)));
                if (matches) {
                    put(hash, arguments.element(1));
                }
                yield Elements.of(matches ? 1 : 0);
            }
            case MAP_INCREMENT -> Elements.of(increment(hash, arguments.name(), arguments.parameter(0)));
            case MAP_REMOVE -> Arguments.countSuccesses(names, hash::remove);
            default -> throw new IllegalArgumentException("not a map operation: " + arguments.type());
        };
    }

    private static List<ViewElement> read(HashFields hash, List<BinaryString> names) {
        hash.prefetch(names);
        return names.stream()
                .distinct()
                .map(name -> new ViewElement(name.bytes(), hash.value(name), 0))
                .filter(field -> field.value() != null)
                .toList();
    }

    private static boolean put(HashFields hash, ViewElement field) {
        return hash.put(Arguments.nameOf(field), Arguments.valueOf(field), Cell.NEVER);
    }

    /** Returns null unless the value has exactly the format of {@link Long#toString(long)}. */
    private static @Nullable Long parseCounter(byte[] value) {
        String text = new String(value, StandardCharsets.ISO_8859_1);
        Long number = Longs.tryParse(text);
        return number != null && number.toString().equals(text) ? number : null;
    }

    private static long increment(HashFields hash, BinaryString name, long delta) {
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
