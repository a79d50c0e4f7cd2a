package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.paxos.CasCall.Applied;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Asks a majority for promises, determines which operations have already taken effect, and applies the others to the
 * newest cell. Nothing is written if they change nothing and that cell is settled on a majority.
 */
final class Preparing implements ProposerState.InRound {

    private final CasProposer proposer;
    private final CallContext context;
    private final CasQueue queue;
    private final InDoubtProposals doubts;
    private final PrepareRound round;
    private final Version ballot;
    private final boolean isFollowUp;

    Preparing(CasProposer proposer, boolean isFollowUp) {
        this.proposer = proposer;
        this.context = proposer.context();
        this.queue = proposer.queue();
        this.doubts = proposer.doubts();
        this.round = new PrepareRound(
                context,
                proposer,
                proposer.plan(),
                proposer.level(),
                0,
                context.calls().nextId());
        this.ballot = context.hybridClock().stamp();
        this.isFollowUp = isFollowUp;
    }

    @Override
    public PrepareRound round() {
        return round;
    }

    @Override
    public Version ballot() {
        return ballot;
    }

    /** Sends the request. See {@link PeerRequest.Prepare} for the arguments. */
    void start(@Nullable Version recordsSince, @Nullable Version priority) {
        if (!proposer.tryStart(this)) {
            return;
        }
        List<Version> searched = queue.idsToCheck(doubts.calls());
        Version since = recordsSince;
        for (Version inDoubt : doubts.versions()) {
            since = since == null || since.isAfter(inDoubt) ? inDoubt : since;
            if (searched.size() < PeerRequest.MAX_OPERATIONS) {
                searched.add(inDoubt);
            }
        }
        round.start(new PeerRequest.Prepare(
                round.id(),
                proposer.plan().epoch(),
                proposer.deadlineNanos(),
                proposer.key(),
                ballot,
                since,
                searched,
                priority));
    }

    @Override
    public void advance() {
        if (round.isMet()) {
            context.times().recordRoundTrip(proposer.roundNanos());
            onMajorityPromised();
        } else {
            proposer.waitOrAbandon(round);
        }
    }

    /** Ends the prepare phase, unless more evidence can decide whether an earlier proposal has taken effect. */
    private void onMajorityPromised() {

        Version undecided = queue.lowestUndecidedId(round);
        if (undecided != null && !round.hasRecordsSince(EarlierAttempts.lowestVersion(undecided))) {
            proposer.startWithRecordsSince(EarlierAttempts.lowestVersion(undecided));
        } else if (undecided != null || doubts.needsMorePromises(round)) {
            if (round.preemptingVersion() != null) {
                proposer.onPreempted(round.preemptingVersion());
            } else if (round.awaited() == 0 && round.askFormerReplicas()) {
                // A former replica may have stopped. After the timeout, continue without it instead of starting another
                // round.
                proposer.timer().startRound(proposer.deadlineNanos(), this::validateTags);
            } else if (round.awaited() == 0) {
                validateTags();
            }
        } else {
            validateTags();
        }
    }

    /** Returns whether to stop waiting after a timeout, so that a stalled replica does not fail other operations. */
    boolean hasEnoughPromises() {
        TraceRecorder trace = proposer.trace();
        boolean isPastHalfTime = context.now() - trace.startedNanos() > trace.deadlineNanos() - context.now();
        return round.isMet() && (isPastHalfTime || !doubts.needsMorePromises(round));
    }

    /** Ends the prepare phase. If the operations depend on a cell with tags, first reads the tag records. */
    void validateTags() {

        if (!(round.newest() instanceof Cell.Live entry)
                || TagEnvelope.tags(entry).isEmpty()
                || queue.hasOnlyWrites()) {
            onPromised(true);
            return;
        }
        // Ignore further promises, which could contain another cell. The reads of the tag records have their own
        // timeout.
        round.close();
        proposer.timer().stop();
        context.tags()
                .validate(
                        proposer.key(),
                        entry,
                        proposer.plan().majorityLevel(proposer.level()),
                        proposer.deadlineNanos(),
                        areValid -> {
                            if (proposer.isIn(this)) {
                                onPromised(areValid);
                            }
                        },
                        failure -> {
                            if (proposer.isIn(this)) {
                                proposer.fail(failure);
                            }
                        });
    }

    /** Applies the queued operations once a majority has promised, and starts the accept phase if needed. */
    private void onPromised(boolean areTagsValid) {

        if (proposer.expireOverdue(context.now())) {
            return;
        }
        Cell current = round.newest();
        if (current != null
                && (!ballot.isAfter(current.version())
                        || context.expiry().isAheadOfExpiry(queue.key(), current, context.wallMillis(), ballot))) {
            proposer.onPreempted(current.version());
            return;
        }
        CasBatch batch = new CasBatch(context, queue, current, ballot);
        batch.setTagsValid(areTagsValid);
        batch.findAlreadyApplied(doubts, round);
        batch.applyAll();
        if (!proposer.isIn(this)) {
            // Failing the last operation may have ended this proposer.
            return;
        }
        if (batch.isEmpty()) {
            proposer.start();
        } else if (!batch.isChanged()
                && doubts.isEmpty()
                && batch.hasNoPossibleDuplicates()
                && !batch.hasFence()
                && round.canSkipAccept(current)) {
            completeReadOnly(batch);
        } else {
            new Accepting(proposer, batch.propose(doubts.ancestorsToSend(round), null, isFollowUp), 0).start();
        }
    }

    /**
     * Completes a read-only batch without an accept phase. Operations that arrived after the prepare request wait for
     * the next round: their clients may have seen a newer value elsewhere, and only an accept phase would detect that.
     */
    private void completeReadOnly(CasBatch batch) {
        Cell current = batch.current();
        List<Applied<?>> inTime = batch.operations().stream()
                .filter(applied -> queue.arrivedBeforePrepare(applied.call()))
                .toList();
        proposer.shared()
                .preparedBallots()
                .putUnused(proposer.key(), current, ballot, proposer.plan().epoch(), proposer.level());
        proposer.complete(inTime, current, round.holdersOf(current), proposer.roundNanos());
    }
}
