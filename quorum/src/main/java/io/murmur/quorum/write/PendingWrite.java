package io.murmur.quorum.write;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.HybridClock;
import io.murmur.model.Invariants;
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
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.plan.FallbackNodes;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.Replica;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import org.jspecify.annotations.Nullable;

/**
 * One put or delete in flight (Dynamo section 4.5). Sends the cell to all replicas in parallel, and completes when it
 * is durable on as many as the level requires.
 *
 * <h2>Restamping</h2>
 *
 * <p>The higher version wins, and versions come from clocks that differ. A write that starts after another was
 * acknowledged could thus get a lower version and be silently lost. To prevent this, a replica with a newer cell
 * reports that cell's version instead of acknowledging. Any two majorities intersect, so a write cannot reach a quorum
 * while a higher acknowledged version exists. The write is then <i>restamped</i> with a higher version, and sent again.
 * At majority levels, clocks therefore order only concurrent writes (invariants 2 and 6).
 *
 * <p>Only the party that retries a write may restamp it. A Java client gets {@link Failure.Superseded}. The coordinator
 * restamps a write that is never retried, such as a Redis command, and starts another round.
 *
 * <p>A replica with a newer cell counts as failed for its round. The next round starts when the level cannot be met
 * without that replica, or after a short delay, so most contended writes need only one round.
 *
 * <p>Only the last round counts. If late acknowledgements of an earlier round completed the write, the restamped cell
 * could still be in flight and overwrite a write that starts afterwards.
 *
 * <h2>Client retries</h2>
 *
 * <p>A client that gets no reply resends its write through another node, with the same version. Replicas repeat their
 * first reply ({@code RecentWrites}), even if the write has been overwritten since. A retry is therefore superseded
 * only when the outstanding replies cannot meet the level.
 *
 * <h2>Ring changes</h2>
 *
 * <p>Replicas serve only requests with the partition's current epoch ({@link Replica}). When that epoch changes,
 * another round sends the same cell to the new replicas. Writes are idempotent and only the last round counts, so all
 * acknowledgements belong to one plan. If only a replica has the newer ring, this node fetches it, and the write waits
 * until its deadline.
 *
 * <h2>Hinted handoff</h2>
 *
 * <p>This node stores one hint with the last round's cell for each replica that is down, reports a transient failure or
 * misses the deadline (Dynamo section 4.6). {@link LateAcknowledgements} waits for replicas that are merely slower than
 * the quorum. A replica with a newer cell needs no hint. A write that was never sent leaves no hints, because it must
 * not take effect.
 *
 * <p>These hints count only at level ANY, where one durable hint is enough. At that level they are stored immediately
 * for replicas that are down, and for one unresponsive replica after half of the timeout.
 *
 * <h2>Sloppy quorums</h2>
 *
 * <p>If the caller allows it, {@link FallbackNodes} store the hints for replicas that are down, reject the write or
 * have not replied after half of the timeout. A durable hint then counts as the replica's acknowledgement. A fallback
 * node cannot report newer cells, so a sloppy write may be ordered before earlier writes, and need not intersect any
 * read quorum.
 */
final class PendingWrite {

    /** Maximum number of rounds per ring, unless the client is known to be waiting. */
    private static final int MAX_ROUNDS = 16;

    /** A superseded round waits for the other replicas for the remaining time divided by this number. */
    private static final int RESTAMP_DELAY_DIVISOR = 32;

    /** When hints count, an unresponsive replica gets one after the remaining time divided by this number. */
    private static final int HINT_DELAY_DIVISOR = 2;

    /**
     * Time after its arrival within which a clear may start. A clear needs one write per partition, which is slow on a
     * cold node, but it must not run so late that it removes values that its caller wrote afterwards.
     */
    static final long MAX_CLEAR_DELAY_NANOS = 5_000_000_000L;

    /**
     * The margin that {@link #replySuperseded} adds to a version is at most the maximum clock skew divided by this
     * number.
     */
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

    /**
     * Whether the write was resent. Its duration may then include an outage, so it is excluded from the round-trip
     * estimate (Karn's algorithm).
     */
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
    PendingWrite(CallContext context, TraceRecorder trace, WriteCall call, ReplicaPlan plan, boolean isSloppy) {
        this.context = context;
        this.trace = trace;
        this.call = call;
        this.origin = call.origin(context.hybridClock());
        this.isSloppy = isSloppy && !trace.level().equals(Consistency.ANY);
        this.round = new WriteRound(context, this, plan, call.cell(origin.version()), this.isSloppy);
    }

    TraceRecorder trace() {
        return trace;
    }

    IdempotencyKey origin() {
        return origin;
    }

    /** Returns whether this is the first phase of a {@link ClearCall}, which stores nothing. */
    boolean isPrepare() {
        return ClearPhase.PREPARE.includes(call);
    }

    /** Returns whether one durable hint satisfies the level. */
    boolean doHintsCount() {
        return trace.level().equals(Consistency.ANY);
    }

    void start() {
        if (round.cannotSucceed() && !doHintsCount()) {
            if (round.scheduleLivenessRetry(this::restart) != null) {
                return;
            }
            round.recordUnreachable();
            end(new Failed(round.unavailable(round.possible())));
            return;
        }
        round.recordUnreachable();
        long now = context.now();
        long remainingNanos = trace.deadlineNanos() - now;
        if (remainingNanos <= 0 || !mayStart(now)) {
            end(new Failed(Failure.Timeout.notStarted(round.required())));
            return;
        }
        scheduleResendOrExpiry();
        send();
        if (state != State.ENDED && (doHintsCount() || isSloppy)) {
            hintTimer = context.timers()
                    .after(CallTimes.fractionOfRemaining(remainingNanos, HINT_DELAY_DIVISOR), this::hintUnresponsive);
        }
    }

    private boolean mayStart(long nowNanos) {
        if (RangeTombstone.isKey(trace.key())) {
            return nowNanos - trace.startedNanos() <= MAX_CLEAR_DELAY_NANOS || call.mayStart(context, nowNanos);
        }
        return origin.hasClientId() || call.mayStart(context, nowNanos);
    }

    /** Restarts a write that has not been sent yet, keeping its deadline. */
    private void restart() {
        ReplicaPlan currentPlan = context.plans().plan(trace.key(), round.plan().replicas());
        if (!currentPlan.equals(round.plan())) {
            trace.startNextAttempt(Reason.RING_CHANGE, currentPlan);
        }
        new PendingWrite(context, trace, call, currentPlan, isSloppy).start();
    }

    private void send() {
        state = State.SENT;
        rounds++;
        sentNanos = context.now();
        round.start();
    }

    /** Falls back to hints for unresponsive replicas instead of waiting for the deadline. */
    private void hintUnresponsive() {
        if (state != State.ENDED) {
            round.hintUnresponsive();
        }
    }

    /** Completes the write or starts another round, if the replies so far require it. */
    void advance() {
        if (state == State.ENDED) {
            return;
        }
        int counted = round.rule().counted(round.acknowledged(), round.plan());
        if (round.isMet()) {
            succeed(counted, Math.min(round.hintedAcks(), counted));
        } else if (doHintsCount() && round.isAnyHintStored()) {
            succeed(counted + 1, 1);
        } else if (round.cannotSucceed()) {
            if (round.isOutdated()) {
                reroute();
            } else if (round.preemptingVersion() != null
                    && hasRoundsLeft()
                    && round.canQuorumReply()
                    && !round.mayHaveSucceeded()) {
                // An outstanding reply may show that the write already succeeded. Restamping would then overwrite later
                // writes.
                if (!round.cannotRuleOutSuccess()) {
                    restamp(round.preemptingVersion(), round.plan());
                }
            } else if (!round.isAwaitingNewerRing()) {
                end(new Failed(round.failure()));
            }
        } else if (round.preemptingVersion() != null && state == State.SENT) {
            state = State.SUPERSEDED;
            long remainingNanos = trace.deadlineNanos() - context.now();
            // A majority has already prepared a clear's version, so wait longer. Unless one of those replicas fails, a
            // restamp would only clear the cache twice.
            long delayNanos = ClearPhase.WRITE.includes(call)
                    ? remainingNanos / 2
                    : CallTimes.fractionOfRemaining(remainingNanos, RESTAMP_DELAY_DIVISOR);
            nextRoundTimer = context.timers().after(delayNanos, this::onRestampTimeout);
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
        int required = round.required();
        Invariants.check(
                acknowledged >= required, "a write succeeded with %s of %s acknowledgements", acknowledged, required);
        if (!isResent) {
            context.times().recordRoundTrip(context.now() - sentNanos);
        }
        context.counters().add(QuorumCounter.WRITES, isPrepare() ? 0 : 1);
        context.counters().add(QuorumCounter.HINTED_ACKS, hintedAcks);
        end(new Written(round.cell().version(), acknowledged, required, hintedAcks));
    }

    /** Restamps a superseded write whose remaining replies take too long. */
    private void onRestampTimeout() {
        if (state != State.SUPERSEDED) {
            return;
        }
        state = State.SENT;
        nextRoundTimer = null;
        Version superseding = round.preemptingVersion();
        if (superseding != null && hasRoundsLeft() && canRestampEarly()) {
            restamp(superseding, round.plan());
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
        if (origin.hasClientId() || RangeTombstone.isKey(trace.key())) {
            replySuperseded(higher);
            return;
        }
        // Take the version before checking the time. In the other order, a stall between the two steps could make the
        // version newer than that of the client's retry.
        context.hybridClock().observe(higher);
        Version version = context.hybridClock().stamp();
        long now = context.now();
        // After a stall, replies can be processed before the deadline timer.
        if (now - trace.deadlineNanos() >= 0 || !call.mayStart(context, now)) {
            end(new Failed(round.timeout(Effect.UNKNOWN)));
            return;
        }
        context.counters().increment(QuorumCounter.RESTAMPS);
        Invariants.check(version.isAfter(higher), "the clock issued %s after it had observed %s", version, higher);
        nextRound(Reason.RESTAMP, plan, call.cell(version));
    }

    /**
     * Fails the write as superseded, so that the client or the {@link ClearCall} retries above the version in the
     * reply. That version is {@code higher} plus the write's age, limited by the allowed clock drift. The margin is
     * needed because a contended key receives newer versions before the retry arrives.
     */
    private void replySuperseded(Version higher) {
        long ageMillis = (context.now() - origin.sinceNanos()) / 1_000_000;
        HybridClock clock = context.hybridClock();
        long maxMillis = Math.min(clock.maxSkewMillis() / MARGIN_DIVISOR, -clock.millisTooFarAhead(higher) / 2);
        Version version = higher.later(Math.max(0, Math.min(ageMillis, maxMillis)));
        context.counters().increment(QuorumCounter.RESTAMPS);
        end(new Failed(new Failure.Superseded(version, Effect.UNKNOWN)));
    }

    void ringChanged() {
        if (round.isOutdated()) {
            reroute();
        } else {
            advance();
        }
    }

    private void reroute() {
        context.counters().increment(QuorumCounter.REROUTES);
        ReplicaPlan currentPlan = context.plans().plan(trace.key(), round.plan().replicas());
        // The round limit stops writes from superseding each other forever. Ring changes are finite, so they reset the
        // count.
        rounds = 0;
        if (round.preemptingVersion() != null && canRestampEarly()) {
            restamp(round.preemptingVersion(), currentPlan);
        } else {
            nextRound(Reason.RING_CHANGE, currentPlan, round.cell());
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
        round = new WriteRound(context, this, plan, cell, isSloppy);
        boolean isPossible = !round.cannotSucceed() || doHintsCount();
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
        if (round.isOutdated()) {
            reroute();
        } else {
            sendToLiveReplicas(round.plan(), round.cell());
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
            nextRound(Reason.REPLACEMENT, round.plan(), round.cell());
        } else {
            round.resend();
        }
    }

    private void expire() {
        if (state != State.ENDED) {
            trace.timedOut(Action.WRITE, Action.HINT);
            end(new Failed(round.cannotSucceed() ? round.failure() : round.timeout(Effect.UNKNOWN)), true);
        }
    }

    private void cancelNextRoundTimer() {
        Timers.cancel(nextRoundTimer);
        nextRoundTimer = null;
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
        Timers.cancel(hintTimer);
        Timers.cancel(deadline);
        if (result instanceof Failed && !ClientReply.isSuperseded(result)) {
            context.counters().increment(QuorumCounter.WRITES_FAILED);
        }
        round.finish(wasSent && !isPrepare(), isExpired);
        trace.end(result);
    }
}
