package io.murmur.quorum.plan;

import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Nodes that calls have found away, and since when. In the first moments of an absence a call that lacks owners waits for them: a connection
 * that has broken is mostly made anew at once, and a node that has just started has yet to reach the others. Who stays away is no longer
 * waited for, so that a node that is cut off refuses at once. Pure, but for being mutable.
 */
final class Absences {

    /** Longer than it takes to make a broken connection anew. */
    private static final long WORTH_WAITING_NANOS = Duration.ofMillis(500).toNanos();

    /** Who was not called for so long may have come back and gone again. */
    private static final long NOT_CALLED_NANOS = Duration.ofSeconds(1).toNanos();

    private record Absence(long sinceNanos, long lastNanos) {}

    private final Map<NodeId, Absence> absences = new HashMap<>();

    boolean isEmpty() {
        return absences.isEmpty();
    }

    void found(NodeId node, boolean isAway, long nowNanos) {
        if (isAway) {
            absences.merge(
                    node,
                    new Absence(nowNanos, nowNanos),
                    (former, found) -> nowNanos - former.lastNanos() > NOT_CALLED_NANOS
                            ? found
                            : new Absence(former.sinceNanos(), nowNanos));
        } else {
            absences.remove(node);
        }
    }

    /** Returns whether the node has been away for so short a time that it may be back in a moment. */
    boolean isNew(NodeId node, long nowNanos) {
        Absence absence = absences.get(node);
        return absence != null && nowNanos - absence.sinceNanos() < WORTH_WAITING_NANOS;
    }
}
