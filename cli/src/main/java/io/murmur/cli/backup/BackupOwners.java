package io.murmur.cli.backup;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Iterables;
import io.murmur.model.Slots;
import io.murmur.node.http.api.RingStatus;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The owners of all partitions at the time of a backup. A restore ignores data from nodes that did not own its
 * partition, because the owners may since have deleted that data and purged the tombstones.
 *
 * @param byPartition the owners of each partition, in ring order
 */
public record BackupOwners(List<List<Owner>> byPartition) {

    /** The node id and region of a partition owner. */
    public record Owner(String node, String region) {}

    /** Converts the response of the {@code /ring} endpoint, which lists owners by their node names. */
    public static BackupOwners ofRing(RingStatus ring) {
        Map<String, Owner> members = new HashMap<>();
        ring.members().forEach(member -> members.put(member.name(), new Owner(member.id(), member.region())));
        return new BackupOwners(ring.owners().stream()
                .map(names -> names.stream()
                        .map(name -> members.getOrDefault(name, new Owner(name, "")))
                        .toList())
                .toList());
    }

    /** Returns the first {@code replicas} owners in each region. */
    private static List<Owner> replicasOf(List<Owner> owners, int replicas) {
        Map<String, Integer> countByRegion = new HashMap<>();
        return owners.stream()
                .filter(owner -> countByRegion.merge(owner.region(), 1, Integer::sum) <= replicas)
                .toList();
    }

    /** Returns whether both have a node in common, and thus describe the same cluster. */
    public boolean sharesNodeWith(BackupOwners other) {
        return !Collections.disjoint(
                ImmutableSet.copyOf(Iterables.concat(byPartition)),
                ImmutableSet.copyOf(Iterables.concat(other.byPartition)));
    }

    /** Returns whether a node is a replica of a slot, for a cache with the given replication factor. */
    public boolean isOwner(String node, int slot, int replicas) {
        List<Owner> owners = byPartition.get(slot / (Slots.COUNT / byPartition.size()));
        return replicasOf(owners, replicas).stream()
                .anyMatch(owner -> owner.node().equals(node));
    }

    /**
     * Returns whether {@code missing} includes a majority of the replicas of any partition. If so, the backup may lack
     * writes that a quorum has acknowledged.
     */
    public boolean isMajorityMissing(List<String> missing, int replicas) {
        return byPartition.stream()
                .map(owners -> replicasOf(owners, replicas))
                .anyMatch(owners -> 2
                                * owners.stream()
                                        .filter(owner -> missing.contains(owner.node()))
                                        .count()
                        > owners.size());
    }
}
