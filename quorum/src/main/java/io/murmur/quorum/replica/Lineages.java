package io.murmur.quorum.replica;

import io.murmur.cluster.message.PeerReply.AppliedOperation;
import io.murmur.cluster.message.PeerReply.Link;
import io.murmur.model.Key;
import io.murmur.model.Version;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedMap;
import java.util.TreeMap;

/**
 * Stores the recent proposals for each key of a shard, in limited memory. The oldest proposals are discarded first. A
 * retry of their operations then has an unknown outcome. Not thread-safe.
 */
final class Lineages {

    static final int MAX_KEYS = 1 << 13;

    /** Maximum proposals per key, enough for the cells written while a client may still retry. */
    static final int MAX_LENGTH = 1 << 11;

    /** Maximum estimated heap usage, in bytes. */
    static final int MAX_BYTES = 32 << 20;

    private static final int PROPOSAL_OVERHEAD_BYTES = 160;
    private static final int OPERATION_OVERHEAD_BYTES = 72;

    /**
     * One entry in a key's lineage.
     *
     * @param isAccepted whether this replica accepted the cell's ballot
     */
    record Proposal(Link link, boolean isAccepted) {}

    /** The least recently changed key comes first. No lineage is empty. */
    private final SequencedMap<Key, NavigableMap<Version, Proposal>> byKey = new LinkedHashMap<>();

    private long bytes;

    /** Returns the proposals for a key, newest first. The caller must not modify the map. */
    NavigableMap<Version, Proposal> of(Key key) {
        return byKey.getOrDefault(key, Collections.emptyNavigableMap());
    }

    /** Records a proposal. A proposal that was accepted earlier remains accepted. */
    void add(Key key, Link link, boolean isAccepted) {
        NavigableMap<Version, Proposal> lineage = byKey.get(key);
        if (lineage == null) {
            lineage = new TreeMap<>(Comparator.reverseOrder());
            bytes += key.bytes().length;
        }
        byKey.putLast(key, lineage);
        Proposal previous = lineage.get(link.version());
        lineage.put(link.version(), new Proposal(link, isAccepted || (previous != null && previous.isAccepted())));
        bytes += weightBytes(link) - (previous == null ? 0 : weightBytes(previous.link()));

        if (lineage.size() > MAX_LENGTH) {
            discardOldest(lineage);
        }
        if (byKey.size() > MAX_KEYS) {
            discardUpTo(Long.MAX_VALUE, byKey.pollFirstEntry());
        }
        if (bytes > MAX_BYTES) {
            shrink();
        }
    }

    /** Discards the oldest proposals of all keys. Frees an eighth of the memory, because it has to visit every key. */
    private void shrink() {
        while (bytes > MAX_BYTES - MAX_BYTES / 8) {
            LongSummaryStatistics millis = new LongSummaryStatistics();
            for (NavigableMap<Version, Proposal> lineage : byKey.values()) {
                millis.accept(lineage.firstKey().wallMillis());
                millis.accept(lineage.lastKey().wallMillis());
            }
            long cutoffMillis = millis.getMin() + (millis.getMax() - millis.getMin()) / 4;
            byKey.entrySet().removeIf(entry -> discardUpTo(cutoffMillis, entry));
        }
    }

    /** Discards a key's proposals up to a time, inclusive. Returns true if none is left, so the key must be removed. */
    private boolean discardUpTo(long wallMillis, Map.Entry<Key, NavigableMap<Version, Proposal>> entry) {
        NavigableMap<Version, Proposal> lineage = entry.getValue();
        while (!lineage.isEmpty() && lineage.lastKey().wallMillis() <= wallMillis) {
            discardOldest(lineage);
        }
        if (lineage.isEmpty()) {
            bytes -= entry.getKey().bytes().length;
        }
        return lineage.isEmpty();
    }

    private void discardOldest(NavigableMap<Version, Proposal> lineage) {
        bytes -= weightBytes(lineage.pollLastEntry().getValue().link());
    }

    private static long weightBytes(Link link) {
        long weight = PROPOSAL_OVERHEAD_BYTES;
        for (AppliedOperation operation : link.operations()) {
            weight += OPERATION_OVERHEAD_BYTES + operation.resultBytes();
        }
        return weight;
    }
}
