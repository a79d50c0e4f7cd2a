package io.murmur.quorum.paxos;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Level;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.plan.ResponseTracker;
import org.jspecify.annotations.Nullable;

/**
 * One phase of atomic operations on a key: a request to all owners that are alive, and what they have answered. Sets of owners are bits by
 * their place in the placement.
 */
final class CasRound {

    private final ReplicaPlan placement;
    private final ResponseTracker tally;
    private final long beganNanos;
    /** What owners have said as they promised; nothing in the second phase. */
    private final PromisedCopies promised;

    private final CallContext context;
    private final QuorumRule requirement;
    private final boolean isAccepting;
    private final int alive;
    private int answered;
    /** Owners that have refused the request, and will refuse it whenever it comes. */
    private int outbid;
    /** Owners that refused it and are to be brought it later. */
    private int refusing;

    private @Nullable Version greater;
    private @Nullable Failure refusal;
    private long refusedByEpoch;

    /**
     * @param isAccepting whether it is the second phase
     * @param alive the owners that are asked
     */
    CasRound(CallContext context, ReplicaPlan placement, boolean isAccepting, int alive) {
        this.context = context;
        this.placement = placement;
        this.requirement = placement.requirement(Level.SERIAL);
        this.tally = new ResponseTracker(placement, requirement, alive);
        this.beganNanos = context.now();
        this.promised = new PromisedCopies(placement.size());
        this.isAccepting = isAccepting;
        this.alive = alive;
    }

    ReplicaPlan placement() {
        return placement;
    }

    ResponseTracker tally() {
        return tally;
    }

    long beganNanos() {
        return beganNanos;
    }

    PromisedCopies promised() {
        return promised;
    }

    void askOthers(TraceRecorder track, PeerRequest request) {
        for (int place = 0; place < placement.size(); place++) {
            if (place != placement.self() && (alive & (1 << place)) != 0) {
                context.requests().ask(track, placement, place, request, track.reason());
            }
        }
    }

    void askSelf(TraceRecorder track, PeerRequest request) {
        if (placement.self() >= 0) {
            context.requests().ask(track, placement, placement.self(), request, track.reason());
        }
    }

    /** Takes an owner's answer, and returns whether it is the first to this phase's request. */
    boolean take(int place, PeerReply reply) {
        int bit = 1 << place;
        if ((answered & bit) != 0) {
            return false;
        }
        switch (reply) {
            case PeerReply.Promised promise -> {
                if (isAccepting) {
                    return false;
                }
                promised.add(place, promise);
                tally.acknowledge(place);
            }
            case PeerReply.Accepted ignored -> {
                if (!isAccepting) {
                    return false;
                }
                tally.acknowledge(place);
            }
            case PeerReply.BallotRejected by -> {
                // Who goes by a floor has forgotten what it has promised, and may have forgotten what it has let
                // through.
                outbid |= by.version().isOfNobody() ? 0 : bit;
                tally.lose(place);
                if (greater == null || by.version().isAfter(greater)) {
                    greater = by.version();
                }
            }
            case PeerReply.Refused refused -> {
                refused(bit, refused);
                tally.lose(place);
            }
            case PeerReply.WriteReply ignored -> {
                return false;
            }
            case PeerReply.HintStored ignored -> {
                return false;
            }
            case PeerReply.Recalled ignored -> {
                return false;
            }
            case PeerReply.ReadReply ignored -> {
                return false;
            }
            case PeerReply.DigestReply ignored -> {
                return false;
            }
        }
        answered |= bit;
        return true;
    }

    private void refused(int bit, PeerReply.Refused reply) {
        if (reply.failure() instanceof Failure.StaleRing) {
            // It may have let the request through by the former ring, when that came twice.
            refusedByEpoch = Math.max(refusedByEpoch, reply.epoch());
        } else if (QuorumFailures.mayBeTakenLater(reply.failure())) {
            refusing |= bit;
        }
        refusal = QuorumFailures.telling(refusal, reply.failure());
    }

    /** Returns the greatest version that owners have promised or hold instead; null when none is known. */
    @Nullable
    Version greater() {
        return greater;
    }

    /** Whether an owner has refused by a ring that has yet to come here. */
    boolean isRingYetToCome() {
        return context.plans().isYetToCome(refusedByEpoch);
    }

    /** Whether all may refuse what is to be accepted. Then nothing is in doubt; and who has yet to answer mostly does so soon. */
    boolean mayAllRefuse() {
        return isAccepting
                && greater != null
                && (alive & ~answered) != 0
                && (answered & ~outbid) == 0
                && !context.plans().isOutdated(placement);
    }

    /** Whether any owner may take what is to be accepted, be it later. */
    boolean mayBeTaken() {
        return (alive & ~outbid) != 0;
    }

    @Nullable
    Timer whenOwnersMayBeBack(long deadlineNanos, Runnable again) {
        return context.plans().whenOwnersMayBeBack(deadlineNanos, placement, alive, again);
    }

    int away() {
        return placement.all() & ~alive;
    }

    /**
     * Leaves hints of what has been accepted for owners that are away or have refused, and, once the deadline has passed, for those that have yet to
     * answer.
     *
     * @return whether their answers to the request of this id are awaited from now on
     */
    boolean leaveHints(long id, TraceRecorder track, Cell cell) {
        int silent = alive & ~answered & ~own();
        if (silent != 0) {
            context.lateAcknowledgements().await(id, track, placement, cell, silent, null);
        }
        context.requests().hint(track, placement, (away() | refusing) & ~own(), cell);
        return silent != 0;
    }

    private int own() {
        return placement.self() < 0 ? 0 : 1 << placement.self();
    }

    /** Returns the owners that hold just this, by what they have promised. */
    int holdersOf(@Nullable Cell current) {
        return promised.holdersOf(current) & tally.acknowledged();
    }

    /** Returns whether no operation of a greater ballot can miss a cell. */
    boolean isSettled(Cell current) {
        return requirement.isMetBy(promised.settled() & holdersOf(current), placement);
    }

    /**
     * Whether nobody can miss what the key holds, and nobody will see otherwise. A value that has expired a moment ago may be alive by another's
     * clock, who would see what is gone for others: a deletion has to take its place.
     */
    boolean standsAsItIs(@Nullable Cell current) {
        return current == null
                || (!context.limits().hasExpiredJustNow(current, context.wallMillis()) && isSettled(current));
    }

    Failure unavailable() {
        return new Failure.Unavailable(requirement.counted(alive, placement), requirement.required(alive, placement));
    }

    Failure timeout(Effect effect) {
        return new Failure.Timeout(tally.counted(), tally.required(), effect);
    }

    /** Returns why it has failed, in an owner's words if there are any. */
    Failure failure() {
        return refusal == null ? timeout(Effect.NONE) : refusal;
    }
}
