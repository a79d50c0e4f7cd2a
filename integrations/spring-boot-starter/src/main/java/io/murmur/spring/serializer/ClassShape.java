package io.murmur.spring.serializer;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;
import org.springframework.util.ReflectionUtils;

/** Describes the stored fields of classes, to detect values that another version of the application wrote. */
final class ClassShape {

    private static final ClassValue<String> FINGERPRINTS = new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
            if (isJdk(type) || type.isArray() || type.isEnum()) {
                return "";
            }
            String shape = fields(type).stream()
                    .map(field -> field.getDeclaringClass().getName() + "." + field.getName() + ":"
                            + field.getGenericType().getTypeName())
                    .sorted()
                    .collect(Collectors.joining(";"));
            return Long.toUnsignedString(
                    UUID.nameUUIDFromBytes(shape.getBytes(StandardCharsets.UTF_8))
                            .getLeastSignificantBits(),
                    Character.MAX_RADIX);
        }
    };

    private ClassShape() {}

    /**
     * Returns a hash of the names and generic types of a class's fields, regardless of their order. It is empty for
     * arrays, enums and JDK classes, whose stored forms do not depend on their fields.
     */
    static String fingerprint(Class<?> type) {
        return FINGERPRINTS.get(type);
    }

    /**
     * Throws an {@link IllegalArgumentException} unless another version of a class has all fields of this one, and
     * more. If the names are the same, the fingerprints differ because a type has changed.
     */
    static void checkExtended(Class<?> type, boolean isFieldMissing, boolean hasUnknownField) {
        if (isFieldMissing || !hasUnknownField) {
            throw changed(type);
        }
    }

    /**
     * Throws an {@link IllegalArgumentException} if a collection in an object has other elements than its field
     * declares. The application would get a {@link ClassCastException} later.
     */
    static void checkElements(Object object) {
        for (Field field : fields(object.getClass())) {
            if (field.getGenericType() instanceof ParameterizedType
                    && field.trySetAccessible()
                    && !conforms(ReflectionUtils.getField(field, object), ResolvableType.forField(field))) {
                throw changed(object.getClass());
            }
        }
    }

    private static boolean conforms(@Nullable Object value, ResolvableType type) {
        if (value == null || type.resolve() == null) {
            return true;
        } else if (!type.toClass().isInstance(value)) {
            return false;
        } else if (value instanceof Map<?, ?> map) {
            return allConform(map.keySet(), type.asMap().getGeneric(0))
                    && allConform(map.values(), type.asMap().getGeneric(1));
        } else if (value instanceof Optional<?> optional) {
            return conforms(optional.orElse(null), type.as(Optional.class).getGeneric());
        }
        return !(value instanceof Collection<?> elements)
                || allConform(elements, type.asCollection().getGeneric());
    }

    private static boolean allConform(Collection<?> values, ResolvableType type) {
        return values.stream().allMatch(value -> conforms(value, type));
    }

    private static IllegalArgumentException changed(Class<?> type) {
        return new IllegalArgumentException(
                "the fields of " + type.getName() + " have changed since the value was stored");
    }

    /** Returns the non-transient instance fields that are not inherited from the JDK; a record's in component order. */
    static List<Field> fields(Class<?> type) {
        if (type.isRecord()) {
            return Stream.of(type.getRecordComponents())
                    .map(component -> requireNonNull(ReflectionUtils.findField(type, component.getName())))
                    .toList();
        }
        return hierarchy(type)
                .filter(level -> !isJdk(level))
                .flatMap(level -> Stream.of(level.getDeclaredFields()))
                .filter(field -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0)
                .toList();
    }

    /** Returns a class and its superclasses. */
    static Stream<Class<?>> hierarchy(Class<?> type) {
        return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass);
    }

    static boolean isJdk(Class<?> type) {
        ClassLoader loader = type.getClassLoader();
        return loader == null || loader.equals(ClassLoader.getPlatformClassLoader());
    }
}
