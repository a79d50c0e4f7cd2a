package io.murmur.handoff;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.peer.PeerCalls;
import io.murmur.spi.Disk;
import io.murmur.spi.Fatal;
import io.murmur.spi.Liveness;
import io.murmur.spi.Network;
import io.murmur.spi.RingSource;
import io.murmur.spi.Timers;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/**
 * The external dependencies of a shard's hinted handoff.
 *
 * @param blocking the executor for disk I/O; it may reorder tasks but never interrupts them
 * @param shard the shard's event loop
 */
public record HintEnvironment(
        NodeId self,
        Clock clock,
        Timers timers,
        Network network,
        PeerCalls calls,
        Liveness liveness,
        RandomGenerator random,
        RingSource ring,
        Disk disk,
        Executor blocking,
        Executor shard,
        Fatal fatal) {

    /** Returns whether the node is alive; always true for the local node. */
    boolean isAlive(NodeId node) {
        return node.equals(self) || liveness.isAlive(node);
    }
}
