package io.murmur.cli.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.model.Slots;
import java.util.ArrayList;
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

    /** Parses the response of the {@code /ring} endpoint, which lists owners by their node names. */
    public static BackupOwners ofRing(JsonNode ring) {
        Map<String, Owner> members = new HashMap<>();
        for (JsonNode member : ring.path("members")) {
            members.put(
                    member.path("name").asText(),
                    new Owner(member.path("id").asText(), member.path("region").asText()));
        }
        List<List<Owner>> partitions = new ArrayList<>();
        for (JsonNode partition : ring.path("owners")) {
            List<Owner> owners = new ArrayList<>();
            partition.forEach(name -> owners.add(members.getOrDefault(name.asText(), new Owner(name.asText(), ""))));
            partitions.add(owners);
        }
        return new BackupOwners(partitions);
    }

    static BackupOwners of(JsonNode json) {
        List<List<Owner>> partitions = new ArrayList<>();
        for (JsonNode partition : json) {
            List<Owner> owners = new ArrayList<>();
            partition.forEach(owner -> owners.add(
                    new Owner(owner.path("node").asText(), owner.path("region").asText())));
            partitions.add(owners);
        }
        return new BackupOwners(partitions);
    }

    ArrayNode toJson() {
        ArrayNode json = JsonNodeFactory.instance.arrayNode();
        for (List<Owner> owners : byPartition) {
            ArrayNode partition = json.addArray();
            for (Owner owner : owners) {
                ObjectNode entry = partition.addObject();
                entry.put("node", owner.node()).put("region", owner.region());
            }
        }
        return json;
    }

    /** Returns the first {@code replicas} owners in each region. */
    private static List<Owner> replicasOf(List<Owner> owners, int replicas) {
        Map<String, Integer> countByRegion = new HashMap<>();
        return owners.stream()
                .filter(owner -> countByRegion.merge(owner.region(), 1, Integer::sum) <= replicas)
                .toList();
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
