package io.murmur.model.ring;

import io.murmur.model.NodeId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes partition ownership from the members and the previous ring. The result is deterministic and independent of
 * member order, so every node can compute it locally.
 *
 * <p>Random tokens (Dynamo, section 6.2, strategies 1 and 2) balance load only roughly, ignore zones and move more data
 * than necessary. Strategy 3, equal partitions with an explicit assignment, allows these guarantees, in order of
 * priority:
 * <ol>
 *   <li>In every region, a partition's owners are distinct nodes in as many zones as possible.
 *   <li>Each node owns partitions in proportion to its weight, as far as rounding and zones allow.
 *   <li>A new ring changes as few owners as possible.
 *   <li>Every prefix of an owner list is as well spread and balanced as the whole list.
 * </ol>
 *
 * <p>Each region is planned independently in three steps: {@link PartitionQuotas} decides how many partitions each node
 * owns, {@link PartitionAssignment} decides which ones, and {@link OwnerOrdering} orders each partition's owners.
 *
 * <p>The cost is that routing needs the whole ring, a few kilobytes, and that every membership change needs a new plan.
 * Planning takes milliseconds for tens of nodes, and well under a second for 200 nodes, 1024 partitions and 3 replicas.
 * With 16384 partitions it can take seconds, which is too long for an event loop.
 */
public final class RingPlanner {

    private static final int GONE = -1;

    private RingPlanner() {}

    /**
     * Plans a cluster's first ring, with epoch 1.
     *
     * @param partitions a power of two from 1 to 16384
     * @param replicas the replication factor per region, 1 to {@link Ring#MAX_REPLICAS}
     * @param members the members in any order
     * @throws IllegalArgumentException if a number is out of range or two members have the same id
     */
    public static Ring first(int partitions, int replicas, Collection<Member> members) {
        return plan(1, partitions, replicas, members, null);
    }

    /**
     * Plans the next epoch's ring for the given members, with the same partition count and replication factor.
     *
     * @param members all members in any order; they are matched by id, so their other attributes may have changed
     * @throws IllegalArgumentException if two members have the same id
     */
    public static Ring next(Ring current, Collection<Member> members) {
        return plan(current.epoch() + 1, current.partitions(), current.replicas(), members, current);
    }

    /** Plans the next epoch's ring for the same members and another replication factor. */
    static Ring withReplicas(Ring current, int replicas) {
        return plan(current.epoch() + 1, current.partitions(), replicas, current.members(), current);
    }

    private static Ring plan(
            long epoch, int partitions, int replicas, Collection<Member> members, @Nullable Ring current) {
        Ring.checkShape(partitions, replicas);
        Map<String, List<Member>> regions = new TreeMap<>();
        for (Member member : members) {
            regions.computeIfAbsent(member.region(), name -> new ArrayList<>()).add(member);
        }
        List<List<NodeId>> owners =
                Stream.<List<NodeId>>generate(ArrayList::new).limit(partitions).toList();
        for (List<Member> nodes : regions.values()) {
            Region region = new Region(nodes, replicas);
            int[][] order = plan(region, previousOwners(region, partitions, current));
            for (int partition = 0; partition < partitions; partition++) {
                for (int node : order[partition]) {
                    owners.get(partition).add(region.id(node));
                }
            }
        }
        return new Ring(epoch, partitions, replicas, members, owners)
                .withCluster(current == null ? ClusterId.of(members) : current.cluster());
    }

    /** Returns each partition's new ordered owners in a region, given the previous ones. */
    private static int[][] plan(Region region, int[][] previousOwners) {
        boolean[][] previouslyOwned = new boolean[region.size()][previousOwners.length];
        for (int partition = 0; partition < previousOwners.length; partition++) {
            for (int node : previousOwners[partition]) {
                if (node != GONE) {
                    previouslyOwned[node][partition] = true;
                }
            }
        }
        PartitionQuotas quotas = new PartitionQuotas(region, previousOwners.length);
        return OwnerOrdering.of(
                region, PartitionAssignment.of(region, previousOwners.length, quotas, previouslyOwned), previousOwners);
    }

    /** Returns each partition's current ordered owners in a region, with {@link #GONE} for nodes that have left it. */
    private static int[][] previousOwners(Region region, int partitions, @Nullable Ring current) {
        int[][] previousOwners = new int[partitions][];
        if (current == null) {
            Arrays.fill(previousOwners, new int[0]);
            return previousOwners;
        }
        Map<NodeId, Integer> numbers = new HashMap<>();
        for (int node = 0; node < region.size(); node++) {
            numbers.put(region.id(node), node);
        }
        for (int partition = 0; partition < partitions; partition++) {
            previousOwners[partition] = current.owners(partition).stream()
                    .filter(id -> numbers.containsKey(id) || region.name().equals(current.regionOf(id)))
                    .mapToInt(id -> numbers.getOrDefault(id, GONE))
                    .toArray();
        }
        return previousOwners;
    }
}
