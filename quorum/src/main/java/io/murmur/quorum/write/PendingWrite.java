package io.murmur.quorum.write;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Origin;
import io.murmur.protocol.Trace.Ask;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallTimes;
import io.murmur.quorum.call.LateAcknowledgements;
import io.murmur.quorum.call.Pending;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.plan.FallbackNodes;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.plan.ResponseTracker;
import io.murmur.quorum.replica.Replica;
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
 * did when it came first ({@code RecentWrites}), though it has been overwritten since. Where it had been stamped anew, they say so, and this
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

    /** So long other clients wait at least before they send a write again, under another version. */
    private static final long MIN_PATIENCE_NANOS = 1_000_000_000;

    /** So long a clear is stamped anew at most. */
    private static final long MAX_CLEAR_NANOS = 1_500_000_000;

    /** The Java client gives each attempt a third of the time that is left. */
    private static final int CLEAR_SHARE = 4;

    private final CallContext context;
    private final TraceRecorder track;
    private final Origin origin;
    private final boolean isSloppy;
    private final WriteCall call;

    private WriteRound round;
    private int rounds;
    private boolean hasEnded;
    private @Nullable Timer deadline;
    private @Nullable Timer patience;
    private @Nullable Timer silence;

    /** @param placement by the ring of now, which may be a later one than the call's */
    PendingWrite(
            CallContext context,
            TraceRecorder track,
            WriteCall call,
            Origin origin,
            ReplicaPlan placement,
            boolean isSloppy) {
        this.context = context;
        this.track = track;
        this.call = call;
        this.origin = origin;
        this.isSloppy = isSloppy && !track.level().equals(Level.ANY);
        this.round = new WriteRound(placement, call.content().of(origin.version()));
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
    private boolean isIn(WriteRound one) {
        return !hasEnded && round == one;
    }

    /** Returns whether a durable hint is enough. */
    private boolean doHintsCount() {
        return track.level().equals(Level.ANY);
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
        long now = context.now();
        long leftNanos = track.deadlineNanos() - now;
        // Its version is of a moment ago, and would bury what its client has written since it gave up.
        boolean isHeldUp = !isRepeatable()
                && !ClearMark.isKey(track.key())
                && now - track.startedNanos() > CallTimes.UNNAMED_NANOS;
        if (leftNanos <= 0 || isHeldUp) {
            end(new Failed(new Failure.Timeout(0, round.tally.required(), Effect.NONE)));
            return;
        }
        awaitOutcome();
        send();
        if (!hasEnded && (doHintsCount() || isSloppy)) {
            silence = context.timers()
                    .after(Duration.ofNanos(CallTimes.shareOf(leftNanos, SILENCE_SHARE)), this::noteSilence);
        }
    }

    /**
     * Goes on with a write that has been sent to all its owners in a {@link WriteBatch}.
     *
     * @param holders those that have acknowledged it, who are too few
     */
    void goOn(long id, int holders) {
        round = new WriteRound(round.placement, round.cell, round.placement.all());
        round.sentInBatch(id, holders);
        rounds++;
        context.calls().await(id, this);
        awaitOutcome();
    }

    /** Nothing has been sent yet, so it is a new call but for its deadline. */
    private void startAgain() {
        ReplicaPlan now = context.plans().placement(track.key(), round.placement.replicas());
        if (!now.equals(round.placement)) {
            track.beginAgain(Reason.RING_CHANGE, now);
        }
        new PendingWrite(context, track, call, call.origin(context.hybridClock()), now, isSloppy).start();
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
    private void advance() {
        if (hasEnded) {
            return;
        }
        ResponseTracker tally = round.tally;
        if (tally.isMet()) {
            done(tally.counted(), Math.min(round.standInsCounted(), tally.counted()));
        } else if (doHintsCount() && round.isAnyHintKept()) {
            done(tally.counted() + 1, 1);
        } else if (round.isHopeless()) {
            if (context.plans().isOutdated(round.placement)) {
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
            long leftNanos = track.deadlineNanos() - context.now();
            patience = context.timers()
                    .after(Duration.ofNanos(CallTimes.shareOf(leftNanos, PATIENCE_SHARE)), this::loseHope);
        }
    }

    private void done(int acknowledged, int byStandIns) {
        context.counters().countWrite();
        context.counters().countStandIns(byStandIns);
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
        if (ClearMark.isKey(track.key())) {
            return Math.min(MAX_CLEAR_NANOS, (track.deadlineNanos() - track.startedNanos()) / CLEAR_SHARE);
        }
        return isRepeatable() ? CallTimes.MIN_WAIT_NANOS : MIN_PATIENCE_NANOS;
    }

    private void restamp(Version greater, ReplicaPlan placement) {
        long tooFarAhead = context.hybridClock().millisTooFarAhead(greater);
        if (tooFarAhead > 0) {
            end(new Failed(new Failure.ClockDrift(tooFarAhead, Effect.UNKNOWN)));
            return;
        }
        long now = context.now();
        // After this node has stood still, answers may come before the timer that ends the call.
        boolean isOverdue = now - track.deadlineNanos() >= 0;
        if (isOverdue || now - track.startedNanos() > stampedAnewForNanos()) {
            end(new Failed(round.timeout()));
            return;
        }
        context.counters().countRestamp();
        context.hybridClock().observe(greater);
        nextRound(
                Reason.RESTAMP,
                placement,
                call.content().of(context.hybridClock().stamp()));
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
        if (context.plans().isOutdated(round.placement)) {
            routeAgain();
        } else {
            advance();
        }
    }

    private void routeAgain() {
        context.counters().countReroute();
        ReplicaPlan now = context.plans().placement(track.key(), round.placement.replicas());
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
        round = new WriteRound(placement, cell);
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
        if (context.plans().isOutdated(round.placement)) {
            routeAgain();
        } else {
            sendToTheLiving(round.placement, round.cell);
        }
    }

    private void awaitOutcome() {
        deadline = context.times().awaitOutcome(track, this::sendAgain, this::expire);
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
            context.counters().countFailedWrite();
        }
        round.leave(isExpired);
        track.end(result);
    }

    /**
     * One round of the write: one cell, sent to the replicas of one ring and to their stand-ins, and the replies so far.
     * Only the last round counts. Sets of replicas are bit masks over their places in the plan.
     */
    private final class WriteRound {

        private final ReplicaPlan placement;
        private final Cell cell;
        private final ResponseTracker tally;
        private final QuorumRule requirement;
        /** The owners that are believed alive. */
        private final int alive;

        /** Who stands in for whom; null when nobody may. */
        private final @Nullable FallbackNodes standIns;

        private long id;
        private boolean isSent;
        /** The owners that hold the cell or a greater one. */
        private int holders;
        /** The owners that refused the cell and are to be brought it later. */
        private int refusing;
        /** The owners that the cell is not to be brought to. */
        private int spared;
        /** The owners for whom this node was told to keep a hint. */
        private int hinted;
        /** The owners that a stand-in holds the cell for. */
        private int stoodInFor;
        /** The owners whose stand-in has yet to say so. */
        private int standInsAwaited;
        /** At the level ANY, hints that are durable, and those that may become so. */
        private int hintsKept;

        private int hintsAwaited;
        /** The newest ring by which an owner has refused. */
        private long refusedByEpoch;

        private @Nullable Version superseding;
        private @Nullable Version restamped;
        /** The owners that do not know any more whether they have held it before what they hold now. */
        private int forgetful;

        private @Nullable Failure refusal;

        WriteRound(ReplicaPlan placement, Cell cell) {
            this(placement, cell, context.plans().alive(placement));
        }

        WriteRound(ReplicaPlan placement, Cell cell, int alive) {
            this.placement = placement;
            this.cell = cell;
            this.requirement = placement.requirement(track.level());
            this.alive = alive;
            this.standIns = isSloppy ? new FallbackNodes(placement, track.level(), context.plans()::isAlive) : null;
            this.tally = new ResponseTracker(placement, requirement, possible());
        }

        /** Records that a batch has sent this round to all replicas, and that the replicas in {@code acknowledged} hold it. */
        void sentInBatch(long requestId, int acknowledged) {
            id = requestId;
            isSent = true;
            holders = acknowledged;
            for (int left = acknowledged; left != 0; left &= left - 1) {
                tally.acknowledge(Integer.numberOfTrailingZeros(left));
            }
        }

        /** The owners that are alive and those that somebody stands in for. */
        private int possible() {
            int possible = alive;
            for (int place = 0; standIns != null && place < placement.size(); place++) {
                int bit = 1 << place;
                if ((alive & bit) == 0 && requirement.gains(0, place, placement) && standIns.choose(place) != null) {
                    possible |= bit;
                }
            }
            return possible;
        }

        /** Returns the id of its requests, 0 before they are sent. */
        long id() {
            return id;
        }

        boolean isSent() {
            return isSent;
        }

        /** Returns what an owner holds that is greater than the cell; null when none is known. */
        @Nullable
        Version superseding() {
            return superseding;
        }

        /** Returns what the write has been stamped anew with by another coordinator; null when none is known. */
        @Nullable
        Version restamped() {
            return restamped;
        }

        boolean isAnyForgetful() {
            return forgetful != 0;
        }

        boolean isAnyHintKept() {
            return hintsKept > 0;
        }

        /** Returns how many stand-ins hold the cell in place of owners that do not. */
        int standInsCounted() {
            return Integer.bitCount(stoodInFor & ~holders);
        }

        /** Returns whether the level cannot be reached any more, whoever may still answer. */
        boolean isHopeless() {
            return tally.isHopeless() && hintsAwaited == 0;
        }

        /** Whether it is up to owners that have forgotten it: then it may have been done, and overwritten. */
        boolean mayHaveCounted() {
            return forgetful != 0 && requirement.isMetBy(tally.acknowledged() | forgetful, placement);
        }

        /** Whether that may turn out, since some owners have yet to answer. */
        boolean mayTurnOutCounted() {
            return forgetful != 0 && requirement.isMetBy(tally.possible() | forgetful, placement);
        }

        /** Whether an owner has refused by a ring that has yet to come here. */
        boolean isRingYetToCome() {
            return context.plans().isYetToCome(refusedByEpoch);
        }

        /** Whether owners have come back since it was sent. */
        boolean areOthersBack() {
            return (context.plans().alive(placement) & ~alive) != 0;
        }

        @Nullable
        Timer whenOwnersMayBeBack(Runnable again) {
            return context.plans().whenOwnersMayBeBack(track.deadlineNanos(), placement, alive, again);
        }

        void noteAbsent() {
            track.foundAway(placement, placement.all() & ~alive);
        }

        // ---- what is sent

        void send() {
            isSent = true;
            id = context.calls().open(PendingWrite.this);
            ask(alive & ~placement.own(), track.reason());
            // The own copy last: it may answer at once, and that may end the round or begin the next.
            ask(placement.own(), track.reason());
            if (doHintsCount() && isIn(this)) {
                hintAndCount(placement.all() & ~alive);
                advance();
            }
            for (int place = 0; standIns != null && place < placement.size() && isIn(this); place++) {
                if ((alive & (1 << place)) == 0 && standIns.of(place) != null) {
                    askStandIn(place);
                }
            }
        }

        /** To those who have not answered, under the same id. */
        void sendAgain() {
            ask(alive & ~holders & ~refusing & ~placement.own(), Reason.REPLACEMENT);
        }

        private void ask(int owners, Reason why) {
            PeerRequest.Write request =
                    new PeerRequest.Write(id, placement.epoch(), track.deadlineNanos(), track.key(), cell, origin);
            for (int place = 0; place < placement.size(); place++) {
                if ((owners & (1 << place)) != 0) {
                    context.requests().ask(track, placement, place, request, why);
                }
            }
        }

        private void askStandIn(int place) {
            NodeId standIn = standIns == null ? null : standIns.of(place);
            if (standIn == null) {
                return;
            }
            NodeId owner = placement.node(place);
            standInsAwaited |= 1 << place;
            if (standIn.equals(context.environment().self())) {
                hinted |= 1 << place;
                context.requests().hint(track, owner, cell, kept -> standInAnswered(place, kept));
            } else {
                context.requests()
                        .askStandIn(
                                track,
                                standIn,
                                new PeerRequest.Hint(
                                        id, placement.epoch(), track.deadlineNanos(), owner, track.key(), cell));
            }
        }

        /**
         * Asks a stand-in, or another than before, to keep the cell for absent owners.
         *
         * @return whether for all of them somebody was asked
         */
        private boolean callIn(int absent) {
            boolean all = true;
            // What is told at once may begin the next round.
            for (int place = 0; place < placement.size() && isIn(this); place++) {
                if ((absent & (1 << place)) != 0) {
                    boolean called = standIns != null
                            && requirement.gains(0, place, placement)
                            && standIns.choose(place) != null;
                    all &= called;
                    if (called) {
                        askStandIn(place);
                    }
                }
            }
            return all;
        }

        /** Keeps hints that count: at the level ANY. */
        private void hintAndCount(int absent) {
            int places = absent & ~hinted & ~placement.own();
            hinted |= places;
            hintsAwaited += Integer.bitCount(places);
            for (int place = 0; place < placement.size(); place++) {
                if ((places & (1 << place)) != 0) {
                    context.requests().hint(track, placement.node(place), cell, this::hintIsKept);
                }
            }
        }

        private void hintIsKept(boolean kept) {
            // One of a former round is a hint of a cell that is not the one to be acknowledged.
            if (isIn(this)) {
                hintsAwaited--;
                hintsKept += kept ? 1 : 0;
                advance();
            }
        }

        /** Takes silent owners for absent. */
        void noteSilence() {
            int silent = placement.all() & ~holders & ~hinted & ~spared;
            if (isSloppy) {
                callIn(silent & alive & ~refusing & ~standInsAwaited & ~stoodInFor);
            } else if ((silent & ~placement.own()) != 0) {
                hintAndCount(Integer.lowestOneBit(silent & ~placement.own()));
            }
        }

        // ---- what is answered

        void receive(int place, PeerReply reply) {
            switch (reply) {
                case PeerReply.WriteReply written -> {
                    Version greater = written.superseding();
                    if (greater == null) {
                        holders |= 1 << place;
                        tally.acknowledge(place);
                    } else {
                        superseded(place, greater);
                    }
                }
                // It is held, but an atomic operation may not have seen it: so it is to be stamped above that one.
                case PeerReply.BallotRejected outbid -> superseded(place, outbid.version());
                case PeerReply.Recalled recalled -> recalled(place, recalled.version());
                case PeerReply.Refused refused -> refused(place, refused);
                case PeerReply.HintStored ignored -> {}
                case PeerReply.ReadReply ignored -> {}
                case PeerReply.DigestReply ignored -> {}
                case PeerReply.Promised ignored -> {}
                case PeerReply.Accepted ignored -> {}
            }
        }

        private void superseded(int place, Version greater) {
            holders |= 1 << place;
            tally.lose(place);
            if (superseding == null || greater.isAfter(superseding)) {
                superseding = greater;
            }
        }

        private void recalled(int place, @Nullable Version version) {
            holders |= 1 << place;
            tally.lose(place);
            if (version == null) {
                forgetful |= 1 << place;
            } else if (restamped == null || version.isAfter(restamped)) {
                restamped = version;
            }
        }

        private void refused(int place, PeerReply.Refused reply) {
            int bit = 1 << place;
            noteRefusal(reply);
            if (!QuorumFailures.mayBeTakenLater(reply.failure())) {
                spared |= bit;
                tally.lose(place);
                return;
            }
            boolean isFirst = (refusing & bit) == 0;
            refusing |= bit;
            // By another ring the owner may be no owner: then it is for the next round to find out who is.
            boolean mayBeStoodInFor = isSloppy && !(reply.failure() instanceof Failure.StaleRing);
            if (((stoodInFor | standInsAwaited) & bit) == 0 && !(isFirst && mayBeStoodInFor && callIn(bit))) {
                tally.lose(place);
            }
            if (doHintsCount()) {
                hintAndCount(bit);
            }
        }

        private void noteRefusal(PeerReply.Refused reply) {
            if (reply.failure() instanceof Failure.StaleRing) {
                refusedByEpoch = Math.max(refusedByEpoch, reply.epoch());
            }
            refusal = QuorumFailures.telling(refusal, reply.failure());
        }

        void receiveFromStandIn(NodeId standIn, PeerReply reply) {
            int place = standIns == null ? -1 : standIns.placeOf(standIn);
            if (place >= 0) {
                if (reply instanceof PeerReply.Refused refused) {
                    noteRefusal(refused);
                }
                standInAnswered(place, reply instanceof PeerReply.HintStored);
            }
        }

        private void standInAnswered(int place, boolean kept) {
            int bit = 1 << place;
            if (!isIn(this) || (standInsAwaited & bit) == 0) {
                return;
            }
            standInsAwaited &= ~bit;
            if (kept) {
                stoodInFor |= bit;
                tally.acknowledge(place);
            } else if (!callIn(bit) && (alive & ~refusing & bit) == 0) {
                tally.lose(place);
            }
            advance();
        }

        // ---- how it ends

        Failure unavailable() {
            int possible = tally.possible();
            return new Failure.Unavailable(
                    requirement.counted(possible, placement), requirement.required(possible, placement));
        }

        Failure timeout() {
            return new Failure.Timeout(tally.counted(), tally.required(), Effect.UNKNOWN);
        }

        /** Why the level cannot be reached: an owner's own word, with what is known of the whole write. */
        Failure failure() {
            return QuorumFailures.withUnknownEffect(refusal, timeout());
        }

        /** Waits for its answers no longer. */
        void close() {
            context.calls().close(id);
        }

        /**
         * Ends with the write: hints are kept for owners that miss the cell, at once or when they do not answer in time.
         *
         * @param isExpired whether that time is over
         */
        void leave(boolean isExpired) {
            int missing = isSent ? placement.all() & ~holders & ~spared & ~stoodInFor & ~hinted & ~placement.own() : 0;
            int silent = isExpired ? 0 : missing & ((alive & ~refusing) | standInsAwaited);
            if (silent == 0) {
                close();
            } else {
                context.lateAcknowledgements().await(id, track, placement, cell, silent, standIns);
            }
            context.requests().hint(track, placement, missing & ~silent, cell);
        }
    }
}
