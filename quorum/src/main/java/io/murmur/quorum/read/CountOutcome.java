package io.murmur.quorum.read;

import io.murmur.model.SlotSet;
import io.murmur.protocol.Failure;

/** Outcome of counting a cache's keys. */
public sealed interface CountOutcome {

    /**
     * The number of keys that a listing would return for the counted slots.
     *
     * @param uncounted the slots that the caller must list, because their replicas disagree or cannot count their keys
     */
    record Counted(long keys, SlotSet uncounted) implements CountOutcome {}

    record Failed(Failure failure) implements CountOutcome {}
}
