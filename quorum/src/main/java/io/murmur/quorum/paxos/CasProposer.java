package io.murmur.quorum.paxos;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.atomic.TransactionLock;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.timing.WaitCause;
import io.murmur.cluster.timing.WaitRecorder;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Trace.Action;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.BatchedWrite;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.PendingOperation;
import io.murmur.quorum.call.TagEnvelope;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.call.WriteBatcher;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.paxos.CasCall.Applied;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.CasAcceptor;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The CASPaxos proposer for one key (D. Rystsov, "CASPaxos: Replicated State Machines without logs", 2018). A
 * proposal's ballot is the version of the cell that it writes, so an accepted value is an ordinary cell, and ordinary
 * writes make the replicas converge.
 * <ol>
 *   <li><i>Prepare</i>: a majority of the replicas promise a ballot and return their cells.
 *   <li>The queued operations are applied, in order, to the newest of these cells.
 *   <li><i>Accept</i>: a majority stores the result with the ballot as its version, unless a higher ballot has been
 *       promised meanwhile.
 * </ol>
 *
 * <p>If nothing changes and the cell, or its absence, is <i>settled</i> on a majority ({@link CasAcceptor}), nothing is
 * written: every operation with a higher ballot will see it. An unchanged value that is not settled is accepted again
 * under the new ballot.
 *
 * <p>When a shard changes a key repeatedly, replicas promise its next ballot as they accept a cell
 * ({@link PreparedBallot}). The next proposal skips the prepare phase, because a majority held exactly that cell when
 * it promised.
 * <h2>Fast path</h2>
 *
 * <p>With up to three replicas, the operations are applied to the cell of this node or of a replica in its zone
 * ({@link FastPath}). If that was not current, both phases follow. A replica's proposals for different keys share their
 * messages ({@link WriteBatcher}). Puts, deletes and reads can also be left to another replica ({@link Forwarder}).
 * <h2>Plain writes</h2>
 *
 * <p>Plain writes do not run Paxos, but a write that arrives below a promised ballot is not acknowledged, and is
 * restamped above it. Suppose that x is settled on one majority and a higher ballot is prepared on another. The
 * majorities share a replica. Had that replica promised before x arrived, x would not be settled on it; so x arrived
 * first, and the proposer saw it. Such writes and atomic operations are thus ordered by version, and neither loses
 * the other's updates.
 *
 * <p>{@link InDoubtProposals} resolves proposals with an unknown outcome, and {@link CasBatch} deduplicates client
 * retries.
 * <h2>Regions</h2>
 *
 * <p>A proposer has one {@linkplain ReplicaPlan#paxosLevel level}, which defines its majorities. At LOCAL_SERIAL, only
 * the replicas of this region are acceptors, and the others receive each committed cell as a plain write.
 * <h2>Ring changes</h2>
 *
 * <p>A promise is valid only for one epoch of the partition. When the epoch changes, the proposer restarts with a new
 * ballot. It first waits briefly for the replies to a proposal in flight, because new replicas receive cells without
 * their ancestry. If their promises leave an outcome unknown, it asks the former replicas for the missing links.
 */
final class CasProposer implements PendingOperation {

    /** Interval for checking whether enough replicas are reachable again to resolve an in-doubt proposal. */
    private static final Duration IN_DOUBT_POLL_INTERVAL = Duration.ofMillis(100);

    /** Delay of the next prepare phase after finding a transaction's intent, unless this shard resolves it sooner. */
    private static final Duration LOCK_BACKOFF = Duration.ofMillis(20);

    /** The same if that needs another region. Fast local rounds would preempt every attempt to resolve the intent. */
    private static final Duration REMOTE_LOCK_BACKOFF = Duration.ofMillis(400);

    /** No request has this id. */
    private static final long NO_REQUEST_ID = -1;

    /** The step that the proposer is waiting for. */
    private sealed interface State {}

    /**
     * Between two rounds.
     *
     * @param lock the intent that has blocked the last round, if any
     */
    private record Paused(WaitCause cause, @Nullable TransactionLock lock) implements State {}

    private record Forwarding(Forwarder forwarder) implements State {}

    /** A round trip whose replies this proposer receives. */
    private sealed interface InRound extends State {
        CasRound round();
    }

    private record Preparing(CasRound round, boolean isFollowUp) implements InRound {}

    private record PreparingNear(CasRound round, boolean isFollowUp) implements InRound {}

    private record Accepting(CasRound round, Proposal proposal) implements InRound {}

    /** Checking that the near replica's cell is current, for operations that change nothing. */
    private record Confirming(CasRound round, CasBatch batch) implements InRound {}

    private record Ended() implements State {}

    private static final State IDLE = new Paused(WaitCause.QUEUE, null);

    /**
     * The state that all proposers of one shard share.
     *
     * @param preparedBallots the ballots that were prepared in advance
     * @param resolveLock called when a prepare phase has found a transaction's intent
     * @param onEnd called when a proposer has completed all its operations
     */
    record Shared(
            PreparedBallot.Registry preparedBallots,
            CasFairness fairness,
            BatchDelay.Failures failedDelays,
            WriteBatcher batches,
            ForwardingTargets targets,
            BiConsumer<Key, TransactionLock> resolveLock,
            BiConsumer<Key, CasProposer> onEnd) {}

    private final CallContext context;
    private final Shared shared;
    private final Key key;
    private final Consistency level;
    private final CasQueue queue;
    private final InDoubtProposals doubts = new InDoubtProposals();
    private final BatchDelay delay;
    private final CasTimer timer;
    private final FastPath fastPath;
    private TraceRecorder trace;
    private ReplicaPlan plan;
    private State state = IDLE;
    private long id = NO_REQUEST_ID;
    private Version ballot = Version.ZERO;
    private long deadlineNanos;

    /** The version from which prepare requests ask for the replicas' records, after an inconclusive search; or null. */
    private @Nullable Version recordsSince;

    /** Releases the key on the local replica; null unless the current round holds it. */
    private @Nullable Runnable releaseKey;

    /** Creates a proposer for {@code key}, and queues its first operation. */
    CasProposer(CallContext context, Shared shared, Key key, Consistency level, ReplicaPlan plan, CasCall<?> first) {
        this.context = context;
        this.shared = shared;
        this.key = key;
        this.level = level;
        this.queue = new CasQueue(context);
        this.delay = new BatchDelay(key, shared.failedDelays());
        this.timer = new CasTimer(context, shared.fairness(), key);
        this.fastPath = new FastPath(context, key, queue);
        this.plan = plan;
        this.trace = first.trace();
        queue.add(first, false);
        first.onQueued(context.now());
    }

    @Override
    public TraceRecorder trace() {
        return trace;
    }

    @Override
    public ReplicaPlan plan() {
        return plan;
    }

    Consistency level() {
        return level;
    }

    boolean isFull() {
        return queue.isFull();
    }

    /** Returns the most recently queued operation, or null if the queue is empty. */
    @Nullable
    CasCall<?> last() {
        return queue.last();
    }

    /** Queues an operation and starts its deadline timer. */
    void add(CasCall<?> call) {
        queue.add(call, state instanceof Preparing || state instanceof PreparingNear);
        call.onQueued(context.now());
        call.scheduleExpiry(context, this::expire);
        if (state instanceof Forwarding forwarding) {
            queue.removeCompleted();
            shared.batches().send();
            forwarding.forwarder().offer(call);
        } else if (state instanceof Paused paused && paused.lock() != null && call.canBypass(paused.lock())) {
            start();
        } else if (delay.isEndedBy(call, queue.size())) {
            // The rest of a pipeline may arrive in this event-loop iteration.
            timer.after(0, this::start);
        }
    }

    /** Leaves the current state, whose replies and timeout are ignored from now on. */
    private void enter(State next) {
        Invariants.check(!(state instanceof Ended), "a proposer continued after it had ended");
        if (state instanceof InRound previous) {
            context.calls().close(id);
            id = NO_REQUEST_ID;
            trace.redirectWaits(WaitRecorder.NONE, previous.round().startedNanos());
        } else if (state instanceof Forwarding forwarding) {
            forwarding.forwarder().close();
        }
        timer.stop();
        state = next;
    }

    /**
     * Enters a state that takes time. The first operation has no deadline timer until then, because a batch needs none.
     */
    private void await(State next) {
        enter(next);
        CasCall<?> oldest = queue.oldestPending();
        if (oldest != null) {
            oldest.scheduleExpiry(context, this::expire);
        }
    }

    private boolean isIn(CasRound round) {
        return state instanceof InRound current && current.round() == round;
    }

    private WaitCause waitCause() {
        return state instanceof Paused paused
                ? paused.cause()
                : state instanceof Forwarding ? WaitCause.REPLICA : WaitCause.QUEUE;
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
        delay.end(queue.size());
        queue.recordWait(waitCause(), now);
        if (expireOverdue(now)) {
            return;
        }
        enter(IDLE);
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
            plan = context.plans().plan(key, plan.replicas());
        }
        boolean isContended = shared.fairness().isContended(key, now);
        if (doubts.isEmpty() && (tryForward(oldest, isContended) || (isContended && tryYield()))) {
            return;
        }
        queue.onRoundStart();
        PreparedBallot prepared = shared.preparedBallots().take(key, plan.epoch(), level);
        boolean maySkipPrepare = doubts.isEmpty() && !queue.hasPossibleRetry();
        Proposal proposal = maySkipPrepare && prepared != null ? fastPath.propose(prepared) : null;
        if (proposal != null) {
            accept(proposal, plan.self());
            return;
        }
        boolean isFollowUp = prepared != null && prepared.isBusy();
        switch (maySkipPrepare && !isContended ? fastPath.next(plan, level, isFollowUp) : new FastPath.Prepare()) {
            case FastPath.Accept step -> acceptInBatchOrAlone(step.proposal(), plan.self());
            case FastPath.Confirm step -> confirm(step.batch(), plan.self(), prepared);
            case FastPath.PrepareNear step -> prepareNear(step.index(), isFollowUp);
            case FastPath.Prepare ignored -> prepare(priority, isFollowUp || isStoringLastResult());
        }
    }

    private boolean isStoringLastResult() {
        return context.replica().hasPromise(key)
                && (!doubts.isEmpty() || context.replica().highestVersion(key) == null);
    }

    private boolean tryForward(CasCall<?> oldest, boolean isContended) {
        NodeId target = shared.targets().choose(plan, level, isContended);
        if (target == null || (oldest.isRead() && !isContended) || !Forwarder.canForward(oldest, context)) {
            return false;
        }
        shared.batches().send();
        Forwarder forwarder = new Forwarder(context, plan, target, timer, this::start, () -> {
            context.plans().avoid(target);
            restart(Reason.REPLACEMENT);
        });
        timer.resetConflicts();
        await(new Forwarding(forwarder));
        queue.all().forEach(forwarder::offer);
        return forwarder.hasRequests();
    }

    /**
     * Postpones the round if this shard is yielding a contended key to other coordinators. A transaction step never
     * does.
     */
    private boolean tryYield() {
        long nanos = timer.yieldNanos(deadlineNanos);
        if (nanos == 0 || queue.hasTransactionStep()) {
            return false;
        }
        pause(WaitCause.CONFLICT, nanos, this::start);
        return true;
    }

    // ---- fast path

    /** Asks the near replica for a promise. If that is slow, the other replicas can still run both phases. */
    private void prepareNear(int near, boolean isFollowUp) {
        CasRound round = newRound(near);
        ballot = context.hybridClock().stamp();
        if (tryStart(new PreparingNear(round, isFollowUp))) {
            timer.shorten(deadlineNanos, () -> {
                context.plans().avoid(plan.node(near));
                trace.timedOut(Action.PREPARE);
                restart(Reason.REPLACEMENT);
            });
            List<Version> searched =
                    queue.ids().stream().limit(PeerRequest.MAX_OPERATIONS).toList();
            round.prepareNear(
                    trace, new PeerRequest.Prepare(id, plan.epoch(), deadlineNanos, key, ballot, null, searched, null));
        }
    }

    private void onNearReply(PreparingNear preparing, int near, PeerReply reply) {
        if (reply instanceof PeerReply.BallotRejected rejected) {
            onPreempted(preparing.round(), rejected.version());
        } else if (!(reply instanceof PeerReply.Promised promise)) {
            restart(Reason.REPLACEMENT);
        } else if (promise.cell() != null && !ballot.isAfter(promise.cell().version())) {
            onPreempted(preparing.round(), promise.cell().version());
        } else if (!expireOverdue(context.now())) {
            switch (fastPath.afterPromise(plan, ballot, promise, preparing.isFollowUp())) {
                case FastPath.Accept step -> acceptInBatchOrAlone(step.proposal(), near);
                case FastPath.Confirm step -> confirm(step.batch(), near, null);
                default -> start();
            }
        }
    }

    private void acceptInBatchOrAlone(Proposal proposal, int near) {
        ballot = proposal.cell().version();
        int bytes = key.bytes().length + proposal.bytes();
        if (queue.size() == 1
                && near == plan.self()
                && plan.isWithinLocalRegion()
                && !trace.needsAllSteps()
                && shared.batches().canAdd(plan, level, bytes)
                && context.replica().isPromiseDurable(ballot)) {
            Batched batched = new Batched(proposal);
            enter(batched);
            shared.batches().add(batched, bytes);
        } else {
            accept(proposal, near);
        }
    }

    private void confirm(CasBatch batch, int near, @Nullable PreparedBallot unused) {
        CasRound round = newRound(near);
        if (tryStart(new Confirming(round, batch))) {
            round.confirm(trace, new PeerRequest.ReadDigest(id, plan.epoch(), deadlineNanos, key), batch.current());
            if (unused != null) {
                // A confirmation sends no ballot, so the next change can still use the prepared one.
                shared.preparedBallots().put(key, unused);
            }
        }
    }

    /** The proposal of one operation is in a batch, which counts the replies until one is late or unusual. */
    private final class Batched implements State, BatchedWrite {
        private final Proposal proposal;
        private final CasCall<?> call;
        private final ReplicaPlan batchedPlan = plan;

        Batched(Proposal proposal) {
            this.proposal = proposal;
            this.call = proposal.operations().getFirst().call();
        }

        Proposal proposal() {
            return proposal;
        }

        @Override
        public ReplicaPlan plan() {
            return batchedPlan;
        }

        @Override
        public Consistency level() {
            return level;
        }

        @Override
        public TraceRecorder trace() {
            return call.trace();
        }

        @Override
        public PeerRequest.Store request(long requestId) {
            return proposal.request(requestId, batchedPlan, deadlineNanos, key);
        }

        @Override
        public @Nullable Cell parent() {
            return proposal.parent();
        }

        @Override
        public boolean mayStart(long nowNanos) {
            return call.mayStart(context.times(), nowNanos);
        }

        @Override
        public void complete(int holders) {
            if (state == this) {
                onAccepted(proposal, holders, 0);
            }
        }

        @Override
        public void resume(PeerRequest.Store request, int holders, long sentNanos) {
            if (state == this) {
                CasRound round =
                        new CasRound(context, batchedPlan, level, batchedPlan.all(), batchedPlan.self(), sentNanos);
                round.sentInBatch(request, holders);
                awaitReplies(new Accepting(round, proposal), request.id());
                if (holders != 0) {
                    trace.startLocalWait(WaitCause.DISK);
                }
            }
        }

        @Override
        public void startAlone() {
            if (state == this) {
                enter(IDLE);
                start();
            }
        }
    }

    // ---- rounds

    private CasRound newRound(int near) {
        // The round must not overtake batched reads and writes.
        shared.batches().send();
        return new CasRound(context, plan, level, context.plans().alive(plan), near, context.now());
    }

    /** Enters a round, and returns true, if enough replicas are alive. Otherwise waits for them or fails. */
    private boolean tryStart(InRound next) {
        CasRound round = next.round();
        if (round.responses().cannotSucceed() && waitForReplicas(round)) {
            return false;
        }
        trace.recordUnreachable(plan, round.unreachable());
        if (round.responses().cannotSucceed()) {
            fail(round.unavailable());
            return false;
        }
        awaitReplies(next, context.calls().nextId());
        return true;
    }

    private void awaitReplies(InRound next, long requestId) {
        CasRound round = next.round();
        await(next);
        id = requestId;
        context.calls().register(id, this);
        trace.redirectWaits(queue.waitsOfRound(round.startedNanos()), round.startedNanos());
        timer.startRound(deadlineNanos, () -> onRoundTimeout(round));
    }

    /** Schedules a restart if unreachable replicas are worth waiting for, and returns whether it did. */
    private boolean waitForReplicas(CasRound round) {
        Timer retry = round.scheduleLivenessRetry(deadlineNanos, this::start);
        if (retry == null && !callsInDoubt().isEmpty()) {
            // Only those replicas can resolve the in-doubt proposal, so keep waiting until the deadline.
            retry = context.timers().after(IN_DOUBT_POLL_INTERVAL, this::start);
        }
        if (retry == null) {
            return false;
        }
        pause(new Paused(WaitCause.REPLICA, null), retry);
        timer.resetRoundTimeout();
        timer.resetConflicts();
        return true;
    }

    private void send(CasRound round, PeerRequest request) {
        round.sendToPeers(trace, request);
        // The local replica comes last: it may reply synchronously, which may end this round or start the next.
        round.sendToNear(trace);
    }

    @Override
    public void receive(long replyId, int index, PeerReply reply) {
        if (replyId == id && state instanceof InRound current && current.round().recordReply(trace, index, reply)) {
            CasRound round = current.round();
            if (reply instanceof PeerReply.Promised promise && timer.allowFor(promise.cell())) {
                timer.startRound(deadlineNanos, () -> onRoundTimeout(round));
            }
            if (current instanceof PreparingNear preparing) {
                onNearReply(preparing, index, reply);
            } else if (round.canNearAccept()) {
                round.sendToNear(trace);
            } else {
                advance(current);
            }
        }
    }

    @Override
    public void receiveFromNonReplica(long replyId, NodeId from, PeerReply reply) {
        if (replyId == id
                && state instanceof Preparing preparing
                && preparing.round().recordLinks(from, reply)) {
            advance(preparing);
        }
    }

    private void advance(InRound current) {
        CasRound round = current.round();
        if (round.responses().isMet()) {
            onMajority(current);
        } else if (current instanceof Confirming) {
            // Do not wait for the other peer, which may be stalled.
            start();
        } else if (round.responses().cannotSucceed() && !round.mayAllReject()) {
            abandon(round);
        } else if (round.preemptingVersion() != null) {
            timer.shorten(deadlineNanos, () -> onRoundTimeout(round));
        }
    }

    private void onMajority(InRound current) {
        CasRound round = current.round();
        long elapsedNanos = context.now() - round.startedNanos();
        int holders = round.responses().acknowledged();
        switch (current) {
            case Confirming confirming ->
                complete(confirming.batch().operations(), confirming.batch().current(), holders, elapsedNanos);
            case PreparingNear ignored -> throw new IllegalStateException("one promise was counted as a majority");
            case Preparing preparing -> {
                context.times().recordRoundTrip(elapsedNanos);
                onMajorityPromised(preparing);
            }
            case Accepting accepting -> {
                context.times().recordRoundTrip(elapsedNanos);
                if (round.propagate(id, trace, accepting.proposal().cell())) {
                    id = NO_REQUEST_ID;
                }
                onAccepted(accepting.proposal(), holders, elapsedNanos);
            }
        }
    }

    private void abandon(CasRound round) {
        if (context.plans().isOutdated(plan)) {
            restart(Reason.RING_CHANGE);
        } else if (round.preemptingVersion() != null) {
            onPreempted(round, round.preemptingVersion());
        } else if (round.failure() instanceof Failure.Overloaded) {
            recordInDoubt();
            pause(
                    new Paused(WaitCause.REPLICA, null),
                    context.times().afterOverloadBackoff(trace, () -> restart(Reason.REPLACEMENT)));
        } else if (!round.isAwaitingNewerRing()) {
            fail(round.failure());
        }
    }

    /**
     * Handles a higher ballot. Backs off before retrying, because an immediate retry could livelock with the other
     * proposer.
     */
    private void onPreempted(CasRound round, Version version) {
        long tooFarAhead = context.hybridClock().millisTooFarAhead(version);
        if (tooFarAhead > 0) {
            fail(new Failure.ClockDrift(tooFarAhead, Effect.NONE));
            return;
        }
        recordInDoubt();
        context.hybridClock().observe(version);
        context.counters().increment(QuorumCounter.CHANGE_CONFLICTS);
        context.hotKeys().onConflict(key, context.now());
        long backoffNanos = timer.nextBackoffNanos(ballot, round.startedNanos(), deadlineNanos);
        Version priority = timer.priority();
        pause(WaitCause.CONFLICT, round.isReserved() || priority != null ? 0 : backoffNanos, () -> {
            trace.startNextAttempt(Reason.CONFLICT, plan);
            start(priority);
        });
    }

    private void pause(WaitCause cause, long nanos, Runnable callback) {
        pause(new Paused(cause, null), context.timers().after(Duration.ofNanos(nanos), callback));
    }

    private void pause(Paused paused, Timer resume) {
        await(paused);
        timer.set(resume);
        releaseKey();
    }

    /** Abandons a phase whose replies take too long, and retries. */
    private void onRoundTimeout(CasRound round) {
        boolean isPastHalfTime = context.now() - trace.startedNanos() > trace.deadlineNanos() - context.now();
        if (state instanceof Preparing preparing
                && round.responses().isMet()
                && (isPastHalfTime || !doubts.needsMorePromises(round))) {
            // Stop waiting for further promises, so that a stalled replica does not fail the key's other operations.
            validateTags(preparing);
        } else if (round.preemptingVersion() == null) {
            trace.timedOut(Action.PREPARE, Action.ACCEPT, Action.DIGEST);
            timer.doubleRoundTimeout();
            restart(Reason.REPLACEMENT);
        } else {
            onPreempted(round, round.preemptingVersion());
        }
    }

    private void restart(Reason reason) {
        recordInDoubt();
        trace.startNextAttempt(reason, plan);
        start();
    }

    /** Returns the proposal in flight, unless every replica has rejected it permanently. */
    private @Nullable Proposal unresolvedProposal() {
        if (state instanceof Accepting accepting) {
            return accepting.round().mayBeAccepted() ? accepting.proposal() : null;
        }
        return state instanceof Batched batched ? batched.proposal() : null;
    }

    private void recordInDoubt() {
        Proposal proposal = unresolvedProposal();
        if (proposal != null) {
            doubts.add(proposal.ancestry().getFirst(), plan.epoch(), proposal.operations());
            if (plan.self() < 0 && context.plans().isOutdated(plan)) {
                context.replica().recordLinks(key, proposal.ancestry());
            }
        }
    }

    @Override
    public void ringChanged() {
        if (!(state instanceof InRound current)) {
            return;
        }
        if (!context.plans().isOutdated(plan)) {
            advance(current);
        } else if (current instanceof Accepting && current.round().mayStillDecide()) {
            timer.shorten(deadlineNanos, () -> restart(Reason.RING_CHANGE));
        } else {
            restart(Reason.RING_CHANGE);
        }
    }

    // ---- prepare phase

    private void prepare(@Nullable Version priority, boolean isFollowUp) {
        CasRound round = newRound(plan.self());
        ballot = context.hybridClock().stamp();
        if (!tryStart(new Preparing(round, isFollowUp))) {
            return;
        }
        List<Version> searched = queue.idsToCheck(doubts.calls());
        Version since = recordsSince;
        for (Version inDoubt : doubts.versions()) {
            since = since == null || since.isAfter(inDoubt) ? inDoubt : since;
            if (searched.size() < PeerRequest.MAX_OPERATIONS) {
                searched.add(inDoubt);
            }
        }
        send(round, new PeerRequest.Prepare(id, plan.epoch(), deadlineNanos, key, ballot, since, searched, priority));
    }

    /** Ends the prepare phase, unless more evidence can decide whether an earlier proposal has taken effect. */
    private void onMajorityPromised(Preparing preparing) {
        CasRound round = preparing.round();
        Version undecided = queue.lowestUndecidedId(round);
        if (undecided != null && !round.hasRecordsSince(EarlierAttempts.lowestVersion(undecided))) {
            recordsSince = EarlierAttempts.lowestVersion(undecided);
            start();
        } else if (undecided != null || doubts.needsMorePromises(round)) {
            if (round.preemptingVersion() != null) {
                onPreempted(round, round.preemptingVersion());
            } else if (!round.awaitsReplies() && round.askFormerReplicas()) {
                // A node that has left may have stopped, so another round would not help.
                timer.startRound(deadlineNanos, () -> validateTags(preparing));
            } else if (!round.awaitsReplies()) {
                validateTags(preparing);
            }
        } else if (round.responses().acknowledged() == plan.localMask()) {
            // A sole replica promises synchronously, so a chain of operations could overflow the stack.
            timer.after(0, () -> validateTags(preparing));
        } else {
            validateTags(preparing);
        }
    }

    /** Ends the prepare phase. If the operations depend on a cell with tags, first reads their records. */
    private void validateTags(Preparing preparing) {
        CasRound round = preparing.round();
        if (!(round.promised().newest() instanceof Cell.Live entry)
                || TagEnvelope.tags(entry).isEmpty()
                || queue.hasOnlyWrites()) {
            onPromised(preparing, true);
            return;
        }
        // Ignore further promises, which could contain another cell. The reads have their own timeout.
        context.calls().close(id);
        id = NO_REQUEST_ID;
        timer.stop();
        context.tags()
                .validate(
                        key,
                        entry,
                        plan.majorityLevel(level),
                        deadlineNanos,
                        areValid -> {
                            if (isIn(round)) {
                                onPromised(preparing, areValid);
                            }
                        },
                        failure -> {
                            if (isIn(round)) {
                                fail(failure);
                            }
                        });
    }

    /** Applies the queued operations once a majority has promised, and starts the accept phase if needed. */
    private void onPromised(Preparing preparing, boolean areTagsValid) {
        CasRound round = preparing.round();
        if (expireOverdue(context.now())) {
            return;
        }
        Cell current = round.promised().newest();
        if (current != null && !ballot.isAfter(current.version())) {
            onPreempted(round, current.version());
            return;
        }
        CasBatch batch = new CasBatch(context, queue, current, ballot);
        batch.setTagsValid(areTagsValid);
        batch.findAlreadyApplied(doubts, round);
        batch.applyAll();
        if (!isIn(round)) {
            // Failing the last operation may have ended this proposer.
            return;
        }
        if (batch.isEmpty() && batch.lock() != null) {
            awaitResolution(batch.lock());
        } else if (batch.isEmpty()) {
            start();
        } else if (!batch.isChanged()
                && doubts.isEmpty()
                && batch.hasNoPossibleDuplicates()
                && !batch.hasFence()
                && round.canSkipAccept(current)) {
            completeReadOnly(round, batch);
        } else {
            accept(batch.propose(doubts.ancestorsToSend(round), null, preparing.isFollowUp()), plan.self());
        }
    }

    /** Pauses until an abandoned intent has been resolved. The step that resolves it ends the pause. */
    private void awaitResolution(TransactionLock lock) {
        boolean needsOtherRegion =
                plan.staysInRegion(level) && !context.plans().localRegion().equals(lock.region());
        pause(
                new Paused(WaitCause.CONFLICT, lock),
                context.timers().after(needsOtherRegion ? REMOTE_LOCK_BACKOFF : LOCK_BACKOFF, this::start));
        shared.resolveLock().accept(key, lock);
    }

    /**
     * Completes a read-only batch without an accept phase. Operations that arrived after the prepare request wait for
     * the next round: their clients may have seen a newer value elsewhere, and only an accept phase would detect that.
     */
    private void completeReadOnly(CasRound round, CasBatch batch) {
        Cell current = batch.current();
        List<Applied<?>> inTime = batch.operations().stream()
                .filter(applied -> queue.arrivedBeforePrepare(applied.call()))
                .toList();
        shared.preparedBallots().putUnused(key, current, ballot, plan.epoch(), level);
        complete(inTime, current, round.holdersOf(current), context.now() - round.startedNanos());
    }

    // ---- accept phase

    private void accept(Proposal proposal, int near) {
        ballot = proposal.cell().version();
        timer.allowFor(proposal.cell());
        CasRound round = newRound(near);
        if (!tryStart(new Accepting(round, proposal))) {
            return;
        }
        round.setParent(proposal.parent());
        PeerRequest request = proposal.request(id, plan, deadlineNanos, key);
        if (near != plan.self()) {
            round.sendToPeers(trace, request);
        } else if (proposal.basis() != null) {
            sendConditionally(round, request);
        } else if (round.isLastPair()) {
            sendToPeerFirst(round, request);
        } else {
            send(round, request);
        }
    }

    /** Sends a proposal that only the local replica has promised, once that promise is durable. */
    private void sendConditionally(CasRound round, PeerRequest request) {
        trace.startLocalWait(WaitCause.DISK);
        // If the local disk hangs, the peers can still run both phases.
        timer.after(timer.shortTimeoutNanos(deadlineNanos), () -> restart(Reason.REPLACEMENT));
        context.replica().whenPromiseIsDurable(ballot, () -> {
            if (!isIn(round) || expireOverdue(context.now())) {
                return;
            }
            trace.endLocalWait();
            timer.startRound(deadlineNanos, () -> onRoundTimeout(round));
            if (round.isLastPair()) {
                sendToPeerFirst(round, request);
            } else {
                round.sendToPeers(trace, request);
            }
        });
    }

    /**
     * Makes the two live replicas agree on a proposal: the local one holds the key, and accepts after the peer. If only
     * one of them accepted and a plain write followed, only the replica that is down would know the outcome.
     */
    private void sendToPeerFirst(CasRound round, PeerRequest request) {
        releaseKey = context.replica().hold(key, ballot);
        context.replica().findConflict(key, ballot, conflicting -> {
            if (!isIn(round)) {
                return;
            }
            if (conflicting == null) {
                round.sendToPeers(trace, request);
            } else {
                onPreempted(round, conflicting);
            }
        });
    }

    private void releaseKey() {
        Runnable release = releaseKey;
        if (release != null) {
            releaseKey = null;
            release.run();
        }
    }

    private void onAccepted(Proposal accepted, int holders, long roundTripNanos) {
        doubts.clear();
        if (accepted.isInOneTrip()) {
            context.counters().increment(QuorumCounter.CHANGES_IN_ONE_TRIP);
        }
        boolean hadConflict = timer.recordSuccess();
        // After the fast path, the next operation can take it again.
        if (!hadConflict && (accepted.next() != null || (accepted.basis() == null && plan.size() > 1))) {
            shared.preparedBallots()
                    .put(
                            key,
                            new PreparedBallot(
                                    accepted.cell(),
                                    accepted.next(),
                                    plan.epoch(),
                                    level,
                                    accepted.isFollowUp() || accepted.next() == null));
        }
        complete(accepted.operations(), accepted.cell(), holders, roundTripNanos);
        if (!accepted.isBlind()) {
            context.tags().extendRecords(key, accepted.cell());
        }
    }

    /**
     * Completes operations with the cell that the replicas in the bit mask {@code holders} have, and starts the next
     * ones.
     */
    private void complete(List<Applied<?>> all, @Nullable Cell cell, int holders, long roundTripNanos) {
        enter(IDLE);
        fastPath.reset();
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
        long delayNanos = delay.begin(all.size(), waiting, queue.size(), roundTripNanos);
        if (delayNanos > 0 && !queue.hasTransactionStep()) {
            pause(WaitCause.QUEUE, delayNanos, this::start);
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
        Proposal proposal =
                state instanceof Accepting accepting && !accepting.round().isSent()
                        ? accepting.proposal()
                        : unresolvedProposal();
        if (proposal != null) {
            InDoubtProposals.addModifying(proposal.operations(), inDoubt);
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
        call.recordWait(waitCause(), context.now());
        queue.fail(call, timeout(callsInDoubt().contains(call) ? Effect.UNKNOWN : Effect.NONE));
        if (!(state instanceof Ended) && queue.areAllCompleted()) {
            end();
        }
    }

    /**
     * Fails the operations whose deadline has passed, and returns whether none is left. After a stall, replies or a
     * retry timer can run before the deadline timers, and an operation that its client has abandoned must not be
     * applied.
     */
    private boolean expireOverdue(long nowNanos) {
        for (CasCall<?> call : queue.all()) {
            if (nowNanos - call.trace().deadlineNanos() >= 0) {
                expire(call);
            }
        }
        return state instanceof Ended;
    }

    /** Fails all queued operations. */
    private void fail(Failure failure) {
        Set<CasCall<?>> inDoubt = callsInDoubt();
        List<CasCall<?>> all = queue.all();
        Failure unknown = QuorumFailures.withUnknownEffect(failure, timeout(Effect.UNKNOWN));
        Failure none = QuorumFailures.withoutEffect(failure);
        end();
        all.forEach(call -> queue.fail(call, inDoubt.contains(call) ? unknown : none));
    }

    private void end() {
        enter(new Ended());
        shared.onEnd().accept(key, this);
        queue.clear();
        releaseKey();
    }
}
