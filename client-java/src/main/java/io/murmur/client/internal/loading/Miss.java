package io.murmur.client.internal.loading;

import io.murmur.model.TypedValue;
import org.jspecify.annotations.Nullable;

/**
 * A key for which a read returned no usable value.
 *
 * @param undecodable the key's value if it could not be decoded; otherwise null
 * @param isReachable false if the read failed, so that the key must be loaded without a lease
 */
record Miss<K>(EncodedKey<K> key, @Nullable TypedValue undecodable, boolean isReachable) {

    /** Returns the miss for an entry that is absent, a lease or undecodable. */
    static <K> Miss<K> of(EncodedKey<K> key, @Nullable TypedValue entry) {
        return new Miss<>(key, entry == null || entry.isPlaceholder() ? null : entry, true);
    }
}
