package io.murmur.storage;

import io.murmur.model.Key;
import io.murmur.model.KeyHash;

/** Filter that tells of most keys that a table does not have them. */
interface KeyFilter {

    /**
     * Returns false only for a key that the table does not have.
     *
     * @param hash the key's {@link KeyHash}, which is taken once for all tables
     */
    boolean mayHold(Key key, long hash);

    /** Returns something that depends on the bits of a {@link KeyHash}, so that the processor has them. */
    default int touch(long hash) {
        return 0;
    }
}
