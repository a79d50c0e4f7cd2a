package io.murmur.node.http.dashboard;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.cache.eviction.CacheUse;
import io.murmur.cluster.message.EndpointLoad;
import io.murmur.engine.ClusterView;
import io.murmur.engine.EngineShard;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.pages.CacheJson;
import io.murmur.node.http.pages.ClusterJson;
import io.murmur.node.http.pages.RepairJson;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Feed of what the dashboard is drawn from: the {@link #ring}, told once, and the {@link #state}, told each second, the first time whole and then
 * {@link #news}. Pure.
 */
public final class DashboardFeed {

    /** Of a node: what moves with the clock alone, and tells nothing new. */
    private static final List<String> FLEETING = List.of("phi", "sinceMillis");

    private final ClusterJson cluster;
    private final RepairJson repairs;
    private final NodeId self;
    private final Caches caches;

    /** @param caches that there are */
    public DashboardFeed(ClusterJson cluster, RepairJson repairs, NodeId self, Caches caches) {
        this.cluster = cluster;
        this.repairs = repairs;
        this.self = self;
        this.caches = caches;
    }

    /** A shard's part of it. */
    public record OfShard(Optional<RepairJson.HintsOfShard> hints, RepairJson.SyncOfShard sync) {

        /** On the shard's loop. */
        static OfShard of(EngineShard shard) {
            return new OfShard(RepairJson.HintsOfShard.of(shard), RepairJson.SyncOfShard.of(shard));
        }
    }

    /**
     * All that is known at a moment.
     *
     * @param atMillis of the wall clock
     * @param awaited what this node is not ready for yet; null when it serves
     * @param load this node's own, newer than it is gossiped; null when it was not measured
     * @param uses of the caches through this node, by name
     */
    public record Moment(
            long atMillis,
            ClusterView view,
            @Nullable String awaited,
            @Nullable EndpointLoad load,
            List<OfShard> shards,
            Map<String, CacheUse> uses) {}

    /** Owners are told as places in the list of members, which makes a ring of 1024 partitions one of 10 KB. */
    public ObjectNode ring(Ring ring) {
        ObjectNode page = JsonNodeFactory.instance.objectNode();
        page.put("epoch", ring.epoch());
        page.put("partitions", ring.partitions());
        page.put("slotsPerPartition", ring.slotsPerPartition());
        page.put("replicas", ring.replicas());
        Map<NodeId, Integer> places = new HashMap<>();
        ArrayNode members = page.putArray("members");
        for (Member member : ring.participants()) {
            places.put(member.id(), places.size());
            members.addObject()
                    .put("id", member.id().toString())
                    .put("name", member.name())
                    .put("region", member.region())
                    .put("zone", member.zone());
        }
        ArrayNode owners = page.putArray("owners");
        ObjectNode next = page.putObject("nextOwners");
        for (int partition = 0; partition < ring.partitions(); partition++) {
            places(owners.addArray(), ring.owners(partition), places);
            if (ring.isMoving(partition)) {
                places(next.putArray(Integer.toString(partition)), ring.nextOwners(partition), places);
            }
        }
        return page;
    }

    private static void places(ArrayNode line, List<NodeId> nodes, Map<NodeId, Integer> places) {
        nodes.forEach(node -> line.add(places.get(node)));
    }

    /** As {@code /cluster} has it, with what this node does and waits for beside it. */
    public ObjectNode state(Moment moment) {
        ObjectNode page = cluster.cluster(moment.view());
        Ring ring = moment.view().ring();
        page.put("at", moment.atMillis());
        page.put("self", self.toString());
        page.put("awaited", moment.awaited());
        page.set("caches", CacheJson.lines(caches, moment.uses()));
        ObjectNode hints =
                repairs.hints(ring, moment.shards().stream().map(OfShard::hints).toList());
        page.set("hints", hints);
        page.set(
                "sync",
                repairs.antiEntropy(moment.shards().stream().map(OfShard::sync).toList())
                        .without(List.of("node", "shards")));
        Map<String, JsonNode> hinted = new HashMap<>();
        hints.path("targets").forEach(target -> hinted.put(target.path("id").asText(), target));
        for (JsonNode each : page.path("nodes")) {
            ObjectNode line = (ObjectNode) each;
            String id = line.path("id").asText();
            EndpointLoad own = moment.load();
            if (own != null && id.equals(self.toString())) {
                ClusterJson.describe(line, own);
            }
            line.put(
                    "hintsHere",
                    hinted.containsKey(id) ? hinted.get(id).path("hints").asLong() : 0);
        }
        return page;
    }

    /**
     * What is to be told to one who knows a former state: everything but the nodes that are as they were, with {@code gone} naming those that
     * are no more.
     */
    public ObjectNode news(ObjectNode former, ObjectNode now) {
        Map<String, JsonNode> before = new HashMap<>();
        former.path("nodes").forEach(line -> before.put(line.path("id").asText(), line));
        ObjectNode news = now.deepCopy();
        ArrayNode nodes = news.putArray("nodes");
        for (JsonNode line : now.path("nodes")) {
            JsonNode known = before.remove(line.path("id").asText());
            if (known == null || !lasting(line).equals(lasting(known))) {
                nodes.add(line);
            }
        }
        before.keySet().forEach(news.putArray("gone")::add);
        return news;
    }

    private static JsonNode lasting(JsonNode line) {
        return ((ObjectNode) line.deepCopy()).without(FLEETING);
    }
}
