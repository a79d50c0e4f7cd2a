package io.murmur.client.internal.loading;

import io.murmur.client.ReadResult;
import io.murmur.model.TypedValue;
import org.jspecify.annotations.Nullable;

/**
 * A key for which a read returned no usable value.
 *
 * @param undecodable the read, if its value could not be decoded; otherwise null
 * @param isReachable false if the read failed, so that the key must be loaded without a lease
 */
record Miss<K>(EncodedKey<K> key, @Nullable ReadResult<TypedValue> undecodable, boolean isReachable) {

    /** Returns the miss for an entry that is absent, a lease or undecodable. */
    static <K> Miss<K> of(EncodedKey<K> key, ReadResult<TypedValue> read) {
        return new Miss<>(key, read.value().map(TypedValue::isPlaceholder).orElse(true) ? null : read, true);
    }
}
