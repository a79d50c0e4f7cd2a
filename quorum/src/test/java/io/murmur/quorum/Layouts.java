package io.murmur.quorum;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.Transition;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/** Creates small rings for tests. */
public final class Layouts {

    public static final int PARTITIONS = 16;
    private static final int MAX_REPLICAS = 10;

    private Layouts() {}

    /** Returns a ring with the given node count per region. Nodes are numbered from 1, and each has its own zone. */
    public static Ring ring(int... nodesInRegion) {
        int replicas = Math.max(1, Arrays.stream(nodesInRegion).max().orElse(1));
        return RingPlanner.first(PARTITIONS, replicas, members(nodesInRegion));
    }

    public static List<Member> members(int... nodesInRegion) {
        List<Member> members = new ArrayList<>();
        for (int region = 0; region < nodesInRegion.length; region++) {
            for (int i = 0; i < nodesInRegion[region]; i++) {
                int number = members.size() + 1;
                members.add(
                        new Member(node(number), "n" + number, "host", 7000, "region-" + region, "zone-" + number, 1));
            }
        }
        return members;
    }

    /** Returns a stable ring in which {@code owners} own every partition. */
    public static Ring owning(long epoch, List<Member> members, List<NodeId> owners) {
        return new Ring(epoch, PARTITIONS, MAX_REPLICAS, members, Collections.nCopies(PARTITIONS, owners));
    }

    /** Returns a joint ring in which every partition moves from {@code owners} to {@code next}. */
    public static Ring moving(long epoch, List<Member> members, List<NodeId> owners, List<NodeId> next) {
        return new Ring(
                epoch,
                PARTITIONS,
                MAX_REPLICAS,
                members,
                Collections.nCopies(PARTITIONS, owners),
                List.of(),
                Collections.nCopies(PARTITIONS, epoch),
                new Transition(
                        new RingChange.Leave(owners.get(0)),
                        members,
                        Collections.nCopies(PARTITIONS, next),
                        List.of()));
    }

    /** Returns a ring in which node 1 is alone in its region and owns nothing, and nodes 2 to 4 own every partition. */
    public static Ring withoutOwnersInFirstRegion() {
        Ring ring = ring(1, 3);
        List<NodeId> others = List.of(node(2), node(3), node(4));
        return new Ring(1, PARTITIONS, 3, ring.members(), Collections.nCopies(PARTITIONS, others));
    }

    /**
     * Returns a ring of four replicas: nodes 1 and 3 share a zone, node 2 is in another zone, and node 4 in another
     * region.
     */
    public static Ring zones() {
        List<Member> members = List.of(
                new Member(node(1), "n1", "host", 7000, "here", "zone-1", 1),
                new Member(node(2), "n2", "host", 7000, "here", "zone-2", 1),
                new Member(node(3), "n3", "host", 7000, "here", "zone-1", 1),
                new Member(node(4), "n4", "host", 7000, "elsewhere", "zone-1", 1));
        return RingPlanner.first(PARTITIONS, 3, members);
    }

    /** Returns a copy of a ring with another epoch. */
    public static Ring atEpoch(long epoch, Ring ring) {
        List<List<NodeId>> owners = new ArrayList<>();
        for (int partition = 0; partition < ring.partitions(); partition++) {
            owners.add(ring.owners(partition));
        }
        return new Ring(epoch, ring.partitions(), ring.replicas(), ring.members(), owners);
    }

    public static List<NodeId> nodes(int... numbers) {
        return Arrays.stream(numbers).mapToObj(Layouts::node).toList();
    }

    public static NodeId node(int number) {
        return new NodeId(number, number);
    }

    /** Returns a coordinator's plan for partition 0. */
    public static ReplicaPlan plan(Ring ring, int coordinator) {
        return new ReplicaPlan(ring, 0, ring.replication(ring.replicas()), node(coordinator));
    }
}
