package io.murmur.client.internal.codec;

import io.murmur.client.Codec;
import io.murmur.client.internal.merge.MissingProperties;
import io.murmur.client.internal.merge.UnknownProperties;
import java.util.function.Function;

/** Implements {@link Codec#of}. */
public record FunctionCodec<T>(Function<T, byte[]> encoder, Function<byte[], T> decoder) implements Codec<T> {

    @Override
    public byte[] encode(T value) {
        return encoder.apply(value);
    }

    @Override
    public T decode(byte[] bytes) {
        return decoder.apply(bytes);
    }

    @Override
    public byte[] encodeReplacement(T value, byte[] stored) {
        return UnknownProperties.encodeReplacement(this, value, stored);
    }

    @Override
    public boolean isComplete(T decoded, byte[] stored) {
        return MissingProperties.isComplete(this, decoded, stored);
    }
}
