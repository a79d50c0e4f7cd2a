package io.murmur.quorum.plan;

import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the fallback nodes that store hints for unavailable replicas in one round of a sloppy write (Dynamo section
 * 4.6).
 *
 * <p>Each unavailable replica gets a distinct node that is not a replica, so the write reaches as many nodes as the
 * level requires. The choice is the next live node on the ring, preferably in the replica's region, and then preferably
 * in a zone without a copy of the write. Region-aware levels use only nodes of the replica's region.
 */
public final class FallbackNodes {

    private final ReplicaPlan plan;
    private final boolean requiresSameRegion;
    private final Predicate<NodeId> isAlive;
    /** The current fallback node by replica index. */
    private final @Nullable NodeId[] chosen;
    /** All nodes chosen so far. A node is never chosen twice. */
    private final List<Member> tried = new ArrayList<>();

    public FallbackNodes(ReplicaPlan plan, Consistency level, Predicate<NodeId> isAlive) {
        this.plan = plan;
        this.requiresSameRegion = isRegionAware(level);
        this.isAlive = isAlive;
        this.chosen = new NodeId[plan.size()];
    }

    private static boolean isRegionAware(Consistency level) {
        return switch (level) {
            case Consistency.Count ignored -> false;
            case Consistency.Named named ->
                switch (named) {
                    case LOCAL_ONE, LOCAL_QUORUM, LOCAL_SERIAL, EACH_QUORUM -> true;
                    case ANY, ONE, TWO, THREE, QUORUM, ALL, SERIAL -> false;
                };
        };
    }

    /** Chooses a new fallback node for a replica. Returns null if no candidate is left. */
    public @Nullable NodeId choose(int index) {
        Member replica = plan.owner(index);
        Member best = null;
        int bestRank = Integer.MAX_VALUE;
        for (Member candidate : plan.fallbackNodes()) {
            boolean isOtherRegion = !candidate.region().equals(replica.region());
            if (tried.contains(candidate) || (isOtherRegion && requiresSameRegion) || !isAlive.test(candidate.id())) {
                continue;
            }
            int rank = (isOtherRegion ? 2 : 0) + (isZoneTaken(candidate, index) ? 1 : 0);
            if (rank < bestRank) {
                best = candidate;
                bestRank = rank;
            }
            if (rank == 0) {
                break;
            }
        }
        if (best != null) {
            tried.add(best);
        }
        chosen[index] = best == null ? null : best.id();
        return chosen[index];
    }

    /** Returns whether the candidate's zone already has another live replica or a fallback node. */
    private boolean isZoneTaken(Member candidate, int absent) {
        for (int index = 0; index < plan.size(); index++) {
            if (index != absent
                    && chosen[index] == null
                    && isInZoneOf(candidate, plan.owner(index))
                    && isAlive.test(plan.node(index))) {
                return true;
            }
        }
        return tried.stream().anyMatch(other -> isInZoneOf(candidate, other));
    }

    private static boolean isInZoneOf(Member one, Member other) {
        return one.region().equals(other.region()) && one.zone().equals(other.zone());
    }

    /** Returns the fallback node of a replica, or null if it has none. */
    public @Nullable NodeId of(int index) {
        return chosen[index];
    }

    /** Returns the index of the replica that a fallback node substitutes for, or -1. */
    public int indexOf(NodeId fallbackNode) {
        for (int index = 0; index < chosen.length; index++) {
            if (fallbackNode.equals(chosen[index])) {
                return index;
            }
        }
        return -1;
    }
}
