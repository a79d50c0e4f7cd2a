package io.murmur.client.internal.loading;

import java.util.Arrays;
import java.util.Collection;
import java.util.function.Function;

/** A key with its encoding and tags. As in the cluster, keys are equal if their bytes are. */
record EncodedKey<K>(K key, byte[] bytes, Function<? super K, ? extends Collection<String>> tagsOfKey) {

    /** Computes the key's tags, which a hit does not need. */
    Collection<String> tags() {
        return tagsOfKey.apply(key);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof EncodedKey<?> that && Arrays.equals(bytes, that.bytes());
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }
}
