package io.murmur.node.http.dashboard;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.engine.ClusterView;
import io.murmur.engine.EngineShard;
import io.murmur.engine.eviction.CacheUsage;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.CacheStatus;
import io.murmur.node.http.endpoints.ClusterJson;
import io.murmur.node.http.endpoints.RepairJson;
import io.murmur.node.inspect.ClusterHistory;
import io.murmur.node.inspect.Diagnosis;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Builds the JSON of the dashboard's events: the {@link #ring}, the full {@link #state}, and the per-second deltas
 * ({@link #delta}). Performs no I/O.
 */
public final class DashboardFeed {

    /** Node fields that change with time alone, and are ignored when computing deltas. */
    private static final List<String> TIME_DEPENDENT_FIELDS = List.of("phi", "sinceMillis");

    private final ClusterJson cluster;
    private final RepairJson repairs;
    private final NodeId self;
    private final Caches caches;

    public DashboardFeed(ClusterJson cluster, RepairJson repairs, NodeId self, Caches caches) {
        this.cluster = cluster;
        this.repairs = repairs;
        this.self = self;
        this.caches = caches;
    }

    public ClusterJson cluster() {
        return cluster;
    }

    /** One shard's hint and anti-entropy statistics. */
    public record ShardSample(Optional<RepairJson.HintsOfShard> hints, RepairJson.SyncOfShard sync) {

        /** Samples a shard. Must run on the shard's event loop. */
        static ShardSample of(EngineShard shard) {
            return new ShardSample(RepairJson.HintsOfShard.of(shard), RepairJson.SyncOfShard.of(shard));
        }
    }

    /**
     * A snapshot of the node's state.
     *
     * @param atMillis cluster time of the snapshot
     * @param usageByCache local usage statistics, keyed by cache name
     */
    public record Snapshot(
            long atMillis,
            ClusterView view,
            Diagnosis diagnosis,
            List<ClusterHistory.Event> events,
            List<ShardSample> shards,
            Map<String, CacheUsage> usageByCache) {}

    /** Encodes the ring. Owners are indexes into the member list, so 1024 partitions take about 10 KB. */
    public ObjectNode ring(Ring ring) {
        ObjectNode json = ApiJson.object();
        json.put("epoch", ring.epoch());
        json.put("partitions", ring.partitions());
        json.put("slotsPerPartition", ring.slotsPerPartition());
        json.put("replicas", ring.replicas());
        Map<NodeId, Integer> indexes = new HashMap<>();
        ArrayNode members = json.putArray("members");
        for (Member member : ring.participants()) {
            indexes.put(member.id(), indexes.size());
            members.addObject()
                    .put("id", member.id().toString())
                    .put("name", member.name())
                    .put("region", member.region())
                    .put("zone", member.zone());
        }
        ArrayNode owners = json.putArray("owners");
        ObjectNode next = json.putObject("nextOwners");
        for (int partition = 0; partition < ring.partitions(); partition++) {
            indexes(owners.addArray(), ring.owners(partition), indexes);
            if (ring.isMoving(partition)) {
                indexes(next.putArray(Integer.toString(partition)), ring.nextOwners(partition), indexes);
            }
        }
        return json;
    }

    private static void indexes(ArrayNode line, List<NodeId> nodes, Map<NodeId, Integer> indexes) {
        nodes.forEach(node -> line.add(indexes.get(node)));
    }

    /** Returns the {@code /cluster} JSON, extended with problems, events, and cache, hint and repair statistics. */
    public ObjectNode state(Snapshot snapshot) {
        ObjectNode json = ApiJson.tree(cluster.cluster(snapshot.view(), false));
        Ring ring = snapshot.view().ring();
        json.put("at", snapshot.atMillis());
        json.put("self", self.toString());
        json.setAll(ApiJson.tree(snapshot.diagnosis()));
        json.set("events", ApiJson.tree(snapshot.events()));
        json.set("caches", ApiJson.tree(CacheStatus.of(caches, snapshot.usageByCache())));
        ObjectNode hints = repairs.hints(
                ring, snapshot.shards().stream().map(ShardSample::hints).toList());
        json.set("hints", hints);
        json.set(
                "antiEntropy",
                repairs.antiEntropy(snapshot.shards().stream()
                                .map(ShardSample::sync)
                                .toList())
                        .without(List.of("node", "shards")));

        return json;
    }

    /** Returns a delta that omits unchanged nodes and events, and lists removed nodes under {@code removed}. */
    public ObjectNode delta(ObjectNode previous, ObjectNode now) {
        Map<String, JsonNode> before = new HashMap<>();
        previous.path("nodes").forEach(line -> before.put(line.path("id").asText(), line));
        ObjectNode delta = now.deepCopy();
        if (now.path("events").equals(previous.path("events"))) {
            delta.remove("events");
        }
        ArrayNode nodes = delta.putArray("nodes");
        for (JsonNode line : now.path("nodes")) {
            JsonNode known = before.remove(line.path("id").asText());
            if (known == null || !stableFields(line).equals(stableFields(known))) {
                nodes.add(line);
            }
        }
        before.keySet().forEach(delta.putArray("removed")::add);
        return delta;
    }

    private static JsonNode stableFields(JsonNode line) {
        return ((ObjectNode) line.deepCopy()).without(TIME_DEPENDENT_FIELDS);
    }
}
