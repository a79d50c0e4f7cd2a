package io.murmur.spring;

import io.murmur.client.Codec;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.springframework.cache.support.NullValue;

/** Stores Spring's placeholder for a null result, so that serializers see only the application's values. */
record NullValueCodec(Codec<Object> serializer) implements Codec<Object> {

    private static final byte[] NULL = "{\"@type\":\"null\"}".getBytes(StandardCharsets.UTF_8);

    @Override
    public byte[] encode(Object value) {
        return value instanceof NullValue ? NULL : serializer.encode(value);
    }

    @Override
    public Object decode(byte[] bytes) {
        return Arrays.equals(bytes, NULL) ? NullValue.INSTANCE : serializer.decode(bytes);
    }
}
