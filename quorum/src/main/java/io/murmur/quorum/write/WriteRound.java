package io.murmur.quorum;

import io.murmur.kernel.Timers.Timer;
import io.murmur.kernel.data.Cell;
import io.murmur.kernel.data.Version;
import io.murmur.kernel.message.Failure;
import io.murmur.kernel.message.Failure.Effect;
import io.murmur.kernel.message.PeerReply;
import io.murmur.kernel.message.PeerRequest;
import io.murmur.kernel.message.Trace.Reason;
import io.murmur.kernel.ring.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * Round of a write: one cell, sent to the owners by one ring and to those who stand in for them, and what has come of it. Only the last round
 * of a write counts, see {@link PendingWrite}. Sets of owners are bits by their place in the placement.
 */
final class WriteRound {

    final ReplicaPlan placement;
    final Cell cell;
    final ResponseTracker tally;
    private final PendingWrite write;
    private final Coordinator coordinator;
    private final TraceRecorder track;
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

    WriteRound(PendingWrite write, ReplicaPlan placement, Cell cell) {
        this(write, placement, cell, write.coordinator.plans.alive(placement));
    }

    private WriteRound(PendingWrite write, ReplicaPlan placement, Cell cell, int alive) {
        this.write = write;
        this.coordinator = write.coordinator;
        this.track = write.track;
        this.placement = placement;
        this.cell = cell;
        this.requirement = placement.requirement(track.level);
        this.alive = alive;
        this.standIns = write.isSloppy ? new FallbackNodes(placement, track.level, coordinator.plans::isAlive) : null;
        this.tally = new ResponseTracker(placement, requirement, possible());
    }

    /** Returns one that has been sent to all owners under an id, and that some have acknowledged. */
    static WriteRound sent(PendingWrite write, ReplicaPlan placement, Cell cell, long id, int holders) {
        WriteRound round = new WriteRound(write, placement, cell, placement.all());
        round.id = id;
        round.isSent = true;
        round.holders = holders;
        for (int left = holders; left != 0; left &= left - 1) {
            round.tally.acknowledge(Integer.numberOfTrailingZeros(left));
        }
        return round;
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
        return coordinator.plans.isYetToCome(refusedByEpoch);
    }

    /** Whether owners have come back since it was sent. */
    boolean areOthersBack() {
        return (coordinator.plans.alive(placement) & ~alive) != 0;
    }

    @Nullable
    Timer whenOwnersMayBeBack(Runnable again) {
        return coordinator.plans.whenOwnersMayBeBack(track.deadlineNanos, placement, alive, again);
    }

    void noteAbsent() {
        track.foundAway(placement, placement.all() & ~alive);
    }

    // ---- what is sent

    void send() {
        isSent = true;
        id = coordinator.calls.open(write);
        ask(alive & ~placement.own(), track.reason());
        // The own copy last: it may answer at once, and that may end the round or begin the next.
        ask(placement.own(), track.reason());
        if (write.doHintsCount() && write.isIn(this)) {
            hintAndCount(placement.all() & ~alive);
            write.advance();
        }
        for (int place = 0; standIns != null && place < placement.size() && write.isIn(this); place++) {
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
                new PeerRequest.Write(id, placement.epoch, track.deadlineNanos, track.key, cell, write.origin);
        for (int place = 0; place < placement.size(); place++) {
            if ((owners & (1 << place)) != 0) {
                coordinator.requests.ask(track, placement, place, request, why);
            }
        }
    }

    private void askStandIn(int place) {
        NodeId standIn = standIns == null ? null : standIns.of(place);
        if (standIn == null) {
            return;
        }
        NodeId owner = placement.owners.get(place);
        standInsAwaited |= 1 << place;
        if (standIn.equals(coordinator.environment.self())) {
            hinted |= 1 << place;
            coordinator.requests.hint(track, owner, cell, kept -> standInAnswered(place, kept));
        } else {
            coordinator.requests.askStandIn(
                    track,
                    standIn,
                    new PeerRequest.Hint(id, placement.epoch, track.deadlineNanos, owner, track.key, cell));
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
        for (int place = 0; place < placement.size() && write.isIn(this); place++) {
            if ((absent & (1 << place)) != 0) {
                boolean called =
                        standIns != null && requirement.gains(0, place, placement) && standIns.choose(place) != null;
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
                coordinator.requests.hint(track, placement.owners.get(place), cell, this::hintIsKept);
            }
        }
    }

    private void hintIsKept(boolean kept) {
        // One of a former round is a hint of a cell that is not the one to be acknowledged.
        if (write.isIn(this)) {
            hintsAwaited--;
            hintsKept += kept ? 1 : 0;
            write.advance();
        }
    }

    /** Takes silent owners for absent. */
    void noteSilence() {
        int silent = placement.all() & ~holders & ~hinted & ~spared;
        if (write.isSloppy) {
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
        if (!Pending.mayBeTakenLater(reply.failure())) {
            spared |= bit;
            tally.lose(place);
            return;
        }
        boolean isFirst = (refusing & bit) == 0;
        refusing |= bit;
        // By another ring the owner may be no owner: then it is for the next round to find out who is.
        boolean mayBeStoodInFor = write.isSloppy && !(reply.failure() instanceof Failure.StaleRing);
        if (((stoodInFor | standInsAwaited) & bit) == 0 && !(isFirst && mayBeStoodInFor && callIn(bit))) {
            tally.lose(place);
        }
        if (write.doHintsCount()) {
            hintAndCount(bit);
        }
    }

    private void noteRefusal(PeerReply.Refused reply) {
        if (reply.failure() instanceof Failure.StaleRing) {
            refusedByEpoch = Math.max(refusedByEpoch, reply.epoch());
        }
        refusal = Pending.telling(refusal, reply.failure());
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
        if (!write.isIn(this) || (standInsAwaited & bit) == 0) {
            return;
        }
        standInsAwaited &= ~bit;
        if (kept) {
            stoodInFor |= bit;
            tally.acknowledge(place);
        } else if (!callIn(bit) && (alive & ~refusing & bit) == 0) {
            tally.lose(place);
        }
        write.advance();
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
        return Pending.withUnknownEffect(refusal, timeout());
    }

    /** Waits for its answers no longer. */
    void close() {
        coordinator.calls.close(id);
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
            coordinator.lateAcknowledgements.await(id, track, placement, cell, silent, standIns);
        }
        coordinator.requests.hint(track, placement, missing & ~silent, cell);
    }
}
