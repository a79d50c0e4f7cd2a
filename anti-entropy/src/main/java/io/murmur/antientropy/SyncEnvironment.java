package io.murmur.antientropy;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.peer.PeerCalls;
import io.murmur.spi.Liveness;
import io.murmur.spi.Network;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;
import io.murmur.spi.Timers;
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
