package io.murmur.quorum.plan;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Replication;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Caches the replica plan of each partition for the current ring, and ranks replicas by liveness, proximity and
 * latency.
 */
public final class ReplicaPlans {

    /** One in this many rankings is a round-robin probe that ignores latency. */
    private static final int PROBE_EVERY = 1 << 7;

    /** Interval at which a request with too few live replicas checks again. */
    private static final Duration LIVENESS_POLL_INTERVAL = Duration.ofMillis(10);

    /** Time for which operations do not depend on a node that has failed to serve one in time. */
    private static final long AVOID_NANOS = Duration.ofSeconds(1).toNanos();

    private final QuorumEnvironment environment;
    private final OutageTracker outages = new OutageTracker();
    private final Map<NodeId, LatencyWindow> latencies = new HashMap<>();
    private final Map<NodeId, Long> avoidedUntilNanos = new HashMap<>();
    private final RecentRings recentRings = new RecentRings();
    private int rankings;
    private long lastRingChangeMillis;
    private volatile @Nullable Long lastIsolationNanos;
    private long nextIsolationCheckNanos;

    /**
     * The ring to which the cached plans belong. They are indexed by the current replication factor, the next
     * replication factor and the partition.
     */
    private @Nullable Ring cachedRing;

    private ReplicaPlan[][][] plans = new ReplicaPlan[0][][];

    private final Map<Owners, ReplicaPlan> byOwners = new HashMap<>();

    /**
     * This node's record in the last ring that contained it. A node that has left still needs its region and zone to
     * finish client requests.
     */
    private @Nullable Member local;

    private record Owners(Replication replication, List<NodeId> current, List<NodeId> next) {}

    public ReplicaPlans(QuorumEnvironment environment) {
        this.environment = environment;
        this.nextIsolationCheckNanos = environment.clock().monotonicNanos();
    }

    /**
     * Returns the plan for a key in the current ring, with the replication factor that its cache has in that ring.
     *
     * @param defaultReplicas the factor to use if the ring does not define the cache
     */
    public ReplicaPlan plan(Key key, int defaultReplicas) {
        return plan(key.slot(), RangeTombstone.cacheOf(key.cache()), defaultReplicas);
    }

    /** Returns the plan for a slot in the current ring. */
    public ReplicaPlan plan(int slot, CacheSettings cache) {
        return plan(slot, cache.name(), cache.replicas());
    }

    /** Returns the reachable nodes that were recently replicas of a key, but are not in its plan. */
    public Set<NodeId> formerReplicas(Key key, ReplicaPlan plan) {
        Set<NodeId> former =
                recentRings.replicasOf(key, plan.replicas(), environment.clock().monotonicNanos());
        former.removeIf(node -> plan.indexOf(node) >= 0
                || !(isAlive(node) || environment.liveness().isReachable(node)));
        return former;
    }

    /** Returns the current ring, and discards the plans of an earlier one. */
    private Ring refreshRing() {
        Ring ring = environment.ring().current();
        if (!ring.equals(cachedRing)) {
            if (cachedRing != null) {
                recentRings.add(cachedRing, environment.clock().monotonicNanos());
            }
            cachedRing = ring;
            findSelf(ring);
            byOwners.clear();
            plans = new ReplicaPlan[ring.replicas() + 1][ring.nextReplicas() + 1][];
        }
        return ring;
    }

    /** Like {@link #plan(Key, int)}, for a slot of the cache with this name. */
    public ReplicaPlan plan(int slot, String cache, int defaultReplicas) {
        Ring ring = refreshRing();
        Replication replication = ring.replication(cache, defaultReplicas);
        ReplicaPlan[] byPartition = plans[replication.current()][replication.next()];
        if (byPartition == null) {
            byPartition = new ReplicaPlan[ring.partitions()];
            plans[replication.current()][replication.next()] = byPartition;
        }
        int partition = ring.partitionOf(slot);
        ReplicaPlan cached = byPartition[partition];
        if (cached == null) {
            cached = createPlan(ring, partition, replication);
            byPartition[partition] = cached;
        }
        return cached;
    }

    private ReplicaPlan createPlan(Ring ring, int partition, Replication replication) {
        ReplicaPlan template = byOwners.computeIfAbsent(
                new Owners(
                        replication,
                        ring.owners(partition, replication.current()),
                        ring.nextOwners(partition, replication)),
                ignored -> new ReplicaPlan(ring, partition, replication, environment.self(), local));
        return new ReplicaPlan(template, partition);
    }

    private void findSelf(Ring ring) {
        Member now = ring.member(environment.self());
        local = now == null ? local : now;
    }

    /**
     * Returns the replicas that are considered alive, as a bit mask. If these are too few for a quorum, also includes
     * suspected replicas that are still connected: the failure detector cannot distinguish a slow node from a dead one,
     * but TCP can.
     */
    public int alive(ReplicaPlan plan) {
        int alive = 0;
        for (int index = 0; index < plan.size(); index++) {
            if (index == plan.self() || isAlive(plan.node(index))) {
                alive |= 1 << index;
            }
        }
        if (alive != plan.all() && !hasQuorums(plan, alive)) {
            for (int index = 0; index < plan.size(); index++) {
                alive |= environment.liveness().isReachable(plan.node(index)) ? 1 << index : 0;
            }
        }
        if (alive != plan.all() || !outages.isEmpty()) {
            recordOutages(plan, alive);
        }
        return alive;
    }

    /** Returns whether enough replicas are alive for a level. */
    public boolean isAvailable(ReplicaPlan plan, Consistency level) {
        return plan.rule(level).isMetBy(alive(plan), plan);
    }

    /**
     * Returns the level for internal Paxos rounds, which may write the value that they find under a new version. A
     * majority of all replicas can miss one region's latest change, and the new version would undo that change. The
     * level is therefore EACH_QUORUM as long as a majority of each region is alive.
     */
    public Consistency rewriteLevel(ReplicaPlan plan) {
        return !plan.isWithinLocalRegion() && isAvailable(plan, Consistency.EACH_QUORUM)
                ? Consistency.EACH_QUORUM
                : Consistency.SERIAL;
    }

    /** Returns this node's region, or an empty string if it has never been a member. */
    public String localRegion() {
        findSelf(environment.ring().current());
        return local == null ? "" : local.region();
    }

    private void recordOutages(ReplicaPlan plan, int alive) {
        long now = environment.clock().monotonicNanos();
        for (int index = 0; index < plan.size(); index++) {
            outages.observe(plan.node(index), (alive & (1 << index)) == 0, now);
        }
        // Throttle the check, because every request reaches this line while a region is down.
        if (now - nextIsolationCheckNanos >= 0 && !hasQuorums(plan, alive)) {
            nextIsolationCheckNanos = now + LIVENESS_POLL_INTERVAL.toNanos();
            lastIsolationNanos = isInMinority() ? Long.valueOf(now) : lastIsolationNanos;
        }
    }

    private static boolean hasQuorums(ReplicaPlan plan, int alive) {
        return plan.rule(Consistency.QUORUM).isMetBy(alive, plan)
                && plan.rule(Consistency.LOCAL_QUORUM).isMetBy(alive, plan);
    }

    /** Returns whether this node reaches at most half of its region, or of the cluster if it is alone in its region. */
    private boolean isInMinority() {
        List<Member> all = environment.ring().current().members();
        String region = localRegion();
        List<Member> neighbours =
                all.stream().filter(member -> member.region().equals(region)).toList();
        List<Member> members = neighbours.size() > 1 ? neighbours : all;
        long reachable = members.stream()
                .filter(member -> member.id().equals(environment.self())
                        || environment.liveness().isReachable(member.id()))
                .count();
        return reachable <= members.size() / 2;
    }

    /**
     * Returns whether a request has found this node cut off from most peers after a time on the monotonic clock.
     * Thread-safe.
     */
    public boolean wasIsolatedSince(long nanos) {
        Long last = lastIsolationNanos;
        return last != null && last - nanos > 0;
    }

    /**
     * Schedules a retry of a request with too few live replicas, if a replica has only just become unreachable and the
     * deadline allows it.
     *
     * @return the timer, or null if the request should fail now
     */
    public @Nullable Timer scheduleLivenessRetry(long deadlineNanos, ReplicaPlan plan, int alive, Runnable retry) {
        long now = environment.clock().monotonicNanos();
        if (deadlineNanos - now <= 2 * LIVENESS_POLL_INTERVAL.toNanos()) {
            return null;
        }
        for (int index = 0; index < plan.size(); index++) {
            if ((alive & (1 << index)) == 0 && outages.isInGracePeriod(plan.node(index), now)) {
                return environment.timers().after(LIVENESS_POLL_INTERVAL, retry);
            }
        }
        return null;
    }

    public boolean isAlive(NodeId node) {
        return node.equals(environment.self()) || environment.liveness().isAlive(node);
    }

    /**
     * Returns the index of the <i>near replica</i> (docs/design/replication.md#one-round-trip): this node if it is a
     * replica, or else a replica in its zone. Returns -1 if none of these is {@linkplain #firstResponsive responsive}.
     */
    public int nearReplica(ReplicaPlan plan) {
        return firstResponsive(plan, plan.self() < 0 ? plan.localZone() : plan.localMask());
    }

    /** Returns the index of the first live replica in a bit mask that is not {@linkplain #avoid avoided}, or -1. */
    public int firstResponsive(ReplicaPlan plan, int candidates) {
        if (!avoidedUntilNanos.isEmpty()) {
            avoidedUntilNanos
                    .values()
                    .removeIf(untilNanos -> environment.clock().monotonicNanos() - untilNanos >= 0);
        }
        for (int left = candidates; left != 0; left &= left - 1) {
            int index = Integer.numberOfTrailingZeros(left);
            if (isAlive(plan.node(index)) && !avoidedUntilNanos.containsKey(plan.node(index))) {
                return index;
            }
        }
        return -1;
    }

    /** Excludes a slow or failing node from {@link #firstResponsive} for one second. */
    public void avoid(NodeId node) {
        avoidedUntilNanos.put(node, environment.clock().monotonicNanos() + AVOID_NANOS);
    }

    /**
     * Returns the replica indexes in read preference order: this node, its zone, its region and the rest, each group by
     * observed latency. Occasionally uses round-robin order instead, to detect that a slow replica has recovered.
     */
    public int[] nearest(ReplicaPlan plan) {
        rankings++;
        boolean probe = wasProbe();
        int[] indexes = new int[plan.size()];
        long[] distances = new long[indexes.length];
        for (int index = 0; index < indexes.length; index++) {
            long distance = distance(plan, index, probe);
            int at = index;
            while (at > 0 && distances[at - 1] > distance) {
                distances[at] = distances[at - 1];
                indexes[at] = indexes[at - 1];
                at--;
            }
            distances[at] = distance;
            indexes[at] = index;
        }
        return indexes;
    }

    /** Returns whether the last result of {@link #nearest} was a round-robin probe. */
    public boolean wasProbe() {
        return rankings % PROBE_EVERY == 0;
    }

    private long distance(ReplicaPlan plan, int index, boolean probe) {
        if (index == plan.self()) {
            return -1;
        }
        int bit = 1 << index;
        if (probe) {
            return Math.floorMod(index + rankings / PROBE_EVERY, plan.size());
        }
        long meanNanos = latency(plan.node(index)).meanNanos();
        // A stalled replica loses its same-zone preference.
        boolean isInZone = (plan.localZone() & bit) != 0 && meanNanos < LatencyWindow.UNKNOWN_P99_NANOS;
        long tier = isInZone ? 0 : (plan.region(0) & bit) != 0 ? 1 : 2;
        return (tier << 50) + Math.min(meanNanos, (1L << 50) - 1);
    }

    /** Returns how long to wait for the {@code awaited} replicas before hedging: their 99th percentile latency. */
    public long hedgeDelayNanos(ReplicaPlan plan, int awaited) {
        long delayNanos = 0;
        long bestNanos = Long.MAX_VALUE;
        for (int index = 0; index < plan.size(); index++) {
            long p99Nanos = latency(plan.node(index)).p99Nanos();
            if ((awaited & (1 << index)) != 0) {
                delayNanos = Math.max(delayNanos, p99Nanos);
            }
            if (index != plan.self()) {
                bestNanos = Math.min(bestNanos, p99Nanos);
            }
        }
        // Cap the delay, because a stalled replica's percentile is inflated.
        return Math.min(delayNanos, Math.max(2 * bestNanos, LatencyWindow.UNKNOWN_P99_NANOS));
    }

    public LatencyWindow latency(NodeId replica) {
        return latencies.computeIfAbsent(replica, ignored -> new LatencyWindow());
    }

    /**
     * Returns whether the partition's epoch has changed since the plan was created, so that replicas will reject its
     * requests.
     */
    public boolean isOutdated(ReplicaPlan plan) {
        return environment.ring().current().ownershipEpoch(plan.partition()) != plan.epoch();
    }

    /**
     * Returns whether a request that replicas have rejected should wait to be rerouted: this node has yet to adopt the
     * ring of {@code rejectionEpoch}, or has adopted another ring since the caller checked {@link #isOutdated}. In both
     * cases, the shard will be notified of a ring change.
     */
    public boolean isAwaitingRing(ReplicaPlan plan, long rejectionEpoch) {
        // The order matters, because another thread can publish the ring between the two reads.
        return rejectionEpoch > environment.ring().current().epoch() || isOutdated(plan);
    }

    /** Adopts the new ring: discards the cached plans, updates this node's region and zone, and records the time. */
    public void ringChanged() {
        refreshRing();
        lastRingChangeMillis = environment.clock().wallMillis();
    }

    /** Returns when this shard adopted its current ring, in milliseconds since the Unix epoch. */
    public long lastRingChangeMillis() {
        return lastRingChangeMillis;
    }
}
