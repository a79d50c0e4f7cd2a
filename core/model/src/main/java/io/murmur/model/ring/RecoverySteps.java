package io.murmur.model.ring;

import io.murmur.model.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Pure functions that compute the ring with which a cluster recovers from the permanent loss of several nodes.
 *
 * <p>That ring {@linkplain Ring#fenced fences} the lost nodes, takes their votes, and starts their removal as one
 * {@link Transition}. It is a joint ring like that of any other removal ({@link RingSteps}), so a consistency level
 * that needs the lost nodes stays unavailable until the survivors have merged their data.
 */
public final class RecoverySteps {

    /**
     * How far the epoch jumps for each fenced node. The lost nodes may still be running and deciding rings, but they
     * never catch up with the jump, so replicas and clients always regard their rings as older.
     */
    private static final long EPOCHS_PER_FENCED_NODE = 1_000_000_000;

    private RecoverySteps() {}

    /** Returns whether a recovery took place after {@code epoch}, and no later than {@code laterEpoch}. */
    public static boolean isRecoveryBetween(long epoch, long laterEpoch) {
        return epoch / EPOCHS_PER_FENCED_NODE < laterEpoch / EPOCHS_PER_FENCED_NODE;
    }

    /** Returns whether the ring's transition is the removal of fenced members. */
    public static boolean isInProgress(Ring ring) {
        return ring.fenced().stream().anyMatch(node -> ring.member(node.id()) != null);
    }

    /**
     * Returns the ring that fences the lost nodes and starts to remove them. It aborts any change in progress.
     *
     * @param lost members or a joining node, at least one of which is not fenced yet
     * @throws RingSteps.Refused if a node is unknown, no member survives, or ordinary removals would succeed
     */
    public static Ring start(Ring ring, Set<NodeId> lost) throws RingSteps.Refused {
        List<Member> fenced = new ArrayList<>(ring.fenced());
        for (NodeId node : new TreeSet<>(lost)) {
            if (!ring.isFenced(node)) {
                Member member = ring.member(node);
                if (member == null) {
                    throw RingSteps.notAMember(ring, node);
                }
                fenced.add(member);
            }
        }
        Ring stable = ring.transition() == null ? ring : RingSteps.abort(ring);
        List<Member> survivors = stable.members().stream()
                .filter(member -> !lost.contains(member.id()) && !ring.isFenced(member.id()))
                .toList();
        if (survivors.isEmpty()) {
            throw new RingSteps.Refused("no member would survive; restore a backup into a new cluster instead");
        }
        if (!isInProgress(ring) && hasMajority(ring, lost) && canRemoveOneByOne(stable, lost)) {
            throw new RingSteps.Refused("no recovery is needed, because enough voters and replicas survive: "
                    + (ring.transition() == null ? "" : "cancel the change in progress with 'ring abort', then ")
                    + "use 'ring remove' or 'ring replace' for each dead member");
        }
        long epoch = ring.epoch()
                + EPOCHS_PER_FENCED_NODE * (fenced.size() - ring.fenced().size());
        Ring base = stable.withFenced(fenced).withEpoch(epoch - 1);
        NodeId subject = base.members().stream()
                .map(Member::id)
                .filter(base::isFenced)
                .findFirst()
                .orElseThrow();
        List<List<NodeId>> owners = RingPlanner.next(base, survivors).owners();
        List<NodeId> voters = Voters.of(ring.voters(), survivors);
        // All partitions get the new epoch, so that replicas reject every request that the lost nodes' rings route.
        List<Long> epochs = Collections.nCopies(ring.partitions(), epoch);
        Transition removal = new Transition(new RingChange.Remove(subject), survivors, owners, List.of());
        Ring joint = base.next(base.members(), base.owners(), voters, epochs, removal);
        return RingSteps.pendingNodes(joint).isEmpty() ? base.next(survivors, owners, voters, epochs, null) : joint;
    }

    private static boolean hasMajority(Ring ring, Set<NodeId> lost) {
        return 2 * ring.voters().stream().filter(lost::contains).count()
                < ring.voters().size();
    }

    /** Returns whether ordinary removals would complete without a vote, a catch-up or data from a lost node. */
    private static boolean canRemoveOneByOne(Ring stable, Set<NodeId> lost) throws RingSteps.Refused {
        Ring ring = stable;
        for (Member member : stable.members()) {
            if (lost.contains(member.id())) {
                Ring joint = RingSteps.start(ring, new RingChange.Remove(member.id()));
                if (!hasMajority(ring, lost) || !hasMajority(joint, lost) || !canCatchUp(joint, lost)) {
                    return false;
                }
                ring = joint.transition() == null ? joint : RingSteps.complete(joint, joint);
            }
        }
        return true;
    }

    private static boolean canCatchUp(Ring joint, Set<NodeId> lost) {
        Set<NodeId> alive = joint.members().stream()
                .map(Member::id)
                .filter(node -> !lost.contains(node))
                .collect(Collectors.toSet());
        return alive.containsAll(RingSteps.pendingNodes(joint))
                && IntStream.range(0, joint.partitions())
                        .filter(joint::isMoving)
                        .allMatch(partition -> RingSteps.hasEnoughSources(joint, partition, alive));
    }
}
