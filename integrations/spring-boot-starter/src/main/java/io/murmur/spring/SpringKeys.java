package io.murmur.spring;

import io.murmur.client.Codec;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ReflectionUtils;

/**
 * Encodes {@code @Cacheable} keys. Simple types become text, which people and Redis clients can read; all other keys
 * are serialized.
 */
final class SpringKeys {

    private static final Set<Class<?>> TEXTS =
            Set.of(String.class, Long.class, Integer.class, Short.class, Boolean.class, UUID.class);

    private static final Codec<Object> OBJECTS =
            Codec.javaSerialization(SpringKeys.class.getClassLoader()).canonical();

    /** The arguments in a {@link SimpleKey}, which has no getter for them. */
    private static final @Nullable Field ARGUMENTS = arguments();

    static final Codec<Object> CODEC = Codec.of(SpringKeys::encode, bytes -> {
        throw new UnsupportedOperationException("Spring cache keys cannot be decoded");
    });

    private SpringKeys() {}

    private static @Nullable Field arguments() {
        Field field = ReflectionUtils.findField(SimpleKey.class, "params", Object[].class);
        return field != null && field.trySetAccessible() ? field : null;
    }

    private static byte[] encode(Object key) {
        if (TEXTS.contains(key.getClass())) {
            return key.toString().getBytes(StandardCharsets.UTF_8);
        }
        if (key instanceof Enum<?> constant) {
            return constant.name().getBytes(StandardCharsets.UTF_8);
        }
        try {
            return OBJECTS.encode(withObjectArray(key));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    e.getMessage() + ", or choose another key with @Cacheable(key = ...)", e);
        }
    }

    /**
     * Copies a {@link SimpleKey} so that its arguments are in an {@code Object[]}, and returns other keys unchanged.
     * Equal keys with different array types, such as {@code String[]}, would otherwise serialize differently.
     */
    private static Object withObjectArray(Object key) {
        if (ARGUMENTS != null
                && key.getClass() == SimpleKey.class
                && ReflectionUtils.getField(ARGUMENTS, key) instanceof Object[] arguments) {
            return new SimpleKey(Arrays.copyOf(arguments, arguments.length, Object[].class));
        }
        return key;
    }
}
