package io.murmur.quorum.plan;

import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks how long each node has been unreachable, to decide whether a request without a quorum should wait.
 *
 * <p>Requests wait briefly at the start of an outage, because a broken connection is usually restored quickly, and a
 * node that has just started has yet to reach its peers. After this grace period they fail fast.
 */
final class OutageTracker {

    /** Time from the start of an outage during which requests wait for the node; longer than a reconnect takes. */
    private static final long GRACE_PERIOD_NANOS = Duration.ofMillis(500).toNanos();

    /** After this long without an observation, the node may have recovered and failed again, so a new outage starts. */
    private static final long MAX_OBSERVATION_GAP_NANOS = Duration.ofSeconds(1).toNanos();

    private record Outage(long sinceNanos, long lastNanos) {}

    private final Map<NodeId, Outage> outages = new HashMap<>();

    boolean isEmpty() {
        return outages.isEmpty();
    }

    void observe(NodeId node, boolean isDown, long nowNanos) {
        if (isDown) {
            outages.merge(
                    node,
                    new Outage(nowNanos, nowNanos),
                    (previous, latest) -> nowNanos - previous.lastNanos() > MAX_OBSERVATION_GAP_NANOS
                            ? latest
                            : new Outage(previous.sinceNanos(), nowNanos));
        } else {
            outages.remove(node);
        }
    }

    /** Returns whether the node became unreachable recently enough to be worth waiting for. */
    boolean isInGracePeriod(NodeId node, long nowNanos) {
        Outage outage = outages.get(node);
        return outage != null && nowNanos - outage.sinceNanos() < GRACE_PERIOD_NANOS;
    }
}
