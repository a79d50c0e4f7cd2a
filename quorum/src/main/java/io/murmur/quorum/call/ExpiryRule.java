package io.murmur.quorum.call;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Expiration;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.wire.ExpiringValue;
import org.jspecify.annotations.Nullable;

/**
 * Decides when an expiry must be written (docs/design/eviction.md#expiry). Thread-safe.
 *
 * @param maxSkewMillis the maximum difference between the clocks of two nodes
 */
public record ExpiryRule(Caches caches, long maxSkewMillis) {

    /**
     * Returns whether an operation that reads a cell must also write it, because the key has just expired or an
     * element's expiry is not recorded yet. A node with a lagging clock could otherwise still return that key or
     * element.
     */
    public boolean needsWrite(@Nullable Cell cell, long wallMillis) {
        return cell instanceof Cell.Live live
                && (wallMillis >= live.expiresAtMillis()
                        ? live.expiresAtMillis() >= wallMillis - maxSkewMillis
                        : ExpiringValue.hasUnrecordedExpiry(live, wallMillis));
    }

    /**
     * Returns whether the expiry of a key publishes an event. If so, even a put must read the value that it replaces.
     */
    public boolean hasEvent(Key key) {
        CacheSettings cache = caches.get(key.cache());
        return cache != null && cache.events().contains(KeyEvent.EXPIRED) && key.isEntry();
    }

    /** Returns whether a cell is an expired value whose event must be published by the commit that replaces it. */
    public boolean needsEvent(Key key, @Nullable Cell cell, long wallMillis) {
        CacheSettings cache = Cell.hasExpired(cell, wallMillis) ? caches.get(key.cache()) : null;
        if (cache == null || cache.events().isEmpty() || !(cell instanceof Cell.Live live)) {
            return false;
        }
        Expiration.Cause cause = ExpiringValue.causeOf(live);
        return cause != null && (cause != Expiration.Cause.KEY || hasEvent(key));
    }

    /**
     * Returns whether a proposal must wait, because its ballot is later than the expiry time of a value that has not
     * expired yet. Replicas would conclude from the ballot that the proposer has already published the expiry event.
     */
    public boolean isAheadOfExpiry(Key key, @Nullable Cell cell, long wallMillis, Version ballot) {
        return Cell.expiresBetween(cell, wallMillis, ballot.wallMillis()) && hasEvent(key);
    }
}
