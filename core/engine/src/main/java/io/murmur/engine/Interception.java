package io.murmur.engine;

import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Hints;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Storage;
import io.murmur.membership.PartitionSyncs;
import io.murmur.model.Clock;

/** Places between the parts of an {@link Engine} where tests look on and plant mistakes; nothing is there otherwise. */
public interface Interception {

    /** No interception. */
    Interception NONE = new Interception() {};

    /** Returns the clock that the node uses instead of {@code clock}. */
    default Clock clock(Clock clock) {
        return clock;
    }

    /** Returns what the shard is to take for its storage. */
    default Storage storage(Storage storage) {
        return storage;
    }

    /** Returns what coordinators and replicas are to take for the ring. */
    default RingSource rings(RingSource rings) {
        return rings;
    }

    /** Returns what is to keep the writes that owners miss. */
    default Hints hints(Hints hints) {
        return hints;
    }

    /** Returns what is to be told of each change of a cell. */
    default CellObserver observer(CellObserver observer) {
        return observer;
    }

    /** Returns whether owners compare what they hold by themselves. */
    default boolean hasRounds() {
        return true;
    }

    /** Returns how this node is to catch up with partitions. */
    default PartitionSyncs syncs(PartitionSyncs syncs) {
        return syncs;
    }
}
