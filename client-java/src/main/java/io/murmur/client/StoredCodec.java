package io.murmur.client;

/** Implements {@link Codec#stored}, which exposes every stored value as raw bytes. */
enum StoredCodec implements Codec<byte[]> {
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
