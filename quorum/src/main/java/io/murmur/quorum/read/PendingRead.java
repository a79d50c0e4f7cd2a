package io.murmur.quorum.read;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.atomic.SnapshotRead;
import io.murmur.cluster.message.ChangeTimes;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.timing.WaitCause;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace.Action;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallTimes;
import io.murmur.quorum.call.PendingOperation;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.paxos.CasCall;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One read in flight. Requests the cell from the nearest replica, and digests from as many others as the level
 * requires, like Cassandra's digest reads.
 *
 * <p>If the digests match, the read completes. Otherwise it fetches the cells that may be newer, and starts or joins a
 * {@link ReadRepair}. Stale replicas that the level does not need are repaired in the background.
 *
 * <p>A replica that rejects the read is replaced immediately. If one is slow, {@link HedgedRead} contacts
 * another. Any set of replies that meets the level suffices.
 *
 * <p>When the ring changes, the read restarts with its original deadline. If a replica reports a ring that this node
 * does not have yet, the read waits for that ring until the deadline.
 */
final class PendingRead implements PendingOperation, HedgedRead.Read {

    /** A read waits for an earlier atomic operation for at most its remaining time divided by this number. */
    private static final int START_DELAY_DIVISOR = 2;

    /**
     * One in this many reads that needed another replica's settled copy rewrites the cell. After a node has joined, hot
     * keys thus return to one round trip, and reading each key once causes few writes.
     */
    private static final int READS_PER_REWRITE = 16;

    /** The time by which a settled copy may be overdue before the read uses Paxos, which usually writes. */
    private static final Duration MIN_FALLBACK_DELAY = Duration.ofMillis(10);

    private final ReadCall call;
    private final CallContext context;
    private final ReplicaPlan plan;
    private final QuorumRule rule;
    private final HedgedRead hedge;

    private final ReadResponses responses;
    private int contacted;
    private int cellRequested;
    /** Replicas contacted at the start. Only their latency can be measured from the start time. */
    private int initiallyContacted;
    /** Replicas that are down or rejected the read. */
    private int failed;
    /** The highest epoch in a stale-ring rejection. */
    private long rejectionEpoch;

    /** Peers whose cell is older than the {@link SnapshotRead} that this read is a part of. */
    private int heldAtStart;

    private long startedNanos;
    private long id;
    private boolean hasStarted;
    private boolean hasMismatch;
    private boolean ended;
    private @Nullable Failure rejection;
    private @Nullable Timer deadline;

    /** Limits the wait for settled copies; null unless this read has requested them. */
    private @Nullable Timer paxosFallback;

    PendingRead(ReadCall call) {
        this.call = call;
        this.context = call.context();
        this.plan = call.plan();
        this.rule = call.rule();
        this.responses = new ReadResponses(plan.size());
        this.hedge = new HedgedRead(call, this);
    }

    @Override
    public TraceRecorder trace() {
        return call.trace();
    }

    @Override
    public ReplicaPlan plan() {
        return plan;
    }

    /**
     * Starts after an earlier atomic operation on the key completes, so that the read sees its effect. The wait is
     * bounded, because the read may succeed even if the operation lacks a quorum.
     */
    void startAfter(CasCall<?> operation) {
        long remainingNanos = call.trace().deadlineNanos() - context.now();
        Timer timeout = context.timers()
                .after(
                        Duration.ofNanos(CallTimes.fractionOfRemaining(remainingNanos, START_DELAY_DIVISOR)),
                        this::startOnce);
        operation.whenCompleted(() -> {
            timeout.cancel();
            startOnce();
        });
    }

    private void startOnce() {
        if (!hasStarted) {
            trace().callerWaits().addWait(WaitCause.QUEUE, trace().startedNanos(), context.now());
            start();
        }
    }

    void start() {
        hasStarted = true;
        int alive = context.plans().alive(plan);
        failed = plan.all() & ~alive;
        if (!rule.isMetBy(alive, plan)) {
            if (context.plans().scheduleLivenessRetry(call.trace().deadlineNanos(), plan, alive, this::restart)
                    != null) {
                return;
            }
            call.trace().recordUnreachable(plan, failed);
            fail(new Failure.Unavailable(rule.counted(alive, plan), rule.required(alive, plan)));
            return;
        }
        call.trace().recordUnreachable(plan, failed);
        startedNanos = context.now();
        if (call.trace().deadlineNanos() - startedNanos <= 0) {
            fail(Failure.Timeout.notStarted(rule.required(0, plan)));
            return;
        }
        call.hedgeLimiter().recordRequest();
        id = context.calls().open(this);
        int targets = call.nearestOf(alive);
        initiallyContacted = targets;
        int first = call.firstOf(targets);
        // Send the digest requests first: they need a round trip, while the nearest replica may be local.
        for (int index = 0; index < plan.size(); index++) {
            if (index != first && (targets & (1 << index)) != 0) {
                requestDigest(index);
            }
        }
        requestCell(first, call.trace().reason());
        if (!ended) {
            scheduleResendOrExpiry();
            hedge.schedule();
        }
    }

    /**
     * Continues a read from a {@code ReadBatch}, which has requested the local cell and the digest of {@code peer}.
     *
     * @param firstReply the cell or digest that has arrived at {@code firstReplyNanos}, or null if neither has
     * @param isPeerOverdue whether to hedge immediately if the peer has not replied
     */
    void resumeFromBatch(
            long requestId, NodeId peer, @Nullable PeerReply firstReply, long firstReplyNanos, boolean isPeerOverdue) {
        id = requestId;
        startedNanos = call.trace().startedNanos();
        cellRequested = 1 << plan.self();
        contacted = cellRequested | 1 << plan.indexOf(peer);
        failed = plan.all() & ~context.plans().alive(plan) & ~contacted;
        call.trace().readInBatch(peer);
        if (firstReply != null) {
            int index = firstReply instanceof PeerReply.ReadReply ? plan.self() : plan.indexOf(peer);
            call.trace().recordReply(plan.node(index), firstReply, firstReplyNanos);
            receive(id, index, firstReply);
        }
        // The batch has recorded the latency of the first reply.
        initiallyContacted = awaitedReplicas();
        if (context.plans().isOutdated(plan)) {
            reroute();
            return;
        }
        context.calls().register(id, this);
        scheduleResendOrExpiry();
        if (isPeerOverdue && isAwaited(plan.indexOf(peer))) {
            hedge.start();
        } else {
            hedge.schedule();
        }
    }

    private void restart() {
        if (context.plans().isOutdated(plan)) {
            reroute();
        } else {
            start();
        }
    }

    private void requestCell(int index, Reason reason) {
        contacted |= 1 << index;
        cellRequested |= 1 << index;
        context.requests().send(call.trace(), plan, index, call.read(id), reason);
    }

    @Override
    public void requestCells(int indexes, Reason reason) {
        for (int index = 0; index < plan.size() && !ended; index++) {
            if ((indexes & (1 << index)) != 0) {
                requestCell(index, reason);
            }
        }
    }

    private void requestDigest(int index) {
        contacted |= 1 << index;
        context.requests()
                .send(
                        call.trace(),
                        plan,
                        index,
                        call.readDigest(id),
                        call.trace().reason());
    }

    @Override
    public int awaitedReplicas() {
        return contacted & ~failed & ~responses.all();
    }

    @Override
    public int spareReplicas() {
        return call.replacements(contacted | failed, replied());
    }

    private boolean isAwaited(int index) {
        return (awaitedReplicas() & (1 << index)) != 0;
    }

    /** Returns the replicas that have replied to all requests of this read. */
    private int replied() {
        return responses.complete(cellRequested) & ~failed;
    }

    @Override
    public void receive(long replyId, int index, PeerReply reply) {
        if (ended || replyId != id) {
            return;
        }
        switch (reply) {
            case PeerReply.ReadReply response -> {
                recordLatency(index);
                failed &= ~(1 << index);
                responses.add(index, response);
                recordChangeTime(index, response.times());
                advance();
            }
            case PeerReply.DigestReply response -> {
                recordLatency(index);
                if (responses.hasNotReplied(index)) {
                    failed &= ~(1 << index);
                    responses.add(index, response);
                    recordChangeTime(index, response.times());
                }
                advance();
            }
            case PeerReply.Refused rejected -> {
                if (!responses.isCellKnown(index)) {
                    rejected(index, rejected);
                }
            }
            case PeerReply.WriteReply ignored -> {}
            case PeerReply.HintStored ignored -> {}
            case PeerReply.Promised ignored -> {}
            case PeerReply.Accepted ignored -> {}
            case PeerReply.ParentMissing ignored -> {}
            case PeerReply.BallotRejected ignored -> {}
            case PeerReply.DuplicateWrite ignored -> {}
        }
    }

    private void recordChangeTime(int index, @Nullable ChangeTimes times) {
        SnapshotRead snapshot = call.snapshot();
        heldAtStart &= ~(1 << index);
        if (snapshot != null && snapshot.wasHeldAtStart(plan.node(index), times)) {
            heldAtStart |= 1 << index;
        }
    }

    private void rejected(int index, PeerReply.Refused reply) {
        if (reply.failure() instanceof Failure.StaleRing) {
            rejectionEpoch = Math.max(rejectionEpoch, reply.epoch());
        }
        failed |= 1 << index;
        rejection = QuorumFailures.mostRelevant(rejection, reply.failure());
        requestCells(call.replacements(contacted | failed, contacted & ~failed), Reason.REPLACEMENT);
        advance();
    }

    @Override
    public void ringChanged() {
        if (context.plans().isOutdated(plan)) {
            reroute();
        } else {
            advance();
        }
    }

    @Override
    public void recordOutstandingLatencies() {
        for (int index = 0; index < plan.size(); index++) {
            if (isAwaited(index)) {
                recordLatency(index);
            }
        }
    }

    private void recordLatency(int index) {
        if (index != plan.self() && responses.hasNotReplied(index) && (initiallyContacted & (1 << index)) != 0) {
            context.plans().latency(plan.node(index)).record(context.now() - startedNanos);
        }
    }

    private void advance() {
        if (ended) {
            return;
        }
        int replied = responses.all() & ~failed;
        if (!rule.isMetBy(replied, plan)) {
            handleMissingQuorum();
            return;
        }
        if (!responses.isAnyCellKnown()) {
            ensureCellRequested(replied);
            return;
        }
        decide(replied, responses.newest());
    }

    private void handleMissingQuorum() {
        if (!cannotSucceed()) {
            return;
        }
        if (context.plans().isOutdated(plan)) {
            reroute();
        } else if (rejection instanceof Failure.Overloaded) {
            close();
            call.retryAfterOverload();
        } else if (!context.plans().isAwaitingRing(plan, rejectionEpoch)) {
            fail(rejection == null ? call.timeout(replied()) : rejection);
        }
    }

    private boolean cannotSucceed() {
        return !rule.isMetBy(plan.all() & ~failed, plan);
    }

    private void reroute() {
        close();
        context.counters().increment(QuorumCounter.REROUTES);
        new PendingRead(call.nextAttempt(Reason.RING_CHANGE)).start();
    }

    /** Ensures that a request for the full cell is in flight when only digests have arrived. */
    private void ensureCellRequested(int replied) {
        if ((cellRequested & ~failed) == 0) {
            requestCell(call.firstOf(replied), Reason.REPLACEMENT);
        }
    }

    private void decide(int replied, @Nullable Cell newest) {
        responses.compareWith(newest);
        int equal = responses.equal() & replied;
        int older = responses.older() & replied;
        if (!rule.isMetBy(equal & responses.settled(), plan) && call.needsSettled(newest)) {
            readThroughPaxos();
            return;
        }
        if (isUnsettled(equal)) {
            findSettledCopies(equal & ~responses.unsettled());
            return;
        }
        if (rule.isMetBy(equal, plan)) {
            finish(newest, equal, older);
            return;
        }
        if (!hasMismatch) {
            hasMismatch = true;
            context.counters().increment(QuorumCounter.DIGEST_MISMATCHES);
        }
        if (rule.isMetBy(equal | older, plan) && newest != null) {
            close();
            int counting = call.isOrderedWithPaxos() ? equal & ~responses.unsettled() : equal;
            if (rule.isMetBy(counting | older, plan)) {
                call.repairAndComplete(new DigestMismatch(call, newest, counting, older, failed, rejection));
            } else {
                call.readThroughPaxos();
            }
            return;
        }
        int possiblyNewer = replied & ~equal & ~older & ~cellRequested;
        requestCells(possiblyNewer, Reason.DISAGREEMENT);
    }

    /**
     * Asks the remaining replicas whether the cell is settled, because all cells that a new replica has copied are
     * unsettled there. Uses Paxos if they cannot complete a quorum or are slow.
     *
     * @param settled the replicas that have reported a settled copy
     */
    private void findSettledCopies(int settled) {
        int remaining = plan.all() & ~failed & ~responses.all();
        if (!rule.isMetBy(settled | remaining, plan)) {
            readThroughPaxos();
        } else if (paxosFallback == null) {
            Duration delay = Duration.ofNanos(context.plans().hedgeDelayNanos(plan, remaining));
            paxosFallback = context.timers().after(delay.plus(MIN_FALLBACK_DELAY), this::readThroughPaxos);
            for (int left = remaining & ~contacted; left != 0 && !ended; left &= left - 1) {
                requestDigest(Integer.numberOfTrailingZeros(left));
            }
        }
    }

    private void readThroughPaxos() {
        close();
        if (call.countsAsAccess() && Cell.hasExpired(responses.newest(), context.wallMillis())) {
            context.accessListener().onMiss(trace().key(), responses.newest());
        }
        call.readThroughPaxos();
    }

    /**
     * Returns whether an atomic operation in flight may miss the cell that this read would return. Unlike a SERIAL
     * read, this counts a {@link PeerReply.SettledState#FORGOTTEN} cell as settled.
     */
    private boolean isUnsettled(int holders) {
        return (holders & responses.unsettled()) != 0
                && call.isOrderedWithPaxos()
                && rule.isMetBy(holders, plan)
                && !rule.isMetBy(holders & ~responses.unsettled(), plan);
    }

    /**
     * Completes the read with the given cell.
     *
     * @param holders the replicas that hold the cell
     * @param older the replicas that hold an older cell
     */
    private void finish(@Nullable Cell cell, int holders, int older) {
        int outstanding = contacted & ~failed & ~replied();
        close();
        if (cell != null) {
            call.repair(older, context.calls().nextId(), cell, Reason.DISAGREEMENT);
        }
        call.complete(cell, holders, call.wasHeldAtStart(cell, holders, heldAtStart));
        if (paxosFallback != null && context.environment().random().nextInt(READS_PER_REWRITE) == 0) {
            call.rewriteInBackground();
        }
        int others = call.isSampled() ? context.plans().alive(plan) & ~contacted : 0;
        if (call.countsAsAccess()) {
            context.accessListener().onReplicasRead(call.trace().key(), cell, plan, contacted | others);
        }
        if ((outstanding | others) != 0) {
            new BackgroundReadRepair(call, id, cell, holders | older, outstanding).await(others);
        }
    }

    private void scheduleResendOrExpiry() {
        deadline = context.times().scheduleResendOrExpiry(call.trace(), this::resend, this::expire);
    }

    /** Resends outstanding requests with the same id, and contacts replicas that have recovered. */
    private void resend() {
        if (ended) {
            return;
        }
        scheduleResendOrExpiry();
        // Replicas that were down or rejected the read may succeed now.
        failed &= ~context.plans().alive(plan);
        for (int index = 0; index < plan.size() && !ended; index++) {
            if (isAwaited(index) && (cellRequested & (1 << index)) != 0) {
                requestCell(index, Reason.REPLACEMENT);
            } else if (isAwaited(index)) {
                requestDigest(index);
            }
        }
        if (!ended) {
            requestCells(spareReplicas(), Reason.REPLACEMENT);
        }
    }

    private void expire() {
        if (!ended) {
            recordOutstandingLatencies();
            call.trace().timedOut(Action.CELL, Action.DIGEST);
            fail(rejection != null && cannotSucceed() ? rejection : call.timeout(replied()));
        }
    }

    private void fail(Failure failure) {
        close();
        call.fail(failure);
    }

    private void close() {
        ended = true;
        context.calls().close(id);
        if (deadline != null) {
            deadline.cancel();
        }
        if (paxosFallback != null) {
            paxosFallback.cancel();
        }
        hedge.cancel();
    }
}
