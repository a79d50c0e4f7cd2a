package io.murmur.engine;

import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.membership.BootstrapProgress;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Cluster as this node knows it at a moment.
 *
 * @param listening for how long this node has taken part in gossip: who has not been heard of for lack of time is not dead
 * @param ended the change of the ring that ended last, since this process started
 */
public record ClusterView(
        @Nullable Ring ring,
        List<EndpointView> endpoints,
        Duration listening,
        @Nullable BootstrapProgress progress,
        @Nullable EndedChange ended) {

    /** Longer than rumour takes from any node that is alive, and than a conviction takes. */
    public static final Duration TO_BE_HEARD = Duration.ofSeconds(30);

    private Optional<EndpointView> endpoint(NodeId node) {
        return endpoints.stream()
                .filter(endpoint -> endpoint.state().digest().node().equals(node))
                .findAny();
    }

    /** What is believed of a node; null when this one has never heard of it. */
    public @Nullable LivenessState standing(NodeId node) {
        return endpoint(node).map(EndpointView::standing).orElse(null);
    }

    /** Returns who is not known to go by the ring of this epoch yet, though not dead: also who this node has not met so far. */
    public List<NodeId> behind(long epoch) {
        return ring == null
                ? List.of()
                : ring.participants().stream()
                        .map(Member::id)
                        .filter(node -> !isDead(node) && ringEpoch(node) < epoch)
                        .toList();
    }

    private long ringEpoch(NodeId node) {
        return endpoint(node)
                .map(endpoint -> endpoint.state().digest().ringEpoch())
                .orElse(0L);
    }

    /** Whether a node counts as dead: as one does that has not been heard of for so long. */
    public boolean isDead(NodeId node) {
        LivenessState standing = standing(node);
        return standing == null ? listening.compareTo(TO_BE_HEARD) >= 0 : standing == LivenessState.DEAD;
    }
}
