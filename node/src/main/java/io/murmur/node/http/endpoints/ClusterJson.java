package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.net.HostAndPort;
import io.murmur.cluster.message.EndpointAttributes;
import io.murmur.cluster.message.EndpointLoad;
import io.murmur.cluster.message.ExternalAddress;
import io.murmur.engine.ClusterView;
import io.murmur.engine.EndedRingChange;
import io.murmur.gossip.EndpointView;
import io.murmur.membership.BootstrapProgress;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Replication;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.Transition;
import io.murmur.node.config.NodeConfiguration;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Renders the JSON of {@code /ring}, {@code /ring/{key}}, {@code /cluster} and {@code /gossip}. */
public final class ClusterJson {

    /** Every value that {@link #state} can return. */
    static final List<String> STATES = List.of("alive", "suspect", "unreachable", "dead", "stopped", "left");

    private final NodeConfiguration configuration;
    private final NodeId self;

    public ClusterJson(NodeConfiguration configuration, NodeId self) {
        this.configuration = configuration;
        this.self = self;
    }

    ObjectNode ring(Ring ring) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        json.put("cluster", ring.cluster().toString());
        json.put("epoch", ring.epoch());
        json.put("clusterVersion", ring.version());
        json.put("partitions", ring.partitions());
        json.put("replicas", ring.replicas());
        json.set("voters", names(ring, ring.voters()));
        json.set("change", change(ring));
        ArrayNode fenced = json.putArray("fenced");
        ring.fenced()
                .forEach(node ->
                        fenced.addObject().put("id", node.id().toString()).put("name", node.name()));
        ArrayNode members = json.putArray("members");
        Map<NodeId, Integer> owned = partitionCounts(ring, ring::owners);
        Map<NodeId, Integer> first = partitionCounts(ring, partition -> ring.owners(partition, 1));
        Map<NodeId, Integer> next = ring.transition() == null ? Map.of() : partitionCounts(ring, ring::nextOwners);
        for (Member member : ring.participants()) {
            ObjectNode line = members.addObject()
                    .put("id", member.id().toString())
                    .put("name", member.name())
                    .put("address", member.address())
                    .put("region", member.region())
                    .put("zone", member.zone())
                    .put("weight", member.weight())
                    .put("partitions", owned.getOrDefault(member.id(), 0))
                    .put("firstOwnerOf", first.getOrDefault(member.id(), 0));
            if (ring.transition() != null) {
                line.put("nextPartitions", next.getOrDefault(member.id(), 0));
            }
        }
        ArrayNode owners = json.putArray("owners");
        for (int partition = 0; partition < ring.partitions(); partition++) {
            owners.add(names(ring, ring.owners(partition)));
        }
        if (ring.transition() != null) {
            ArrayNode nextOwners = json.putArray("nextOwners");
            for (int partition = 0; partition < ring.partitions(); partition++) {
                nextOwners.add(names(ring, ring.nextOwners(partition)));
            }
        }
        return json;
    }

    private ArrayNode names(Ring ring, Collection<NodeId> nodes) {
        ArrayNode names = JsonNodeFactory.instance.arrayNode();
        nodes.forEach(node -> names.add(name(ring, node)));
        return names;
    }

    /**
     * Renders a key's location: its slot, partition, current and next replicas, and fallback nodes.
     *
     * @param replicas the replication factor of the key's cache
     */
    ObjectNode keyLocation(Ring ring, List<EndpointView> endpoints, Key key, int replicas) {
        Map<NodeId, EndpointView> gossiped = new HashMap<>();
        endpoints.forEach(view -> gossiped.put(view.state().digest().node(), view));
        int partition = ring.partitionOf(key.slot());
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        json.put("cache", key.cache());
        json.put("key", new String(key.bytes(), StandardCharsets.UTF_8));
        json.put("slot", key.slot());
        json.put("partition", partition);
        json.put("epoch", ring.epoch());
        Replication replication = ring.replication(key.cache(), replicas);
        json.put("replicas", replication.current());
        json.put("moving", ring.isMoving(partition));
        nodes(json.putArray("owners"), ring, ring.owners(partition, replication.current()), gossiped);
        if (ring.isMoving(partition)) {
            nodes(json.putArray("nextOwners"), ring, ring.nextOwners(partition, replication), gossiped);
        }
        nodes(json.putArray("standIns"), ring, ring.fallbackNodes(partition, replication), gossiped);
        return json;
    }

    /** Appends the identity and state of each node, in order. */
    private static void nodes(ArrayNode lines, Ring ring, List<NodeId> nodes, Map<NodeId, EndpointView> gossiped) {
        nodes.forEach(node -> describe(lines.addObject(), ring, node, gossiped.get(node)));
    }

    /** Adds a node's identity and liveness state. */
    static void describe(ObjectNode line, Ring ring, NodeId node, @Nullable EndpointView view) {
        line.put("name", name(ring, node));
        line.put("id", node.toString());
        Member member = ring.member(node);
        if (member != null) {
            line.put("region", member.region());
            line.put("zone", member.zone());
            line.put("address", member.address());
        }
        line.put("state", view == null ? "unknown" : state(view));
    }

    private static String name(Ring ring, NodeId node) {
        Member member = ring.member(node);
        return member == null ? node.toString() : member.name();
    }

    private @Nullable ObjectNode change(@Nullable Ring ring) {
        Transition transition = ring == null ? null : ring.transition();
        if (ring == null || transition == null) {
            return null;
        }
        ObjectNode json = change(ring, transition.change());
        json.set("synced", names(ring, transition.synced()));
        json.set("behind", names(ring, RingSteps.pendingNodes(ring)));
        return json;
    }

    /** Renders a ring change. {@code ring} must contain the affected nodes, to resolve their names. */
    ObjectNode change(Ring ring, RingChange change) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("what", RingSteps.describe(ring, change))
                .put("kind", change.getClass().getSimpleName())
                .put("subject", change.subject().toString());
    }

    /** Counts, for each node, the partitions for which {@code owners} lists it. */
    private static Map<NodeId, Integer> partitionCounts(Ring ring, IntFunction<List<NodeId>> owners) {
        Map<NodeId, Integer> partitionCounts = new HashMap<>();
        for (int partition = 0; partition < ring.partitions(); partition++) {
            owners.apply(partition).forEach(owner -> partitionCounts.merge(owner, 1, Integer::sum));
        }
        return partitionCounts;
    }

    /** Renders all nodes known from the ring or from gossip. */
    public ObjectNode cluster(ClusterView view) {
        return cluster(view, false);
    }

    /** Renders all known nodes, with their external addresses if the client is outside the nodes' network. */
    ObjectNode cluster(ClusterView view, boolean isExternalClient) {
        Ring ring = view.ring();
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        json.put("cluster", configuration.cluster());
        json.put("node", configuration.name());
        json.put("epoch", ring == null ? 0 : ring.epoch());
        json.put("clusterVersion", ring == null ? 0 : ring.version());
        json.put("replicas", ring == null ? 0 : ring.replicas());
        json.set("change", change(ring));
        json.set("lastChange", ended(view.ended()));
        Map<NodeId, Member> known = new LinkedHashMap<>();
        Map<NodeId, EndpointView> gossiped = new LinkedHashMap<>();
        if (ring != null) {
            ring.participants().forEach(member -> known.put(member.id(), member));
        }
        for (EndpointView endpoint : view.endpoints()) {
            Member member = endpoint.state().attributes().member();
            known.putIfAbsent(member.id(), member);
            gossiped.put(member.id(), endpoint);
        }
        Map<NodeId, Integer> owned = ring == null ? Map.of() : partitionCounts(ring, ring::owners);
        int ownerships = owned.values().stream().mapToInt(Integer::intValue).sum();
        ArrayNode nodes = json.putArray("nodes");
        for (Member member : known.values()) {
            ObjectNode line = nodes.addObject();
            EndpointView endpoint = gossiped.get(member.id());
            describe(line, member, endpoint);
            if (isExternalClient && endpoint != null) {
                putExternalAddresses(line, endpoint.state().attributes());
            }
            int partitions = owned.getOrDefault(member.id(), 0);
            line.put("role", role(ring, member.id()));
            line.put("partitions", partitions);
            line.put("share", ownerships == 0 ? 0 : (double) partitions / ownerships);
            line.put("votes", ring != null && ring.voters().contains(member.id()));
            catchUp(line, ring, member.id(), endpoint, view.progress());
        }
        return json;
    }

    private static void putExternalAddresses(ObjectNode line, EndpointAttributes attributes) {
        ExternalAddress external = attributes.external();
        if (external == null) {
            return;
        }
        line.put("address", external.applyTo(attributes.member()).address());
        if (attributes.respPort() != 0) {
            line.put("resp", external.host() + ":" + external.respPortFor(attributes.respPort()));
        }
        if (external.httpPort() != 0) {
            line.put(
                    "http",
                    HostAndPort.fromParts(external.host(), external.httpPort()).toString());
        }
    }

    private @Nullable ObjectNode ended(@Nullable EndedRingChange ended) {
        return ended == null
                ? null
                : change(ended.ring(), ended.change())
                        .put("epoch", ended.epoch())
                        .put("done", ended.isDone());
    }

    /**
     * Adds a node's data transfer progress. The total comes from the ring. Progress is exact for the local node; for
     * other nodes it is the last gossiped value, if they knew of the change by then.
     */
    private void catchUp(
            ObjectNode line,
            @Nullable Ring ring,
            NodeId node,
            @Nullable EndpointView gossiped,
            @Nullable BootstrapProgress progress) {
        Transition transition = ring == null ? null : ring.transition();
        List<Integer> moving = ring == null ? List.of() : RingSteps.partitionsToCatchUp(ring, node);
        if (ring == null || transition == null || moving.isEmpty()) {
            return;
        }
        int total = moving.size();
        ObjectNode catchUp = line.putObject("catchUp");
        if (transition.synced().contains(node)) {
            catchUp.put("done", total);
        } else if (progress != null && node.equals(self)) {
            catchUp.put("done", progress.partitionsDone());
            catchUp.put("lastFailure", progress.lastFailure());
        } else if (gossiped != null && gossiped.state().digest().ringEpoch() >= ring.ownershipEpoch(moving.get(0))) {
            catchUp.put(
                    "done", Math.min(total, gossiped.state().attributes().load().partitionsCaughtUp()));
        }
        catchUp.put("inAll", total);
    }

    private static void describe(ObjectNode line, Member member, @Nullable EndpointView view) {
        line.put("name", member.name());
        line.put("id", member.id().toString());
        line.put("address", member.address());
        line.put("region", member.region());
        line.put("zone", member.zone());
        line.put("weight", member.weight());
        if (view == null) {
            line.put("state", "unknown");
            return;
        }
        EndpointAttributes attributes = view.state().attributes();
        line.put("state", state(view));
        line.put("http", attributes.httpPort() == 0 ? "" : member.host() + ":" + attributes.httpPort());
        line.put("resp", attributes.respPort() == 0 ? "" : member.host() + ":" + attributes.respPort());
        describe(line, attributes.load());
        line.put("phi", view.phi());
        line.put("epoch", view.state().digest().ringEpoch());
        line.put("release", attributes.release());
        line.put("oldestVersion", attributes.versions().oldest());
        line.put("newestVersion", attributes.versions().newest());
        line.put("sinceMillis", view.sinceMillis());
    }

    public static void describe(ObjectNode line, EndpointLoad load) {
        line.put("loadBytes", load.storedBytes());
        line.put("requestsPerSecond", load.requestsPerSecond());
        line.put("p99Seconds", load.p99Micros() / 1e6);
        line.put("hintsHeld", load.hints());
    }

    static String state(EndpointView view) {
        return switch (view.liveness()) {
            case ALIVE -> "alive";
            case SUSPECT -> "suspect";
            case UNREACHABLE -> "unreachable";
            case DEAD ->
                switch (view.state().attributes().status()) {
                    case LEFT -> "left";
                    case STOPPING -> "stopped";
                    case JOINING, UP, LEAVING -> "dead";
                };
        };
    }

    private static String role(@Nullable Ring ring, NodeId node) {
        if (ring == null || ring.member(node) == null) {
            return "none";
        }
        Transition transition = ring.transition();
        boolean isMember =
                ring.members().stream().anyMatch(member -> member.id().equals(node));
        boolean stays = transition == null
                || transition.members().stream().anyMatch(member -> member.id().equals(node));
        return isMember ? (stays ? "member" : "leaving") : "joining";
    }

    /** Renders the raw gossip state. */
    ObjectNode gossip(List<EndpointView> endpoints) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        ArrayNode nodes = json.putArray("endpoints");
        for (EndpointView view : endpoints) {
            ObjectNode line = nodes.addObject();
            describe(line, view.state().attributes().member(), view);
            line.put("generation", view.state().digest().generation());
            line.put("heartbeat", view.state().digest().heartbeat());
            line.put("status", view.state().attributes().status().name());
        }
        return json;
    }
}
