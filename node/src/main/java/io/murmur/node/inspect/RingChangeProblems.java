package io.murmur.node.inspect;

import io.murmur.engine.ClusterView;
import io.murmur.engine.EndedRingChange;
import io.murmur.model.NodeId;
import io.murmur.model.ring.AbandonSteps;
import io.murmur.model.ring.Abandonment;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RecoverySteps;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.Transition;
import io.murmur.node.inspect.Diagnosis.Cause;
import io.murmur.node.inspect.Diagnosis.Problem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The part of a {@link Diagnosis} that describes how dead nodes affect the current or the last ring change. */
final class RingChangeProblems {

    /** How long an abandoned change is reported, unless another change starts. */
    private static final Duration REPORT_TIME = Duration.ofHours(1);

    private RingChangeProblems() {}

    static List<Problem> of(ClusterView view, Ring ring) {
        Transition transition = ring.transition();
        if (transition == null) {
            EndedRingChange ended = view.ended();
            return ended != null
                            && ended.reason() != null
                            && view.gossipUptime().minus(ended.gossipUptime()).compareTo(REPORT_TIME) < 0
                    ? List.of(
                            new Problem(Cause.RING_CHANGE, false, "A ring change has failed: " + ended, ended.advice()))
                    : List.of();
        }
        List<Problem> problems = new ArrayList<>();
        Set<NodeId> down = view.outage(ring).down();
        Set<NodeId> required = AbandonSteps.requiredNodes(ring, down);
        String change = RingSteps.describe(ring, transition.change());
        if (!required.isEmpty()) {
            String names = required.stream()
                    .map(node -> Ring.nameOf(ring, node))
                    .sorted()
                    .collect(Collectors.joining(", "));
            problems.add(new Problem(
                    Cause.RING_CHANGE,
                    false,
                    "Not responding, and required by the ring change (" + change + "): " + names,
                    advice(ring, down)));
        }
        NodeId removed = RingSteps.deadMember(transition.change());
        if (removed != null && down.contains(removed)) {
            problems.add(new Problem(
                    Cause.RING_CHANGE,
                    false,
                    "Not responding: " + Ring.nameOf(ring, removed),
                    "Stop no other node until the ring change (" + change + ") has completed."));
        }
        return problems;
    }

    private static String advice(Ring ring, Set<NodeId> down) {
        if (RecoverySteps.isInProgress(ring)) {
            return "Start the node. If it is lost too, run `murmur ring recover` for it.";
        }
        return AbandonSteps.hasLiveMajority(ring, down)
                ? "Start the node or repair the network. The cluster abandons the change once the node has been dead for "
                        + Abandonment.DELAY.toSeconds() + " s, and `murmur ring abort` does so now."
                : "Start the nodes or repair the network, or run `murmur ring abort`. The cluster does not abandon the"
                        + " change by itself while half of the members are down.";
    }

    /** Returns whether a node is joining, or is being removed or replaced. The advice for a dead member does not apply. */
    static boolean isEnteringOrRemoved(Ring ring, Member node) {
        Transition transition = ring.transition();
        return transition != null
                && (!ring.members().contains(node) || node.id().equals(RingSteps.deadMember(transition.change())));
    }
}
