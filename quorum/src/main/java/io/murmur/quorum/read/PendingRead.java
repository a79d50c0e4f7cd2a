package io.murmur.quorum.read;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerReply;
import io.murmur.model.Cell;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace.Ask;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallTimes;
import io.murmur.quorum.call.Pending;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.paxos.CasCall;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One get on its way: the cell from the nearest owner, digests from as many others as the level needs (Cassandra's digest reads).
 *
 * <p>Equal digests are the answer. Otherwise the cells that may be greater are read and written, and a {@link ReadRepair} follows,
 * which reads of one key share. What was not needed for the answer, as a hedged read at ONE, is repaired in the background.
 *
 * <p>An owner that refuses is replaced by another at once; one that is slower than its own 99th percentile is hedged by another while the
 * {@link HedgeBudget} lasts. So more owners than needed may answer; any set of them that meets the level will do.
 *
 * <p>When the ring moves on the read starts again by the new one, with the deadline it had; when only an owner knows a newer ring, which it
 * says by refusing, the read waits for that as long as it may.
 */
final class PendingRead implements Pending {

    /** This share of a read's time may pass before it starts. */
    private static final int PATIENCE_SHARE = 2;

    /** So often is looked whether an owner may be asked in place of a silent one. */
    private static final Duration HEDGE_AGAIN = Duration.ofMillis(10);

    /** An owner that has answered nobody for so many looks has stopped, and is replaced whether there are hedges left or not. */
    private static final int LOOKS_AT_SILENCE = 5;

    private final ReadCall call;
    private final CallContext context;
    private final ReplicaPlan placement;
    private final QuorumRule requirement;

    private final ReadAnswers answers;
    private int asked;
    private int askedForCell;
    /** Owners asked at the start: only theirs is the time since. */
    private int askedFirst;
    /** Owners that are believed dead or have refused. */
    private int lost;
    /** The newest ring by which an owner has refused. */
    private long refusedByEpoch;

    private long startedNanos;
    private long id;
    private boolean hasStarted;
    private boolean disagreed;
    private int looks;
    /** By place, how often each owner had answered anybody when this read became late. */
    private long[] answersBefore = {};

    private boolean ended;
    private @Nullable Failure refusal;
    private @Nullable Timer deadline;
    private @Nullable Timer hedge;

    PendingRead(ReadCall call) {
        this.call = call;
        this.context = call.context();
        this.placement = call.placement();
        this.requirement = call.requirement();
        this.answers = new ReadAnswers(placement.size());
    }

    @Override
    public TraceRecorder track() {
        return call.track();
    }

    @Override
    public ReplicaPlan placement() {
        return placement;
    }

    /**
     * Starts when an atomic operation that came before it has been answered, so that it sees what that has done. It does not wait longer than a
     * share of its time: what the operation lacks, this read may do without.
     */
    void startBehind(CasCall<?> before) {
        long leftNanos = call.track().deadlineNanos() - context.now();
        Timer patience =
                context.timers().after(Duration.ofNanos(CallTimes.shareOf(leftNanos, PATIENCE_SHARE)), this::startOnce);
        before.whenAnswered(() -> {
            patience.cancel();
            startOnce();
        });
    }

    private void startOnce() {
        if (!hasStarted) {
            start();
        }
    }

    void start() {
        hasStarted = true;
        int alive = context.plans().alive(placement);
        lost = placement.all() & ~alive;
        if (!requirement.isMetBy(alive, placement)) {
            if (context.plans().whenOwnersMayBeBack(call.track().deadlineNanos(), placement, alive, this::startAgain)
                    != null) {
                return;
            }
            call.track().foundAway(placement, lost);
            fail(new Failure.Unavailable(
                    requirement.counted(alive, placement), requirement.required(alive, placement)));
            return;
        }
        call.track().foundAway(placement, lost);
        startedNanos = context.now();
        if (call.track().deadlineNanos() - startedNanos <= 0) {
            fail(call.timeout(0));
            return;
        }
        call.hedgeBudget().earn();
        id = context.calls().open(this);
        int targets = call.nearestOf(alive);
        askedFirst = targets;
        int first = call.firstOf(targets);
        // The others' answers take a round trip, so they are asked before the nearest, which may be the own copy.
        for (int place = 0; place < placement.size(); place++) {
            if (place != first && (targets & (1 << place)) != 0) {
                askDigest(place);
            }
        }
        askCell(first, call.track().reason());
        if (!ended) {
            awaitOutcome();
            scheduleHedge();
        }
    }

    /**
     * Goes on with a read of a {@code ReadBatch}, which has found the own cell and has asked another owner under this id.
     *
     * @param isLate whether it is time to hedge
     */
    void goOn(long askedId, @Nullable Cell own, NodeId other, boolean isLate) {
        id = askedId;
        startedNanos = call.track().startedNanos();
        askedForCell = 1 << placement.self();
        asked = askedForCell | 1 << placement.placeOf(other);
        askedFirst = asked;
        lost = placement.all() & ~context.plans().alive(placement) & ~asked;
        call.track().readInBatch(other);
        answers.add(
                placement.self(), new PeerReply.ReadReply(id, placement.epoch(), own, PeerReply.Standing.FORGOTTEN));
        if (context.plans().isOutdated(placement)) {
            routeAgain();
            return;
        }
        context.calls().await(id, this);
        awaitOutcome();
        if (isLate) {
            hedge();
        } else {
            scheduleHedge();
        }
    }

    private void startAgain() {
        if (context.plans().isOutdated(placement)) {
            routeAgain();
        } else {
            start();
        }
    }

    private void askCell(int place, Reason why) {
        asked |= 1 << place;
        askedForCell |= 1 << place;
        context.requests().ask(call.track(), placement, place, call.read(id), why);
    }

    private void askCells(int places, Reason why) {
        for (int place = 0; place < placement.size() && !ended; place++) {
            if ((places & (1 << place)) != 0) {
                askCell(place, why);
            }
        }
    }

    private void askDigest(int place) {
        asked |= 1 << place;
        context.requests()
                .ask(
                        call.track(),
                        placement,
                        place,
                        call.readDigest(id),
                        call.track().reason());
    }

    private void scheduleHedge() {
        if (call.replacements(asked | lost, answered()) == 0) {
            return;
        }
        long delayNanos = context.plans().hedgeDelayNanos(placement, asked & ~lost & ~answers.all());
        hedge = context.timers().after(Duration.ofNanos(delayNanos), this::hedge);
    }

    private boolean isAwaited(int place) {
        return (asked & ~lost & (1 << place)) != 0 && answers.isSilent(place);
    }

    private void hedge() {
        if (ended) {
            return;
        }
        noteSilence();
        answersBefore = new long[placement.size()];
        for (int place = 0; place < placement.size(); place++) {
            answersBefore[place] = answersOf(place);
        }
        hedgeOnceThereIsBudget();
    }

    private long answersOf(int place) {
        return context.calls().answersOf(placement.node(place));
    }

    private void hedgeOnceThereIsBudget() {
        if (ended) {
            return;
        }
        int others = call.replacements(asked | lost, answered());
        int number = Integer.bitCount(others);
        if (number == 0) {
            return;
        }
        looks++;
        if (hasOneStopped()) {
            askCells(others, Reason.REPLACEMENT);
        } else if (call.hedgeBudget().spend(number)) {
            context.counters().countHedges(number);
            askCells(others, Reason.HEDGE);
        }
        if (!ended && call.replacements(asked | lost, answered()) != 0) {
            // Or the read would wait until its time is over for an owner that has stopped. What callers wait for earns
            // no hedges.
            hedge = context.timers().after(HEDGE_AGAIN, this::hedgeOnceThereIsBudget);
        }
    }

    /** Whether an owner that is awaited is away, or has answered nobody for a while. */
    private boolean hasOneStopped() {
        int alive = context.plans().alive(placement);
        for (int place = 0; place < placement.size(); place++) {
            boolean isSilent = looks > LOOKS_AT_SILENCE && answersOf(place) == answersBefore[place];
            if (isAwaited(place) && (isSilent || (alive & (1 << place)) == 0)) {
                return true;
            }
        }
        return false;
    }

    /** Owners of which nothing more is expected: they have said all they were asked. */
    private int answered() {
        return answers.complete(askedForCell) & ~lost;
    }

    @Override
    public void receive(long replyId, int place, PeerReply reply) {
        if (ended || replyId != id) {
            return;
        }
        switch (reply) {
            case PeerReply.ReadReply answer -> {
                noteLatency(place);
                lost &= ~(1 << place);
                answers.add(place, answer);
                advance();
            }
            case PeerReply.DigestReply answer -> {
                noteLatency(place);
                if (answers.isSilent(place)) {
                    lost &= ~(1 << place);
                    answers.add(place, answer);
                }
                advance();
            }
            case PeerReply.Refused refused -> {
                if (!answers.isCellKnown(place)) {
                    refused(place, refused);
                }
            }
            case PeerReply.WriteReply ignored -> {}
            case PeerReply.HintStored ignored -> {}
            case PeerReply.Promised ignored -> {}
            case PeerReply.Accepted ignored -> {}
            case PeerReply.BallotRejected ignored -> {}
            case PeerReply.Recalled ignored -> {}
        }
    }

    private void refused(int place, PeerReply.Refused reply) {
        if (reply.failure() instanceof Failure.StaleRing) {
            refusedByEpoch = Math.max(refusedByEpoch, reply.epoch());
        }
        lost |= 1 << place;
        refusal = QuorumFailures.telling(refusal, reply.failure());
        askCells(call.replacements(asked | lost, asked & ~lost), Reason.REPLACEMENT);
        advance();
    }

    @Override
    public void ringChanged() {
        if (context.plans().isOutdated(placement)) {
            routeAgain();
        } else {
            advance();
        }
    }

    /** A stopped owner never answers: what it has cost so far must count, or it would be chosen again and again. */
    private void noteSilence() {
        for (int place = 0; place < placement.size(); place++) {
            if (isAwaited(place)) {
                noteLatency(place);
            }
        }
    }

    private void noteLatency(int place) {
        if (place != placement.self() && answers.isSilent(place) && (askedFirst & (1 << place)) != 0) {
            context.plans().latency(placement.node(place)).record(context.now() - startedNanos);
        }
    }

    private void advance() {
        if (ended) {
            return;
        }
        int answered = answers.all() & ~lost;
        if (!requirement.isMetBy(answered, placement)) {
            giveUpIfHopeless();
            return;
        }
        if (!answers.isAnyCellKnown()) {
            askForACell(answered);
            return;
        }
        decide(answered, answers.greatest());
    }

    private void giveUpIfHopeless() {
        if (!isHopeless()) {
            return;
        }
        if (context.plans().isOutdated(placement)) {
            routeAgain();
        } else if (!context.plans().isYetToCome(refusedByEpoch)) {
            fail(refusal == null ? call.timeout(answered()) : refusal);
        }
    }

    private boolean isHopeless() {
        return !requirement.isMetBy(placement.all() & ~lost, placement);
    }

    private void routeAgain() {
        close();
        context.counters().countReroute();
        new PendingRead(call.again(Reason.RING_CHANGE)).start();
    }

    /** Enough digests are there but no cell yet: its owner is slow or refused, and another has been or is now asked. */
    private void askForACell(int answered) {
        if ((askedForCell & ~lost) == 0) {
            askCell(call.firstOf(answered), Reason.REPLACEMENT);
        }
    }

    private void decide(int answered, @Nullable Cell greatest) {
        answers.compareWith(greatest);
        int equal = answers.equal() & answered;
        int older = answers.older() & answered;
        if (call.track().level().equals(Level.SERIAL) ? !isInOrder(greatest, equal) : mayBeMissed(equal)) {
            close();
            call.inOrder();
            return;
        }
        if (requirement.isMetBy(equal, placement)) {
            finish(greatest, equal, older);
            return;
        }
        if (!disagreed) {
            disagreed = true;
            context.counters().countDigestMismatch();
        }
        if (requirement.isMetBy(equal | older, placement) && greatest != null) {
            close();
            int counting = call.isOrdered() ? equal & ~answers.unsettled() : equal;
            if (requirement.isMetBy(counting | older, placement)) {
                call.repairAndAnswer(new Disagreement(call, greatest, counting, older, lost, refusal));
            } else {
                call.inOrder();
            }
            return;
        }
        int unclear = answered & ~equal & ~older & ~askedForCell;
        askCells(unclear, Reason.DISAGREEMENT);
    }

    /** Whether no atomic operation to come can miss what has been found, and nobody will see otherwise. */
    private boolean isInOrder(@Nullable Cell found, int holders) {
        long now = context.wallMillis();
        return requirement.isMetBy(holders & answers.settled(), placement)
                && (found == null || !context.limits().hasExpiredJustNow(found, now));
    }

    /**
     * Whether an atomic operation under way may miss what is about to be answered. Of what was settled before an owner restarted nobody
     * knows, and every read of an old value would be a write; so only SERIAL insists on knowing.
     */
    private boolean mayBeMissed(int holders) {
        return (holders & answers.unsettled()) != 0
                && call.isOrdered()
                && requirement.isMetBy(holders, placement)
                && !requirement.isMetBy(holders & ~answers.unsettled(), placement);
    }

    /**
     * @param holders owners that hold the cell
     * @param older owners that hold a lesser one
     */
    private void finish(@Nullable Cell cell, int holders, int older) {
        int outstanding = asked & ~lost & ~answered();
        close();
        if (cell != null) {
            call.repair(older, context.calls().nextId(), cell, Reason.DISAGREEMENT);
        }
        call.answer(cell, holders);
        int others = call.isSampled() ? context.plans().alive(placement) & ~asked : 0;
        if (call.isUse()) {
            context.accessListener().onReplicasRead(call.track().key(), cell, placement, asked | others);
        }
        if ((outstanding | others) != 0) {
            new LateAnswers(call, id, cell, holders | older, outstanding).await(others);
        }
    }

    private void awaitOutcome() {
        deadline = context.times().awaitOutcome(call.track(), this::askAgain, this::expire);
    }

    /** Those who have not answered, under the same id, and those who are back. */
    private void askAgain() {
        if (ended) {
            return;
        }
        awaitOutcome();
        // Who was away or has refused may answer now.
        lost &= ~context.plans().alive(placement);
        for (int place = 0; place < placement.size() && !ended; place++) {
            if (isAwaited(place) && (askedForCell & (1 << place)) != 0) {
                askCell(place, Reason.REPLACEMENT);
            } else if (isAwaited(place)) {
                askDigest(place);
            }
        }
        if (!ended) {
            askCells(call.replacements(asked | lost, answered()), Reason.REPLACEMENT);
        }
    }

    private void expire() {
        if (!ended) {
            noteSilence();
            call.track().timedOut(Ask.CELL, Ask.DIGEST);
            fail(refusal != null && isHopeless() ? refusal : call.timeout(answered()));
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
        if (hedge != null) {
            hedge.cancel();
        }
    }
}
