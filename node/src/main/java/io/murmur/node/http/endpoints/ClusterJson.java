package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import com.google.common.net.HostAndPort;
import io.murmur.engine.ClusterView;
import io.murmur.engine.EndedRingChange;
import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.membership.BootstrapProgress;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.PrintableText;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Replication;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.Transition;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.ChangeStatus;
import io.murmur.node.http.api.ClusterStatus;
import io.murmur.node.http.api.NodeStatus;
import io.murmur.node.http.api.RingStatus;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointFaults;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.ExternalAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Renders the JSON of {@code /ring}, {@code /ring/{key}}, {@code /cluster} and {@code /gossip}. */
public final class ClusterJson {

    /** Every value that {@link #state} can return for a node that gossip knows. */
    static final List<String> STATES = List.of("alive", "suspect", "unreachable", "dead", "stopped", "left");

    private final NodeConfiguration configuration;
    private final NodeId self;

    public ClusterJson(NodeConfiguration configuration, NodeId self) {
        this.configuration = configuration;
        this.self = self;
    }

    RingStatus ring(Ring ring) {
        boolean isChanging = ring.transition() != null;
        Multiset<NodeId> owned = partitionCounts(ring, ring::owners);
        Multiset<NodeId> first = partitionCounts(ring, partition -> ring.owners(partition, 1));
        Multiset<NodeId> next = isChanging ? partitionCounts(ring, ring::nextOwners) : null;
        List<RingStatus.Participant> members = ring.participants().stream()
                .map(member -> new RingStatus.Participant(
                        member.id().toString(),
                        member.name(),
                        member.address(),
                        member.region(),
                        member.zone(),
                        member.weight(),
                        owned.count(member.id()),
                        first.count(member.id()),
                        next == null ? null : next.count(member.id())))
                .toList();
        return new RingStatus(
                ring.cluster().toString(),
                ring.epoch(),
                ring.version(),
                ring.partitions(),
                ring.replicas(),
                names(ring, ring.voters()),
                change(ring),
                ring.fenced().stream()
                        .map(node -> new RingStatus.Fenced(node.id().toString(), node.name()))
                        .toList(),
                members,
                namesByPartition(ring, ring::owners),
                isChanging ? namesByPartition(ring, ring::nextOwners) : List.of());
    }

    private static List<List<String>> namesByPartition(Ring ring, IntFunction<List<NodeId>> owners) {
        return IntStream.range(0, ring.partitions())
                .mapToObj(partition -> names(ring, owners.apply(partition)))
                .toList();
    }

    private static List<String> names(Ring ring, Collection<NodeId> nodes) {
        return nodes.stream().map(node -> Ring.nameOf(ring, node)).toList();
    }

    /**
     * Renders a key's location: its slot, partition, current and next replicas, and fallback nodes.
     *
     * @param replicas the replication factor of the key's cache
     */
    ObjectNode keyLocation(Ring ring, List<EndpointView> endpoints, Key key, int replicas) {
        Map<NodeId, EndpointView> gossiped = byNode(endpoints);
        int partition = ring.partitionOf(key.slot());
        ObjectNode json = ApiJson.object();
        json.put("cache", key.cache());
        json.put("key", PrintableText.name(key.bytes()));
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
        nodes(json.putArray("fallbackNodes"), ring, ring.fallbackNodes(partition, replication), gossiped);
        return json;
    }

    /** Appends the identity and state of each node, in order. */
    private static void nodes(ArrayNode lines, Ring ring, List<NodeId> nodes, Map<NodeId, EndpointView> gossiped) {
        nodes.forEach(node -> describe(lines.addObject(), ring, node, gossiped.get(node)));
    }

    /** Adds a node's identity and liveness state. */
    static void describe(ObjectNode line, Ring ring, NodeId node, @Nullable EndpointView view) {
        line.put("name", Ring.nameOf(ring, node));
        line.put("id", node.toString());
        Member member = ring.member(node);
        if (member != null) {
            line.put("region", member.region());
            line.put("zone", member.zone());
            line.put("address", member.address());
        }
        line.put("state", state(view));
    }

    private static ChangeStatus.@Nullable Running change(@Nullable Ring ring) {
        Transition transition = ring == null ? null : ring.transition();
        if (ring == null || transition == null) {
            return null;
        }
        return new ChangeStatus.Running(
                ChangeStatus.of(ring, transition.change()),
                names(ring, transition.synced()),
                names(ring, RingSteps.pendingNodes(ring)));
    }

    /** Counts, for each node, the partitions for which {@code owners} lists it. */
    private static Multiset<NodeId> partitionCounts(Ring ring, IntFunction<List<NodeId>> owners) {
        Multiset<NodeId> counts = HashMultiset.create();
        IntStream.range(0, ring.partitions()).mapToObj(owners).forEach(counts::addAll);
        return counts;
    }

    /**
     * Describes all nodes known from the ring or from gossip.
     *
     * @param isExternalClient whether the client is outside the nodes' network, and needs their external addresses
     */
    public ClusterStatus cluster(ClusterView view, boolean isExternalClient) {
        Ring ring = view.ring();
        Map<NodeId, Member> known = new LinkedHashMap<>();
        if (ring != null) {
            ring.participants().forEach(member -> known.put(member.id(), member));
        }
        Map<NodeId, EndpointView> gossiped = byNode(view.endpoints());
        gossiped.forEach((id, endpoint) ->
                known.putIfAbsent(id, endpoint.state().attributes().member()));
        Multiset<NodeId> owned = ring == null ? HashMultiset.create() : partitionCounts(ring, ring::owners);
        List<NodeStatus> nodes = new ArrayList<>();
        known.forEach((id, member) -> {
            EndpointView endpoint = gossiped.get(id);
            ExternalAddress external = isExternalClient && endpoint != null
                    ? endpoint.state().attributes().external()
                    : null;
            Member reachable = endpoint == null || external == null
                    ? member
                    : external.applyTo(endpoint.state().attributes().member());
            nodes.add(new NodeStatus(
                    member.name(),
                    id.toString(),
                    reachable.address(),
                    member.region(),
                    member.zone(),
                    member.weight(),
                    state(endpoint),
                    endpoint == null ? null : gossipOf(member, endpoint, external),
                    role(ring, id),
                    owned.count(id),
                    owned.isEmpty() ? 0 : (double) owned.count(id) / owned.size(),
                    ring != null && ring.voters().contains(id),
                    ring == null ? null : catchUp(ring, id, endpoint, view.progress())));
        });
        return new ClusterStatus(
                configuration.cluster(),
                configuration.name(),
                ring == null ? 0 : ring.epoch(),
                ring == null ? 0 : ring.version(),
                ring == null ? 0 : ring.replicas(),
                change(ring),
                ended(view.ended()),
                nodes);
    }

    static Map<NodeId, EndpointView> byNode(List<EndpointView> endpoints) {
        return Maps.uniqueIndex(endpoints, view -> view.state().digest().node());
    }

    private static ChangeStatus.@Nullable Ended ended(@Nullable EndedRingChange ended) {
        return ended == null
                ? null
                : new ChangeStatus.Ended(
                        ChangeStatus.of(ended.ring(), ended.change()), ended.epoch(), ended.isDone(), ended.reason());
    }

    /**
     * Returns a node's data transfer progress. The total comes from the ring. Progress is exact for the local node; for
     * other nodes it is the last gossiped value, if they knew of the change by then.
     */
    private NodeStatus.@Nullable CatchUp catchUp(
            Ring ring, NodeId node, @Nullable EndpointView gossiped, @Nullable BootstrapProgress progress) {
        Transition transition = ring.transition();
        List<Integer> moving = RingSteps.partitionsToCatchUp(ring, node);
        if (transition == null || moving.isEmpty()) {
            return null;
        }
        Integer done = null;
        NodeStatus.Retry retry = null;
        if (transition.synced().contains(node)) {
            done = moving.size();
        } else if (progress != null && node.equals(self)) {
            done = progress.partitionsDone();
            retry = new NodeStatus.Retry(progress.lastFailure());
        } else if (gossiped != null && gossiped.state().digest().ringEpoch() >= ring.ownershipEpoch(moving.get(0))) {
            done = Math.min(moving.size(), gossiped.state().attributes().load().partitionsCaughtUp());
        }
        return new NodeStatus.CatchUp(done, retry, moving.size());
    }

    private static NodeStatus.Gossip gossipOf(Member member, EndpointView view, @Nullable ExternalAddress external) {
        EndpointAttributes attributes = view.state().attributes();
        String http = attributes.httpPort() == 0 ? "" : member.host() + ":" + attributes.httpPort();
        String resp = attributes.respPort() == 0 ? "" : member.host() + ":" + attributes.respPort();
        if (external != null && external.httpPort() != 0) {
            http = HostAndPort.fromParts(external.host(), external.httpPort()).toString();
        }
        if (external != null && attributes.respPort() != 0) {
            resp = external.host() + ":" + external.respPortFor(attributes.respPort());
        }
        EndpointLoad load = attributes.load();
        // The last report of a node that is down still describes its disk, but not its activity.
        boolean isDown = view.liveness() == LivenessState.DEAD;
        return new NodeStatus.Gossip(
                http,
                resp,
                load.storedBytes(),
                isDown ? 0 : load.requestsPerSecond(),
                isDown ? 0 : load.p99Micros() / 1e6,
                load.hints(),
                isDown ? null : load.vitals(),
                view.phi(),
                view.state().digest().ringEpoch(),
                attributes.release(),
                attributes.versions().oldest(),
                attributes.versions().newest(),
                view.sinceMillis());
    }

    static String state(@Nullable EndpointView view) {
        return view == null ? NodeStatus.UNKNOWN : view.stateName();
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

    /** Renders what gossip knows about each node. */
    public ObjectNode gossip(List<EndpointView> endpoints) {
        ObjectNode json = ApiJson.object();
        ArrayNode nodes = json.putArray("nodes");
        for (EndpointView view : endpoints) {
            ObjectNode line = nodes.addObject();
            Member member = view.state().attributes().member();
            line.put("name", member.name()).put("id", member.id().toString()).put("address", member.address());
            line.put("region", member.region()).put("zone", member.zone()).put("weight", member.weight());
            line.put("state", state(view)).setAll(ApiJson.tree(gossipOf(member, view, null)));
            line.put("generation", view.state().digest().generation());
            line.put("heartbeat", view.state().digest().heartbeat());
            EndpointFaults faults = view.state().attributes().faults();
            line.put("faulty", faults.isFaulty());
            ArrayNode unreachable = line.putArray("unreachable");
            faults.unreachable().forEach(peer -> unreachable.add(peer.toString()));
        }
        return json;
    }
}
