package io.murmur.spi;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.schema.Wire.Max;
import io.murmur.protocol.schema.Wire.Size;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a transaction in its votes, and lets a replica determine its outcome without the coordinator.
 *
 * @param id the transaction's id, which is also the version of its cells
 * @param decisionKey the key of its decision record; null if it holds no key
 * @param level the level at which that record is changed
 * @param replicas the replicas whose votes together are a commit; empty if only the record can commit it
 * @param slots the first slot of each of its partitions; empty if only the record can commit it
 */
public record VoteHeader(
        Version id,
        @Nullable Key decisionKey,
        Consistency level,
        @Size(Ring.MAX_OWNERS) List<NodeId> replicas,
        @Size(Slots.COUNT) @Max(Slots.COUNT - 1) List<Integer> slots) {

    public boolean mayCommitImplicitly() {
        return !replicas.isEmpty();
    }
}
