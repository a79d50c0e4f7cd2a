package io.murmur.quorum.common;

import io.murmur.cluster.Hints;
import io.murmur.cluster.Liveness;
import io.murmur.cluster.Network;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Storage;
import io.murmur.cluster.Timers;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import java.util.random.RandomGenerator;

/**
 * The world as one shard sees it.
 *
 * @param ring never goes back; {@code QuorumShard.ringChanged} is to be called when it has gone on
 * @param hints keeps what owners miss that are away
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
        Hints hints) {}
