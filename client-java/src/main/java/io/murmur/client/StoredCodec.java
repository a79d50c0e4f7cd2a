package io.murmur.client;

/** Codec from which no value is hidden: see {@link Codec#stored}. */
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
