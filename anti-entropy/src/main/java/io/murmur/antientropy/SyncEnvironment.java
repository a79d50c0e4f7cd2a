package io.murmur.antientropy;

import io.murmur.cluster.Liveness;
import io.murmur.cluster.Network;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Storage;
import io.murmur.cluster.Timers;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import java.util.random.RandomGenerator;

/** The external dependencies of a shard's anti-entropy. */
public record SyncEnvironment(
        NodeId self,
        Clock clock,
        Timers timers,
        Network network,
        PeerCalls calls,
        RepairStorage replica,
        Liveness liveness,
        RandomGenerator random,
        RingSource ring) {

    SyncEnvironment withRing(RingSource other) {
        return new SyncEnvironment(self, clock, timers, network, calls, replica, liveness, random, other);
    }

    Storage storage() {
        return replica.storage();
    }
}
