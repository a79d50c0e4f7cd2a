package io.murmur.model.ring;

import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.List;

/**
 * Records that the cluster has aborted a ring change by itself, because nodes that the change required were dead. A
 * joining node tries again after such an abort, but not after an operator's.
 *
 * @param subject the {@linkplain RingChange#subject subject} of the change
 * @param epoch the epoch of the first ring without the change
 * @param dead the dead nodes, sorted by id
 */
public record Abandonment(NodeId subject, long epoch, List<NodeId> dead) {

    /** How long a node may stay dead before its change is abandoned. This is enough for a restart. */
    public static final Duration DELAY = Duration.ofSeconds(20);

    public Abandonment {
        dead = dead.stream().sorted().toList();
    }

    /** Returns whether the abandoned change is the one that is in progress in the earlier ring {@code joint}. */
    public boolean endsChangeOf(Ring joint) {
        Transition transition = joint.transition();
        return transition != null && transition.change().subject().equals(subject) && joint.epoch() < epoch;
    }
}
