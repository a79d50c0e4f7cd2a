package io.murmur.node.backup;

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
 * Owners of all partitions when a backup was made. What a node holds of a partition that it does not own is not what the cluster holds: its deletions may have been forgotten since.
 *
 * @param ofPartition the nodes of each, in the order of the ring
 */
public record BackupOwners(List<List<Owner>> ofPartition) {

    /** An owner: the id of the node, and its region. */
    public record Owner(String node, String region) {}

    /** Reads them from the page {@code /ring}, where owners have their names. */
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
        for (List<Owner> owners : ofPartition) {
            ArrayNode partition = json.addArray();
            for (Owner owner : owners) {
                ObjectNode one = partition.addObject();
                one.put("node", owner.node()).put("region", owner.region());
            }
        }
        return json;
    }

    /** Returns the owners of a partition's keys in a cache with so many replicas: the first ones of each region. */
    private static List<Owner> first(List<Owner> owners, int replicas) {
        Map<String, Integer> ofRegion = new HashMap<>();
        return owners.stream()
                .filter(owner -> ofRegion.merge(owner.region(), 1, Integer::sum) <= replicas)
                .toList();
    }

    /** Returns whether a node owns the keys of a slot in a cache with so many replicas. */
    public boolean isOwner(String node, int slot, int replicas) {
        List<Owner> owners = ofPartition.get(slot / (Slots.COUNT / ofPartition.size()));
        return first(owners, replicas).stream().anyMatch(owner -> owner.node().equals(node));
    }

    /** Returns whether more than half of the owners of any key are among these nodes: then what a majority has acknowledged may be missing. */
    public boolean areTooMany(List<String> missing, int replicas) {
        return ofPartition.stream()
                .map(owners -> first(owners, replicas))
                .anyMatch(owners -> 2
                                * owners.stream()
                                        .filter(owner -> missing.contains(owner.node()))
                                        .count()
                        > owners.size());
    }
}
