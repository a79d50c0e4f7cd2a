package io.murmur.quorum.read;

import io.murmur.protocol.Failure;

/** Outcome of counting a cache's keys. */
public sealed interface CountOutcome {

    /** The number of keys that a listing would return. */
    record Counted(long keys) implements CountOutcome {}

    record Failed(Failure failure) implements CountOutcome {}
}
