package io.murmur.client.internal.codec;

import io.murmur.client.Codec;

/** Implements {@link Codec#raw}, which exposes every stored value as raw bytes. */
public enum RawCodec implements Codec<byte[]> {
    INSTANCE;

    @Override
    public byte[] encode(byte[] value) {
        return value;
    }

    @Override
    public byte[] decode(byte[] bytes) {
        return bytes;
    }
}
