package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Trace.Action;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.QuorumRound;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.paxos.CasCall.Applied;
import io.murmur.quorum.paxos.ProposerState.Ended;
import io.murmur.quorum.paxos.ProposerState.InRound;
import io.murmur.quorum.paxos.ProposerState.Paused;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.Timers.Timer;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The CASPaxos proposer for one key and level (D. Rystsov, "CASPaxos: Replicated State Machines without logs", 2018).
 * Chooses each round for the queued operations, and handles conflicts, timeouts and ring changes. A proposal's ballot
 * is the version of the cell that it writes. See {@code docs/design/replication.md#the-model}. Confined to the shard's
 * thread.
 */
final class CasProposer implements PaxosRound.Proposer {

    /** Interval for checking whether enough replicas are reachable again to resolve an in-doubt proposal. */
    private static final Duration IN_DOUBT_POLL_INTERVAL = Duration.ofMillis(100);

    private final CallContext context;
    private final ProposerContext shared;
    private final Consistency level;
    private final CasQueue queue;
    private final InDoubtProposals doubts = new InDoubtProposals();
    private final CasTimer timer;
    private TraceRecorder trace;
    private ReplicaPlan plan;
    private ProposerState state = ProposerState.IDLE;
    private long deadlineNanos;
    private BatchDelays.@Nullable Delay delay;

    /** The first ballot of the current batch, or {@link Version#ZERO} if it has used none. */
    private Version firstBallot = Version.ZERO;

    /** Whether the current batch has tried the {@link FastPath}, which it may do only once. */
    private boolean hasTriedFastPath;

    /**
     * Whether a replica that rejected the ballot will {@linkplain PeerReply.BallotRejected#isReserved reserve} the key
     * for the next attempt, which then needs no backoff.
     */
    private boolean isReserved;

    /**
     * Null unless a prepare phase could not decide whether an earlier attempt of an operation has taken effect. Later
     * prepare requests then ask for the key's ancestry and recent cells from this version on.
     */
    private @Nullable Version recordsSince;

    /**
     * Ends the local replica's delay of competing requests; null unless the current round has called {@link #holdKey}.
     */
    private @Nullable Runnable releaseKey;

    /** Creates a proposer for {@code key}, and queues its first operation. */
    CasProposer(
            CallContext context,
            ProposerContext shared,
            Key key,
            Consistency level,
            ReplicaPlan plan,
            CasCall<?> first) {
        this.context = context;
        this.shared = shared;
        this.level = level;
        this.queue = new CasQueue(context, key, this);
        this.timer = new CasTimer(context);
        this.plan = plan;
        this.trace = first.trace();
        queue.add(first, false);
    }

    @Override
    public TraceRecorder trace() {
        return trace;
    }

    @Override
    public @Nullable Version age() {
        return firstBallot.equals(((InRound) state).ballot()) ? null : firstBallot;
    }

    ReplicaPlan plan() {
        return plan;
    }

    CallContext context() {
        return context;
    }

    ProposerContext shared() {
        return shared;
    }

    Key key() {
        return queue.key();
    }

    CasQueue queue() {
        return queue;
    }

    InDoubtProposals doubts() {
        return doubts;
    }

    CasTimer timer() {
        return timer;
    }

    /** Returns the latest deadline of the operations in the current round. */
    long deadlineNanos() {
        return deadlineNanos;
    }

    Consistency level() {
        return level;
    }

    /** Queues an operation and starts its deadline timer. */
    void add(CasCall<?> call) {
        queue.add(call, state instanceof Preparing || state instanceof PreparingNear);
        call.scheduleExpiry(context, this::expire);
        if (state instanceof Forwarder forwarder) {
            queue.removeCompleted();

            forwarder.offer(call);
        } else if (delay != null && delay.isEndedBy(call, queue.size())) {
            // Start in a later task, because the rest of a client's pipeline may arrive in this event-loop iteration.
            timer.after(0, this::start);
        }
    }

    /** Leaves the current state, whose replies and timeout are ignored from now on. */
    private void enter(ProposerState next) {
        Invariants.check(ProposerState.allows(state, next), "a proposer went from %s to %s", state, next);
        if (state instanceof InRound previous) {
            previous.round().close();
            trace.redirectWaits(WaitRecorder.NONE, queue.roundStartedNanos());
        } else if (state instanceof Forwarder forwarder) {
            forwarder.close();
        }
        timer.stop();
        state = next;
    }

    boolean isIn(ProposerState expected) {
        return state.equals(expected);
    }

    /**
     * Enters a state that waits for replies or a timer. Starts the deadline timer of the oldest operation, unless the
     * state is an accept phase that times out well before that deadline.
     */
    private void await(ProposerState next) {
        enter(next);
        CasCall<?> oldest = queue.oldestPending();
        if (oldest != null
                && !(next instanceof Accepting
                        && timer.endsWellBefore(oldest.trace().deadlineNanos()))) {
            oldest.scheduleExpiry(context, this::expire);
        }
    }

    // ---- choosing the next round

    /** Starts a round with a new ballot, using the current ring. */
    void start() {
        start(null);
    }

    /**
     * Starts a round.
     *
     * @param priority see {@link PeerRequest.Prepare#priority}. Only the round after a conflict has one, so that a
     *     proposer that receives no replies, or waits for a transaction, does not keep the key reserved.
     */
    private void start(@Nullable Version priority) {
        long now = context.now();
        if (delay != null) {
            shared.delays().end(key(), delay, queue.size());
            delay = null;
        }
        queue.recordWait(state.waitCause(), now);
        if (expireOverdue(now)) {
            return;
        }
        enter(ProposerState.IDLE);
        releaseKey();
        CasCall<?> oldest = queue.oldestPending();
        if (oldest == null) {
            end();
            return;
        }
        deadlineNanos = queue.latestDeadlineNanos(now);
        trace = oldest.trace();
        if (context.plans().isOutdated(plan)) {
            context.counters().increment(QuorumCounter.REROUTES);
            plan = context.plans().plan(key(), plan.replicas());
        }
        boolean isContended = shared.contendedKeys().contains(key());
        // A reservation is for this node, so it would delay the replica to which the operations are forwarded.
        if (doubts.isEmpty() && !isReserved && tryForward(oldest, isContended)) {
            return;
        }
        queue.onRoundStart();
        PreparedBallot prepared = shared.preparedBallots().take(key(), plan.epoch(), level);
        boolean maySkipPrepare = doubts.isEmpty() && !queue.hasPossibleRetry();
        Proposal proposal =
                maySkipPrepare && prepared != null ? shared.fastPath().propose(queue, prepared) : null;
        if (proposal != null) {
            new Accepting(this, proposal, 0).start();
            return;
        }
        boolean isFollowUp = prepared != null && prepared.isBusy();
        boolean isFast =
                maySkipPrepare && !isContended && !hasTriedFastPath && FastPath.isPossibleOnReplicas(plan, level);
        hasTriedFastPath |= isFast;
        switch (isFast ? shared.fastPath().next(queue, plan, isFollowUp) : new FastPath.Prepare()) {
            case Proposal step -> new Accepting(this, step, plan.localMask()).start();
            case FastPath.Confirm step -> {
                new Confirming(this, step.batch(), plan.localMask()).start();
                if (prepared != null) {
                    // A confirmation sends no ballot, so the next change can still use the prepared one.
                    shared.preparedBallots().put(key(), prepared);
                }
            }
            case FastPath.PrepareNear step -> new PreparingNear(this, step.index(), isFollowUp).start();
            case FastPath.Prepare ignored ->
                new Preparing(this, isFollowUp || isStoringLastResult()).start(recordsSince, priority);
        }
    }

    /** Starts a round whose promises contain the key's ancestry and recent cells from this version on. */
    void startWithRecordsSince(Version version) {
        recordsSince = version;
        start();
    }

    private boolean isStoringLastResult() {
        return context.replica().paxos().hasPromise(key())
                && (!doubts.isEmpty() || context.replica().highestVersion(key()) == null);
    }

    private boolean tryForward(CasCall<?> oldest, boolean isContended) {
        NodeId target = shared.targets().choose(plan, level, isContended);
        if (target == null || (oldest.isRead() && !isContended) || !Forwarder.canForward(oldest, context)) {
            return false;
        }

        Forwarder forwarder = new Forwarder(context, plan, target, timer, this::start, () -> {
            context.plans().avoid(target);
            restart(Reason.REPLACEMENT);
        });
        timer.resetConflicts();
        await(forwarder);
        queue.all().forEach(forwarder::offer);
        if (!forwarder.hasRequests()) {
            enter(ProposerState.IDLE);
        }
        return forwarder.hasRequests();
    }

    // ---- rounds

    /** Enters a round, and returns true, if enough replicas are alive. Otherwise waits for them or fails. */
    boolean tryStart(InRound next) {
        PaxosRound round = next.round();
        boolean isAvailable = round.isAvailable();
        if (!isAvailable && waitForReplicas(round)) {
            return false;
        }
        trace.recordUnreachable(plan, round.unreachable());
        if (!isAvailable) {
            fail(round.unavailable(round.possible() & round.acceptors()));
            return false;
        }
        await(next);
        round.open();
        firstBallot = firstBallot.equals(Version.ZERO) ? next.ballot() : firstBallot;
        isReserved = false;
        queue.setRoundStartedNanos(context.now());
        trace.redirectWaits(queue, queue.roundStartedNanos());
        startTimeout();
        return true;
    }

    /** Starts or restarts the timeout of the current round. */
    void startTimeout() {
        timer.startRound(deadlineNanos, this::onRoundTimeout);
    }

    /** Returns the duration of the current round so far. */
    long roundNanos() {
        return context.now() - queue.roundStartedNanos();
    }

    /** Schedules a restart if unreachable replicas are worth waiting for, and returns whether it did. */
    private boolean waitForReplicas(PaxosRound round) {
        Timer retry = context.plans().scheduleLivenessRetry(deadlineNanos, plan, ~round.unreachable(), this::start);
        if (retry == null && !callsInDoubt().isEmpty()) {
            // Only those replicas can resolve the in-doubt proposal, so keep waiting until the deadline.
            retry = context.timers().after(IN_DOUBT_POLL_INTERVAL, this::start);
        }
        if (retry == null) {
            return false;
        }
        pause(new Paused(WaitCause.REPLICA), retry);
        timer.resetRoundTimeout();
        timer.resetConflicts();
        return true;
    }

    @Override
    public void onReply(PeerReply reply) {
        isReserved |= reply instanceof PeerReply.BallotRejected rejected && rejected.isReserved();
        if (reply instanceof PeerReply.Promised promise && timer.allowFor(promise.cell())) {
            startTimeout();
        }
        ((InRound) state).advance();
    }

    /** Handles a round that has no majority yet. */
    void waitOrAbandon(PaxosRound round) {
        switch (round instanceof AcceptRound accept && accept.mayAllReject()
                ? QuorumRound.Outcome.PENDING
                : round.outcome()) {
            case MET, PENDING -> {
                if (round.preemptingVersion() != null) {
                    timer.shorten(deadlineNanos, this::onRoundTimeout);
                }
            }
            case RING_CHANGED -> restart(Reason.RING_CHANGE);
            case PREEMPTED -> onPreempted(Objects.requireNonNull(round.preemptingVersion()));
            case FAILED -> {
                if (round.rejection() instanceof Failure.Overloaded) {
                    recordInDoubt();
                    pause(
                            new Paused(WaitCause.REPLICA),
                            context.times().afterOverloadBackoff(trace, () -> restart(Reason.REPLACEMENT)));
                } else {
                    fail(Objects.requireNonNullElse(round.rejection(), round.timeout(Effect.NONE)));
                }
            }
        }
    }

    /** Abandons a round whose replies take too long, and retries. */
    private void onRoundTimeout() {
        Version preempting = ((InRound) state).round().preemptingVersion();
        if (state instanceof Preparing preparing && preparing.hasEnoughPromises()) {
            preparing.validateTags();
        } else if (preempting == null) {
            trace.timedOut(Action.PREPARE, Action.ACCEPT, Action.DIGEST);
            timer.doubleRoundTimeout();
            restart(Reason.REPLACEMENT);
        } else {
            onPreempted(preempting);
        }
    }

    /**
     * Handles a higher ballot. Backs off before retrying, because an immediate retry could livelock with the other
     * proposer.
     */
    void onPreempted(Version version) {
        Failure drift = context.times().observe(version);
        if (drift != null) {
            fail(drift);
            return;
        }
        recordInDoubt();

        context.counters().increment(QuorumCounter.CHANGE_CONFLICTS);
        shared.contendedKeys().add(key());
        context.hotKeys().onConflict(key(), context.now());
        long backoffNanos =
                timer.nextBackoffNanos(((InRound) state).ballot(), queue.roundStartedNanos(), deadlineNanos);
        Version priority = timer.priority();
        pause(WaitCause.CONFLICT, isReserved || priority != null ? 0 : backoffNanos, () -> {
            trace.startNextAttempt(Reason.CONFLICT, plan);
            start(priority);
        });
    }

    private void pause(WaitCause cause, long nanos, Runnable callback) {
        pause(new Paused(cause), context.timers().after(nanos, callback));
    }

    void pause(Paused paused, Timer resume) {
        await(paused);
        timer.set(resume);
        releaseKey();
    }

    void restart(Reason reason) {
        recordInDoubt();
        trace.startNextAttempt(reason, plan);
        start();
    }

    private void recordInDoubt() {
        if (state instanceof Accepting accepting && accepting.round().mayBeAccepted()) {
            Proposal proposal = accepting.proposal();
            doubts.add(proposal.ancestry().getFirst(), plan.epoch(), proposal.operations());
            if (plan.self() < 0 && context.plans().isOutdated(plan)) {
                context.replica().paxos().recordLinks(key(), proposal.ancestry());
            }
        }
    }

    @Override
    public void ringChanged() {
        if (!context.plans().isOutdated(plan)) {
            ((InRound) state).advance();
        } else if (state instanceof Accepting accepting && accepting.round().mayStillDecide()) {
            // New replicas receive cells without their ancestry, so give the old replicas a moment to decide the
            // proposal.
            timer.shorten(deadlineNanos, () -> restart(Reason.RING_CHANGE));
        } else {
            restart(Reason.RING_CHANGE);
        }
    }

    /** Makes the local replica delay competing requests for the key until the next round or pause. */
    void holdKey(Version ballot) {
        releaseKey = context.replica().hold(key(), ballot);
    }

    private void releaseKey() {
        Runnable release = releaseKey;
        if (release != null) {
            releaseKey = null;
            release.run();
        }
    }

    /**
     * Completes operations with the chosen cell, and starts the next round if further operations are queued.
     *
     * @param holders the replicas that hold the cell, as a bit mask
     */
    void complete(List<Applied<?>> all, @Nullable Cell cell, int holders, long roundTripNanos) {
        enter(ProposerState.IDLE);
        hasTriedFastPath = false;
        isReserved = false;
        firstBallot = Version.ZERO;
        recordsSince = null;
        timer.resetConflicts();
        timer.resetRoundTimeout();
        int required = plan.rule(level).required(holders, plan);
        int counted = plan.isJoint() ? plan.rule(level).counted(holders, plan) : Integer.bitCount(holders);
        int waiting = queue.size() - all.size();
        for (Applied<?> applied : all) {
            applied.complete(cell == null ? null : applied.call().reportedVersion(cell), counted, required);
        }
        if (state instanceof Ended) {
            return;
        }
        queue.removeCompleted();
        delay = shared.delays().begin(key(), all.size(), waiting, queue.size(), roundTripNanos);
        if (delay != null && !queue.hasTransactionStep()) {
            pause(WaitCause.QUEUE, delay.maxNanos(), this::start);
        } else if (queue.size() == 0) {
            end();
        } else {
            start();
        }
    }

    // ---- timeouts and failures

    /** Returns the operations that may have changed the key, or may still do so. */
    private Set<CasCall<?>> callsInDoubt() {
        Set<CasCall<?>> inDoubt = doubts.calls();
        // A proposal that waits for the local disk has not been sent yet, but will be.
        if (state instanceof Accepting it && (!it.round().isSent() || it.round().mayBeAccepted())) {
            InDoubtProposals.addModifying(it.proposal().operations(), inDoubt);
        }
        queue.all().stream().filter(CasCall::isPossiblyApplied).forEach(inDoubt::add);
        return inDoubt;
    }

    private Failure timeout(Effect effect) {
        return state instanceof InRound current
                ? current.round().timeout(effect)
                : new Failure.Timeout(0, plan.rule(level).required(0, plan), effect);
    }

    private void expire(CasCall<?> call) {
        if (call.isCompleted()) {
            return;
        }
        if (call.trace() == trace) {
            trace.timedOut(Action.PREPARE, Action.ACCEPT, Action.DIGEST);
        }
        trace.endWait();
        call.recordWait(state.waitCause(), context.now());
        queue.fail(call, timeout(callsInDoubt().contains(call) ? Effect.UNKNOWN : Effect.NONE));
        if (!(state instanceof Ended) && queue.areAllCompleted()) {
            end();
        }
    }

    /**
     * Fails the operations whose deadline has passed, and returns whether no operation is left. After a stall, replies
     * or a retry timer can run before the deadline timers, and an operation that its client has abandoned must not be
     * applied.
     */
    boolean expireOverdue(long nowNanos) {
        for (CasCall<?> call : queue.all()) {
            if (nowNanos - call.trace().deadlineNanos() >= 0) {
                expire(call);
            }
        }
        return state instanceof Ended;
    }

    /** Fails all queued operations. */
    void fail(Failure failure) {
        Set<CasCall<?>> inDoubt = callsInDoubt();
        List<CasCall<?>> all = queue.all();
        Failure unknown = QuorumFailures.withUnknownEffect(failure, timeout(Effect.UNKNOWN));
        Failure none = QuorumFailures.withoutEffect(failure);
        end();
        all.forEach(call -> queue.fail(call, inDoubt.contains(call) ? unknown : none));
    }

    private void end() {
        enter(ProposerState.ENDED);
        shared.onEnd().accept(key(), this);
        queue.clear();
        releaseKey();
    }
}
