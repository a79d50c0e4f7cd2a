package io.murmur.client;

import java.util.Optional;

/**
 * The result of a successful write.
 *
 * @param version the write's version; of two writes to a key, the higher version wins
 * @param acknowledged the number of replicas and fallback nodes that had stored the write durably when the consistency
 *     level was met
 * @param required the number of acknowledgements that the level required
 * @param standIns how many of the acknowledgements came from fallback nodes, which store hints for unreachable
 *     replicas; 0 unless the write used a {@link CallOptions#withSloppyQuorum() sloppy quorum} or level ANY
 * @param trace the trace, if one {@linkplain CallOptions#withTrace was requested}
 */
public record Receipt(EntryVersion version, int acknowledged, int required, int standIns, Optional<CallTrace> trace) {}
