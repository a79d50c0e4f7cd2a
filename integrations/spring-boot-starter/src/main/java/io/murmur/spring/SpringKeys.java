package io.murmur.spring;

import io.murmur.client.Codec;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ReflectionUtils;

/** Keys of {@code @Cacheable} as the cluster has them: text where that says all, so that people and Redis clients can read them, and serialized objects for all else. */
final class SpringKeys {

    private static final Set<Class<?>> TEXTS =
            Set.of(String.class, Long.class, Integer.class, Short.class, Boolean.class, UUID.class);

    private static final Codec<Object> OBJECTS = Codec.serializedKeys(SpringKeys.class.getClassLoader());

    /** The arguments in a {@link SimpleKey}, which has no getter for them. */
    private static final @Nullable Field ARGUMENTS = arguments();

    static final Codec<Object> CODEC = Codec.of(SpringKeys::encode, bytes -> {
        throw new UnsupportedOperationException("keys are not read back");
    });

    /** A set or a map: its members, each serialized, in the order of their bytes. */
    private record Unordered(boolean isMap, byte[][] members) implements Serializable {}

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
            return OBJECTS.encode(Objects.requireNonNull(canonical(key)));
        } catch (UncheckedIOException e) {
            throw new IllegalArgumentException(
                    "a cache key is " + e.getMessage()
                            + "; let its class implement Serializable, or choose another key with @Cacheable(key = ...)",
                    e);
        }
    }

    /** Returns one form for all equal lists, sets and maps of the JDK. Other objects stay as they are: they may be more than their members. */
    private static @Nullable Object canonical(@Nullable Object part) {
        boolean isOfJdk = part != null && part.getClass().getName().startsWith("java.util.");
        if (isOfJdk && part instanceof List<?> list) {
            return list.stream().map(SpringKeys::canonical).collect(Collectors.toCollection(ArrayList::new));
        }
        if (isOfJdk && part instanceof Set<?> set) {
            return unordered(false, set.stream().map(Collections::singletonList));
        }
        if (isOfJdk && part instanceof Map<?, ?> map) {
            return unordered(
                    true, map.entrySet().stream().map(entry -> Arrays.asList(entry.getKey(), entry.getValue())));
        }
        if (ARGUMENTS != null
                && part != null
                && part.getClass() == SimpleKey.class
                && ReflectionUtils.getField(ARGUMENTS, part) instanceof Object[] arguments) {
            return new SimpleKey(Stream.of(arguments).map(SpringKeys::canonical).toArray());
        }
        return part;
    }

    private static Unordered unordered(boolean isMap, Stream<?> members) {
        return new Unordered(
                isMap, members.map(SpringKeys::encode).sorted(Arrays::compare).toArray(byte[][]::new));
    }
}
