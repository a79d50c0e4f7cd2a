package io.murmur.engine.size;

import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.KeyHash;
import io.murmur.model.KeyKind;
import io.murmur.model.Version;

/**
 * Describes a stored value without its content.
 *
 * @param hash the {@link KeyHash} of its key
 * @param bytes its size according to {@link CacheSizeLimit#bytesOf}
 * @param expiresAtMillis its expiry time, as in {@link Cell.Live}
 * @param isPinned whether no policy may evict it
 */
public record ValueMetadata(
        long hash, int slot, KeyKind kind, Version version, long bytes, long expiresAtMillis, boolean isPinned) {

    /** Returns the timestamp of the version. */
    public long timestamp() {
        return version.timestamp();
    }

    /** Returns whether a policy may evict the value. */
    public boolean isEvictableBy(CacheSizeLimit.Eviction policy) {
        return !isPinned && policy.mayEvict(expiresAtMillis) && (kind.isEvictable() || policy.isForAllKeys());
    }
}
