package io.murmur.client.internal.loading;

import java.util.Arrays;

/** A key with its encoding. As in the cluster, keys are equal if their bytes are. */
record EncodedKey<K>(K key, byte[] bytes) {

    @Override
    public boolean equals(Object other) {
        return other instanceof EncodedKey<?> that && Arrays.equals(bytes, that.bytes());
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }
}
