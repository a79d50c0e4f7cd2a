package io.murmur.quorum.paxos;

import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.atomic.TransactionLock;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerReply.ProposalRecord;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.timing.WaitCause;
import io.murmur.cluster.timing.WaitRecorder;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Trace.Action;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.PendingOperation;
import io.murmur.quorum.call.TagEnvelope;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.paxos.CasCall.Applied;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.CasAcceptor;
import io.murmur.quorum.replica.Replica;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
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
 * <p>With up to three replicas, the local replica and any peer form a majority. The operations are then applied to the
 * local cell immediately, and one round trip checks that this cell was current (decision 0058). If it was not, both
 * phases follow.
 * <h2>Plain writes</h2>
 *
 * <p>Plain writes do not run Paxos, but a write that arrives below a promised ballot is not acknowledged, and is
 * restamped above it. Suppose that x is settled on one majority and a higher ballot is prepared on another. The
 * majorities share a replica. Had that replica promised before x arrived, x would not be settled on it; so x arrived
 * first, and the proposer saw it. Quorum writes and atomic operations are thus ordered by version, and neither loses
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
 * ballot, and any proposal in flight is in doubt.
 */
final class CasProposer implements PendingOperation {

    /** Interval for checking whether enough replicas are reachable again to resolve an in-doubt proposal. */
    private static final Duration IN_DOUBT_POLL_INTERVAL = Duration.ofMillis(100);

    /** Delay of the next prepare phase after finding a transaction's intent, unless this shard resolves it sooner. */
    private static final long LOCK_BACKOFF_NANOS = Duration.ofMillis(20).toNanos();

    /** The same if that needs another region. Fast local rounds would preempt every attempt to resolve the intent. */
    private static final long REMOTE_LOCK_BACKOFF_NANOS = Duration.ofMillis(400).toNanos();

    /** No request has this id. */
    private static final long NO_REQUEST_ID = -1;

    private enum Phase {
        PREPARING,
        ACCEPTING,
        /** Checking that the local cell is current, for operations that change nothing. */
        CONFIRMING,
        PAUSED,
        ENDED
    }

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
            BiConsumer<Key, TransactionLock> resolveLock,
            BiConsumer<Key, CasProposer> onEnd) {}

    /**
     * A cell that the replicas are asked to accept.
     *
     * @param operations the operations that produced the cell
     * @param isInOneTrip whether it needed no separate prepare phase
     * @param next the ballot to promise together with this cell, or null
     */
    private record Proposal(
            Cell cell,
            List<Applied<?>> operations,
            boolean isInOneTrip,
            @Nullable Version next) {}

    private final CallContext context;
    private final Shared shared;
    private final Key key;
    private final Consistency level;
    private final CasQueue queue;
    private final InDoubtProposals doubts = new InDoubtProposals();
    private final BatchDelay delay;
    private final CasTimer timer;
    private TraceRecorder trace;
    private Phase phase = Phase.PAUSED;
    private CasRound round;
    private long id = NO_REQUEST_ID;
    private Version ballot;
    private long deadlineNanos;
    private @Nullable Proposal proposal;

    /** The intent that has blocked the last round, if any. */
    private @Nullable TransactionLock blockingLock;
    /** Whether this shard has recently run another atomic operation on the key. */
    private boolean isFollowUp;

    private boolean isTimeoutShortened;
    /** Whether the fast path has been tried since the last batch completed. */
    private boolean hasTriedFastPath;
    /** The read-only batch that is being confirmed. */
    private @Nullable CasBatch unconfirmed;

    /** Releases the key on the local replica; null unless the current round holds it. */
    private @Nullable Runnable releaseKey;

    /** The reason why the next round has not started. Between two batches, operations wait behind earlier ones. */
    private WaitCause pauseCause = WaitCause.QUEUE;

    /** Creates a proposer for {@code key}, and queues its first operation. */
    CasProposer(CallContext context, Shared shared, Key key, Consistency level, ReplicaPlan plan, CasCall<?> first) {
        this.context = context;
        this.shared = shared;
        this.key = key;
        this.level = level;
        this.queue = new CasQueue(context);
        this.delay = new BatchDelay(key, shared.failedDelays());
        this.timer = new CasTimer(context, shared.fairness(), key);
        this.round = new CasRound(context, plan, level, 0);
        this.trace = first.trace();
        this.ballot = Version.ZERO;
        add(first);
    }

    @Override
    public TraceRecorder trace() {
        return trace;
    }

    @Override
    public ReplicaPlan plan() {
        return round.plan();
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
        queue.add(call, phase == Phase.PREPARING);
        call.onQueued(context.now());
        long remainingNanos = call.trace().deadlineNanos() - call.queuedNanos();
        call.setDeadlineTimer(
                context.timers().after(Duration.ofNanos(Math.max(0, remainingNanos)), () -> expire(call)));
        if (blockingLock != null && call.canBypass(blockingLock)) {
            start();
        } else if (delay.isEndedBy(call, queue.size())) {
            // The rest of a pipeline may arrive in this event-loop iteration.
            timer.after(0, this::start);
        }
    }

    // ---- prepare phase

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
        timer.stop();
        delay.end(queue.size());
        queue.recordWait(pauseCause);
        pauseCause = WaitCause.QUEUE;
        blockingLock = null;
        releaseKey();
        if (expireOverdue()) {
            return;
        }
        CasCall<?> oldest = queue.oldestPending();
        deadlineNanos = queue.latestDeadlineNanos();
        if (oldest == null) {
            end();
            return;
        }
        trace = oldest.trace();
        if (yieldIfContended()) {
            return;
        }
        queue.markDelayedAsRetries();
        ReplicaPlan plan = round.plan();
        if (context.plans().isOutdated(plan)) {
            context.counters().increment(QuorumCounter.REROUTES);
            plan = context.plans().plan(key, plan.replicas());
        }
        queue.onRoundStart();
        PreparedBallot prepared = shared.preparedBallots().take(key, plan.epoch(), level);
        isFollowUp = prepared != null && prepared.isBusy();
        if (prepared != null
                && doubts.isEmpty()
                && queue.canUsePreparedBallot(prepared)
                && tryPreparedBallot(prepared, plan)) {
            return;
        }
        ReadOutcome.Found local =
                plan.self() >= 0 && doubts.isEmpty() ? context.replica().readFromMemory(key, true) : null;
        if (local != null && canUseFastPath(plan) && tryFastPath(local.cell(), plan)) {
            if (prepared != null && phase == Phase.CONFIRMING) {
                // A confirmation sends no ballot, so the next change can still use the prepared one.
                shared.preparedBallots().put(key, prepared);
            }
            return;
        }
        // The local replica may still be storing the result of the previous operation.
        isFollowUp |= local == null && context.replica().hasPromise(key);
        ballot = context.hybridClock().stamp();
        if (nextRound(Phase.PREPARING, plan)) {
            List<IdempotencyKey> origins = queue.originsToCheck(doubts.calls());
            send(new PeerRequest.Prepare(
                    id, plan.epoch(), deadlineNanos, key, ballot, doubts.lowestVersion(), origins, priority));
        }
    }

    /**
     * Postpones the round if this shard is yielding a contended key to other coordinators, and returns whether it did.
     * Does not yield with an in-doubt proposal, a transaction step or a close deadline.
     */
    private boolean yieldIfContended() {
        long nanos = timer.yieldNanos(deadlineNanos);
        if (nanos == 0 || !doubts.isEmpty() || queue.hasTransactionStep()) {
            return false;
        }
        pause(WaitCause.CONFLICT, nanos, this::start);
        return true;
    }

    /**
     * Tries to skip the prepare phase by using a ballot that a majority has already promised.
     *
     * @return false if a prepare phase is needed
     */
    private boolean tryPreparedBallot(PreparedBallot prepared, ReplicaPlan plan) {
        Version next = prepared.next();
        long now = context.wallMillis();
        if (next == null || now - next.wallMillis() > PreparedBallot.MAX_AGE_MILLIS) {
            return false;
        }
        ballot = next;
        CasBatch batch = new CasBatch(context, queue, prepared.cell(), ballot);
        batch.applySpeculatively();
        if (!batch.isChanged()) {
            return false;
        }
        accept(batch.cell(), batch, batch.ancestry(batch.cell(), version -> null), plan, true, null);
        return true;
    }

    private boolean canUseFastPath(ReplicaPlan plan) {
        return !hasTriedFastPath
                && CasRound.isMajorityWithAnyPeer(plan, level)
                && !queue.hasPossibleRetry()
                && !shared.fairness().isContended(key);
    }

    /**
     * Applies the queued operations to the local replica's cell, and starts the round trip that validates the result.
     *
     * @return false if a prepare phase is needed
     */
    private boolean tryFastPath(@Nullable Cell local, ReplicaPlan plan) {
        hasTriedFastPath = true;
        ballot = context.hybridClock().stamp();
        if (local != null && !ballot.isAfter(local.version())) {
            return false;
        }
        CasBatch batch = new CasBatch(context, queue, local, ballot);
        batch.applySpeculatively();
        if (batch.isEmpty() || batch.hasUnrecordedIds()) {
            return false;
        }
        return batch.isChanged() ? tryConditionalAccept(batch, local, plan) : tryConfirm(batch, local, plan);
    }

    private boolean tryConditionalAccept(CasBatch batch, @Nullable Cell local, ReplicaPlan plan) {
        Replica replica = context.replica();
        List<ProposalRecord> ancestry = batch.ancestry(batch.cell(), version -> replica.linkOf(key, version));
        if (!replica.tryPromise(key, ancestry.getFirst(), context.calls().nextId())) {
            return false;
        }
        accept(batch.cell(), batch, ancestry, plan, true, local == null ? Digest.ABSENT : Digest.of(local));
        return true;
    }

    /** Confirms a batch that changes nothing in the same way as a SERIAL read, without a promise. */
    private boolean tryConfirm(CasBatch batch, @Nullable Cell local, ReplicaPlan plan) {
        if (batch.hasIds()
                || batch.hasFence()
                || !context.replica().isSettled(key, local)
                || (local != null && context.limits().expiredWithinClockSkew(local, context.wallMillis()))) {
            return false;
        }
        unconfirmed = batch;
        if (nextRound(Phase.CONFIRMING, plan)) {
            round.confirm(trace, new PeerRequest.ReadDigest(id, plan.epoch(), deadlineNanos, key), local);
        }
        return true;
    }

    /** Sets up the next phase, and returns whether enough replicas are alive to run it. */
    private boolean nextRound(Phase phaseOfRound, ReplicaPlan plan) {
        context.calls().close(id);
        phase = phaseOfRound;
        id = context.calls().open(this);
        isTimeoutShortened = false;
        round = new CasRound(context, plan, level, context.plans().alive(plan));
        trace.redirectWaits(queue.waitsOfRound(round.startedNanos()), round.startedNanos());
        if (round.responses().cannotSucceed() && waitForReplicas()) {
            return false;
        }
        trace.recordUnreachable(plan, round.unreachable());
        if (round.responses().cannotSucceed()) {
            fail(round.unavailable());
            return false;
        }
        timer.after(timer.roundTimeoutNanos(deadlineNanos), this::onRoundTimeout);
        return true;
    }

    /**
     * Schedules a restart if unreachable replicas are worth waiting for, and returns whether it did. This phase has
     * sent nothing, so its proposal is not in doubt.
     */
    private boolean waitForReplicas() {
        Timer retry = round.scheduleLivenessRetry(deadlineNanos, this::start);
        if (retry == null && !doubts.calls().isEmpty()) {
            // Only those replicas can resolve the in-doubt proposal, so keep waiting until the deadline.
            retry = context.timers().after(IN_DOUBT_POLL_INTERVAL, this::start);
        }
        if (retry == null) {
            return false;
        }
        pause(WaitCause.REPLICA, retry);
        timer.resetRoundTimeout();
        timer.resetConflicts();
        proposal = null;
        return true;
    }

    private void send(PeerRequest request) {
        round.sendToPeers(trace, request);
        // The local replica comes last: it may reply synchronously, which may end this round or start the next.
        round.sendToSelf(trace);
    }

    @Override
    public void receive(long replyId, int index, PeerReply reply) {
        if (replyId == id && phase != Phase.ENDED && round.recordReply(index, reply)) {
            if (reply instanceof PeerReply.Promised promise
                    && timer.allowFor(promise.cell())
                    && phase == Phase.PREPARING
                    && !isTimeoutShortened) {
                timer.after(timer.roundTimeoutNanos(deadlineNanos), this::onRoundTimeout);
            }
            if (round.canAcceptLocally()) {
                round.sendToSelf(trace);
            } else {
                advance();
            }
        }
    }

    private void advance() {
        switch (phase) {
            case PREPARING, ACCEPTING -> {
                if (round.responses().isMet()) {
                    context.times().recordRoundTrip(context.now() - round.startedNanos());
                    if (phase == Phase.ACCEPTING) {
                        accepted();
                    } else if (doubts.needsMorePromises(round)) {
                        awaitMorePromises();
                    } else if (round.responses().acknowledged() == round.plan().localMask()) {
                        // A sole replica promises synchronously, so a chain of operations could overflow the stack.
                        timer.after(0, this::validateTags);
                    } else {
                        validateTags();
                    }
                } else if (round.responses().cannotSucceed() && !round.mayAllReject()) {
                    abandonRound();
                } else if (round.preemptingVersion() != null && !isTimeoutShortened) {
                    isTimeoutShortened = true;
                    timer.after(timer.preemptedTimeoutNanos(deadlineNanos), this::onRoundTimeout);
                }
            }
            case CONFIRMING -> {
                if (round.responses().isMet()) {
                    CasBatch batch = Objects.requireNonNull(unconfirmed);
                    Cell current = batch.current();
                    complete(
                            batch.operations(),
                            current == null ? null : current.version(),
                            round.responses().counted());
                } else {
                    // Do not wait for the other peer, which may be stalled.
                    start();
                }
            }
            case PAUSED, ENDED -> {}
        }
    }

    /** Waits for the other replicas' evidence on an in-doubt proposal, unless all live replicas have promised. */
    private void awaitMorePromises() {
        if (round.preemptingVersion() != null) {
            onPreempted(round.preemptingVersion());
        } else if (!round.awaitsReplies()) {
            validateTags();
        }
    }

    private void abandonRound() {
        if (context.plans().isOutdated(round.plan())) {
            restart(Reason.RING_CHANGE);
        } else if (round.preemptingVersion() != null) {
            onPreempted(round.preemptingVersion());
        } else if (round.failure() instanceof Failure.Overloaded) {
            recordInDoubt();
            pause(WaitCause.REPLICA, context.times().afterOverloadBackoff(trace, () -> restart(Reason.REPLACEMENT)));
        } else if (!round.isAwaitingNewerRing()) {
            recordInDoubt();
            fail(round.failure());
        }
    }

    /**
     * Handles a higher ballot. Backs off before retrying, because an immediate retry could livelock with the other
     * proposer.
     */
    private void onPreempted(Version version) {
        long tooFarAhead = context.hybridClock().millisTooFarAhead(version);
        recordInDoubt();
        if (tooFarAhead > 0) {
            fail(new Failure.ClockDrift(tooFarAhead, Effect.NONE));
            return;
        }
        context.hybridClock().observe(version);
        context.counters().increment(QuorumCounter.CHANGE_CONFLICTS);
        context.hotKeys().onConflict(key, context.now());
        long backoffNanos = timer.nextBackoffNanos(ballot, round.startedNanos(), deadlineNanos);
        Version priority = timer.priority();
        pause(WaitCause.CONFLICT, round.isReserved() || priority != null ? 0 : backoffNanos, () -> {
            trace.startNextAttempt(Reason.CONFLICT, round.plan());
            start(priority);
        });
    }

    /** Pauses until an abandoned intent has been resolved. The step that resolves it ends the pause. */
    private void awaitResolution(TransactionLock lock) {
        boolean needsOtherRegion = round.plan().staysInRegion(level)
                && !context.plans().localRegion().equals(lock.region());
        pause(WaitCause.CONFLICT, needsOtherRegion ? REMOTE_LOCK_BACKOFF_NANOS : LOCK_BACKOFF_NANOS, this::start);
        blockingLock = lock;
        shared.resolveLock().accept(key, lock);
    }

    private void pause(WaitCause cause, long nanos, Runnable callback) {
        pause(cause, context.timers().after(Duration.ofNanos(nanos), callback));
    }

    private void pause(WaitCause cause, Timer resume) {
        endRoundWaits();
        pauseCause = cause;
        phase = Phase.PAUSED;
        context.calls().close(id);
        timer.set(resume);
        releaseKey();
    }

    /** Stops the trace from recording waits, because the operations no longer wait for its replies. */
    private void endRoundWaits() {
        trace.redirectWaits(WaitRecorder.NONE, round.startedNanos());
    }

    /** Abandons a phase whose replies take too long, and retries. */
    private void onRoundTimeout() {
        boolean isPastHalfTime = context.now() - trace.startedNanos() > trace.deadlineNanos() - context.now();
        if (phase == Phase.PREPARING && round.responses().isMet() && isPastHalfTime) {
            // Stop waiting for further promises, so that a stalled replica does not fail the key's other operations.
            validateTags();
        } else if (round.preemptingVersion() == null) {
            trace.timedOut(Action.PREPARE, Action.ACCEPT, Action.DIGEST);
            timer.doubleRoundTimeout();
            restart(Reason.REPLACEMENT);
        } else {
            onPreempted(round.preemptingVersion());
        }
    }

    private void restart(Reason reason) {
        recordInDoubt();
        trace.startNextAttempt(reason, round.plan());
        start();
    }

    /** Records an abandoned proposal as in doubt, unless every replica has rejected it permanently. */
    private void recordInDoubt() {
        if (phase == Phase.ACCEPTING && proposal != null && round.mayBeAccepted()) {
            doubts.add(proposal.cell().version(), round.plan().epoch(), proposal.operations());
        }
        proposal = null;
    }

    /** Ends the prepare phase. If the newest cell has tags, first reads their records. */
    private void validateTags() {
        if (!(round.promised().newest() instanceof Cell.Live entry)
                || TagEnvelope.tags(entry).isEmpty()) {
            onPromised(true);
            return;
        }
        // Ignore further promises, which could contain another cell. The reads have their own timeout.
        context.calls().close(id);
        id = NO_REQUEST_ID;
        timer.stop();
        CasRound validated = round;
        context.tags()
                .validate(
                        key,
                        entry,
                        round.plan().majorityLevel(level),
                        deadlineNanos,
                        areValid -> {
                            if (round == validated && phase == Phase.PREPARING) {
                                onPromised(areValid);
                            }
                        },
                        failure -> {
                            if (round == validated && phase == Phase.PREPARING) {
                                fail(failure);
                            }
                        });
    }

    /** Applies the queued operations once a majority has promised, and starts the accept phase if needed. */
    private void onPromised(boolean areTagsValid) {
        if (expireOverdue()) {
            return;
        }
        Cell current = round.promised().newest();
        if (current != null && !ballot.isAfter(current.version())) {
            onPreempted(current.version());
            return;
        }
        if (queue.markDelayedAsRetries() || queue.markKnownAsRetries(round.promised(), current)) {
            start();
            return;
        }
        CasBatch batch = new CasBatch(context, queue, current, ballot);
        batch.setTagsValid(areTagsValid);
        batch.findAlreadyApplied(doubts.resolve(round), round.promised(), round.timeout(Effect.UNKNOWN));
        batch.applyAll();
        if (phase != Phase.PREPARING) {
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
            completeReadOnly(batch, current);
        } else {
            Cell cell = batch.isChanged() ? batch.cell() : batch.unchangedCell();
            boolean isSettled = current == null || round.isSettled(current);
            List<ProposalRecord> ancestry = batch.ancestry(
                    cell, version -> isSettled ? null : round.promised().linkOf(version));
            accept(cell, batch, ancestry, round.plan(), false, null);
        }
    }

    /**
     * Completes a read-only batch without an accept phase. Operations that arrived after the prepare request wait for
     * the next round: their clients may have seen a newer value elsewhere, and only an accept phase would detect that.
     */
    private void completeReadOnly(CasBatch batch, @Nullable Cell current) {
        List<Applied<?>> inTime = batch.operations().stream()
                .filter(applied -> queue.arrivedBeforePrepare(applied.call()))
                .toList();
        shared.preparedBallots().putUnused(key, current, ballot, round.plan().epoch(), level);
        complete(inTime, current == null ? null : current.version(), Integer.bitCount(round.holdersOf(current)));
    }

    // ---- accept phase

    /**
     * Starts the accept phase.
     *
     * @param basis the condition, if only the local replica has promised the ballot; otherwise null
     */
    private void accept(
            Cell cell,
            CasBatch batch,
            List<ProposalRecord> ancestry,
            ReplicaPlan plan,
            boolean isInOneTrip,
            @Nullable Digest basis) {
        Version next = (isFollowUp || batch.expectsFollowUp()) && cell.weightBytes() <= PreparedBallot.MAX_BYTES
                ? context.hybridClock().stamp()
                : null;
        Cell current = batch.current();
        Version replaced = current == null ? Version.ZERO : current.version();
        Invariants.check(ballot.isAfter(replaced), "ballot %s would replace the newer cell %s", ballot, replaced);
        Invariants.check(next == null || next.isAfter(ballot), "ballot %s is followed by ballot %s", ballot, next);
        proposal = new Proposal(cell, batch.operations(), isInOneTrip, next);
        timer.allowFor(cell);
        if (nextRound(Phase.ACCEPTING, plan)) {
            PeerRequest request =
                    new PeerRequest.Accept(id, plan.epoch(), deadlineNanos, key, cell, ancestry, next, basis);
            if (basis != null) {
                sendConditionally(request);
            } else if (round.isLastPair()) {
                sendToPeerFirst(request);
            } else {
                send(request);
            }
        }
    }

    /** Sends a proposal that only the local replica has promised, once that promise is durable. */
    private void sendConditionally(PeerRequest request) {
        CasRound promised = round;
        trace.startLocalWait(WaitCause.DISK);
        context.replica().whenPromiseIsDurable(ballot, () -> {
            if (round != promised || phase != Phase.ACCEPTING) {
                return;
            }
            trace.endLocalWait();
            if (round.isLastPair()) {
                sendToPeerFirst(request);
            } else {
                round.sendToPeers(trace, request);
            }
        });
    }

    /**
     * Makes the two live replicas agree on a proposal: the local one holds the key, and accepts after the peer. If only
     * one of them accepted and a plain write followed, only the replica that is down would know the outcome.
     */
    private void sendToPeerFirst(PeerRequest request) {
        CasRound holding = round;
        releaseKey = context.replica().hold(key, ballot);
        context.replica().findConflict(key, ballot, conflicting -> {
            if (round != holding || phase != Phase.ACCEPTING) {
                return;
            }
            if (conflicting == null) {
                round.sendToPeers(trace, request);
            } else {
                onPreempted(conflicting);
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

    private void accepted() {
        Proposal accepted = Objects.requireNonNull(proposal);
        if (round.propagate(id, trace, accepted.cell())) {
            id = NO_REQUEST_ID;
        }
        doubts.clear();
        if (accepted.isInOneTrip()) {
            context.counters().increment(QuorumCounter.CHANGES_IN_ONE_TRIP);
        }
        boolean hadConflict = timer.recordSuccess();
        // After a conditional accept, the next operation can take the fast path again.
        if (!hadConflict && (accepted.next() != null || !round.isConditional())) {
            shared.preparedBallots()
                    .put(
                            key,
                            new PreparedBallot(
                                    accepted.cell(),
                                    accepted.next(),
                                    round.plan().epoch(),
                                    level,
                                    true,
                                    isFollowUp || accepted.next() == null));
        }
        complete(
                accepted.operations(),
                accepted.cell().version(),
                Integer.bitCount(round.responses().acknowledged()));
        context.tags().extendRecords(key, accepted.cell());
    }

    private void complete(List<Applied<?>> all, @Nullable Version version, int holders) {
        context.calls().close(id);
        timer.stop();
        phase = Phase.PAUSED;
        proposal = null;
        hasTriedFastPath = false;
        endRoundWaits();
        timer.resetConflicts();
        timer.resetRoundTimeout();
        int required = round.responses().required();
        int waiting = queue.size() - all.size();
        all.forEach(applied -> applied.complete(version, holders, required));
        if (phase == Phase.ENDED) {
            return;
        }
        queue.removeCompleted();
        long delayNanos = delay.begin(all.size(), waiting, queue.size(), context.now() - round.startedNanos());
        if (delayNanos > 0 && !queue.hasTransactionStep()) {
            pause(WaitCause.QUEUE, delayNanos, this::start);
        } else {
            start();
        }
    }

    // ---- timeouts and failures

    private void expire(CasCall<?> call) {
        if (call.isCompleted()) {
            return;
        }
        Set<CasCall<?>> inDoubt = doubts.calls();
        if (phase == Phase.ACCEPTING && proposal != null) {
            InDoubtProposals.addModifying(proposal.operations(), inDoubt);
        }
        if (call.trace() == trace) {
            trace.timedOut(Action.PREPARE, Action.ACCEPT, Action.DIGEST);
        }
        trace.endWait();
        call.recordWait(pauseCause, context.now());
        queue.fail(call, round.timeout(inDoubt.contains(call) ? Effect.UNKNOWN : Effect.NONE));
        if (phase != Phase.ENDED && queue.areAllCompleted()) {
            end();
        }
    }

    /**
     * Fails the operations whose deadline has passed, and returns whether none is left. After a stall, replies or a
     * retry timer can run before the deadline timers, and an operation that its client has abandoned must not be
     * applied.
     */
    private boolean expireOverdue() {
        long now = context.now();
        for (CasCall<?> call : queue.all()) {
            if (now - call.trace().deadlineNanos() >= 0) {
                expire(call);
            }
        }
        return phase == Phase.ENDED;
    }

    /** Fails all queued operations. */
    private void fail(Failure failure) {
        Set<CasCall<?>> inDoubt = doubts.calls();
        List<CasCall<?>> all = queue.all();
        Failure unknown = QuorumFailures.withUnknownEffect(failure, round.timeout(Effect.UNKNOWN));
        Failure none = QuorumFailures.withoutEffect(failure);
        end();
        all.forEach(call -> queue.fail(call, inDoubt.contains(call) ? unknown : none));
    }

    private void end() {
        phase = Phase.ENDED;
        endRoundWaits();
        context.calls().close(id);
        shared.onEnd().accept(key, this);
        queue.clear();
        timer.stop();
        releaseKey();
    }

    @Override
    public void ringChanged() {
        switch (phase) {
            case PREPARING, ACCEPTING, CONFIRMING -> {
                if (context.plans().isOutdated(round.plan())) {
                    restart(Reason.RING_CHANGE);
                } else {
                    advance();
                }
            }
            case PAUSED, ENDED -> {}
        }
    }
}
