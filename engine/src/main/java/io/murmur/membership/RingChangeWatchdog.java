package io.murmur.membership;

import io.murmur.model.NodeId;
import io.murmur.model.ring.AbandonSteps;
import io.murmur.model.ring.Abandonment;
import io.murmur.model.ring.RecoverySteps;
import io.murmur.model.ring.Ring;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Abandons a ring change that {@linkplain AbandonSteps#requiredNodes requires} a node which has been dead for
 * {@link Abandonment#DELAY}. Until then, requests that need the dead node fail, and no other change can start.
 *
 * <p>Every voter checks this independently. It counts only the time in which it reaches most members, so a voter that
 * is cut off, or has just been reconnected, abandons nothing. It counts checks instead of reading a clock, so that a
 * pause of this process does not count either.
 *
 * <p>Use only on the control loop.
 */
public final class RingChangeWatchdog {

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final long MAX_DEAD_CHECKS = Abandonment.DELAY.dividedBy(CHECK_INTERVAL);

    /**
     * The failure detector's view of a ring's members and its joining node.
     *
     * @param down the nodes that do not answer this node
     * @param dead those among them from which no heartbeat arrives through other nodes either
     */
    public record Outage(Set<NodeId> down, Set<NodeId> dead) {}

    private final NodeId self;
    private final RingConsensus consensus;
    private final Timers timers;
    private final Function<Ring, Outage> outages;

    /** The number of consecutive checks that have found each node dead. */
    private final Map<NodeId, Integer> deadChecks = new HashMap<>();

    private boolean isCheckScheduled;
    private long changeStartEpoch;
    private boolean isProposing;

    /** Dead nodes without which the change can complete in the current ring. Deciding that visits all partitions. */
    private Set<NodeId> dispensable = Set.of();

    /** Creates a watchdog, which is idle until it {@linkplain #onRingAdopted learns of a ring}. */
    public RingChangeWatchdog(NodeId self, RingConsensus consensus, Timers timers, Function<Ring, Outage> outages) {
        this.self = self;
        this.consensus = consensus;
        this.timers = timers;
        this.outages = outages;
    }

    /** Starts or stops watching, depending on whether the ring has a change that this node could abandon. */
    public void onRingAdopted(Ring ring) {
        long startEpoch = RingUpdate.changeStartEpoch(ring);
        if (startEpoch != changeStartEpoch) {
            changeStartEpoch = startEpoch;
            deadChecks.clear();
        }
        dispensable = Set.of();
        scheduleCheck(ring);
    }

    private boolean mayAbandon(Ring ring) {
        return ring.transition() != null && ring.voters().contains(self) && !RecoverySteps.isInProgress(ring);
    }

    private void scheduleCheck(Ring ring) {
        if (!isCheckScheduled && mayAbandon(ring)) {
            isCheckScheduled = true;
            timers.after(CHECK_INTERVAL, () -> check(Objects.requireNonNull(consensus.ring())));
        }
    }

    private void check(Ring ring) {
        isCheckScheduled = false;
        if (!mayAbandon(ring)) {
            return;
        }
        scheduleCheck(ring);
        Outage outage = outages.apply(ring);
        Set<NodeId> dead = AbandonSteps.hasLiveMajority(ring, outage.down()) ? outage.dead() : Set.of();
        deadChecks.keySet().retainAll(dead);
        Set<NodeId> overdue = new TreeSet<>();
        for (NodeId node : dead) {
            if (deadChecks.merge(node, 1, Integer::sum) >= MAX_DEAD_CHECKS) {
                overdue.add(node);
            }
        }
        if (isProposing || overdue.equals(dispensable)) {
            return;
        }
        if (AbandonSteps.requiredNodes(ring, overdue).isEmpty()) {
            dispensable = overdue;
        } else {
            isProposing = true;
            consensus.change(new RingUpdate.Abandon(changeStartEpoch, overdue), result -> isProposing = false);
        }
    }
}
