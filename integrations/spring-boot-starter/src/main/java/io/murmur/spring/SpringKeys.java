package io.murmur.spring;

import io.murmur.client.Codec;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Set;
import java.util.UUID;
import org.springframework.cache.interceptor.SimpleKey;

/**
 * Encodes {@code @Cacheable} keys. Simple types become text, which people and Redis clients can read. Other keys are
 * formatted by {@link CompositeKeys} if possible, and otherwise serialized.
 */
final class SpringKeys {

    private static final Set<Class<?>> TEXTS =
            Set.of(String.class, Long.class, Integer.class, Short.class, Boolean.class, UUID.class);

    private static final Codec<Object> OBJECTS =
            Codec.javaSerialization(SpringKeys.class.getClassLoader()).canonical();

    /** The first byte of a composite key. It never occurs in UTF-8, so no string key can collide with one. */
    private static final byte COMPOSITE = (byte) 0xFE;

    static final Codec<Object> CODEC = Codec.of(SpringKeys::encode, bytes -> {
        throw new UnsupportedOperationException("Spring cache keys cannot be decoded");
    });

    private SpringKeys() {}

    /** Returns a codec that starts each key with a prefix, which may be empty. */
    static Codec<Object> withPrefix(String prefix) {
        byte[] head = prefix.getBytes(StandardCharsets.UTF_8);
        return head.length == 0 ? CODEC : Codec.of(key -> concat(head, encode(key)), CODEC::decode);
    }

    private static byte[] encode(Object key) {
        if (TEXTS.contains(key.getClass())) {
            return key.toString().getBytes(StandardCharsets.UTF_8);
        }
        if (key instanceof Enum<?> constant) {
            return constant.name().getBytes(StandardCharsets.UTF_8);
        }
        String composite = CompositeKeys.format(key);
        if (composite != null) {
            return concat(new byte[] {COMPOSITE}, composite.getBytes(StandardCharsets.UTF_8));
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
        Object[] arguments = CompositeKeys.arguments(key);
        return arguments == null ? key : new SimpleKey(Arrays.copyOf(arguments, arguments.length, Object[].class));
    }

    private static byte[] concat(byte[] head, byte[] tail) {
        byte[] both = Arrays.copyOf(head, head.length + tail.length);
        System.arraycopy(tail, 0, both, head.length, tail.length);
        return both;
    }
}
