package io.murmur.membership;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RecoverySteps;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.RingMessage;
import io.murmur.spi.Fatal;
import io.murmur.spi.Network;
import io.murmur.spi.OperatorException;
import io.murmur.spi.Timers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides a ring that fences permanently lost nodes, without a majority of the voters
 * (docs/design/membership.md#recovery).
 *
 * <p><b>Agreement.</b> The ring is decided once <i>every</i> survivor has durably voted for it. A survivor votes only
 * if it has the same current ring as the proposer, and sees all lost nodes dead. The proposer first asks whether they
 * would, so that a rejected recovery normally leaves no votes. Nodes that have voted poll the others, so the decision
 * does not depend on the proposer.
 *
 * <p><b>Ordinary rings.</b> The lost nodes may return during the vote, with newer rings. A node that has voted adopts
 * such a ring only from another survivor. The first survivor to adopt it therefore has not voted and never will, so the
 * survivors either all recover or all continue with the ordinary ring. A vote ends with the next adopted ring.
 *
 * <p><b>Fencing.</b> A node that learns of a recovery in which it had no part stops, and never starts again. It does
 * not adopt that ring, so it keeps its data, and its requests keep an epoch that the survivors reject.
 *
 * <p>Use only on the control loop.
 */
public final class RingRecovery {

    private static final Logger LOG = LoggerFactory.getLogger(RingRecovery.class);

    private static final Duration RESEND_INTERVAL = Duration.ofMillis(500);
    private static final Duration TIMEOUT = Duration.ofMillis(MembershipSettings.DEFAULT.changeMillis());

    /**
     * The parts of the node that a recovery uses.
     *
     * @param isDead tests whether the failure detector has declared a node dead
     */
    public record Environment(
            NodeId self,
            RingStore store,
            Network network,
            Timers timers,
            RandomGenerator random,
            Predicate<NodeId> isDead,
            Fatal fatal) {}

    /** The proposal to continue with {@code ring} after the ring of {@code baseEpoch}. */
    record Proposal(long baseEpoch, Ring ring) {}

    private final Environment environment;
    private final RingConsensus consensus;
    private final Map<Long, Poll> polls = new LinkedHashMap<>();
    private final List<Request> requests = new ArrayList<>();
    private final @Nullable Long inheritedEpoch;

    private @Nullable Proposal vote;
    private boolean isVoteDurable;
    private boolean isFenced;

    /**
     * Loads this node's vote, and restricts the rings that {@code consensus} adopts. Performs blocking I/O.
     *
     * @throws IOException if the stored vote is damaged
     */
    public RingRecovery(Environment environment, RingConsensus consensus) throws IOException {
        this.environment = environment;
        this.consensus = consensus;
        this.vote = RingFiles.loadRecovery(environment.store(), consensus.newestEpoch());
        this.inheritedEpoch = RingFiles.loadEpoch(environment.store(), RingFiles.INHERITED);
        consensus.adoptOnlyIf(this::admit);
    }

    /**
     * Records that the stored ring was taken over from a former member. Like a node with an empty data directory,
     * the new node may then join after a recovery in which it had no part. Performs blocking I/O.
     */
    public static void markRingInherited(RingStore store) throws IOException {
        Ring ring = Objects.requireNonNull(RingFiles.loadRing(store));
        store.save(RingFiles.INHERITED, RingFiles.number(ring.epoch()), () -> {});
    }

    /**
     * Checks that this node has not been fenced. Performs blocking I/O.
     *
     * @throws IOException if it has; the message includes the remedy
     */
    public static void requireNotFenced(RingStore store) throws IOException {
        Long epoch = RingFiles.loadEpoch(store, RingFiles.FENCED);
        if (epoch != null) {
            throw new OperatorException(fencedMessage(epoch));
        }
    }

    private static String fencedMessage(long epoch) {
        return "this node is fenced: the cluster was recovered without it ('murmur ring recover', ring epoch " + epoch
                + "), and its data is out of date; to rejoin, start it with an empty data directory";
    }

    /** Resumes a recovery for which this node voted before it restarted. */
    public void start() {
        consensus.onAdopted(ring -> {
            vote = null;
            polls.clear();
            List.copyOf(requests).forEach(Request::evaluate);
        });
        if (vote != null) {
            onVoteDurable(vote);
        }
    }

    /**
     * Fences the lost nodes and starts to remove them. Idempotent. This node must have a ring.
     *
     * @param isConfirmed false for a dry run, which reports success if all survivors would vote for the recovery
     * @param callback called once, synchronously or within {@link MembershipSettings#changeMillis}
     */
    public void recover(Set<NodeId> lost, boolean isConfirmed, Consumer<RingChangeResult> callback) {
        Request request = new Request(lost, isConfirmed, callback);
        requests.add(request);
        request.evaluate();
    }

    private Ring ring() {
        return Objects.requireNonNull(consensus.ring(), "no ring yet");
    }

    /** Returns the members and the joining node of the current ring that {@code proposal} does not fence. */
    private List<NodeId> survivors(Proposal proposal) {
        return ring().participants().stream()
                .map(Member::id)
                .filter(node -> !proposal.ring().isFenced(node))
                .toList();
    }

    private List<NodeId> lost(Proposal proposal) {
        return proposal.ring().fenced().stream()
                .map(Member::id)
                .filter(node -> !ring().isFenced(node))
                .toList();
    }

    private String names(Collection<NodeId> nodes) {
        return nodes.stream()
                .map(node -> "'" + Ring.nameOf(ring(), node) + "'")
                .sorted()
                .collect(Collectors.joining(", "));
    }

    private static boolean keepsFences(Ring next, Ring previous) {
        return previous.fenced().stream().allMatch(node -> next.isFenced(node.id()));
    }

    private static boolean addsFences(Ring next, Ring previous) {
        return keepsFences(next, previous) && !keepsFences(previous, next);
    }

    // ---- adopting rings

    /** Returns whether to adopt a newer decided ring, and stops this node if that ring fences it. */
    private boolean admit(NodeId from, Ring decided) {
        Ring newest = consensus.newestRing();
        if (newest == null) {
            return true;
        }
        // A ring that lacks a fence comes from the lost nodes, which an operator may have recovered separately.
        if (isFenced || !keepsFences(decided, newest)) {
            return false;
        }
        NodeId self = environment.self();
        if (vote != null
                && !keepsFences(decided, vote.ring())
                && (from.equals(self) || !survivors(vote).contains(from))) {
            return false;
        }
        boolean isNewNode = inheritedEpoch != null && inheritedEpoch == newest.epoch();
        // The survivors cannot list a node that has joined the lost nodes since the loss.
        boolean isLeftOut = !isNewNode && vote == null && decided.member(self) == null && addsFences(decided, newest);
        if (decided.isFenced(self) || isLeftOut) {
            isFenced = true;
            environment
                    .store()
                    .save(
                            RingFiles.FENCED,
                            RingFiles.number(decided.epoch()),
                            () -> environment
                                    .fatal()
                                    .stop(
                                            fencedMessage(decided.epoch()),
                                            new OperatorException("see docs/guides/region-loss.md")));
        }
        return !isFenced;
    }

    // ---- voting

    /** Replies to a proposal, and votes for it if it is confirmed and acceptable. */
    public void receive(NodeId from, RingMessage.Recover message) {
        Ring ring = consensus.ring();
        if (ring != null && ring.epoch() > message.baseEpoch()) {
            environment.network().send(from, new RingMessage.Decided(message.id(), ring));
            return;
        }
        if (ring == null || ring.epoch() < message.baseEpoch() || consensus.newestEpoch() > ring.epoch()) {
            // The proposer resends its message.
            consensus.epochSeen(from, message.baseEpoch());
            return;
        }
        Proposal proposal = new Proposal(message.baseEpoch(), message.ring());
        boolean hasVoted = proposal.equals(vote);
        String rejection = hasVoted ? null : rejection(proposal);
        if (hasVoted || rejection != null || !message.isConfirmed()) {
            environment
                    .network()
                    .send(from, new RingMessage.RecoverReply(message.id(), hasVoted && isVoteDurable, rejection));
            return;
        }
        LOG.warn("voting to fence {}, as requested through {}", names(lost(proposal)), names(List.of(from)));
        vote = proposal;
        isVoteDurable = false;
        environment.store().save(RingFiles.RECOVERY, RingFiles.recovery(proposal), () -> {
            if (proposal.equals(vote)) {
                environment.network().send(from, new RingMessage.RecoverReply(message.id(), true, null));
                onVoteDurable(proposal);
            }
        });
    }

    private @Nullable String rejection(Proposal proposal) {
        String self = names(List.of(environment.self()));
        if (isFenced || !proposal.ring().belongsTo(ring().cluster()) || !addsFences(proposal.ring(), ring())) {
            return self + " has a ring to which this recovery does not apply";
        }
        // The earlier recovery may have been decided. Only one that fences more nodes, and so has a higher epoch, can
        // supersede it.
        if (vote != null && !addsFences(proposal.ring(), vote.ring())) {
            return self + " has voted for an unfinished recovery from the loss of " + names(lost(vote))
                    + "; repeat the command on that node, and include those nodes";
        }
        List<NodeId> alive =
                lost(proposal).stream().filter(environment.isDead().negate()).toList();
        return alive.isEmpty()
                ? null
                : self + " has not declared " + names(alive) + " dead; a node that is still reachable is not lost."
                        + " After a failure or a restart, detection takes up to 30 s";
    }

    private void onVoteDurable(Proposal proposal) {
        isVoteDurable = true;
        new Poll(proposal, Phase.WATCH, () -> decide(proposal), rejection -> {}).start();
    }

    private void decide(Proposal proposal) {
        consensus.decideLocally(proposal.ring());
    }

    // ---- proposing

    /** Handles a survivor's reply to a proposal. */
    public void receive(NodeId from, RingMessage.RecoverReply reply) {
        Poll poll = polls.get(reply.id());
        if (poll != null) {
            poll.receive(from, reply);
        }
    }

    private enum Phase {
        /** Asks whether the survivors would vote. */
        CHECK,
        /** Asks the survivors to vote. */
        VOTE,
        /** Asks whether the survivors have voted. It requests no vote, so an abandoned recovery never starts later. */
        WATCH
    }

    /** Sends a proposal to each survivor until it agrees, or the ring changes. */
    private final class Poll {
        private final long id = environment.random().nextLong();
        private final Proposal proposal;
        private final Phase phase;
        private final Runnable onAgreed;
        private final Consumer<String> onRejected;
        private final Set<NodeId> pending;

        Poll(Proposal proposal, Phase phase, Runnable onAgreed, Consumer<String> onRejected) {
            this.proposal = proposal;
            this.phase = phase;
            this.onAgreed = onAgreed;
            this.onRejected = onRejected;
            this.pending = new LinkedHashSet<>(survivors(proposal));
        }

        void start() {
            polls.put(id, this);
            send();
        }

        private void send() {
            if (polls.containsKey(id)) {
                RingMessage message =
                        new RingMessage.Recover(id, proposal.baseEpoch(), proposal.ring(), phase == Phase.VOTE);
                pending.forEach(node -> environment.network().send(node, message));
                environment.timers().after(phase == Phase.WATCH ? TIMEOUT : RESEND_INTERVAL, this::send);
            }
        }

        void receive(NodeId from, RingMessage.RecoverReply reply) {
            if (reply.rejection() != null) {
                onRejected.accept(reply.rejection());
            } else if ((phase == Phase.CHECK || reply.hasVoted()) && pending.remove(from) && pending.isEmpty()) {
                polls.remove(id);
                onAgreed.run();
            }
        }
    }

    /** An operator's request, which starts again whenever the ring changes. */
    private final class Request {
        private final Set<NodeId> lost;
        private final boolean isConfirmed;
        private final Consumer<RingChangeResult> callback;
        private final Timers.Timer deadline = environment.timers().after(TIMEOUT, this::onTimeout);
        private @Nullable Poll poll;
        private boolean hasRequestedVotes;

        Request(Set<NodeId> lost, boolean isConfirmed, Consumer<RingChangeResult> callback) {
            this.lost = lost;
            this.isConfirmed = isConfirmed;
            this.callback = callback;
        }

        void evaluate() {
            Ring ring = ring();
            if (lost.stream().allMatch(ring::isFenced)) {
                succeed();
            } else if (lost.contains(environment.self()) || ring.member(environment.self()) == null) {
                fail("this node is not a survivor; send the request to a member that stays in the ring");
            } else {
                try {
                    Ring next = RecoverySteps.start(ring, lost);
                    // Prefer the ring of an earlier vote, which another build may have planned differently.
                    check(
                            vote != null && vote.ring().fenced().equals(next.fenced())
                                    ? vote
                                    : new Proposal(ring.epoch(), next));
                } catch (RingSteps.Refused e) {
                    fail(String.valueOf(e.getMessage()));
                }
            }
        }

        private void check(Proposal proposal) {
            poll = new Poll(
                    proposal, Phase.CHECK, isConfirmed ? () -> requestVotes(proposal) : this::succeed, this::fail);
            poll.start();
        }

        private void requestVotes(Proposal proposal) {
            hasRequestedVotes = true;
            poll = new Poll(proposal, Phase.VOTE, () -> decide(proposal), this::fail);
            poll.start();
        }

        private void onTimeout() {
            fail(
                    poll == null || poll.pending.isEmpty()
                            ? "the new ring was not stored in time"
                            : "every survivor must agree, but " + names(poll.pending)
                                    + " did not respond; start each such node, or name it as lost too");
        }

        private void succeed() {
            end(new RingChangeResult.Started(ring().epoch()));
        }

        private void fail(String reason) {
            end(
                    hasRequestedVotes
                            ? new RingChangeResult.Unknown(
                                    reason + ". The recovery may still start; it is safe to repeat the command")
                            : new RingChangeResult.Refused(reason, false));
        }

        private void end(RingChangeResult result) {
            requests.remove(this);
            deadline.cancel();
            polls.values().remove(poll);
            callback.accept(result);
        }
    }
}
