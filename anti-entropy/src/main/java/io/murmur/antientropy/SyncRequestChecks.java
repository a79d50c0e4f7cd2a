package io.murmur.antientropy;

import io.murmur.cluster.Storage.Entry;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Failure;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks of what other owners ask, before it is answered. */
final class SyncRequestChecks {

    private SyncRequestChecks() {}

    /** By what the asker's sight of the ring is told. */
    static long epochOf(Ring ring, SyncRequest request) {
        return switch (request) {
            case SyncRequest.Roots ignored -> ring.epoch();
            case SyncRequest.Purge ignored -> ring.epoch();
            case SyncRequest.Page m -> ring.since(m.partition());
            case SyncRequest.SlotDigests m -> ring.since(m.partition());
            case SyncRequest.LeafDigests m -> ring.since(m.partition());
            case SyncRequest.SlotVersions m -> ring.since(m.partition());
            case SyncRequest.Cells m -> ring.since(m.partition());
            case SyncRequest.Push m -> ring.since(m.partition());
            case SyncRequest.Heads m -> ring.since(m.partition());
        };
    }

    /**
     * Returns what is wrong with a request; null when nothing is.
     *
     * @param greatestPurgeBoundary that this node's clock and settings allow, in milliseconds since the Unix epoch
     */
    static @Nullable Failure misfit(Ring ring, SyncRequest request, long greatestPurgeBoundary) {
        int first = ring.firstSlot(request.partition());
        int last = first + ring.slotsPerPartition() - 1;
        boolean fits = switch (request) {
            case SyncRequest.Page m -> first <= m.firstSlot() && m.firstSlot() <= m.lastSlot() && m.lastSlot() <= last;
            case SyncRequest.Heads m -> first <= m.firstSlot() && m.firstSlot() <= m.lastSlot() && m.lastSlot() <= last;
            case SyncRequest.Roots m -> m.roots().stream().allMatch(root -> root.partition() < ring.partitions());
            case SyncRequest.SlotDigests ignored -> true;
            case SyncRequest.LeafDigests m -> first <= m.slot() && m.slot() <= last;
            case SyncRequest.SlotVersions m -> first <= m.slot() && m.slot() <= last;
            case SyncRequest.Cells m -> m.keys().stream().allMatch(key -> first <= key.slot() && key.slot() <= last);
            case SyncRequest.Push m -> {
                List<Key> keys = m.entries().stream().map(Entry::key).toList();
                yield keys.stream().allMatch(key -> first <= key.slot() && key.slot() <= last);
            }
            case SyncRequest.Purge m -> m.partitions().stream().allMatch(one -> one < ring.partitions());
        };
        if (!fits) {
            return new Failure.BadRequest("slots beyond partition " + request.partition());
        }
        if (request instanceof SyncRequest.Purge purge && purge.purgeBoundaryMillis() > greatestPurgeBoundary) {
            return new Failure.BadRequest("a purge boundary of " + purge.purgeBoundaryMillis()
                    + ", which this node's clock and hint window do not allow: compare the clocks, and the settings");
        }
        return null;
    }
}
