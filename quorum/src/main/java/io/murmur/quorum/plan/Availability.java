package io.murmur.quorum.plan;

import com.google.common.collect.Sets;
import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.Transition;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Determines, from the nodes that one node can reach, which quorums are available and which nodes can be stopped
 * safely. Immutable. Most methods examine all partitions, so do not call them on an event loop.
 */
public final class Availability {

    private static final int MAX_COUNTED_FAILURES = 3;

    private final Ring ring;
    private final NodeId self;
    private final Set<NodeId> reachable;

    /** One cache for each combination of replication factor and consistency levels. */
    private final Collection<CacheSettings> caches;

    /** The partitions, grouped by their current and next owners. */
    private final Collection<List<Integer>> groups;

    /**
     * Creates a snapshot.
     *
     * @param self the observing node, whose region applies to the LOCAL consistency levels
     * @param reachable the nodes that count as working replicas
     */
    public Availability(Ring ring, Collection<CacheSettings> caches, NodeId self, Set<NodeId> reachable) {
        this.ring = ring;
        this.self = self;
        this.reachable = Set.copyOf(reachable);
        Map<List<Object>, CacheSettings> distinct = new LinkedHashMap<>();
        caches.forEach(cache ->
                distinct.putIfAbsent(List.of(ring.replication(cache), cache.readLevel(), cache.writeLevel()), cache));
        this.caches = distinct.values();
        this.groups = IntStream.range(0, ring.partitions())
                .boxed()
                .collect(Collectors.groupingBy(
                        partition -> List.of(ring.owners(partition), ring.nextOwners(partition)),
                        LinkedHashMap::new,
                        Collectors.toList()))
                .values();
    }

    /** Returns a snapshot in which the observing node does not count as a replica. */
    public Availability withoutSelf() {
        return without(Set.of(self));
    }

    /** Returns a snapshot in which the given nodes do not count as replicas. */
    public Availability without(Set<NodeId> nodes) {
        return new Availability(ring, caches, self, Sets.difference(reachable, nodes));
    }

    /** Returns the members and any joining node. */
    public Collection<Member> participants() {
        return ring.participants();
    }

    /** Returns the reachable nodes other than the observing one. */
    public Set<NodeId> reachablePeers() {
        return Sets.difference(reachable, Set.of(self));
    }

    /** Returns the members that cannot be reached. */
    public List<Member> unreachableMembers() {
        return ring.members().stream()
                .filter(member -> !reachable.contains(member.id()))
                .toList();
    }

    /** Returns the number of partitions in which some cache cannot meet its default consistency levels. */
    public int unavailablePartitions() {
        return count(partition -> unavailableReason(partition) != null);
    }

    /** Returns the number of partitions with an unreachable owner. */
    public int underReplicatedPartitions() {
        return count(partition -> !reachable.containsAll(ring.owners(partition)));
    }

    private int count(IntPredicate filter) {
        return groups.stream()
                .filter(group -> filter.test(group.getFirst()))
                .mapToInt(List::size)
                .sum();
    }

    /**
     * Returns how many further nodes may fail, whichever they are, before some cache cannot meet its default levels.
     * Counts only up to {@value #MAX_COUNTED_FAILURES}. Returns -1 if a cache cannot meet them now.
     */
    public int toleratedFailures() {
        int least = MAX_COUNTED_FAILURES;
        for (List<Integer> group : groups) {
            for (CacheSettings cache : caches) {
                ReplicaPlan plan = observedPlan(group.getFirst(), cache);
                for (Consistency level : List.of(cache.readLevel(), cache.writeLevel())) {
                    while (least >= 0 && !survives(level, plan, mask(plan, reachable), least)) {
                        least--;
                    }
                }
            }
        }
        return least;
    }

    private static boolean survives(Consistency level, ReplicaPlan plan, int alive, int failures) {
        return plan.rule(level).isMetBy(alive, plan)
                && (failures == 0
                        || IntStream.range(0, plan.size())
                                .allMatch(index -> survives(level, plan, alive & ~(1 << index), failures - 1)));
    }

    /** Returns whether a majority of the voters is reachable, so that the ring can change. */
    public boolean hasRingQuorum() {
        return isRingQuorum(reachable);
    }

    private boolean isRingQuorum(Set<NodeId> nodes) {
        return 2 * ring.voters().stream().filter(nodes::contains).count()
                > ring.voters().size();
    }

    /** Describes the first unavailable partition, or returns null if there is none. */
    public @Nullable String unavailableReason() {
        return firstReason(this::unavailableReason);
    }

    private @Nullable String firstReason(IntFunction<@Nullable String> check) {
        for (List<Integer> group : groups) {
            String reason = check.apply(group.getFirst());
            if (reason != null) {
                return reason;
            }
        }
        return null;
    }

    private @Nullable String unavailableReason(int partition) {
        for (CacheSettings cache : caches) {
            ReplicaPlan plan = observedPlan(partition, cache);
            for (Consistency level : List.of(cache.readLevel(), cache.writeLevel())) {
                if (!isMet(level, plan, reachable)) {
                    return describe(cache, level, plan, reachable);
                }
            }
        }
        return null;
    }

    /** Returns why a node must not be stopped now, or null if that is safe. */
    public @Nullable String stopBlocker(NodeId node) {
        if (ring.member(node) == null) {
            return null;
        }
        Transition transition = ring.transition();
        if (transition != null) {
            return "a ring change is in progress: " + RingSteps.describe(ring, transition.change());
        }
        Set<NodeId> others = Sets.difference(reachable, Set.of(node));
        String loss = firstReason(partition -> lostQuorum(partition, node, others));
        if (loss == null && hasRingQuorum() && !isRingQuorum(others)) {
            loss = "the ring has no majority of its voters";
        }
        String missing = unreachableMembers().stream()
                .filter(member -> !member.id().equals(node))
                .map(Member::name)
                .sorted()
                .collect(Collectors.joining(", "));
        return loss == null ? null : "without it, " + loss + (missing.isEmpty() ? "" : "; first restore " + missing);
    }

    /**
     * Describes a quorum of the partition that would be lost without {@code node}, or returns null if there is none.
     */
    private @Nullable String lostQuorum(int partition, NodeId node, Set<NodeId> others) {
        if (!ring.owners(partition).contains(node)) {
            return null;
        }
        for (CacheSettings cache : caches) {
            if (!ring.isOwner(node, partition, ring.replication(cache))) {
                continue;
            }
            ReplicaPlan plan = plan(partition, cache, node);
            for (Consistency level : List.of(cache.readLevel(), cache.writeLevel())) {
                if (!isMet(level, plan, others)) {
                    return describe(cache, level, plan, others);
                }
            }
            String loss = lostAtomicQuorum(cache, plan, others);
            if (loss != null) {
                return loss;
            }
        }
        CacheSettings locks = Caches.locks(ring);
        return lostAtomicQuorum(locks, plan(partition, locks, node), others);
    }

    /**
     * Describes a Paxos quorum that the reachable nodes form but {@code others} do not, or returns null. Ignores
     * quorums that are already lost, as during the outage of another region.
     */
    private @Nullable String lostAtomicQuorum(CacheSettings cache, ReplicaPlan plan, Set<NodeId> others) {
        // LOCAL_SERIAL is optional, so it must not forbid every stop in a region with fewer than three replicas.
        boolean hasLocalSpare = plan.rule(Consistency.LOCAL_SERIAL).isMetBy(plan.all() & ~plan.localMask(), plan);
        for (Consistency level :
                hasLocalSpare ? List.of(Consistency.SERIAL, Consistency.LOCAL_SERIAL) : List.of(Consistency.SERIAL)) {
            if (isMet(level, plan, reachable) && !isMet(level, plan, others)) {
                return describe(cache, level, plan, others);
            }
        }
        return null;
    }

    private ReplicaPlan observedPlan(int partition, CacheSettings cache) {
        return plan(
                partition,
                cache,
                ring.member(self) == null ? ring.owners(partition).getFirst() : self);
    }

    private ReplicaPlan plan(int partition, CacheSettings cache, NodeId coordinator) {
        return new ReplicaPlan(ring, partition, ring.replication(cache), coordinator);
    }

    private static boolean isMet(Consistency level, ReplicaPlan plan, Set<NodeId> nodes) {
        return plan.rule(level).isMetBy(mask(plan, nodes), plan);
    }

    private static int mask(ReplicaPlan plan, Set<NodeId> nodes) {
        return IntStream.range(0, plan.size())
                .filter(index -> nodes.contains(plan.node(index)))
                .map(index -> 1 << index)
                .sum();
    }

    private static String describe(CacheSettings cache, Consistency level, ReplicaPlan plan, Set<NodeId> nodes) {
        return "cache '" + cache.name() + "' cannot be served at " + level + ": of the " + plan.size()
                + " owners of partition " + plan.partition() + ", only " + Integer.bitCount(mask(plan, nodes))
                + " can be reached";
    }
}
