package io.murmur.spring;

import io.murmur.client.Codec;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.springframework.cache.support.NullValue;

/**
 * Stores Spring's placeholder for a null result, so that serializers see only the application's values. A value that
 * starts with the placeholder's bytes is stored with one more byte at its end.
 */
record NullValueCodec(Codec<Object> serializer) implements Codec<Object> {

    private static final byte[] NULL = "{\"@type\":\"null\"}".getBytes(StandardCharsets.UTF_8);

    @Override
    public byte[] encode(Object value) {
        byte[] bytes = value instanceof NullValue ? NULL : serializer.encode(value);
        return value instanceof NullValue || !startsWithNull(bytes) ? bytes : Arrays.copyOf(bytes, bytes.length + 1);
    }

    @Override
    public Object decode(byte[] bytes) {
        return Arrays.equals(bytes, NULL)
                ? NullValue.INSTANCE
                : serializer.decode(startsWithNull(bytes) ? Arrays.copyOf(bytes, bytes.length - 1) : bytes);
    }

    private static boolean startsWithNull(byte[] bytes) {
        return Arrays.equals(bytes, 0, Math.min(bytes.length, NULL.length), NULL, 0, NULL.length);
    }
}
