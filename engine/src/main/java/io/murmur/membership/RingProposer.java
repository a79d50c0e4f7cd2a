package io.murmur.membership;

import io.murmur.model.Backoff;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.Ballot;
import io.murmur.peer.RingMessage;
import io.murmur.spi.Network;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The Paxos proposer for ring changes. Queues proposals and runs one ballot at a time among the current ring's voters,
 * until each proposal is applied, rejected or timed out.
 *
 * <p>A ring reported in a promise may already be decided, so it is completed first and the proposal is then
 * re-evaluated. Once a proposal's ring has been sent in phase 2, any node may complete it, so it is never reported as
 * rejected until the decision is known.
 */
final class RingProposer {

    /** Maximum number of queued proposals; more are rejected. */
    private static final int MAX_PROPOSALS = 64;

    /** The proposer's access to the node's ring state. */
    interface Rings {

        /** Returns the newest adopted ring, or null if there is none yet. */
        @Nullable
        Ring ring();

        /** Returns whether a newer ring is being persisted. */
        boolean isAdopting();

        /** Called when a quorum has accepted {@code ring}. */
        void decided(Ring ring);
    }

    private static final class Proposal {
        final RingUpdate update;
        final Consumer<RingChangeResult> callback;
        Timers.@Nullable Timer deadline;

        /** The ring sent in phase 2 while it can still be decided; otherwise null. */
        @Nullable
        Ring sent;

        Proposal(RingUpdate update, Consumer<RingChangeResult> callback) {
            this.update = update;
            this.callback = callback;
        }
    }

    private final NodeId self;
    private final MembershipSettings settings;
    private final RingStore store;
    private final Network network;
    private final Timers timers;
    private final RandomGenerator random;
    private final Rings rings;
    private final Backoff backoff;
    private int failedAttempts;
    private final List<Proposal> proposals = new ArrayList<>();
    private long round;
    private long lastMessageId;
    private @Nullable BallotAttempt attempt;
    private @Nullable Proposal activeProposal;
    private List<NodeId> lastUnresponsive = List.of();
    private long ballotMillis;
    private @Nullable Ballot lastTimedOut;
    private Timers.@Nullable Timer ballotTimer;

    private Timers.@Nullable Timer backoffTimer;

    /**
     * Creates a proposer with an empty queue.
     *
     * @param round the highest ballot round that this node may have used
     */
    RingProposer(
            NodeId self,
            MembershipSettings settings,
            RingStore store,
            Network network,
            Timers timers,
            RandomGenerator random,
            Rings rings,
            long round) {
        this.self = self;
        this.settings = settings;
        this.store = store;
        this.network = network;
        this.timers = timers;
        this.random = random;
        this.rings = rings;
        this.round = round;
        this.ballotMillis = settings.ballotMillis();
        this.backoff = Backoff.doubling(
                        Duration.ofMillis(settings.minBackoffMillis()), Duration.ofMillis(settings.maxBackoffMillis()))
                .withJitter(random);
    }

    // ---- proposals

    /** Proposes a ring update, and reports the result within about {@link MembershipSettings#changeMillis}. */
    void propose(RingUpdate update, Consumer<RingChangeResult> callback) {
        if (proposals.size() >= MAX_PROPOSALS) {
            callback.accept(
                    new RingChangeResult.Refused("too many ring changes are queued on this node; retry later", true));
            return;
        }
        Proposal proposal = new Proposal(update, callback);
        proposal.deadline = timers.after(Duration.ofMillis(settings.changeMillis()), () -> onTimeout(proposal));
        proposals.add(proposal);
        advance();
    }

    /** Proposes a ring update without a timeout, until it is applied or becomes invalid. Ignores duplicates. */
    void proposeUntilApplied(RingUpdate update) {
        if (proposals.stream().noneMatch(proposal -> proposal.deadline == null && proposal.update.equals(update))) {
            proposals.add(new Proposal(update, reply -> {}));
            advance();
        }
    }

    private void onTimeout(Proposal proposal) {
        if (!proposals.contains(proposal)) {
            return;
        }
        Ring ring = rings.ring();
        if (activeProposal == proposal && attempt != null) {
            lastUnresponsive = attempt.unresponsive();
        }
        String problem = "no majority of the voters" + names(ring, voters(proposal.update, ring)) + " responded"
                + (lastUnresponsive.isEmpty()
                        ? " in time"
                        : " (no response from" + names(ring, lastUnresponsive) + ")");
        RingChangeResult reply = proposal.sent == null
                ? new RingChangeResult.Refused(
                        problem + "; the ring is unchanged and data is still served. If those voters are lost"
                                + " permanently, use 'ring recover'",
                        true)
                : new RingChangeResult.Unknown(
                        problem + ", but some may have accepted, so the change may still start; check the ring");
        if (activeProposal == proposal) {
            endAttempt();
        }
        reply(proposal, reply);
        advance();
    }

    private void reply(Proposal proposal, RingChangeResult reply) {
        proposals.remove(proposal);
        Timers.cancel(proposal.deadline);
        proposal.callback.accept(reply);
    }

    private static String names(@Nullable Ring ring, List<NodeId> nodes) {
        return nodes.stream().map(id -> " '" + Ring.nameOf(ring, id) + "'").collect(Collectors.joining(","));
    }

    // ---- rings

    /** Ends any obsolete ballot and re-evaluates all proposals against the newly adopted ring. */
    void adopted(Ring ring) {
        ballotMillis = settings.ballotMillis();
        if (attempt != null && attempt.epoch() <= ring.epoch()) {
            endAttempt();
        }
        for (Proposal proposal : List.copyOf(proposals)) {
            Ring sent = proposal.sent;
            if (proposal.update.isApplied(ring) || ring.equals(sent)) {
                reply(proposal, new RingChangeResult.Started(ring.epoch()));
            } else if (sent != null && (sent.epoch() == ring.epoch() || proposal.deadline == null)) {
                // Either another ring won this epoch, or the proposal has no timeout and is simply retried.
                proposal.sent = null;
            } else if (sent != null && sent.epoch() < ring.epoch()) {
                reply(
                        proposal,
                        new RingChangeResult.Unknown("the change may have started and ended; the ring is at epoch "
                                + ring.epoch() + " now"));
            }
        }
        Timers.cancel(backoffTimer);
        // All nodes adopt a ring at about the same time, so add jitter to avoid competing ballots.
        backoffTimer = timers.after(Duration.ofMillis(random.nextLong(settings.minBackoffMillis())), this::resume);
    }

    private void resume() {
        backoffTimer = null;
        advance();
    }

    private void advance() {
        while (attempt == null && backoffTimer == null && !rings.isAdopting() && !proposals.isEmpty()) {
            Proposal proposal = proposals.getFirst();
            Ring ring = rings.ring();
            if (proposal.update.isApplied(ring)) {
                reply(proposal, new RingChangeResult.Started(ring == null ? 0 : ring.epoch()));
                continue;
            }
            try {
                startBallot(proposal, ring, proposal.update.applyTo(ring));
            } catch (RingSteps.Refused e) {
                reply(proposal, new RingChangeResult.Refused(String.valueOf(e.getMessage()), e.isRetryable()));
            }
        }
    }

    // ---- ballots

    private static List<NodeId> voters(RingUpdate update, @Nullable Ring ring) {
        if (ring != null) {
            return ring.voters();
        }
        return update instanceof RingUpdate.CreateCluster found ? found.seeds() : List.of();
    }

    private void startBallot(Proposal proposal, @Nullable Ring ring, Ring next) {
        List<NodeId> voters = voters(proposal.update, ring);
        // The first ring needs all seeds, so that a seed that lost its disk cannot overturn the decision.
        int quorumSize = ring == null ? voters.size() : BallotAttempt.majority(voters.size());
        round++;
        BallotAttempt fresh = new BallotAttempt(new Ballot(round, self), voters, quorumSize, next);
        attempt = fresh;
        activeProposal = proposal;
        // Persist the round first, so that a ballot is never reused, even after a restart.
        store.save(RingFiles.ROUND, RingFiles.number(round), () -> {
            if (attempt == fresh) {
                ballotTimer = timers.after(
                        Duration.ofMillis(ballotMillis + random.nextLong(settings.minBackoffMillis())), () -> {
                            lastTimedOut = fresh.ballot();
                            failed();
                        });
                sendAll(fresh);
            }
        });
    }

    private void sendAll(BallotAttempt current) {
        for (NodeId voter : current.voters()) {
            send(current, voter);
        }
    }

    private void send(BallotAttempt current, NodeId voter) {
        network.send(
                voter,
                current.isAccepting()
                        ? new RingMessage.Accept(++lastMessageId, current.ballot(), current.value())
                        : new RingMessage.Prepare(++lastMessageId, current.epoch(), current.ballot()));
    }

    private void failed() {
        if (attempt != null) {
            lastUnresponsive = attempt.unresponsive();
        }
        endAttempt();
        if (backoffTimer == null) {
            backoffTimer = timers.after(backoff.after(failedAttempts++), this::resume);
        }
    }

    private void endAttempt() {
        attempt = null;
        activeProposal = null;
        Timers.cancel(ballotTimer);
        ballotTimer = null;
    }

    /** Doubles the timeout if a vote came too late, because slow disks could otherwise make every ballot time out. */
    private void extendTimeoutIfLate(Ballot ballot) {
        if (lastTimedOut != null && ballot.compareTo(lastTimedOut) <= 0) {
            lastTimedOut = null;
            ballotMillis = Math.min(2 * ballotMillis, settings.changeMillis());
        }
    }

    void receive(NodeId from, RingMessage.Promise promise) {
        extendTimeoutIfLate(promise.ballot());
        BallotAttempt current = attempt;
        Proposal proposal = activeProposal;
        if (current == null || proposal == null || !current.promise(from, promise)) {
            return;
        }
        Ring value = current.value();
        if (value.equals(proposal.sent) || value.equals(current.proposed())) {
            proposal.sent = value;
        }
        sendAll(current);
    }

    void receive(NodeId from, RingMessage.Accepted accepted) {
        extendTimeoutIfLate(accepted.ballot());
        BallotAttempt current = attempt;
        if (current != null && current.accepted(from, accepted)) {
            endAttempt();
            failedAttempts = 0;
            rings.decided(current.value());
        }
    }

    void receive(NodeId from, RingMessage.Preempted preempted) {
        round = Math.max(round, preempted.promised().round());
        if (attempt != null && attempt.preempted(from, preempted)) {
            failed();
        }
    }

    void receive(NodeId from, RingMessage.Behind behind) {
        BallotAttempt current = attempt;
        Ring ring = rings.ring();
        if (current != null
                && ring != null
                && behind.epoch() < ring.epoch()
                && current.epoch() == ring.epoch() + 1
                && current.shouldSendRing(from)) {
            network.send(from, new RingMessage.Decided(++lastMessageId, ring));
            send(current, from);
        }
    }
}
