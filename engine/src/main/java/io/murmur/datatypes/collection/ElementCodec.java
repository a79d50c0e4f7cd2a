package io.murmur.datatypes.collection;

import io.murmur.model.Cell;

/**
 * Splits the data of a hash field or set member into a value and an expiry time.
 *
 * @param <P> the data stored for each name
 */
interface ElementCodec<P> {

    byte[] value(P element);

    /** Returns an element's expiry time, or {@link Cell#NEVER}. */
    long expiry(P element);

    P element(byte[] value, long expiresAtMillis);
}
