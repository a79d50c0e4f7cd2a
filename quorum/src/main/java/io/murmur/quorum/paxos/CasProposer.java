package io.murmur.quorum.paxos;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerReply.Link;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Origin;
import io.murmur.protocol.Trace.Ask;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.Pending;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.paxos.CasCall.Applied;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.CasAcceptor;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The atomic operations of one key that this shard coordinates: CASPaxos (D. Rystsov, "CASPaxos: Replicated State Machines without logs",
 * 2018) over the owners' cells. The ballot of a proposal is the version of the cell that it writes, so that what has been accepted
 * is a cell like any other, and its write is all that owners need to become equal.
 *
 * <ol>
 *   <li><i>Prepare</i>: a majority of the owners promise a ballot, and say what they hold.
 *   <li>The greatest of these cells is what the key holds. All operations that wait are applied to it, each to what the one before has left.
 *   <li><i>Accept</i>: a majority stores the result, with the ballot as its version, unless a greater one has been promised meanwhile.
 * </ol>
 *
 * <p>Nothing is written when nothing changes, and the cell, or that there is none, is <i>settled</i> at a majority ({@link CasAcceptor}): no
 * operation with a greater ballot can miss it. Otherwise the same value is accepted with the new ballot.
 *
 * <p>When the same shard goes on changing a key, owners promise its next ballot as they accept a cell ({@link PreparedBallot}). Then the second phase is
 * all there is: a majority has promised, and held just that cell as it did.
 *
 * <h2>Plain writes</h2>
 *
 * <p>They go on as ever: a write needs nobody's leave. But one that comes below a promise counts for nobody, and is stamped anew above it. So
 * let x be settled at a majority, and an operation of a greater ballot prepared at another; they have an owner in common. Had it promised
 * before x came, x would not be settled there; so x came before, and the operation has seen it. Hence plain writes at majorities and
 * atomic operations are in one order, that of their versions, and none is lost to the other.
 *
 * <p>Two things are in classes of their own: cells that not enough owners may have accepted ({@link CasDoubts}), and operations that a
 * client sends twice ({@link CasBatch}).
 *
 * <h2>While the ring changes</h2>
 *
 * <p>A promise is one to coordinators that see the partition alike. So by another ring all begins with a new ballot, what was accepted of the
 * former one being in doubt.
 */
final class CasProposer implements Pending {

    /** So often is looked whether owners are back who know what has become of an operation. */
    private static final Duration DOUBT_INTERVAL = Duration.ofMillis(100);

    /** No request has this id. */
    private static final long NONE = -1;

    private enum Phase {
        PREPARING,
        ACCEPTING,
        PAUSED,
        ENDED
    }

    /**
     * The state that all proposers of one shard share.
     *
     * @param leases the ballots that were prepared in advance
     * @param settleLock called when an operation has to wait for a transaction's lock
     * @param onEnd called when a proposer has answered all its operations
     */
    record Shared(
            PreparedBallot.Kept leases,
            CasTurns turns,
            BiConsumer<Key, GroupLock> settleLock,
            BiConsumer<Key, CasProposer> onEnd) {}

    /**
     * A cell that the replicas are asked to accept.
     *
     * @param operations the operations that produced the cell
     * @param isInOneTrip whether its ballot was promised together with the previous cell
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
    private final CasQueue waiting;
    private final CasDoubts doubts = new CasDoubts();
    private final CasTimer timer;
    private final TakenKey taken;
    private TraceRecorder track;
    private Phase phase = Phase.PAUSED;
    private CasRound round;
    private long id = NONE;
    private Version ballot;
    private long deadlineNanos;
    private @Nullable Proposal proposal;
    /** Whether this shard has changed the key just before. */
    private boolean isFollowUp;

    private boolean isPatienceShort;

    /** @param first the operation that it begins with */
    CasProposer(CallContext context, Shared shared, Key key, ReplicaPlan placement, CasCall<?> first) {
        this.context = context;
        this.shared = shared;
        this.key = key;
        this.waiting = new CasQueue(context);
        this.timer = new CasTimer(context, shared.turns(), key);
        this.taken = new TakenKey(context.environment().storage(), shared.settleLock(), key);
        this.round = new CasRound(context, placement, false, 0);
        this.track = first.track();
        this.ballot = context.hybridClock().stamp();
        add(first);
    }

    @Override
    public TraceRecorder track() {
        return track;
    }

    @Override
    public ReplicaPlan placement() {
        return round.placement();
    }

    boolean isFull() {
        return waiting.isFull();
    }

    /** The operation that came last; null when none waits. */
    @Nullable
    CasCall<?> last() {
        return waiting.last();
    }

    /** A further operation: of the next round, if one is under way. */
    void add(CasCall<?> call) {
        waiting.add(call, phase == Phase.PREPARING);
        long leftNanos = call.track().deadlineNanos() - context.now();
        call.endsAt(context.timers().after(Duration.ofNanos(Math.max(0, leftNanos)), () -> expire(call)));
        if (taken.isFreeTo(call)) {
            begin();
        }
    }

    // ---- the first phase

    /** Begins with a new ballot, by the ring of now. */
    void begin() {
        timer.stop();
        taken.forget();
        if (isEndedByTime()) {
            return;
        }
        CasCall<?> lead = waiting.lead();
        deadlineNanos = waiting.latestDeadlineNanos();
        if (lead == null) {
            end();
            return;
        }
        track = lead.track();
        if (isTheTurnOfOthers()) {
            return;
        }
        waiting.noteRivals();
        ReplicaPlan placement = round.placement();
        if (context.plans().isOutdated(placement)) {
            context.counters().countReroute();
            placement = context.plans().placement(key, placement.replicas());
        }
        waiting.roundBegins();
        PreparedBallot lease = shared.leases().take(key, placement.epoch());
        isFollowUp = lease != null;
        if (lease == null && doubts.isEmpty() && taken.isSeenHere(placement, waiting)) {
            pause(CasTimer.LOCK_NANOS, this::begin);
            return;
        }
        if (lease != null && doubts.isEmpty() && waiting.areNewTo(lease) && goesOn(lease, placement)) {
            return;
        }
        ballot = context.hybridClock().stamp();
        if (nextRound(Phase.PREPARING, placement)) {
            List<Origin> named = waiting.named(doubts.calls());
            send(new PeerRequest.Prepare(id, placement.epoch(), deadlineNanos, key, ballot, doubts.since(), named));
        }
    }

    /** Then all begins when theirs is over; but for what is in doubt, and what has little time left. */
    private boolean isTheTurnOfOthers() {
        long nanos = timer.othersNanos(deadlineNanos);
        if (nanos == 0 || !doubts.isEmpty() || waiting.isAnyUrgent()) {
            return false;
        }
        pause(nanos, this::begin);
        return true;
    }

    /**
     * The first phase has been done together with the second one before: a majority has accepted the cell and promised the next ballot with it.
     *
     * @return false when the first phase is needed
     */
    private boolean goesOn(PreparedBallot lease, ReplicaPlan placement) {
        Version next = lease.next();
        long now = context.wallMillis();
        if (next == null || now - next.wallMillis() > PreparedBallot.LONGEST_MILLIS) {
            return false;
        }
        ballot = next;
        waiting.allAreNew();
        CasBatch batch = new CasBatch(context, waiting, lease.cell(), ballot);
        batch.applyAll();
        if (phase == Phase.ENDED) {
            return true;
        }
        if (!batch.isChanged()) {
            return false;
        }
        accept(batch.cell(), batch, batch.lineage(batch.cell(), true, round.promised()), placement, true);
        return true;
    }

    /** @return whether there are enough owners for it */
    private boolean nextRound(Phase phaseOfRound, ReplicaPlan placement) {
        context.calls().close(id);
        phase = phaseOfRound;
        id = context.calls().open(this);
        isPatienceShort = false;
        round = new CasRound(
                context,
                placement,
                phaseOfRound == Phase.ACCEPTING,
                context.plans().alive(placement));
        if (round.tally().isHopeless() && mayOwnersBeBack()) {
            return false;
        }
        track.foundAway(placement, round.away());
        if (round.tally().isHopeless()) {
            fail(round.unavailable());
            return false;
        }
        timer.after(timer.silenceNanos(deadlineNanos), this::loseHope);
        return true;
    }

    /** Then all begins anew in a moment. Nothing of this round was sent, so nothing more is in doubt. */
    private boolean mayOwnersBeBack() {
        Timer again = round.whenOwnersMayBeBack(deadlineNanos, this::begin);
        if (again == null && !doubts.calls().isEmpty()) {
            // They alone can tell whether it has been done, however long they stay away.
            again = context.timers().after(DOUBT_INTERVAL, this::begin);
        }
        if (again == null) {
            return false;
        }
        phase = Phase.PAUSED;
        context.calls().close(id);
        timer.set(again);
        proposal = null;
        return true;
    }

    private void send(PeerRequest request) {
        CasRound now = round;
        now.askOthers(track, request);
        // The own copy last: it may answer at once, and that may end the round or begin the next.
        if (round == now) {
            now.askSelf(track, request);
        }
    }

    @Override
    public void receive(long replyId, int place, PeerReply reply) {
        if (replyId == id && phase != Phase.ENDED && round.take(place, reply)) {
            advance();
        }
    }

    private void advance() {
        switch (phase) {
            case PREPARING, ACCEPTING -> {
                if (round.tally().isMet()) {
                    if (phase == Phase.PREPARING) {
                        decide();
                    } else {
                        accepted();
                    }
                } else if (round.tally().isHopeless() && !round.mayAllRefuse()) {
                    giveUpRound();
                } else if (round.greater() != null && !isPatienceShort) {
                    isPatienceShort = true;
                    timer.after(timer.patienceNanos(deadlineNanos), this::loseHope);
                }
            }
            case PAUSED, ENDED -> {}
        }
    }

    private void giveUpRound() {
        if (context.plans().isOutdated(round.placement())) {
            beginAnew(Reason.RING_CHANGE);
        } else if (round.greater() != null) {
            outbidBy(round.greater());
        } else if (!round.isRingYetToCome()) {
            noteDoubt();
            fail(round.failure());
        }
    }

    /** Somebody else has come first; whoever tries again at once may only keep the other from it. */
    private void outbidBy(Version version) {
        long tooFarAhead = context.hybridClock().millisTooFarAhead(version);
        noteDoubt();
        if (tooFarAhead > 0) {
            fail(new Failure.ClockDrift(tooFarAhead, Effect.NONE));
            return;
        }
        context.hybridClock().observe(version);
        context.counters().countChangeConflict();
        pause(timer.pauseNanos(round.beganNanos(), deadlineNanos), () -> {
            track.beginAgain(Reason.CONFLICT, round.placement());
            begin();
        });
    }

    private void pause(long nanos, Runnable then) {
        phase = Phase.PAUSED;
        context.calls().close(id);
        timer.after(nanos, then);
    }

    /** Owners take too long to wait for them. */
    private void loseHope() {
        if (round.greater() == null) {
            track.timedOut(Ask.PREPARE, Ask.ACCEPT);
            beginAnew(Reason.REPLACEMENT);
        } else {
            outbidBy(round.greater());
        }
    }

    private void beginAnew(Reason why) {
        noteDoubt();
        track.beginAgain(why, round.placement());
        begin();
    }

    /** What was being accepted has not been by enough owners. Unless all have refused, for good, it may yet count. */
    private void noteDoubt() {
        if (phase == Phase.ACCEPTING && proposal != null && round.mayBeTaken()) {
            doubts.add(proposal.cell().version(), proposal.operations());
        }
        proposal = null;
    }

    /** A majority has promised. */
    private void decide() {
        if (isEndedByTime()) {
            return;
        }
        Cell current = round.promised().greatest();
        if (current != null && !ballot.isAfter(current.version())) {
            outbidBy(current.version());
            return;
        }
        if (waiting.noteRivals() || waiting.noteKnown(round.promised(), current)) {
            begin();
            return;
        }
        CasBatch batch = new CasBatch(context, waiting, current, ballot);
        batch.recall(doubts, round.promised(), round.timeout(Effect.UNKNOWN));
        batch.applyAll();
        if (phase != Phase.PREPARING) {
            // Whoever was told of a failure may have been the last.
            return;
        }
        if (batch.isEmpty() && batch.lock() != null) {
            // Steps of the change that has taken the key are done at once, and all others when it has been given back.
            pause(CasTimer.LOCK_NANOS, this::begin);
            taken.by(batch.lock());
        } else if (batch.isEmpty()) {
            begin();
        } else if (!batch.isChanged() && doubts.isEmpty() && batch.isOfNobodyElse() && round.standsAsItIs(current)) {
            stands(batch, current);
        } else {
            Cell cell = batch.isChanged() ? batch.cell() : batch.asBefore();
            accept(
                    cell,
                    batch,
                    batch.lineage(cell, current == null || round.isSettled(current), round.promised()),
                    round.placement(),
                    false);
        }
    }

    /**
     * Nothing has changed, and nothing need be written. Whoever came while owners answered may have seen elsewhere what has been accepted since they
     * did, and no accept of its own would tell: it is for the next round.
     */
    private void stands(CasBatch batch, @Nullable Cell current) {
        List<Applied<?>> inTime = batch.operations().stream()
                .filter(applied -> waiting.cameInTime(applied.call()))
                .toList();
        shared.leases().keepUnused(key, current, ballot, round.placement().epoch());
        done(inTime, current == null ? null : current.version(), Integer.bitCount(round.holdersOf(current)));
    }

    // ---- the second phase

    private void accept(Cell cell, CasBatch batch, List<Link> lineage, ReplicaPlan placement, boolean isInOneTrip) {
        Version next = (isFollowUp || batch.isToBeFollowed()) && cell.weightBytes() <= PreparedBallot.MAX_BYTES
                ? context.hybridClock().stamp()
                : null;
        proposal = new Proposal(cell, batch.operations(), isInOneTrip, next);
        if (nextRound(Phase.ACCEPTING, placement)) {
            send(new PeerRequest.Accept(id, placement.epoch(), deadlineNanos, key, cell, lineage, next));
        }
    }

    private void accepted() {
        Proposal accepted = Objects.requireNonNull(proposal);
        if (round.leaveHints(id, track, accepted.cell())) {
            id = NONE;
        }
        doubts.clear();
        if (accepted.isInOneTrip()) {
            context.counters().countChangeInOneTrip();
        }
        boolean hadConflict = timer.changed();
        if (!hadConflict) {
            shared.leases()
                    .keep(
                            key,
                            new PreparedBallot(
                                    accepted.cell(),
                                    accepted.next(),
                                    round.placement().epoch(),
                                    true));
        }
        done(
                accepted.operations(),
                accepted.cell().version(),
                Integer.bitCount(round.tally().acknowledged()));
    }

    private void done(List<Applied<?>> all, @Nullable Version version, int holders) {
        context.calls().close(id);
        timer.stop();
        phase = Phase.PAUSED;
        proposal = null;
        timer.roundsBeginAnew();
        int required = round.tally().required();
        all.forEach(applied -> applied.done(version, holders, required));
        if (phase != Phase.ENDED) {
            begin();
        }
    }

    // ---- ends

    private void expire(CasCall<?> call) {
        if (call.isAnswered()) {
            return;
        }
        Set<CasCall<?>> doubtful = doubts.calls();
        if (phase == Phase.ACCEPTING && proposal != null) {
            CasDoubts.addChanging(proposal.operations(), doubtful);
        }
        if (call.track() == track) {
            track.timedOut(Ask.PREPARE, Ask.ACCEPT);
        }
        waiting.fail(call, round.timeout(doubtful.contains(call) ? Effect.UNKNOWN : Effect.NONE));
        if (phase != Phase.ENDED && waiting.areAllAnswered()) {
            end();
        }
    }

    /**
     * Ends the operations whose deadline has passed, and returns whether none is left. Their timers do so as well, but after this node has stood still
     * answers, and the timer of a further round, may come before those; and whoever has gone on elsewhere must not be done then.
     */
    private boolean isEndedByTime() {
        long now = context.now();
        for (CasCall<?> call : waiting.all()) {
            if (now - call.track().deadlineNanos() >= 0) {
                expire(call);
            }
        }
        return phase == Phase.ENDED;
    }

    /** None of those that wait can be done. */
    private void fail(Failure failure) {
        Set<CasCall<?>> doubtful = doubts.calls();
        List<CasCall<?>> all = waiting.all();
        Failure unknown = QuorumFailures.withUnknownEffect(failure, round.timeout(Effect.UNKNOWN));
        Failure none = QuorumFailures.withoutEffect(failure);
        end();
        all.forEach(call -> waiting.fail(call, doubtful.contains(call) ? unknown : none));
    }

    private void end() {
        phase = Phase.ENDED;
        context.calls().close(id);
        shared.onEnd().accept(key, this);
        waiting.clear();
        timer.stop();
    }

    @Override
    public void ringChanged() {
        switch (phase) {
            case PREPARING, ACCEPTING -> {
                if (context.plans().isOutdated(round.placement())) {
                    beginAnew(Reason.RING_CHANGE);
                } else {
                    advance();
                }
            }
            case PAUSED, ENDED -> {}
        }
    }
}
