package io.murmur.quorum;

import io.murmur.kernel.Level;
import io.murmur.kernel.Timers.Timer;
import io.murmur.kernel.data.Cell;
import io.murmur.kernel.data.ClearMark;
import io.murmur.kernel.data.Version;
import io.murmur.kernel.message.ClientReply.Failed;
import io.murmur.kernel.message.ClientReply.Result;
import io.murmur.kernel.message.ClientReply.Written;
import io.murmur.kernel.message.Failure;
import io.murmur.kernel.message.Failure.Effect;
import io.murmur.kernel.message.Origin;
import io.murmur.kernel.message.PeerReply;
import io.murmur.kernel.message.Trace.Ask;
import io.murmur.kernel.message.Trace.Reason;
import io.murmur.kernel.ring.NodeId;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One put or delete on its way (Dynamo section 4.5): the cell goes to all owners at once, and the call is done when the level's number
 * of them have it durable.
 *
 * <h2>Why a write may be stamped twice</h2>
 *
 * <p>The greater version wins, and versions come from clocks that differ. A write that began after another was acknowledged could carry
 * the smaller version, be acknowledged, and never be seen: lost. So an owner that holds a greater cell than the one written says so, and
 * that answer is no acknowledgement. Two majorities of the owners share an owner; so while a greater acknowledged version exists, a
 * majority of plain acknowledgements cannot come together, and the coordinator learns of that version. It then moves its clock past it,
 * stamps the write anew, and begins another round. Hence, at levels that are majorities, clocks decide only between writes that were
 * concurrent (invariants 2 and 6).
 *
 * <p>Only the last round counts. Were the call ended by late acknowledgements of an earlier one, the last round's cell, with its greater
 * version, could still be travelling and later bury a write that began after this call was acknowledged.
 *
 * <h2>Why a write may be sent twice</h2>
 *
 * <p>A client that hears nothing sends its write again by way of another node, with the version that it had first. Owners then answer as they
 * did when it came first ({@link RecentWrites}), though it has been overwritten since. Where it had been stamped anew, they say so, and this
 * call goes on with that version: a third one could bury what others have written after they had seen the second. For the same reason a node
 * does not stamp anew a client's write that it has had for a while, as when it was frozen: the client may have gone on elsewhere.
 *
 * <h2>While the ring changes</h2>
 *
 * <p>Owners serve only who sees the partition as they do ({@link Replica}). When this node's ring moves on, or an owner refuses by a ring
 * that this node has as well, the same cell goes out in a further round to the owners of now: a write may be repeated at will, and as
 * always only the last round counts, so that its acknowledgements are all of one placement. When only the owner knows the newer ring,
 * it is asked for it, and the call waits as long as it may.
 *
 * <p>A superseded owner counts as lost for its round, and a new round begins when the level cannot be reached without it, or after a
 * little patience: under contention most writes are done without a second round.
 *
 * <h2>Who misses the write</h2>
 *
 * <p>An owner that is believed dead when the last round is sent, or that has not acknowledged it by the deadline, or could not, is brought
 * the cell later: this node keeps a hint for it (Dynamo section 4.6), once, of the last round's cell. Owners that are merely slower than
 * the level needed are waited for by {@link LateAcknowledgements}. An owner that holds a greater cell misses nothing. A write of which
 * nothing was sent leaves no hint, since it is not to happen.
 *
 * <p>Such hints count for nothing, but at the level ANY, which one durable hint is enough for: then they are kept at once for the owners
 * that are dead, and for one that is silent when half of the time is gone.
 *
 * <h2>Sloppy quorums</h2>
 *
 * <p>When the caller says so, other nodes keep the hints ({@link FallbackNodes}): for an owner that is dead or refuses, or is still silent when
 * half of the time is gone, one that is not an owner is sent the cell, and once it keeps it durably it counts in the owner's place. It does
 * not know of greater cells, so a sloppy write need not be above the writes before it, and no read meets it by arithmetic.
 */
final class PendingWrite implements Pending {

    /** By one ring. */
    private static final int MAX_ROUNDS = 16;

    /** How long a superseded round may go on in the hope of the other owners: this share of the time that is left. */
    private static final int PATIENCE_SHARE = 32;

    /** When hints count: how long an owner may be silent before one is kept for it, as a share of the time that is left. */
    private static final int SILENCE_SHARE = 2;

    /** So long a client waits at least before it sends a write again; and so long it is stamped anew here. */
    static final long MIN_WAIT_NANOS = 40_000_000;

    /** So long other clients wait at least before they send a write again, under another version. */
    private static final long MIN_PATIENCE_NANOS = 1_000_000_000;

    /** So long a clear is stamped anew at most. */
    private static final long MAX_CLEAR_NANOS = 1_500_000_000;

    /** The Java client gives each attempt a third of the time that is left. */
    private static final int CLEAR_SHARE = 4;

    final Coordinator coordinator;
    final TraceRecorder track;
    final Origin origin;
    final boolean isSloppy;
    private final WriteCall call;

    private WriteRound round;
    private int rounds;
    private boolean hasEnded;
    private @Nullable Timer deadline;
    private @Nullable Timer patience;
    private @Nullable Timer silence;

    /** @param placement by the ring of now, which may be a later one than the call's */
    PendingWrite(
            Coordinator coordinator,
            TraceRecorder track,
            WriteCall call,
            Origin origin,
            ReplicaPlan placement,
            boolean isSloppy) {
        this.coordinator = coordinator;
        this.track = track;
        this.call = call;
        this.origin = origin;
        this.isSloppy = isSloppy && !track.level.equals(Level.ANY);
        this.round = new WriteRound(this, placement, call.content().of(origin.version()));
    }

    /** Returns whether a client may send it again. */
    private boolean isRepeatable() {
        return call.given() != null;
    }

    @Override
    public TraceRecorder track() {
        return track;
    }

    @Override
    public ReplicaPlan placement() {
        return round.placement;
    }

    /** Returns whether a round is the last one, and the call has yet to be answered. */
    boolean isIn(WriteRound one) {
        return !hasEnded && round == one;
    }

    /** Returns whether a durable hint is enough. */
    boolean doHintsCount() {
        return track.level.equals(Level.ANY);
    }

    void start() {
        if (round.tally.isHopeless() && !doHintsCount()) {
            if (round.whenOwnersMayBeBack(this::startAgain) != null) {
                return;
            }
            round.noteAbsent();
            end(new Failed(round.unavailable()));
            return;
        }
        round.noteAbsent();
        long now = coordinator.now();
        long leftNanos = track.deadlineNanos - now;
        // Its version is of a moment ago, and would bury what its client has written since it gave up.
        boolean isHeldUp =
                !isRepeatable() && !ClearMark.isKey(track.key) && now - track.startedNanos > CasCall.UNNAMED_NANOS;
        if (leftNanos <= 0 || isHeldUp) {
            end(new Failed(new Failure.Timeout(0, round.tally.required(), Effect.NONE)));
            return;
        }
        awaitOutcome();
        send();
        if (!hasEnded && (doHintsCount() || isSloppy)) {
            silence = coordinator
                    .environment
                    .timers()
                    .after(Duration.ofNanos(CallTimes.shareOf(leftNanos, SILENCE_SHARE)), this::noteSilence);
        }
    }

    /**
     * Goes on with a write that has been sent to all its owners in a {@link WriteBatch}.
     *
     * @param holders those that have acknowledged it, who are too few
     */
    void goOn(long id, int holders) {
        round = WriteRound.sent(this, round.placement, round.cell, id, holders);
        rounds++;
        coordinator.calls.await(id, this);
        awaitOutcome();
    }

    /** Nothing has been sent yet, so it is a new call but for its deadline. */
    private void startAgain() {
        ReplicaPlan now = coordinator.plans.placement(track.key, round.placement.replicas);
        if (!now.equals(round.placement)) {
            track.beginAgain(Reason.RING_CHANGE, now);
        }
        new PendingWrite(coordinator, track, call, call.origin(coordinator.hybridClock), now, isSloppy).start();
    }

    private void send() {
        rounds++;
        round.send();
    }

    /** Rather than wait until the time is over, silent owners are taken for absent where hints count. */
    private void noteSilence() {
        if (!hasEnded) {
            round.noteSilence();
        }
    }

    @Override
    public void receive(long replyId, int place, PeerReply reply) {
        if (!hasEnded && replyId == round.id()) {
            round.receive(place, reply);
            advance();
        }
    }

    @Override
    public void receiveFromStandIn(long replyId, NodeId standIn, PeerReply reply) {
        if (!hasEnded && replyId == round.id()) {
            round.receiveFromStandIn(standIn, reply);
        }
    }

    /** Ends the call, or begins another round, when it is time for it. */
    void advance() {
        if (hasEnded) {
            return;
        }
        ResponseTracker tally = round.tally;
        if (tally.isMet()) {
            done(tally.counted(), Math.min(round.standInsCounted(), tally.counted()));
        } else if (doHintsCount() && round.isAnyHintKept()) {
            done(tally.counted() + 1, 1);
        } else if (round.isHopeless()) {
            if (coordinator.plans.isOutdated(round.placement)) {
                routeAgain();
            } else if (round.restamped() != null && rounds < MAX_ROUNDS) {
                goOnWith(round.restamped(), round.placement);
            } else if (round.superseding() != null && rounds < MAX_ROUNDS && !round.mayHaveCounted()) {
                // Who has yet to answer may know that it was done: to stamp it anew then would bury what came after it.
                if (!round.mayTurnOutCounted()) {
                    restamp(round.superseding(), round.placement);
                }
            } else if (!round.isRingYetToCome()) {
                end(new Failed(round.failure()));
            }
        } else if (round.superseding() != null && patience == null) {
            long leftNanos =
                    track.deadlineNanos - coordinator.environment.clock().monotonicNanos();
            patience = coordinator
                    .environment
                    .timers()
                    .after(Duration.ofNanos(CallTimes.shareOf(leftNanos, PATIENCE_SHARE)), this::loseHope);
        }
    }

    private void done(int acknowledged, int byStandIns) {
        coordinator.counters.writes++;
        coordinator.counters.standInsCounted += byStandIns;
        end(new Written(round.cell.version(), acknowledged, round.tally.required(), byStandIns));
    }

    /**
     * The owners that have not answered are taking too long to wait for, while one is known to hold a greater cell. Not for a write that has been
     * sent before: with the silent ones it may have counted, and been overwritten since.
     */
    private void loseHope() {
        patience = null;
        Version superseding = round.superseding();
        if (!hasEnded
                && superseding != null
                && rounds < MAX_ROUNDS
                && round.restamped() == null
                && !round.isAnyForgetful()
                && !origin.again()) {
            restamp(superseding, round.placement);
        }
    }

    /**
     * So long it is stamped anew after it has begun here: less than its caller waits before it asks elsewhere. A clear takes longer than other writes, and
     * callers know that.
     */
    private long stampedAnewForNanos() {
        if (ClearMark.isKey(track.key)) {
            return Math.min(MAX_CLEAR_NANOS, (track.deadlineNanos - track.startedNanos) / CLEAR_SHARE);
        }
        return isRepeatable() ? MIN_WAIT_NANOS : MIN_PATIENCE_NANOS;
    }

    private void restamp(Version greater, ReplicaPlan placement) {
        long tooFarAhead = coordinator.hybridClock.millisTooFarAhead(greater);
        if (tooFarAhead > 0) {
            end(new Failed(new Failure.ClockDrift(tooFarAhead, Effect.UNKNOWN)));
            return;
        }
        long now = coordinator.environment.clock().monotonicNanos();
        // After this node has stood still, answers may come before the timer that ends the call.
        boolean isOverdue = now - track.deadlineNanos >= 0;
        if (isOverdue || now - track.startedNanos > stampedAnewForNanos()) {
            end(new Failed(round.timeout()));
            return;
        }
        coordinator.counters.restamps++;
        coordinator.hybridClock.observe(greater);
        nextRound(Reason.RESTAMP, placement, call.content().of(coordinator.hybridClock.stamp()));
    }

    /** Another coordinator has been here before. */
    private void goOnWith(Version version, ReplicaPlan placement) {
        nextRound(Reason.RESTAMP, placement, call.content().of(version));
    }

    @Override
    public void ringChanged() {
        if (hasEnded) {
            return;
        }
        if (coordinator.plans.isOutdated(round.placement)) {
            routeAgain();
        } else {
            advance();
        }
    }

    private void routeAgain() {
        coordinator.counters.reroutes++;
        ReplicaPlan now = coordinator.plans.placement(track.key, round.placement.replicas);
        // Rounds are bounded against writes that supersede one another without end; the ring's changes come to an end.
        rounds = 0;
        if (round.restamped() != null) {
            goOnWith(round.restamped(), now);
        } else if (round.superseding() != null) {
            restamp(round.superseding(), now);
        } else {
            nextRound(Reason.RING_CHANGE, now, round.cell);
        }
    }

    private void nextRound(Reason why, ReplicaPlan placement, Cell cell) {
        cancelPatience();
        round.close();
        track.beginAgain(why, placement);
        sendToTheLiving(placement, cell);
    }

    private void sendToTheLiving(ReplicaPlan placement, Cell cell) {
        round = new WriteRound(this, placement, cell);
        boolean isPossible = !round.tally.isHopeless() || doHintsCount();
        if (!isPossible) {
            patience = round.whenOwnersMayBeBack(this::lookForOwnersAgain);
            if (patience != null) {
                return;
            }
        }
        round.noteAbsent();
        if (isPossible) {
            send();
        } else {
            end(new Failed(round.failure()));
        }
    }

    private void lookForOwnersAgain() {
        patience = null;
        if (hasEnded) {
            return;
        }
        if (coordinator.plans.isOutdated(round.placement)) {
            routeAgain();
        } else {
            sendToTheLiving(round.placement, round.cell);
        }
    }

    private void awaitOutcome() {
        deadline = coordinator.times.awaitOutcome(track, this::sendAgain, this::expire);
    }

    /** To those who have not answered, under the same id: answers that are on their way count. In a new round when others are back. */
    private void sendAgain() {
        if (hasEnded) {
            return;
        }
        awaitOutcome();
        if (!round.isSent() || patience != null) {
            return;
        }
        if (round.areOthersBack()) {
            nextRound(Reason.REPLACEMENT, round.placement, round.cell);
        } else {
            round.sendAgain();
        }
    }

    private void expire() {
        if (!hasEnded) {
            track.timedOut(Ask.WRITE, Ask.HINT);
            end(new Failed(round.tally.isHopeless() ? round.failure() : round.timeout()), true);
        }
    }

    private void cancelPatience() {
        if (patience != null) {
            patience.cancel();
            patience = null;
        }
    }

    private void end(Result result) {
        end(result, false);
    }

    /** @param isExpired whether nobody is waited for any longer */
    private void end(Result result, boolean isExpired) {
        hasEnded = true;
        cancelPatience();
        if (silence != null) {
            silence.cancel();
        }
        if (deadline != null) {
            deadline.cancel();
        }
        if (result instanceof Failed) {
            coordinator.counters.writesFailed++;
        }
        round.leave(isExpired);
        track.end(result);
    }
}
