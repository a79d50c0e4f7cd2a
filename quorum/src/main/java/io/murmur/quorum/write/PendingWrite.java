package io.murmur.quorum.write;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.HybridClock;
import io.murmur.model.Invariants;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Trace.Action;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallTimes;
import io.murmur.quorum.call.LateAcknowledgements;
import io.murmur.quorum.call.PendingOperation;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.plan.FallbackNodes;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.plan.ResponseTracker;
import io.murmur.quorum.replica.Replica;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One put or delete in flight (Dynamo section 4.5). Sends the cell to all replicas in parallel, and completes when it
 * is durable on as many as the level requires.
 * <h2>Restamping</h2>
 *
 * <p>The higher version wins, and versions come from clocks that differ. A write that starts after another was
 * acknowledged could thus get a lower version and be silently lost. To prevent this, a replica with a newer cell
 * reports that cell's version instead of acknowledging. Any two majorities intersect, so a write cannot reach a quorum
 * while a higher acknowledged version exists. The write is then <i>restamped</i> with a higher version, and sent again.
 * At majority levels, clocks therefore order only concurrent writes (invariants 2 and 6).
 *
 * <p>Only the party that retries a write may restamp it. A Java client gets {@link Failure.Superseded}. The
 * coordinator restamps a write that is never retried, such as a Redis command, and starts another round.
 *
 * <p>A replica with a newer cell counts as failed for its round. The next round starts when the level cannot be met
 * without it, or after a short delay, so most contended writes need only one round.
 *
 * <p>Only the last round counts. If late acknowledgements of an earlier round completed the write, the restamped cell
 * could still be in flight and overwrite a write that starts afterwards.
 * <h2>Client retries</h2>
 *
 * <p>A client that gets no reply resends its write through another node, with the same version. Replicas repeat their
 * first reply ({@code RecentWrites}), even if the write has been overwritten since. A retry is therefore superseded
 * only when the outstanding replies cannot meet the level.
 * <h2>Ring changes</h2>
 *
 * <p>Replicas serve only requests with the partition's current epoch ({@link Replica}). When that epoch changes,
 * another round sends the same cell to the new replicas. Writes are idempotent and only the last round counts, so all
 * acknowledgements belong to one plan. If only a replica has the newer ring, this node fetches it, and the write waits
 * until its deadline.
 * <h2>Hinted handoff</h2>
 *
 * <p>This node stores one hint with the last round's cell for each replica that is down, reports a transient failure or
 * misses the deadline (Dynamo section 4.6). {@link LateAcknowledgements} waits for replicas that are merely slower than
 * the quorum. A replica with a newer cell needs no hint. A write that was never sent leaves no hints, because it must
 * not take effect.
 *
 * <p>These hints count only at level ANY, where one durable hint is enough. At that level they are stored immediately
 * for replicas that are down, and for one unresponsive replica after half of the timeout.
 * <h2>Sloppy quorums</h2>
 *
 * <p>If the caller allows it, {@link FallbackNodes} store the hints for replicas that are down, reject the write or
 * have not replied after half of the timeout. A durable hint then counts as the replica's acknowledgement. A fallback
 * node cannot report newer cells, so a sloppy write may be ordered before earlier writes, and need not intersect any
 * read quorum.
 */
final class PendingWrite implements PendingOperation {

    /** Maximum number of rounds per ring, unless the client is known to be waiting. */
    private static final int MAX_ROUNDS = 16;

    /** A superseded round waits for the other replicas for the remaining time divided by this number. */
    private static final int RESTAMP_DELAY_DIVISOR = 32;

    /** When hints count, an unresponsive replica gets one after the remaining time divided by this number. */
    private static final int HINT_DELAY_DIVISOR = 2;

    /**
     * Time within which a clear may start. It needs one write per partition, which is slow on a cold node, but must not
     * run late enough to remove values that its caller wrote afterwards.
     */
    static final long MAX_CLEAR_DELAY_NANOS = 5_000_000_000L;

    /** The margin of a client's next version is at most the maximum clock skew divided by this number. */
    private static final int MARGIN_DIVISOR = 8;

    private enum State {
        /** The current round has not been sent. It may be waiting for enough replicas to be alive. */
        UNSENT,
        SENT,
        /** A replica has a newer cell, and the others have until {@code nextRoundTimer} to meet the level. */
        SUPERSEDED,
        ENDED
    }

    private final CallContext context;
    private final TraceRecorder trace;
    private final IdempotencyKey origin;
    private final boolean isSloppy;
    private final WriteCall call;

    private WriteRound round;
    private int rounds;
    private long sentNanos;

    /** Excludes the write from the round-trip estimate, because it may have seen an outage (Karn's algorithm). */
    private boolean isResent;

    private State state = State.UNSENT;
    private @Nullable Timer deadline;
    private @Nullable Timer nextRoundTimer;
    private @Nullable Timer hintTimer;
    private @Nullable Timer overloadTimer;

    /**
     * Creates a write, without sending it.
     *
     * @param plan the plan for the current ring, which may be newer than the plan in {@code call}
     */
    PendingWrite(
            CallContext context,
            TraceRecorder trace,
            WriteCall call,
            IdempotencyKey origin,
            ReplicaPlan plan,
            boolean isSloppy) {
        this.context = context;
        this.trace = trace;
        this.call = call;
        this.origin = origin;
        this.isSloppy = isSloppy && !trace.level().equals(Consistency.ANY);
        this.round = new WriteRound(plan, call.content().of(origin.version()));
    }

    @Override
    public TraceRecorder trace() {
        return trace;
    }

    @Override
    public ReplicaPlan plan() {
        return round.plan;
    }

    /** Returns whether the write is still in flight and this is its current round. */
    private boolean isCurrentRound(WriteRound candidate) {
        return state != State.ENDED && round == candidate;
    }

    /** Returns whether one durable hint satisfies the level. */
    private boolean doHintsCount() {
        return trace.level().equals(Consistency.ANY);
    }

    void start() {
        if (round.responses.cannotSucceed() && !doHintsCount()) {
            if (round.scheduleLivenessRetry(this::restart) != null) {
                return;
            }
            round.recordUnreachable();
            end(new Failed(round.unavailable()));
            return;
        }
        round.recordUnreachable();
        long now = context.now();
        long remainingNanos = trace.deadlineNanos() - now;
        if (remainingNanos <= 0 || !mayStart(now)) {
            end(new Failed(Failure.Timeout.notStarted(round.responses.required())));
            return;
        }
        scheduleResendOrExpiry();
        send();
        if (state != State.ENDED && (doHintsCount() || isSloppy)) {
            hintTimer = context.timers()
                    .after(
                            Duration.ofNanos(CallTimes.fractionOfRemaining(remainingNanos, HINT_DELAY_DIVISOR)),
                            this::hintUnresponsive);
        }
    }

    private boolean mayStart(long nowNanos) {
        if (RangeTombstone.isKey(trace.key())) {
            return nowNanos - trace.startedNanos() <= MAX_CLEAR_DELAY_NANOS || call.mayStart(context, nowNanos);
        }
        return origin.hasClientId() || call.mayStart(context, nowNanos);
    }

    /**
     * Continues a write that a batch has already sent to all replicas.
     *
     * @param holders the replicas that have acknowledged so far, which do not meet the level yet
     */
    void resumeFromBatch(long id, int holders, long batchSentNanos) {
        sentNanos = batchSentNanos;
        round = new WriteRound(round.plan, round.cell, round.plan.all());
        round.sentInBatch(id, holders);
        state = State.SENT;
        rounds++;
        context.calls().register(id, this);
        scheduleResendOrExpiry();
    }

    /** Restarts a write that has not been sent yet, keeping its deadline. */
    private void restart() {
        ReplicaPlan currentPlan = context.plans().plan(trace.key(), round.plan.replicas());
        if (!currentPlan.equals(round.plan)) {
            trace.startNextAttempt(Reason.RING_CHANGE, currentPlan);
        }
        new PendingWrite(context, trace, call, call.origin(context.hybridClock()), currentPlan, isSloppy).start();
    }

    private void send() {
        state = State.SENT;
        rounds++;
        sentNanos = context.now();
        round.send();
    }

    /** Falls back to hints for unresponsive replicas instead of waiting for the deadline. */
    private void hintUnresponsive() {
        if (state != State.ENDED) {
            round.hintUnresponsive();
        }
    }

    @Override
    public void receive(long replyId, int index, PeerReply reply) {
        if (state != State.ENDED && replyId == round.id()) {
            round.receive(index, reply);
            advance();
        }
    }

    @Override
    public void receiveFromNonReplica(long replyId, NodeId fallbackNode, PeerReply reply) {
        if (state != State.ENDED && replyId == round.id()) {
            round.receiveFromNonReplica(fallbackNode, reply);
        }
    }

    /** Completes the write or starts another round, if the replies so far require it. */
    private void advance() {
        if (state == State.ENDED) {
            return;
        }
        ResponseTracker responses = round.responses;
        if (responses.isMet()) {
            succeed(responses.counted(), Math.min(round.hintedAcks(), responses.counted()));
        } else if (doHintsCount() && round.isAnyHintStored()) {
            succeed(responses.counted() + 1, 1);
        } else if (round.cannotSucceed()) {
            if (context.plans().isOutdated(round.plan)) {
                reroute();
            } else if (round.superseding() != null
                    && hasRoundsLeft()
                    && round.canQuorumReply()
                    && !round.mayHaveSucceeded()) {
                // An outstanding reply may show that the write already succeeded. Restamping would then overwrite later
                // writes.
                if (!round.cannotRuleOutSuccess()) {
                    restamp(round.superseding(), round.plan);
                }
            } else if (!round.isAwaitingNewerRing()) {
                end(new Failed(round.failure()));
            }
        } else if (round.superseding() != null && state == State.SENT) {
            state = State.SUPERSEDED;
            long remainingNanos = trace.deadlineNanos() - context.now();
            nextRoundTimer = context.timers()
                    .after(
                            Duration.ofNanos(CallTimes.fractionOfRemaining(remainingNanos, RESTAMP_DELAY_DIVISOR)),
                            this::onRestampTimeout);
        } else if (round.needsOverloadedReplicas() && overloadTimer == null) {
            overloadTimer = context.times().afterOverloadBackoff(trace, () -> {
                overloadTimer = null;
                if (state != State.ENDED) {
                    round.resendToOverloaded();
                }
            });
        }
    }

    private boolean hasRoundsLeft() {
        return rounds < MAX_ROUNDS || call.requester().isClientWaiting();
    }

    private void succeed(int acknowledged, int hintedAcks) {
        int required = round.responses.required();
        Invariants.check(
                acknowledged >= required, "a write succeeded with %s of %s acknowledgements", acknowledged, required);
        if (!isResent) {
            context.times().recordRoundTrip(context.now() - sentNanos);
        }
        context.counters().increment(QuorumCounter.WRITES);
        context.counters().add(QuorumCounter.HINTED_ACKS, hintedAcks);
        end(new Written(round.cell.version(), acknowledged, required, hintedAcks));
    }

    /** Restamps a superseded write whose remaining replies take too long. */
    private void onRestampTimeout() {
        if (state != State.SUPERSEDED) {
            return;
        }
        state = State.SENT;
        nextRoundTimer = null;
        Version superseding = round.superseding();
        if (superseding != null && hasRoundsLeft() && canRestampEarly()) {
            restamp(superseding, round.plan);
        }
    }

    /**
     * Returns whether the write may be restamped without the remaining replies. A write that its client has retried may
     * already have succeeded on the outstanding replicas and been overwritten since.
     */
    private boolean canRestampEarly() {
        return !origin.isRetry() && !round.isAnyHistoryUnknown();
    }

    private void restamp(Version higher, ReplicaPlan plan) {
        long tooFarAhead = context.hybridClock().millisTooFarAhead(higher);
        if (tooFarAhead > 0) {
            end(new Failed(new Failure.ClockDrift(tooFarAhead, Effect.UNKNOWN)));
            return;
        }
        if (origin.hasClientId()) {
            replySuperseded(higher);
            return;
        }
        // Stamped before the check, so that a stall between the two cannot make the version newer than a retry.
        context.hybridClock().observe(higher);
        Version version = context.hybridClock().stamp();
        long now = context.now();
        // After a stall, replies can be processed before the deadline timer.
        if (now - trace.deadlineNanos() >= 0 || !call.mayStart(context, now)) {
            end(new Failed(round.timeout()));
            return;
        }
        context.counters().increment(QuorumCounter.RESTAMPS);
        Invariants.check(version.isAfter(higher), "the clock issued %s after it had observed %s", version, higher);
        nextRound(Reason.RESTAMP, plan, call.content().of(version));
    }

    /**
     * Asks the client for a higher version. A contended key gets newer versions while the client reacts, so the write's
     * age is added as a margin, within the allowed drift. For a clear, the replicas have already added it.
     */
    private void replySuperseded(Version higher) {
        long ageMillis = RangeTombstone.isKey(trace.key()) ? 0 : (context.now() - origin.sinceNanos()) / 1_000_000;
        HybridClock clock = context.hybridClock();
        long maxMillis = Math.min(clock.maxSkewMillis() / MARGIN_DIVISOR, -clock.millisTooFarAhead(higher) / 2);
        Version version = higher.later(Math.max(0, Math.min(ageMillis, maxMillis)));
        context.counters().increment(QuorumCounter.RESTAMPS);
        end(new Failed(new Failure.Superseded(version, Effect.UNKNOWN)));
    }

    @Override
    public void ringChanged() {
        if (state == State.ENDED) {
            return;
        }
        if (context.plans().isOutdated(round.plan)) {
            reroute();
        } else {
            advance();
        }
    }

    private void reroute() {
        context.counters().increment(QuorumCounter.REROUTES);
        ReplicaPlan currentPlan = context.plans().plan(trace.key(), round.plan.replicas());
        // The round limit stops writes from superseding each other forever. Ring changes are finite, so reset it.
        rounds = 0;
        if (round.superseding() != null && canRestampEarly()) {
            restamp(round.superseding(), currentPlan);
        } else {
            nextRound(Reason.RING_CHANGE, currentPlan, round.cell);
        }
    }

    private void nextRound(Reason reason, ReplicaPlan plan, Cell cell) {
        cancelNextRoundTimer();
        round.close();
        trace.startNextAttempt(reason, plan);
        sendToLiveReplicas(plan, cell);
    }

    private void sendToLiveReplicas(ReplicaPlan plan, Cell cell) {
        state = State.UNSENT;
        round = new WriteRound(plan, cell);
        boolean isPossible = !round.responses.cannotSucceed() || doHintsCount();
        if (!isPossible) {
            nextRoundTimer = round.scheduleLivenessRetry(this::recheckLiveness);
            if (nextRoundTimer != null) {
                return;
            }
        }
        round.recordUnreachable();
        if (isPossible) {
            send();
        } else {
            end(new Failed(round.failure()));
        }
    }

    private void recheckLiveness() {
        nextRoundTimer = null;
        if (state == State.ENDED) {
            return;
        }
        if (context.plans().isOutdated(round.plan)) {
            reroute();
        } else {
            sendToLiveReplicas(round.plan, round.cell);
        }
    }

    private void scheduleResendOrExpiry() {
        deadline = context.times().scheduleResendOrExpiry(trace, this::resend, this::expire);
    }

    /**
     * Resends outstanding requests with the same id, so that replies in flight still count. Starts a new round instead
     * if a replica has recovered.
     */
    private void resend() {
        if (state == State.ENDED) {
            return;
        }
        scheduleResendOrExpiry();
        isResent = true;
        if (state != State.SENT) {
            return;
        }
        if (round.hasReplicaRecovered()) {
            nextRound(Reason.REPLACEMENT, round.plan, round.cell);
        } else {
            round.resend();
        }
    }

    private void expire() {
        if (state != State.ENDED) {
            trace.timedOut(Action.WRITE, Action.HINT);
            end(new Failed(round.responses.cannotSucceed() ? round.failure() : round.timeout()), true);
        }
    }

    private void cancelNextRoundTimer() {
        if (nextRoundTimer != null) {
            nextRoundTimer.cancel();
            nextRoundTimer = null;
        }
    }

    private void end(Result result) {
        end(result, false);
    }

    /**
     * Completes the write with the given result.
     *
     * @param isExpired whether the deadline has passed, so that late acknowledgements are not awaited
     */
    private void end(Result result, boolean isExpired) {
        boolean wasSent = state != State.UNSENT;
        state = State.ENDED;
        cancelNextRoundTimer();
        if (hintTimer != null) {
            hintTimer.cancel();
        }
        if (deadline != null) {
            deadline.cancel();
        }
        if (result instanceof Failed && !ClientReply.isSuperseded(result)) {
            context.counters().increment(QuorumCounter.WRITES_FAILED);
        }
        round.finish(wasSent, isExpired);
        trace.end(result);
    }

    /**
     * One round of the write: one cell, sent to the replicas of one ring and their fallback nodes, and the replies so
     * far. Only the last round counts. Sets of replicas are bit masks of indexes in the plan.
     */
    private final class WriteRound {

        private final ReplicaPlan plan;
        private final Cell cell;
        private final ResponseTracker responses;
        private final QuorumRule rule;
        /** Replicas considered alive at the start of the round. */
        private final int alive;

        /** Null unless the write is sloppy. */
        private final @Nullable FallbackNodes fallbackNodes;

        private long id;
        /** Replicas that hold the cell or a newer one. */
        private int holders;
        /** Replicas that rejected the cell with a transient failure and need a hint. */
        private int rejecting;

        /** The rejecting replicas that are only overloaded. They get the request again if the level needs them. */
        private int overloaded;
        /** Replicas that rejected the cell permanently and must not get a hint. */
        private int excludedFromHints;
        /** Replicas for which a local hint has been requested. */
        private int hinted;
        /** Replicas whose fallback node has stored the cell. */
        private int storedOnFallback;
        /** Replicas whose fallback node has not replied yet. */
        private int awaitingFallback;
        /** The number of durable hints at level ANY. */
        private int hintsStored;

        private int hintsAwaited;
        /** The highest epoch in a stale-ring rejection. */
        private long rejectionEpoch;

        private @Nullable Version superseding;
        /** Replicas that no longer know whether they stored this write before their current cell. */
        private int historyUnknown;

        private @Nullable Failure rejection;

        WriteRound(ReplicaPlan plan, Cell cell) {
            this(plan, cell, context.plans().alive(plan));
        }

        WriteRound(ReplicaPlan plan, Cell cell, int alive) {
            this.plan = plan;
            this.cell = cell;
            this.rule = plan.rule(trace.level());
            this.alive = alive;
            this.fallbackNodes = isSloppy ? new FallbackNodes(plan, trace.level(), context.plans()::isAlive) : null;
            this.responses = new ResponseTracker(plan, rule, possible());
        }

        /**
         * Records that a batch has sent this round to all replicas, and that the replicas in {@code acknowledged} hold
         * it.
         */
        void sentInBatch(long requestId, int acknowledged) {
            id = requestId;
            holders = acknowledged;
            for (int left = acknowledged; left != 0; left &= left - 1) {
                responses.acknowledge(Integer.numberOfTrailingZeros(left));
            }
        }

        /**
         * Chooses fallback nodes for the replicas that are down, and returns the replicas that are alive or have a
         * fallback node, as a bit mask.
         */
        private int possible() {
            int possible = alive;
            for (int index = 0; fallbackNodes != null && index < plan.size(); index++) {
                int bit = 1 << index;
                if ((alive & bit) == 0 && rule.helps(0, index, plan) && fallbackNodes.choose(index) != null) {
                    possible |= bit;
                }
            }
            return possible;
        }

        /** Returns the request id of this round, or 0 before it is sent. */
        long id() {
            return id;
        }

        /** Returns the highest version that replicas reported above this round's cell, or null. */
        @Nullable
        Version superseding() {
            return superseding;
        }

        boolean isAnyHistoryUnknown() {
            return historyUnknown != 0;
        }

        boolean isAnyHintStored() {
            return hintsStored > 0;
        }

        /** Returns the number of replicas for which only a fallback node holds the cell. */
        int hintedAcks() {
            return Integer.bitCount(storedOnFallback & ~holders);
        }

        /** Returns whether no outstanding reply or hint can satisfy the level. */
        boolean cannotSucceed() {
            return responses.cannotSucceed() && hintsAwaited == 0;
        }

        /**
         * Returns whether an earlier attempt of this write may have reached a quorum, counting the replicas that cannot
         * say whether they stored it.
         */
        boolean mayHaveSucceeded() {
            return historyUnknown != 0 && rule.isMetBy(responses.acknowledged() | historyUnknown, plan);
        }

        /** Returns whether outstanding replies can still make {@link #mayHaveSucceeded} true. */
        boolean cannotRuleOutSuccess() {
            return historyUnknown != 0 && rule.isMetBy(responses.possible() | historyUnknown, plan);
        }

        /** Returns whether a quorum has acknowledged the cell or reported a newer one, or still can. */
        boolean canQuorumReply() {
            return rule.isMetBy(responses.possible() | holders, plan);
        }

        /** Returns whether a replica rejected the write because of a ring that this node does not have yet. */
        boolean isAwaitingNewerRing() {
            return context.plans().isAwaitingRing(plan, rejectionEpoch);
        }

        /** Returns whether a replica has recovered since this round started. */
        boolean hasReplicaRecovered() {
            return (context.plans().alive(plan) & ~alive) != 0;
        }

        @Nullable
        Timer scheduleLivenessRetry(Runnable retry) {
            return context.plans().scheduleLivenessRetry(trace.deadlineNanos(), plan, alive, retry);
        }

        void recordUnreachable() {
            trace.recordUnreachable(plan, plan.all() & ~alive);
        }

        // ---- sending

        void send() {
            id = context.calls().open(PendingWrite.this);
            sendTo(alive & ~plan.localMask(), trace.reason());
            // The local replica comes last: it may reply synchronously, which may end this round or start the next.
            sendTo(plan.localMask(), trace.reason());
            if (doHintsCount() && isCurrentRound(this)) {
                hintAndCount(plan.all() & ~alive);
                advance();
            }
            for (int index = 0; fallbackNodes != null && index < plan.size() && isCurrentRound(this); index++) {
                if ((alive & (1 << index)) == 0 && fallbackNodes.of(index) != null) {
                    sendToFallback(index);
                }
            }
        }

        /** Resends outstanding requests with the same id. */
        void resend() {
            sendTo(alive & ~holders & ~rejecting & ~plan.localMask(), Reason.REPLACEMENT);
            if (isCurrentRound(this)) {
                resendToOverloaded();
            }
        }

        boolean needsOverloadedReplicas() {
            return overloaded != 0 && !rule.isMetBy(alive & ~rejecting, plan);
        }

        void resendToOverloaded() {
            int replicas = overloaded & ~holders;
            overloaded = 0;
            rejecting &= ~replicas;
            sendTo(replicas & ~plan.localMask(), Reason.REPLACEMENT);
            sendTo(replicas & plan.localMask(), Reason.REPLACEMENT);
        }

        private void sendTo(int replicas, Reason reason) {
            PeerRequest.Write request =
                    new PeerRequest.Write(id, plan.epoch(), trace.deadlineNanos(), trace.key(), cell, origin);
            for (int index = 0; index < plan.size(); index++) {
                if ((replicas & (1 << index)) != 0) {
                    context.requests().send(trace, plan, index, request, reason);
                }
            }
        }

        private void sendToFallback(int index) {
            NodeId fallbackNode = fallbackNodes == null ? null : fallbackNodes.of(index);
            if (fallbackNode == null) {
                return;
            }
            NodeId replica = plan.node(index);
            awaitingFallback |= 1 << index;
            if (fallbackNode.equals(context.environment().self())) {
                hinted |= 1 << index;
                context.requests().storeHint(trace, replica, cell, isStored -> onFallbackResult(index, isStored));
            } else {
                context.requests()
                        .sendToFallback(
                                trace,
                                fallbackNode,
                                new PeerRequest.Hint(
                                        id, plan.epoch(), trace.deadlineNanos(), replica, trace.key(), cell));
            }
        }

        /**
         * Sends the cell to a new fallback node for each replica in {@code absent}.
         *
         * @return whether a fallback node was found for each of them
         */
        private boolean useFallbacks(int absent) {
            boolean all = true;
            // A synchronous reply may start the next round.
            for (int index = 0; index < plan.size() && isCurrentRound(this); index++) {
                if ((absent & (1 << index)) != 0) {
                    boolean hasFallback =
                            fallbackNodes != null && rule.helps(0, index, plan) && fallbackNodes.choose(index) != null;
                    all &= hasFallback;
                    if (hasFallback) {
                        sendToFallback(index);
                    }
                }
            }
            return all;
        }

        /** Stores local hints that count towards level ANY. */
        private void hintAndCount(int absent) {
            int indexes = absent & ~hinted & ~plan.localMask();
            hinted |= indexes;
            hintsAwaited += Integer.bitCount(indexes);
            for (int index = 0; index < plan.size(); index++) {
                if ((indexes & (1 << index)) != 0) {
                    context.requests().storeHint(trace, plan.node(index), cell, this::onHintResult);
                }
            }
        }

        private void onHintResult(boolean isStored) {
            // Ignore hints of an earlier round, which may hold a different cell.
            if (isCurrentRound(this)) {
                hintsAwaited--;
                hintsStored += isStored ? 1 : 0;
                advance();
            }
        }

        /**
         * Stores hints in place of missing replies: on fallback nodes for a sloppy write, otherwise locally for one
         * unresponsive replica.
         */
        void hintUnresponsive() {
            int outstanding = plan.all() & ~holders & ~hinted & ~excludedFromHints;
            if (isSloppy) {
                useFallbacks(outstanding & alive & ~rejecting & ~awaitingFallback & ~storedOnFallback);
            } else if ((outstanding & ~plan.localMask()) != 0) {
                hintAndCount(Integer.lowestOneBit(outstanding & ~plan.localMask()));
            }
        }

        // ---- replies

        void receive(int index, PeerReply reply) {
            switch (reply) {
                case PeerReply.WriteReply written -> {
                    Version higher = written.superseding();
                    if (higher == null) {
                        holders |= 1 << index;
                        responses.acknowledge(index);
                    } else {
                        superseded(index, higher);
                    }
                }
                // The cell is stored, but an atomic operation may have missed it, so it must be restamped above the
                // ballot.
                case PeerReply.BallotRejected preempted -> superseded(index, preempted.version());
                case PeerReply.DuplicateWrite ignored -> {
                    holders |= 1 << index;
                    historyUnknown |= 1 << index;
                    responses.markFailed(index);
                }
                case PeerReply.Refused rejected -> rejected(index, rejected);
                case PeerReply.HintStored ignored -> {}
                case PeerReply.ReadReply ignored -> {}
                case PeerReply.DigestReply ignored -> {}
                case PeerReply.Promised ignored -> {}
                case PeerReply.Accepted ignored -> {}
                case PeerReply.ParentMissing ignored -> {}
            }
        }

        private void superseded(int index, Version higher) {
            holders |= 1 << index;
            responses.markFailed(index);
            if (superseding == null || higher.isAfter(superseding)) {
                superseding = higher;
            }
        }

        private void rejected(int index, PeerReply.Refused reply) {
            int bit = 1 << index;
            recordRejection(reply);
            if (!QuorumFailures.shouldHint(reply.failure())) {
                excludedFromHints |= bit;
                responses.markFailed(index);
                return;
            }
            boolean isFirst = (rejecting & bit) == 0;
            rejecting |= bit;
            if (reply.failure() instanceof Failure.Overloaded && !isSloppy && !doHintsCount()) {
                overloaded |= bit;
                return;
            }
            // In a newer ring the node may not be a replica. The next round finds the right replicas.
            boolean mayUseFallback = isSloppy && !(reply.failure() instanceof Failure.StaleRing);
            if (((storedOnFallback | awaitingFallback) & bit) == 0
                    && !(isFirst && mayUseFallback && useFallbacks(bit))) {
                responses.markFailed(index);
            }
            if (doHintsCount()) {
                hintAndCount(bit);
            }
        }

        private void recordRejection(PeerReply.Refused reply) {
            if (reply.failure() instanceof Failure.StaleRing) {
                rejectionEpoch = Math.max(rejectionEpoch, reply.epoch());
            }
            rejection = QuorumFailures.mostRelevant(rejection, reply.failure());
        }

        void receiveFromNonReplica(NodeId fallbackNode, PeerReply reply) {
            int index = fallbackNodes == null ? -1 : fallbackNodes.indexOf(fallbackNode);
            if (index >= 0) {
                if (reply instanceof PeerReply.Refused rejected) {
                    recordRejection(rejected);
                }
                onFallbackResult(index, reply instanceof PeerReply.HintStored);
            }
        }

        private void onFallbackResult(int index, boolean isStored) {
            int bit = 1 << index;
            if (!isCurrentRound(this) || (awaitingFallback & bit) == 0) {
                return;
            }
            awaitingFallback &= ~bit;
            if (isStored) {
                storedOnFallback |= bit;
                responses.acknowledge(index);
            } else if (!useFallbacks(bit) && (alive & ~rejecting & bit) == 0) {
                responses.markFailed(index);
            }
            advance();
        }

        // ---- completion

        Failure unavailable() {
            int possible = responses.possible();
            return new Failure.Unavailable(rule.counted(possible, plan), rule.required(possible, plan));
        }

        Failure timeout() {
            return new Failure.Timeout(responses.counted(), responses.required(), Effect.UNKNOWN);
        }

        /** Returns a replica's rejection or else a timeout, in both cases with an unknown effect. */
        Failure failure() {
            return QuorumFailures.withUnknownEffect(rejection, timeout());
        }

        /** Stops receiving replies to this round. */
        void close() {
            context.calls().close(id);
        }

        /**
         * Ends the last round. Stores hints for replicas that lack the cell, now or when they miss the deadline.
         *
         * @param isExpired whether the deadline has already passed
         */
        void finish(boolean wasSent, boolean isExpired) {
            int missing = wasSent
                    ? plan.all() & ~holders & ~excludedFromHints & ~storedOnFallback & ~hinted & ~plan.localMask()
                    : 0;
            int outstanding = isExpired ? 0 : missing & ((alive & ~rejecting) | awaitingFallback);
            if (outstanding == 0) {
                close();
            } else {
                context.lateAcknowledgements().await(id, trace, plan, cell, outstanding, fallbackNodes);
            }
            context.requests().storeHint(trace, plan, missing & ~outstanding, cell);
        }
    }
}
