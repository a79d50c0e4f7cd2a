package io.murmur.spring.serializer;

import java.lang.reflect.Field;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The JSON representation of the instances of one class. Immutable. */
sealed interface JsonForm {

    /** A JSON string, number or boolean. */
    record Scalar(Function<Object, String> format, Function<String, Object> parse) implements JsonForm {}

    /** A JSON array of the elements of a collection, array or optional, or of a map's alternating keys and values. */
    record Elements(Class<?> elementType, Function<Object, Collection<?>> split, Function<List<Object>, Object> join)
            implements JsonForm {}

    /**
     * A JSON object with one property for each field.
     *
     * @param indexes the position in {@code fields} for each property name, in ascending order
     */
    record Fields(List<Field> fields, Map<String, Integer> indexes, Creator creator) implements JsonForm {}

    /** Creates an object from the values of its fields. */
    interface Creator {
        /** Stands for a field that was not stored, which gets its default value. */
        Object MISSING = new Object();

        Object create(@Nullable Object[] values) throws ReflectiveOperationException;
    }
}
