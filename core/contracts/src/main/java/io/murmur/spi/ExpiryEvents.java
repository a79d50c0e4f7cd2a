package io.murmur.spi;

import io.murmur.model.Cell;
import io.murmur.model.Expiration;
import io.murmur.model.Key;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Creates the publishers of the keyspace events of expiry, which publish when their commit takes effect. Thread-safe. */
public interface ExpiryEvents {

    /** Publishes nothing. */
    ExpiryEvents NONE = new ExpiryEvents() {};

    /**
     * Returns the publisher for the expiry of a key, or null. Subscribers drop the events of a recent equal expiry.
     *
     * @param value the expired value, or null if it is no longer known
     */
    default @Nullable Publisher ofKey(Key key, Expiration expiration, Cell.@Nullable Live value) {
        return null;
    }

    /** Returns the publisher for the deletion of expired hash fields or set members, or null. */
    default @Nullable Publisher ofElements(Key key, boolean isHash, List<byte[]> names) {
        return null;
    }
}
