package io.murmur.quorum.common;

import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerCalls;
import io.murmur.spi.Hints;
import io.murmur.spi.Liveness;
import io.murmur.spi.Network;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;
import io.murmur.spi.Timers;
import java.util.random.RandomGenerator;

/**
 * The external dependencies of one shard, supplied by the node or the simulator.
 *
 * @param ring supplies the current ring, whose epoch never decreases; call {@code QuorumShard.ringChanged} after each
 *     change
 * @param hints stores the writes that unreachable replicas miss
 */
public record QuorumEnvironment(
        NodeId self,
        Clock clock,
        Timers timers,
        Network network,
        PeerCalls calls,
        Storage storage,
        Liveness liveness,
        RandomGenerator random,
        RingSource ring,
        Hints hints) {

    /** Returns the key under which the clears of a key's partition are written. */
    public Key rangeTombstoneOf(Key key) {
        Ring current = ring.current();
        int partition = current.partitionOf(key.slot());
        return RangeTombstone.key(key.cache(), current.firstSlot(partition), current.lastSlot(partition));
    }

    /** Returns whether this node is the first of a partition's owners that this node considers alive. */
    public boolean isFirstLiveReplica(Ring current, int partition) {
        for (NodeId owner : current.owners(partition)) {
            if (owner.equals(self) || liveness.isAlive(owner)) {
                return owner.equals(self);
            }
        }
        return false;
    }
}
