package io.murmur.model.ring;

import io.murmur.model.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/**
 * A ring change in progress. Until it completes, each moving partition has an old and a new owner list, and every read
 * and write must meet its consistency level in both (joint consensus; Raft, section 6).
 *
 * @param change the requested change
 * @param members the members after the change, sorted by id
 * @param owners each partition's future owners in preference order
 * @param synced the nodes that have finished catching up, sorted by id
 */
public record Transition(RingChange change, List<Member> members, List<List<NodeId>> owners, List<NodeId> synced) {

    public Transition {
        members = members.stream().sorted(Comparator.comparing(Member::id)).toList();
        owners = owners.stream().map(List::copyOf).toList();
        synced = List.copyOf(new TreeSet<>(synced));
    }

    /** Returns whether this change affects a partition. A change of a replication factor affects all of them. */
    boolean moves(int partition, List<NodeId> currentOwners) {
        return change instanceof RingChange.SetReplicas
                || !owners.get(partition).equals(currentOwners);
    }
}
