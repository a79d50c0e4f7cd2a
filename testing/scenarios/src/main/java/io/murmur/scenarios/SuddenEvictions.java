package io.murmur.scenarios;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.model.ring.Replication;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerRequest;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NodeEnvironment;
import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * Injects evictions at the moments most likely to expose bugs. An evicting range tombstone, which evicts all older
 * values of a slot range, must be safe for any version and arrival time. Regular evictions rarely test this: they run
 * at most once per second, and tiny caches hold no values older than the purge boundary.
 */
final class SuddenEvictions {

    /** An eviction is injected with a probability of 1 in this number. */
    private static final int EVICTION_ODDS = 4;

    /** Each replica misses the evicting range tombstone with a probability of 1 in this number. */
    private static final int MISS_ODDS = 4;

    /**
     * The age of range tombstones that must be older than the purge boundary. It exceeds the tombstone retention plus
     * the repair interval.
     */
    private static final Duration OLD_MARK_AGE = Duration.ofSeconds(30);

    /**
     * The maximum delay of a Paxos accept request, long enough for an evicting range tombstone and a read to overtake
     * it.
     */
    private static final Duration MAX_ACCEPT_DELAY = Duration.ofMillis(20);

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private SuddenEvictions() {}

    /** Randomly evicts the values in the partition of {@code key} that are older than the purge boundary. */
    static void evictBehindPurgeBoundary(Key key, Ring ring, NodeEnvironment environment) {
        Version old = Version.before(environment.clock().wallMillis() - OLD_MARK_AGE.toMillis());
        maybeEvict(key, old.timestamp(), ring, environment);
    }

    /**
     * Randomly evicts the value that an atomic operation has read, and delays the operation's accept request.
     *
     * @param callback passes the request to the acceptor
     */
    static void evictDuringAccept(
            PeerRequest.Accept accept, Ring ring, NodeEnvironment environment, Runnable callback) {
        maybeEvict(accept.key(), accept.cell().version().timestamp() - 1, ring, environment);
        environment
                .timers()
                .after(Duration.ofNanos(environment.random().nextLong(MAX_ACCEPT_DELAY.toNanos())), callback);
    }

    /** Randomly sends an evicting range tombstone to some replicas, without waiting for replies. */
    private static void maybeEvict(Key key, long upToTimestamp, Ring ring, NodeEnvironment environment) {
        RandomGenerator random = environment.random();
        int partition = ring.partitionOf(key.slot());
        if (random.nextInt(EVICTION_ODDS) != 0) {
            return;
        }
        int firstSlot = ring.firstSlot(partition);
        PeerRequest.Write rangeTombstone = new PeerRequest.Write(
                0,
                ring.ownershipEpoch(partition),
                environment.clock().monotonicNanos() + TIMEOUT.toNanos(),
                RangeTombstone.key(key.cache(), firstSlot, firstSlot + ring.slotsPerPartition() - 1),
                RangeTombstone.evicting(upToTimestamp));
        Replication replication = ring.replication(key.cache(), ClusterScenario.replicasOf(key));
        for (NodeId owner : new ReplicaPlan(ring, partition, replication, environment.id()).owners()) {
            if (random.nextInt(MISS_ODDS) != 0) {
                environment.network().send(owner, rangeTombstone);
            }
        }
    }
}
