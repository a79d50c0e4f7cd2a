package io.murmur.quorum.plan;

import io.murmur.cluster.Timers.Timer;
import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.common.QuorumEnvironment;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Owners of each partition by the ring of now, and what is known of how to reach them: who is alive, who has only just gone away, and how
 * long each takes to answer.
 */
public final class ReplicaPlans {

    /** One read in so many chooses its owners in turn instead of by latency. */
    private static final int PROBE_EVERY = 1 << 7;

    /** How soon a call that lacks living owners looks for them again. */
    private static final Duration LOOK_AGAIN = Duration.ofMillis(10);

    private final QuorumEnvironment environment;
    private final Caches caches;
    private final Absences absences = new Absences();
    private final Map<NodeId, LatencyWindow> latencies = new HashMap<>();
    private int rankings;

    /** Placements by cache replicas and partition, for one ring. */
    private @Nullable Ring placed;

    private ReplicaPlan[][] placements = new ReplicaPlan[0][];

    private final Map<Owners, ReplicaPlan> byOwners = new HashMap<>();

    /** The own node as of the last ring that it took part in: one that has left still finishes its clients' calls, and where it stands. */
    private @Nullable Member local;

    private record Owners(int replicas, List<NodeId> now, List<NodeId> next) {}

    public ReplicaPlans(QuorumEnvironment environment, Caches caches) {
        this.environment = environment;
        this.caches = caches;
    }

    /** The owners of a key by the current ring. */
    public ReplicaPlan placement(Key key, int replicas) {
        return placement(key.slot(), replicas);
    }

    /** The owners of a slot by the current ring. */
    public ReplicaPlan placement(int slot, int replicas) {
        Ring ring = environment.ring().current();
        if (!ring.equals(placed)) {
            placed = ring;
            findSelf(ring);
            byOwners.clear();
            placements = new ReplicaPlan[ring.replicas() + 1][ring.partitions()];
        }
        int capped = Math.min(replicas, ring.replicas());
        int partition = ring.partitionOf(slot);
        ReplicaPlan known = placements[capped][partition];
        if (known == null) {
            known = plan(ring, partition, capped);
            placements[capped][partition] = known;
        }
        return known;
    }

    private ReplicaPlan plan(Ring ring, int partition, int replicas) {
        ReplicaPlan alike = byOwners.computeIfAbsent(
                new Owners(replicas, ring.owners(partition, replicas), ring.nextOwners(partition, replicas)),
                ignored -> new ReplicaPlan(ring, partition, replicas, environment.self(), local));
        return new ReplicaPlan(alike, partition);
    }

    private void findSelf(Ring ring) {
        Member now = ring.member(environment.self());
        local = now == null ? local : now;
    }

    /** The places of a placement that are believed to be alive. */
    public int alive(ReplicaPlan placement) {
        int alive = 0;
        for (int place = 0; place < placement.size(); place++) {
            if (place == placement.self() || isAlive(placement.node(place))) {
                alive |= 1 << place;
            }
        }
        if (alive != placement.all() || !absences.isEmpty()) {
            noteAbsences(placement, alive);
        }
        return alive;
    }

    private void noteAbsences(ReplicaPlan placement, int alive) {
        long now = environment.clock().monotonicNanos();
        for (int place = 0; place < placement.size(); place++) {
            absences.found(placement.node(place), (alive & (1 << place)) == 0, now);
        }
    }

    /**
     * Has a call that lacks living owners try again in a moment, if it is worth it: while one of them has only just been found away, and the
     * call's deadline is not near.
     *
     * @return the timer, or null when the call is to be refused
     */
    public @Nullable Timer whenOwnersMayBeBack(long deadlineNanos, ReplicaPlan placement, int alive, Runnable again) {
        long now = environment.clock().monotonicNanos();
        if (deadlineNanos - now <= 2 * LOOK_AGAIN.toNanos()) {
            return null;
        }
        for (int place = 0; place < placement.size(); place++) {
            if ((alive & (1 << place)) == 0 && absences.isNew(placement.node(place), now)) {
                return environment.timers().after(LOOK_AGAIN, again);
            }
        }
        return null;
    }

    /** See {@code QuorumShard.lacking}. */
    public @Nullable String lacking(int partition) {
        for (CacheSettings cache : caches.all()) {
            ReplicaPlan placement = placement(environment.ring().current().firstSlot(partition), cache.replicas());
            int alive = alive(placement);
            for (Level level : List.of(cache.readLevel(), cache.writeLevel())) {
                if (!placement.requirement(level).isMetBy(alive, placement)) {
                    return "cache '" + cache.name() + "' cannot be served at " + level + ": of the " + placement.size()
                            + " owners of partition " + partition + " " + Integer.bitCount(alive) + " can be reached";
                }
            }
        }
        return null;
    }

    public boolean isAlive(NodeId node) {
        return node.equals(environment.self()) || environment.liveness().isAlive(node);
    }

    /**
     * Places in order of preference for reading: the own node, the own zone, the own region, and each by observed latency. Now and then
     * in turn instead, so that an owner that was slow is found again when it has recovered.
     */
    public int[] nearest(ReplicaPlan placement) {
        rankings++;
        boolean probe = wasProbe();
        int[] places = new int[placement.size()];
        long[] distances = new long[places.length];
        for (int place = 0; place < places.length; place++) {
            long distance = distance(placement, place, probe);
            int at = place;
            while (at > 0 && distances[at - 1] > distance) {
                distances[at] = distances[at - 1];
                places[at] = places[at - 1];
                at--;
            }
            distances[at] = distance;
            places[at] = place;
        }
        return places;
    }

    /** Returns whether the last answer of {@link #nearest} was in turn, and not by distance. */
    public boolean wasProbe() {
        return rankings % PROBE_EVERY == 0;
    }

    private long distance(ReplicaPlan placement, int place, boolean probe) {
        if (place == placement.self()) {
            return -1;
        }
        int bit = 1 << place;
        if (probe) {
            return Math.floorMod(place + rankings / PROBE_EVERY, placement.size());
        }
        long meanNanos = latency(placement.node(place)).meanNanos();
        // An owner that has stopped is no nearer than those of other zones.
        boolean isInZone = (placement.localZone() & bit) != 0 && meanNanos < LatencyWindow.UNKNOWN_P99_NANOS;
        long ring = isInZone ? 0 : (placement.region(0) & bit) != 0 ? 1 : 2;
        return (ring << 50) + Math.min(meanNanos, (1L << 50) - 1);
    }

    /** Returns how long the owners at these places are waited for before another one is asked as well: as long as 99 of their 100 answers take. */
    public long hedgeDelayNanos(ReplicaPlan placement, int awaited) {
        long delayNanos = 0;
        long bestNanos = Long.MAX_VALUE;
        for (int place = 0; place < placement.size(); place++) {
            long p99Nanos = latency(placement.node(place)).p99Nanos();
            if ((awaited & (1 << place)) != 0) {
                delayNanos = Math.max(delayNanos, p99Nanos);
            }
            if (place != placement.self()) {
                bestNanos = Math.min(bestNanos, p99Nanos);
            }
        }
        // An owner that has stopped has taken for ever of late: that is no reason to wait for it.
        return Math.min(delayNanos, Math.max(2 * bestNanos, LatencyWindow.UNKNOWN_P99_NANOS));
    }

    public LatencyWindow latency(NodeId owner) {
        return latencies.computeIfAbsent(owner, ignored -> new LatencyWindow());
    }

    /** Whether the partition has changed since a call was placed: its owners refuse it, or soon will. */
    public boolean isOutdated(ReplicaPlan placement) {
        return environment.ring().current().since(placement.partition()) != placement.epoch();
    }

    /** Whether a ring of this epoch, by which an owner has refused, has yet to come here: then a call can be routed again. */
    public boolean isYetToCome(long epoch) {
        return epoch > environment.ring().current().epoch();
    }

    /** Takes note of where this node stands in a newer ring. */
    public void ringChanged() {
        findSelf(environment.ring().current());
    }
}
