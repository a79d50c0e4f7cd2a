package io.murmur.spring.serializer;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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

    /** Throws an {@link IllegalArgumentException} if a class no longer has the stored fingerprint. */
    static void check(Class<?> type, String storedFingerprint) {
        if (!fingerprint(type).equals(storedFingerprint)) {
            throw new IllegalArgumentException(
                    "the fields of " + type.getName() + " have changed since the value was stored");
        }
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
