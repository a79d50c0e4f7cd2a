package io.murmur.engine;

import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.Transition;
import org.jspecify.annotations.Nullable;

/**
 * A change of the ring that is over. That it ended is in the next ring; whether it was carried out or given up can be told only from both.
 *
 * @param ring the last in which it was under way
 * @param epoch of the first in which it was not
 */
public record EndedChange(Ring ring, RingChange change, long epoch, boolean isDone) {

    /** The change that ended between two rings, one after the other; null when none did. */
    static @Nullable EndedChange between(@Nullable Ring former, Ring next) {
        Transition transition = former == null ? null : former.transition();
        if (former == null || transition == null) {
            return null;
        }
        Transition now = next.transition();
        if (now != null && now.change().equals(transition.change())) {
            return null;
        }
        boolean isDone = next.members().equals(transition.members());
        return new EndedChange(former, transition.change(), next.epoch(), isDone);
    }

    @Override
    public String toString() {
        return RingSteps.describe(ring, change) + (isDone ? ": done" : ": given up");
    }

    /** What is new in a ring, for people. */
    public static String describe(@Nullable Ring former, Ring next) {
        Transition transition = next.transition();
        if (former != null
                && !(former.caches().equals(next.caches()) && former.closed().equals(next.closed()))) {
            return "caches: " + String.join(", ", next.caches().keySet());
        }
        if (transition != null) {
            return RingSteps.describe(next, transition.change()) + "; behind: "
                    + RingSteps.behind(next).size();
        }
        EndedChange ended = between(former, next);
        return (ended == null ? "" : ended + "; ") + next.members().size() + " members";
    }
}
