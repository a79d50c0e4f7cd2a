package io.murmur.model.ring;

import io.murmur.model.NodeId;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * Pure functions that decide whether a ring change can do without some dead nodes, and that abandon it otherwise.
 *
 * <p>Like any abort, this loses no acknowledged write: under a joint ring every write meets its level among the old
 * owners, and they delete nothing until the change has completed.
 */
public final class AbandonSteps {

    private AbandonSteps() {}

    /**
     * Returns the dead nodes without which the change in progress cannot or should not complete:
     *
     * <ul>
     *   <li>those for which it {@linkplain RingSteps#blockingNodes waits};
     *   <li>a joining node, even if it has caught up;
     *   <li>next owners without which a partition would lose the majority that it has among its current owners.
     * </ul>
     */
    public static Set<NodeId> requiredNodes(Ring ring, Set<NodeId> dead) {
        Set<NodeId> required = new TreeSet<>();
        if (ring.transition() == null || dead.isEmpty()) {
            return required;
        }
        required.addAll(RingSteps.blockingNodes(ring, dead::contains));
        ring.participants().stream()
                .filter(node -> dead.contains(node.id()) && !ring.members().contains(node))
                .forEach(node -> required.add(node.id()));
        List<Replication> replications = ring.caches().values().stream()
                .map(ring::replication)
                .distinct()
                .toList();
        for (int partition = 0; partition < ring.partitions(); partition++) {
            for (Replication replication : replications) {
                List<NodeId> next = ring.nextOwners(partition, replication);
                if (!hasMajority(next, dead) && hasMajority(ring.owners(partition, replication.current()), dead)) {
                    next.stream().filter(dead::contains).forEach(required::add);
                }
            }
        }
        return required;
    }

    /**
     * Returns whether most members are alive, not counting the one that the change removes or replaces. If not, the
     * observer may be cut off itself. A majority of the voters proves nothing, because there may be a single voter.
     */
    public static boolean hasLiveMajority(Ring ring, Set<NodeId> down) {
        NodeId removed =
                RingSteps.deadMember(Objects.requireNonNull(ring.transition()).change());
        return hasMajority(
                ring.members().stream()
                        .map(Member::id)
                        .filter(node -> !node.equals(removed))
                        .toList(),
                down);
    }

    private static boolean hasMajority(List<NodeId> nodes, Set<NodeId> dead) {
        return 2 * nodes.stream().filter(dead::contains).count() < nodes.size();
    }

    /**
     * Returns the ring that aborts the change in progress and records the reason.
     *
     * @throws RingSteps.Refused if the change is a recovery, or no longer requires any of the dead nodes
     */
    public static Ring abandon(Ring ring, Set<NodeId> dead) throws RingSteps.Refused {
        Set<NodeId> required = requiredNodes(ring, dead);
        if (required.isEmpty()) {
            throw new RingSteps.Refused("no ring change requires a dead node");
        }
        NodeId subject = Objects.requireNonNull(ring.transition()).change().subject();
        Ring aborted = RingSteps.start(ring, new RingChange.Abort(subject));
        return aborted.withAbandonment(new Abandonment(subject, aborted.epoch(), List.copyOf(required)));
    }
}
