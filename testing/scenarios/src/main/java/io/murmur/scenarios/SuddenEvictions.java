package io.murmur.scenarios;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NodeEnvironment;
import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * Evictions by age at the worst moments. A mark has to be safe whatever its version is, and whenever it comes. The owners' own marks seldom try that: they come once in a
 * second at most, and tiny caches hold no value that is older than the purge boundary.
 */
final class SuddenEvictions {

    /** One chance of so many is taken. */
    private static final int CHANCES = 4;

    /** One owner of so many misses a mark. */
    private static final int OWNERS = 4;

    /** The purge boundary follows the clock by less: by the time for which deletions are kept, and by that between two repairs. */
    private static final Duration OLD = Duration.ofSeconds(30);

    /** A mark and a read fit into this time. */
    private static final Duration SLOWEST_ACCEPT = Duration.ofMillis(20);

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private SuddenEvictions() {}

    /** May evict what is behind the purge boundary, in the partition of a key that a client calls for. */
    static void behindThePurgeBoundary(Key key, Ring ring, NodeEnvironment environment) {
        Version old = Version.before(environment.clock().wallMillis() - OLD.toMillis());
        mayEvict(key, old.timestamp(), ring, environment);
    }

    /**
     * May evict the value that an atomic operation has read, and holds back the operation's result for a while.
     *
     * @param then hands the request to the acceptor
     */
    static void belowAPromise(PeerRequest.Accept accept, Ring ring, NodeEnvironment environment, Runnable then) {
        mayEvict(accept.key(), accept.cell().version().timestamp() - 1, ring, environment);
        environment.timers().after(Duration.ofNanos(environment.random().nextLong(SLOWEST_ACCEPT.toNanos())), then);
    }

    /** Nobody waits for the answers. */
    private static void mayEvict(Key key, long upToTimestamp, Ring ring, NodeEnvironment environment) {
        RandomGenerator random = environment.random();
        int partition = ring.partitionOf(key.slot());
        if (random.nextInt(CHANCES) != 0 || ring.isMoving(partition)) {
            return;
        }
        int firstSlot = ring.firstSlot(partition);
        PeerRequest.Write mark = new PeerRequest.Write(
                0,
                ring.since(partition),
                environment.clock().monotonicNanos() + TIMEOUT.toNanos(),
                ClearMark.key(key.cache(), firstSlot, firstSlot + ring.slotsPerPartition() - 1),
                ClearMark.evicting(upToTimestamp));
        for (NodeId owner : ring.owners(partition, ClusterScenario.replicasOf(key))) {
            if (random.nextInt(OWNERS) != 0) {
                environment.network().send(owner, mark);
            }
        }
    }
}
