package io.murmur.client.internal.json;

import static java.util.Objects.requireNonNull;

import io.murmur.client.Codec;
import io.murmur.client.GenericType;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements {@link Codec#json} with the Jackson version that the application has. */
public final class JsonCodecs {

    private static final @Nullable Class<?> JACKSON_2 = findClass("com.fasterxml.jackson.databind.ObjectMapper");
    private static final @Nullable Class<?> JACKSON_3 = findClass("tools.jackson.databind.ObjectMapper");

    private JsonCodecs() {}

    private static @Nullable Class<?> findClass(String name) {
        try {
            Class<?> found = Class.forName(name, false, JsonCodecs.class.getClassLoader());
            // The client may be on the module path while Jackson is on the class path.
            JsonCodecs.class.getModule().addReads(found.getModule());
            return found;
        } catch (ClassNotFoundException e) {
            return null;
        }
    }

    /** Returns a codec with the default mapper of the newest available version. */
    public static <T> Codec<T> of(Type type) {
        requireNonNull(type, "type");
        if (JACKSON_3 != null) {
            return new Jackson3Codec<>(type, Jackson3Defaults.MAPPERS.forType(type));
        }
        if (JACKSON_2 != null) {
            return new Jackson2Codec<>(type, Jackson2Defaults.MAPPERS.forType(type));
        }
        throw new IllegalStateException("Codec.json needs Jackson; add the dependency "
                + "tools.jackson.core:jackson-databind (3.x) or com.fasterxml.jackson.core:jackson-databind (2.x)");
    }

    /** Returns a codec with an {@code ObjectMapper} of either version. */
    public static <T> Codec<T> of(Type type, Object mapper) {
        requireNonNull(type, "type");
        requireNonNull(mapper, "mapper");
        if (JACKSON_3 != null && JACKSON_3.isInstance(mapper)) {
            return new Jackson3Codec<>(type, mapper);
        }
        if (JACKSON_2 != null && JACKSON_2.isInstance(mapper)) {
            return new Jackson2Codec<>(type, mapper);
        }
        throw new IllegalArgumentException("the mapper must be an ObjectMapper of Jackson 2 or 3, not a "
                + mapper.getClass().getName());
    }

    /** Returns the type argument of a type token. */
    public static Type typeOf(GenericType<?> token) {
        for (Type implemented : token.getClass().getGenericInterfaces()) {
            if (implemented instanceof ParameterizedType generic
                    && generic.getRawType().equals(GenericType.class)
                    && !hasVariable(generic)) {
                return generic.getActualTypeArguments()[0];
            }
        }
        throw new IllegalArgumentException(
                "a GenericType needs a type argument without type variables, as in new GenericType<List<User>>() {}");
    }

    private static boolean hasVariable(Type type) {
        if (type instanceof ParameterizedType generic) {
            return Stream.of(generic.getActualTypeArguments()).anyMatch(JsonCodecs::hasVariable);
        }
        if (type instanceof GenericArrayType array) {
            return hasVariable(array.getGenericComponentType());
        }
        return type instanceof WildcardType wildcard
                ? hasVariable(wildcard.getUpperBounds()[0])
                : type instanceof TypeVariable;
    }
}
