package io.murmur.handoff;

import io.murmur.cluster.Disk;
import io.murmur.cluster.Fatal;
import io.murmur.cluster.Liveness;
import io.murmur.cluster.Network;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Timers;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/**
 * The world as one shard's hints see it.
 *
 * @param blocking where disk calls are made; its tasks may overtake one another, and are never interrupted
 * @param shard the shard's own thread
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

    /** Nobody is away from itself. */
    boolean isAlive(NodeId node) {
        return node.equals(self) || liveness.isAlive(node);
    }
}
