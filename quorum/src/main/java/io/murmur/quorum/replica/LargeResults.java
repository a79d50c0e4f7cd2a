package io.murmur.quorum.replica;

import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.peer.PeerReply.AppliedOperation;
import io.murmur.quorum.common.SmallLists;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/**
 * Stores the most recent {@linkplain AppliedOperation#isLarge large results} of one shard's atomic operations, for
 * retries. The ancestry keeps only the ids of these operations, so an operation whose result has been evicted is still
 * never applied again. Not thread-safe.
 */
final class LargeResults {

    private static final int ENTRY_OVERHEAD_BYTES = 256;

    /**
     * Identifies a result. Includes the cell, because an operation can have different results in competing proposals.
     */
    private record ResultId(Key key, Version cell, Version operation) {}

    private final SequencedMap<ResultId, AppliedOperation> results = new LinkedHashMap<>();
    private final long maxBytes;
    private long bytes;

    /** Creates a store that holds at most {@code maxBytes}, or a single result that is larger. */
    LargeResults(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Stores the large results of a link, and returns the link without them. */
    AncestryLink extract(Key key, AncestryLink link) {
        if (!SmallLists.any(link.operations(), AppliedOperation::isLarge)) {
            return link;
        }
        List<AppliedOperation> operations = new ArrayList<>();
        for (AppliedOperation operation : link.operations()) {
            if (operation.isLarge()) {
                add(new ResultId(key, link.version(), operation.name()), operation);
                operations.add(operation.withoutResult());
            } else {
                operations.add(operation);
            }
        }
        return new AncestryLink(link.version(), link.parent(), operations);
    }

    /**
     * Returns {@code operation} with the result that {@link #extract} has removed, or unchanged if that result is not
     * stored.
     *
     * @param cell the version of the cell that the operation has produced
     */
    AppliedOperation restore(Key key, Version cell, AppliedOperation operation) {
        return results.getOrDefault(new ResultId(key, cell, operation.name()), operation);
    }

    private void add(ResultId id, AppliedOperation operation) {
        if (results.putIfAbsent(id, operation) == null) {
            bytes += weightBytes(id, operation);
        }
        while (bytes > maxBytes && results.size() > 1) {
            Map.Entry<ResultId, AppliedOperation> oldest = results.pollFirstEntry();
            bytes -= weightBytes(oldest.getKey(), oldest.getValue());
        }
    }

    private static int weightBytes(ResultId id, AppliedOperation operation) {
        return ENTRY_OVERHEAD_BYTES + id.key().bytes().length + operation.resultBytes();
    }
}
