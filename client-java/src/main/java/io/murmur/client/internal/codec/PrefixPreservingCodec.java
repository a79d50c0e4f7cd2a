package io.murmur.client.internal.codec;

import io.murmur.client.Codec;
import java.util.function.Function;

/** A codec that encodes a prefix of a key as a prefix of the key's bytes. */
public record PrefixPreservingCodec<T>(Function<T, byte[]> encoder, Function<byte[], T> decoder) implements Codec<T> {

    @Override
    public byte[] encode(T value) {
        return encoder.apply(value);
    }

    @Override
    public T decode(byte[] bytes) {
        return decoder.apply(bytes);
    }

    @Override
    public byte[] encodePrefix(T prefix) {
        return encode(prefix);
    }
}
