package io.murmur.quorum.plan;

import com.google.common.collect.EvictingQueue;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Replication;
import io.murmur.model.ring.Ring;
import java.time.Duration;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;

/** Remembers the rings that a shard has recently stopped using. Times are on the monotonic clock. Not thread-safe. */
final class RecentRings {

    private static final int MAX_RINGS = 16;

    /** Age beyond which the operations that started under a ring have usually timed out. */
    private static final long MAX_AGE_NANOS = Duration.ofSeconds(10).toNanos();

    private record Replaced(Ring ring, long nanos) {}

    private final Queue<Replaced> rings = EvictingQueue.create(MAX_RINGS);

    void add(Ring replaced, long nowNanos) {
        rings.add(new Replaced(replaced, nowNanos));
    }

    /** Returns a new set of the key's replicas in these rings. */
    Set<NodeId> replicasOf(Key key, int defaultReplicas, long nowNanos) {
        rings.removeIf(replaced -> nowNanos - replaced.nanos() > MAX_AGE_NANOS);
        Set<NodeId> replicas = new TreeSet<>();
        for (Replaced replaced : rings) {
            Ring ring = replaced.ring();
            int partition = ring.partitionOf(key.slot());
            Replication replication = ring.replication(key.cache(), defaultReplicas);
            replicas.addAll(ring.owners(partition, replication.current()));
            replicas.addAll(ring.nextOwners(partition, replication));
        }
        return replicas;
    }
}
