package io.murmur.client;

import java.time.Instant;

/**
 * The version of a value or a deletion. Of two writes to a key, the one with the higher version wins on every node.
 * Immutable.
 */
public interface EntryVersion extends Comparable<EntryVersion> {

    /** Returns the time of the write, according to the cluster's clock. */
    Instant writtenAt();
}
