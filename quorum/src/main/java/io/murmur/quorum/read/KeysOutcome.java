package io.murmur.quorum.read;

import io.murmur.model.Key;
import io.murmur.protocol.Failure;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Outcome of listing a cache's keys. */
public sealed interface KeysOutcome {

    /**
     * One page of keys.
     *
     * @param live the live or changed keys, as requested, in key order; may be empty even if more pages follow
     * @param last the key to resume after, or null if this is the last page
     */
    record Page(List<Key> live, @Nullable Key last) implements KeysOutcome {}

    record Failed(Failure failure) implements KeysOutcome {}
}
