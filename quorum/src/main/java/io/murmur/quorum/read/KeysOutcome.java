package io.murmur.quorum.read;

import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.protocol.Failure;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Outcome of listing a cache's keys. */
public sealed interface KeysOutcome {

    /**
     * One page of keys.
     *
     * @param live the live or changed keys, as requested, in key order; may be empty even if more pages follow
     * @param rest the slots that remain to be listed; empty if this is the last page
     * @param last the key to resume after, or null to start at the first of these slots
     */
    record ListedKeys(
            List<Key> live, SlotSet rest, @Nullable Key last) implements KeysOutcome {

        /** Returns the keys of this page whose bytes start with {@code prefix}. */
        public List<Key> startingWith(byte[] prefix) {
            return live.stream().filter(key -> key.startsWith(prefix)).toList();
        }
    }

    record Failed(Failure failure) implements KeysOutcome {}
}
