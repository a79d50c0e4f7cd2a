package io.murmur.client;

import java.util.Optional;

/** The result of a successful write. Immutable. */
public interface WriteResult {

    /** Returns the write's version; of two writes to a key, the higher version wins. */
    EntryVersion version();

    /**
     * Returns the number of replicas and fallback nodes that had stored the write durably when the consistency level
     * was met.
     */
    int receivedAcks();

    /** Returns the number of acknowledgements that the level required. */
    int requiredAcks();

    /**
     * Returns how many of the acknowledgements came from fallback nodes, which store hints for unreachable replicas; 0
     * unless the write used a {@link RequestOptions#sloppyQuorum() sloppy quorum} or level ANY.
     */
    int hintedAcks();

    /** Returns the trace, if one {@linkplain RequestOptions#traced was requested}. */
    Optional<RequestTrace> trace();
}
