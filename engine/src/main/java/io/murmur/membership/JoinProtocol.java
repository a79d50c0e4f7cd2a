package io.murmur.membership;

import io.murmur.model.Backoff;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Abandonment;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingChangeRisks;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.Transition;
import io.murmur.spi.Timers;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds this node to the ring, by joining or by replacing a dead member, and keeps its address in the ring up to date.
 *
 * <p>It waits for conflicting ring changes, and stops after reporting a permanent rejection. It repeats a join that the
 * cluster has {@linkplain RingChangeWatchdog abandoned}. After an operator's abort the node must be restarted, and after
 * leaving or being removed it stays out even across restarts.
 *
 * <p>A change that waits for the dead node whose place this node takes would never end, so this node aborts it
 * immediately, even if too few members are alive to abandon it. An abort loses no data, because every write during a change
 * also meets its level among the old owners.
 *
 * <p>Use only on the control loop.
 */
public final class JoinProtocol {

    private static final Logger LOG = LoggerFactory.getLogger(JoinProtocol.class);

    private static final long MIN_PAUSE_MILLIS = 500;
    private static final long MAX_PAUSE_MILLIS = 15_000;

    private final Member self;
    private final RingConsensus consensus;
    private final RingStore store;
    private final Timers timers;
    private final Backoff backoff;
    private int failedAttempts;
    private final PreviousIdentity previousIdentity;
    private final Consumer<String> onRejected;
    private Timers.Timer retryTimer = () -> {};

    /** The dead member that an operator has chosen for this node to replace. */
    private @Nullable NodeId replaces;

    /** The dead member that the previous identity was replacing. It is stored, because an abort erases that change. */
    private @Nullable NodeId inherited;

    /** The member for whose death this node has last waited. */
    private @Nullable NodeId awaited;

    /** The last ring that contained this node, or null. */
    private @Nullable Ring lastRingWithSelf;

    /** Whether {@link #lastRingWithSelf} was read from disk, and may have been outdated when this process started. */
    private boolean isRingUnconfirmed;

    /** Whether this node repeats a request whose ring change has ended without it. */
    private boolean isRepeating;

    private boolean wasMember;
    private boolean isRequestInFlight;
    private boolean isStopped;

    private JoinProtocol(
            Member self,
            @Nullable NodeId replaces,
            RingConsensus consensus,
            RingStore store,
            Timers timers,
            RandomGenerator random,
            PreviousIdentity previousIdentity,
            Consumer<String> onRejected,
            boolean wasMember) {
        this.self = self;
        this.replaces = replaces;
        this.consensus = consensus;
        this.store = store;
        this.timers = timers;
        this.backoff = Backoff.doubling(Duration.ofMillis(MIN_PAUSE_MILLIS), Duration.ofMillis(MAX_PAUSE_MILLIS))
                .withJitter(random);
        this.previousIdentity = previousIdentity;
        this.onRejected = onRejected;
        this.wasMember = wasMember;
    }

    /**
     * Starts the protocol. Performs blocking I/O.
     *
     * @param self this node as it should appear in the ring
     * @param replaces the dead member to replace, or null to join as an additional node
     * @param previousIdentity decides whether this node may take the place of another
     * @param onRejected called at most once with a human-readable reason if joining requires operator action
     * @throws IOException if the stored membership state is damaged
     */
    public static JoinProtocol start(
            Member self,
            @Nullable NodeId replaces,
            RingConsensus consensus,
            RingStore store,
            Timers timers,
            RandomGenerator random,
            PreviousIdentity previousIdentity,
            Consumer<String> onRejected)
            throws IOException {
        JoinProtocol admission = new JoinProtocol(
                self,
                replaces,
                consensus,
                store,
                timers,
                random,
                previousIdentity,
                onRejected,
                RingFiles.loadWasMember(store));
        admission.inherited = RingFiles.loadReplaces(store);
        consensus.onAdopted(admission::checkRing);
        Ring ring = consensus.ring();
        if (ring != null) {
            admission.checkRing(ring);
        }
        return admission;
    }

    /** Returns whether the stored state shows that a node has left the ring or was removed. Performs blocking I/O. */
    public static boolean hasLeft(NodeId self, RingStore store) throws IOException {
        Ring ring = RingFiles.loadRing(store);
        return ring != null && ring.member(self) == null && RingFiles.loadWasMember(store);
    }

    /** Records that the current ring is from before a restart, so its join may have been aborted in the meantime. */
    public void onRestart() {
        isRingUnconfirmed = true;
    }

    /** Confirms the stored ring if a node that has just answered has the same epoch. */
    public void onPeerEpoch(long epoch) {
        isRingUnconfirmed &= lastRingWithSelf == null || epoch != lastRingWithSelf.epoch();
    }

    private void checkRing(Ring ring) {
        Member known = ring.member(self.id());
        if (inherited != null && (known != null || ring.member(inherited) == null)) {
            storeInherited(null, () -> {});
        }
        if (known != null) {
            // A newer ring with this node shows that the join was still in progress after the restart.
            isRingUnconfirmed &= ring.equals(lastRingWithSelf);
            lastRingWithSelf = ring;
            storeWasMember(ring.members().contains(known));
            isStopped = false;
            if (!known.address().equals(self.address())) {
                request(ring, new RingChange.Relocate(self.id(), self.host(), self.port()));
            }
        } else if (wasMember) {
            stop("it has left the ring, or was removed; stop it, or restart it as a new node: with an empty data"
                    + " directory, or with 'rejoin' and, if set, another 'instance-id'");
        } else if (lastRingWithSelf != null) {
            joinAgain(lastRingWithSelf, ring);
        } else {
            join(ring);
        }
    }

    /**
     * Repeats this node's join or replacement, which was in progress in {@code joint}, unless an operator has aborted it
     * while this process was running. The data that was copied is not transferred again.
     */
    private void joinAgain(Ring joint, Ring ring) {
        Abandonment abandonment = ring.abandonment();
        if (abandonment != null && abandonment.endsChangeOf(joint)) {
            // While such a member is dead, the change would be abandoned again.
            for (NodeId node : abandonment.dead()) {
                if (ring.member(node) != null && isDead(node)) {
                    LOG.info(
                            "{}: waiting until '{}' is up or removed, to join again",
                            self.name(),
                            Ring.nameOf(ring, node));
                    scheduleCheck();
                    return;
                }
            }
        } else if (isRingUnconfirmed) {
            lastRingWithSelf = null;
        } else {
            stop("its join was aborted; restart the node to try again");
            return;
        }
        replaces =
                RingSteps.deadMember(Objects.requireNonNull(joint.transition()).change());
        isRepeating = true;
        join(ring);
    }

    /**
     * Requests admission to the ring. A member with this node's name and address is normally this node before it lost
     * its data. Once that is certain, the member is replaced, so that the ring does not wait for it forever.
     */
    private void join(Ring ring) {
        NodeId previous = ring.members().stream()
                .filter(this::isPreviousIdentity)
                .map(Member::id)
                .findFirst()
                .orElse(null);
        NodeId chosen = replaces == null ? inherited : replaces;
        boolean isChosenInRing = chosen != null && ring.member(chosen) != null;
        if (chosen != null && isRepeating && previousIdentity.of(chosen) == PreviousIdentity.Verdict.ALIVE) {
            // Waiting would replace that member at its next restart.
            stop("'" + Ring.nameOf(ring, chosen) + "', which it was replacing, is running again; stop this node");
            return;
        }
        if (chosen != null && isChosenInRing && !isDead(chosen)) {
            awaitDeath(ring, chosen, "is to be replaced");
            return;
        }
        if (previous == null || isChosenInRing) {
            join(ring, chosen);
            return;
        }
        switch (previousIdentity.of(previous)) {
            case REPLACE -> {
                LOG.warn(
                        "dead member '{}' ({}) has this node's name and address, but its data is missing;"
                                + " replacing it and rebuilding the data from the other replicas",
                        self.name(),
                        previous);
                join(ring, previous);
            }
            case WAIT, ALIVE -> awaitDeath(ring, previous, "has the same name and address");
            case NEEDS_OPERATOR -> join(ring, null);
        }
    }

    /** Requests to replace {@code dead}, or to join if it is null. First aborts a change that can never end. */
    private void join(Ring ring, @Nullable NodeId dead) {
        Transition transition = ring.transition();
        if (transition == null || !isBlocked(ring, transition.change(), dead)) {
            request(ring, dead == null ? new RingChange.Join(self) : new RingChange.Replace(dead, self));
            return;
        }
        RingChange blocked = transition.change();
        LOG.warn(
                "{}: aborting a ring change that waits for the dead node whose place this node takes: {}",
                self.name(),
                RingSteps.describe(ring, blocked));
        storeInherited(
                dead == null ? RingSteps.deadMember(blocked) : inherited,
                () -> request(ring, new RingChange.Abort(blocked.subject())));
    }

    private void storeInherited(@Nullable NodeId dead, Runnable onDurable) {
        inherited = dead;
        store.save(RingFiles.REPLACES, RingFiles.replaces(dead), onDurable);
    }

    /** Returns whether a change waits for a dead node: the previous identity, {@code dead} or its replacement. */
    private boolean isBlocked(Ring ring, RingChange change, @Nullable NodeId dead) {
        NodeId removed = RingSteps.deadMember(change);
        if (change instanceof RingChange.Join || change instanceof RingChange.Replace) {
            Member joining = Objects.requireNonNull(ring.member(change.subject()));
            if (isPreviousIdentity(joining) || (dead != null && dead.equals(removed))) {
                return isDead(joining.id());
            }
        }
        // With a second dead member, this node's change could be blocked in turn, so an operator must decide.
        return dead != null
                && removed == null
                && RingSteps.blockingNodes(ring, dead::equals).contains(dead);
    }

    private boolean isPreviousIdentity(Member member) {
        return member.name().equals(self.name()) && member.address().equals(self.address());
    }

    private boolean isDead(NodeId node) {
        return switch (previousIdentity.of(node)) {
            case REPLACE, NEEDS_OPERATOR -> true;
            case WAIT, ALIVE -> false;
        };
    }

    /** Stores the flag before any ring that lacks this node, so that no crash lets the node rejoin with old data. */
    private void storeWasMember(boolean isMember) {
        if (wasMember != isMember) {
            wasMember = isMember;
            store.save(RingFiles.WAS_MEMBER, RingFiles.wasMember(isMember), () -> {});
        }
    }

    private void request(Ring ring, RingChange change) {
        if (isRequestInFlight || isStopped) {
            return;
        }
        isRequestInFlight = true;
        consensus.change(change, result -> onResult(ring, change, result));
    }

    /** Handles the outcome of a change. A rejection is final only if the ring for which it was chosen is current. */
    private void onResult(Ring ring, RingChange change, RingChangeResult result) {
        isRequestInFlight = false;
        switch (result) {
            case RingChangeResult.Started ignored -> {
                failedAttempts = 0;
                if (change instanceof RingChange.Join || change instanceof RingChange.Replace) {
                    RingChangeRisks.ofPlacement(ring, change)
                            .forEach(risk ->
                                    LOG.warn("{}: unless 'ring abort' cancels its join, {}", self.name(), risk));
                }
            }
            case RingChangeResult.Refused(String reason, boolean isRetryable)
            when !isRetryable && ring.equals(consensus.ring()) -> {
                stop(reason);
                return;
            }
            case RingChangeResult.Refused(String reason, boolean isRetryable) -> logRetry(change, reason);
            case RingChangeResult.Unknown(String reason) -> logRetry(change, reason);
        }
        // Regardless of the outcome, the current ring determines the next step.
        scheduleCheck();
    }

    /** Checks again without a backoff, because the check sends nothing. */
    private void awaitDeath(Ring ring, NodeId member, String reason) {
        if (!member.equals(awaited)) {
            awaited = member;
            LOG.info(
                    "member '{}' ({}) {}; waiting until it is confirmed dead",
                    Ring.nameOf(ring, member),
                    member,
                    reason);
        }
        scheduleCheck(Duration.ofMillis(MIN_PAUSE_MILLIS));
    }

    private void scheduleCheck() {
        scheduleCheck(backoff.after(failedAttempts++));
    }

    private void scheduleCheck(Duration delay) {
        retryTimer.cancel();
        retryTimer = timers.after(delay, () -> {
            Ring ring = consensus.ring();
            if (ring != null) {
                checkRing(ring);
            }
        });
    }

    private void stop(String reason) {
        if (!isStopped) {
            isStopped = true;
            onRejected.accept(reason);
        }
    }

    private void logRetry(RingChange change, String reason) {
        LOG.info("{}: {} will be retried: {}", self.name(), change.getClass().getSimpleName(), reason);
    }
}
