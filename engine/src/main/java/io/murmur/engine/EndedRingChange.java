package io.murmur.engine;

import io.murmur.model.ring.Abandonment;
import io.murmur.model.ring.ReplicationSteps;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.Transition;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A ring change that has completed or been aborted. The outcome is derived by comparing the rings before and after it
 * ended.
 *
 * @param ring the last ring in which the change was in progress
 * @param epoch the epoch of the first ring without the change
 * @param dead the names of the dead nodes because of which the cluster abandoned the change; otherwise empty
 * @param gossipUptime the {@link ClusterView#gossipUptime} at which this node learned of the end
 */
public record EndedRingChange(
        Ring ring, RingChange change, long epoch, boolean isDone, List<String> dead, Duration gossipUptime) {

    /** Returns the change that ended between two consecutive rings, or null if none did. */
    public static @Nullable EndedRingChange between(@Nullable Ring previous, Ring next) {
        Transition transition = previous == null ? null : previous.transition();
        if (previous == null || transition == null) {
            return null;
        }
        Transition now = next.transition();
        if (now != null && now.change().equals(transition.change())) {
            return null;
        }
        boolean isDone = transition.change() instanceof RingChange.SetReplicas set
                ? ReplicationSteps.replication(next, set).current() == set.replicas()
                : next.members().equals(transition.members());
        Abandonment abandonment = next.abandonment();
        List<String> dead = !isDone && abandonment != null && abandonment.endsChangeOf(previous)
                ? abandonment.dead().stream()
                        .map(node -> Ring.nameOf(previous, node))
                        .sorted()
                        .toList()
                : List.of();
        return new EndedRingChange(previous, transition.change(), next.epoch(), isDone, dead, Duration.ZERO);
    }

    EndedRingChange at(Duration uptime) {
        return new EndedRingChange(ring, change, epoch, isDone, dead, uptime);
    }

    /** Returns why the cluster abandoned the change, or null if it completed or was aborted on request. */
    public @Nullable String reason() {
        return dead.isEmpty()
                ? null
                : "'" + String.join("', '", dead) + (dead.size() == 1 ? "' was" : "' were") + " down";
    }

    /** Returns what an operator should do about an abandoned change. */
    public String advice() {
        return change instanceof RingChange.Join || change instanceof RingChange.Replace
                ? "No data was lost. '" + Ring.nameOf(ring, change.subject())
                        + "' tries again by itself when the dead nodes are back, and keeps the data that it has copied."
                : "No data was lost. Start, replace or remove the dead nodes, and then repeat the change.";
    }

    @Override
    public String toString() {
        String outcome = isDone ? "done" : dead.isEmpty() ? "aborted" : "abandoned because " + reason();
        return RingSteps.describe(ring, change) + ": " + outcome;
    }

    /** Describes the difference between two consecutive rings, for the log. */
    public static String describe(@Nullable Ring previous, Ring next) {
        if (previous != null && previous.version() != next.version()) {
            return "cluster version " + next.version();
        }
        Transition transition = next.transition();
        EndedRingChange ended = between(previous, next);
        if (previous != null
                && ended == null
                && !(previous.caches().equals(next.caches())
                        && previous.closed().equals(next.closed()))) {
            return "caches: " + String.join(", ", next.caches().keySet());
        }
        if (transition != null) {
            return RingSteps.describe(next, transition.change()) + "; nodes catching up: "
                    + RingSteps.pendingNodes(next).size();
        }
        return (ended == null ? "" : ended + "; ") + next.members().size() + " members";
    }
}
