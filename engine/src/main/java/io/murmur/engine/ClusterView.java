package io.murmur.engine;

import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.membership.BootstrapProgress;
import io.murmur.membership.RingChangeWatchdog;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.ReplicationSteps;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.peer.EndpointFaults;
import io.murmur.peer.EndpointStatus;
import io.murmur.peer.ExternalAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the cluster as this node sees it.
 *
 * @param gossipUptime how long this node has been gossiping; used to avoid declaring undiscovered nodes dead too early
 * @param ended the last ring change that ended since this process started, or null
 */
public record ClusterView(
        @Nullable Ring ring,
        List<EndpointView> endpoints,
        Duration gossipUptime,
        @Nullable BootstrapProgress progress,
        @Nullable EndedRingChange ended) {

    /** Time after which an undiscovered node counts as dead. Exceeds gossip propagation and failure detection times. */
    public static final Duration DISCOVERY_TIMEOUT = Duration.ofSeconds(30);

    /** Returns the gossip state of a node, or nothing if gossip has not discovered it. */
    public Optional<EndpointView> endpoint(NodeId node) {
        return endpoints.stream()
                .filter(endpoint -> endpoint.state().digest().node().equals(node))
                .findAny();
    }

    /** Returns the liveness of a node, or null if gossip has not discovered it. */
    public @Nullable LivenessState liveness(NodeId node) {
        return endpoint(node).map(EndpointView::liveness).orElse(null);
    }

    /** Returns the faults that a node announces, or none if gossip has not discovered it. */
    public EndpointFaults faults(NodeId node) {
        return endpoint(node).map(known -> known.state().attributes().faults()).orElse(EndpointFaults.NONE);
    }

    /**
     * Returns the nodes that are not known to have adopted the ring of {@code epoch}, excluding dead nodes but
     * including those not discovered yet.
     */
    public List<NodeId> nodesBehind(long epoch) {
        return ring == null
                ? List.of()
                : ring.participants().stream()
                        .map(Member::id)
                        .filter(node -> !isDead(node) && ringEpoch(node) < epoch)
                        .toList();
    }

    /**
     * Returns why a replication factor must not be changed now, or null if it may. With a member down, the change could
     * not finish, and the new replicas might lack a quorum.
     */
    @Nullable
    String obstacleTo(RingChange.SetReplicas change) {
        if (ring == null || ring.transition() != null || ReplicationSteps.isDone(ring, change)) {
            return null;
        }
        return ring.members().stream()
                .filter(member -> liveness(member.id()) != LivenessState.ALIVE)
                .map(member -> "'" + member.name() + "' is down or unreachable, and changing a replication factor"
                        + " needs all members; start, replace or remove that node first")
                .findFirst()
                .orElse(null);
    }

    /** Returns the names of a ring's nodes that are not known to have adopted it, including dead nodes. */
    public List<String> namesBehind(Ring decided) {
        return decided.participants().stream()
                .filter(node -> ringEpoch(node.id()) < decided.epoch())
                .map(Member::name)
                .toList();
    }

    private long ringEpoch(NodeId node) {
        return endpoint(node)
                .map(endpoint -> endpoint.state().digest().ringEpoch())
                .orElse(0L);
    }

    /** Returns whether a node has been declared dead, or is still undiscovered after {@link #DISCOVERY_TIMEOUT}. */
    public boolean isDead(NodeId node) {
        LivenessState liveness = liveness(node);
        return liveness == null ? gossipUptime.compareTo(DISCOVERY_TIMEOUT) >= 0 : liveness == LivenessState.DEAD;
    }

    /**
     * Returns whether this node cannot distinguish a failure of other members from its own isolation: it reaches at
     * most half of the members, and some of the others have not announced their stop.
     */
    public boolean mayBeCutOff() {
        List<Member> members = ring == null ? List.of() : List.copyOf(ring.members());
        List<NodeId> silent = members.stream()
                .map(Member::id)
                .filter(node -> liveness(node) != LivenessState.ALIVE)
                .toList();
        return 2 * silent.size() >= members.size()
                && silent.stream().anyMatch(node -> liveness(node) != LivenessState.SUSPECT && !hasStopped(node));
    }

    /** Returns whether a node is down, and has announced that. */
    public boolean hasStopped(NodeId node) {
        return endpoint(node)
                .filter(known -> known.liveness() == LivenessState.DEAD
                        && known.state().attributes().status() == EndpointStatus.STOPPING)
                .isPresent();
    }

    /** Returns which of a ring's nodes are down. A node that gossip has not discovered counts as dead. */
    public RingChangeWatchdog.Outage outage(Ring of) {
        Set<NodeId> dead = new TreeSet<>();
        of.participants().forEach(node -> dead.add(node.id()));
        Set<NodeId> down = new TreeSet<>(dead);
        for (EndpointView endpoint : endpoints) {
            NodeId node = endpoint.state().digest().node();
            if (endpoint.liveness() != LivenessState.DEAD) {
                dead.remove(node);
                if (endpoint.liveness() != LivenessState.UNREACHABLE) {
                    down.remove(node);
                }
            }
        }
        return new RingChangeWatchdog.Outage(down, dead);
    }

    /** Returns the external address of each node that has published one. */
    public Map<NodeId, ExternalAddress> externalAddresses() {
        Map<NodeId, ExternalAddress> addresses = new LinkedHashMap<>();
        for (EndpointView endpoint : endpoints) {
            ExternalAddress external = endpoint.state().attributes().external();
            if (external != null) {
                addresses.put(endpoint.state().digest().node(), external);
            }
        }
        return addresses;
    }
}
