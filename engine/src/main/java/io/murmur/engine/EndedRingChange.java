package io.murmur.engine;

import io.murmur.model.ring.ReplicationSteps;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.Transition;
import org.jspecify.annotations.Nullable;

/**
 * A ring change that has completed or been aborted. The outcome is derived by comparing the rings before and after it
 * ended.
 *
 * @param ring the last ring in which the change was in progress
 * @param epoch the epoch of the first ring without the change
 */
public record EndedRingChange(Ring ring, RingChange change, long epoch, boolean isDone) {

    /** Returns the change that ended between two consecutive rings, or null if none did. */
    static @Nullable EndedRingChange between(@Nullable Ring previous, Ring next) {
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
        return new EndedRingChange(previous, transition.change(), next.epoch(), isDone);
    }

    @Override
    public String toString() {
        return RingSteps.describe(ring, change) + (isDone ? ": done" : ": aborted");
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
