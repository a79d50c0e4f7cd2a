package io.murmur.quorum.paxos;

import com.google.common.collect.Iterables;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.message.CellId;
import io.murmur.cluster.message.PeerReply.AcknowledgedCells;
import io.murmur.cluster.message.PeerReply.ProposalRecord;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.quorum.paxos.CasCall.Applied;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks in-doubt proposals: cells that some replicas may have accepted, without confirmation from a majority.
 *
 * <p>The next prepare phase, which this shard starts with a higher ballot, decides whether such a proposal takes
 * effect. It does if the majority's newest cell is the proposed cell or is derived from it. Otherwise its operations
 * are applied again. Replicas record each cell's parent ({@link ProposalRecord}); if they no longer have that ancestry,
 * the outcome is unknown.
 *
 * <p>A plain write ends the ancestry. A proposal below it has taken effect if the proposed cell, or one cell derived
 * from it, was settled on a majority. If no such cell was acknowledged by a majority, no client has seen the result,
 * and the promises keep it that way. Replicas report these cells with their promises ({@link AcknowledgedCells}). When
 * they disagree, the promises of further replicas are needed (decision 0024).
 */
final class InDoubtProposals {

    /** A search result: no in-doubt proposal. */
    private static final int NONE = -1;
    /** A search result: the ancestry ends at a plain write above an in-doubt proposal. */
    private static final int PLAIN_WRITE = -2;
    /** A search result: the promises are insufficient. */
    private static final int UNKNOWN = -3;

    /** A proposed cell's version, the partition's epoch at the time, and the operations that produced the cell. */
    private record Proposal(Version version, long epoch, List<Applied<?>> applied) {}

    /** The resolved outcome of the in-doubt proposals. */
    sealed interface Resolution {
        /** No proposal has taken effect or ever will. */
        record NotDone() implements Resolution {}

        /** The current cell is one of the proposals, or is derived from one. */
        record Done(List<Applied<?>> applied) implements Resolution {}

        /** The evidence is insufficient, so these operations may or may not have taken effect. */
        record Unknown(Set<CasCall<?>> calls) implements Resolution {}
    }

    /** The proposals with an unknown outcome, in ascending version order. */
    private final List<Proposal> proposals = new ArrayList<>();

    boolean isEmpty() {
        return proposals.isEmpty();
    }

    void add(Version version, long epoch, List<Applied<?>> applied) {
        proposals.add(new Proposal(version, epoch, applied));
    }

    void clear() {
        proposals.clear();
    }

    /** Returns the lowest in-doubt version, or null if no proposal is in doubt. */
    @Nullable
    Version lowestVersion() {
        return proposals.isEmpty() ? null : proposals.get(0).version();
    }

    /** Returns the in-doubt operations that modify the key. Read-only operations are always safe to apply again. */
    Set<CasCall<?>> calls() {
        Set<CasCall<?>> calls = new LinkedHashSet<>();
        proposals.forEach(proposal -> addModifying(proposal.applied(), calls));
        return calls;
    }

    static void addModifying(List<Applied<?>> all, Set<CasCall<?>> calls) {
        for (Applied<?> applied : all) {
            if (!(applied.step() instanceof UpdateFunction.Update.Keep<?>)) {
                calls.add(applied.call());
            }
        }
    }

    /** Returns whether the promises so far leave the outcome of an operation without an id unknown. */
    boolean needsMorePromises(CasRound round) {
        return !isEmpty()
                && lastEffective(round) == UNKNOWN
                && calls().stream().anyMatch(call -> needsOutcome(call) && !call.isCompleted());
    }

    /** Decides the outcome from the promises of a prepare phase. */
    Resolution resolve(CasRound round) {
        int last = isEmpty() ? NONE : lastEffective(round);
        if (last != UNKNOWN) {
            return last == NONE
                    ? new Resolution.NotDone()
                    : new Resolution.Done(proposals.get(last).applied());
        }
        Set<CasCall<?>> inDoubt = calls();
        clear();
        inDoubt.removeIf(call -> !needsOutcome(call));
        return new Resolution.Unknown(inDoubt);
    }

    /** Replicas report directly whether an operation with an id was applied, and a transaction step can be repeated. */
    private static boolean needsOutcome(CasCall<?> call) {
        return call.origin() == null && !call.isTransactionStep();
    }

    /** Returns the index of the last proposal that has taken effect, {@link #NONE} or {@link #UNKNOWN}. */
    private int lastEffective(CasRound round) {
        Cell current = round.promised().newest();
        int last = lastAncestor(current == null ? null : current.version(), round.promised());
        return last == PLAIN_WRITE ? lastOverwritten(round) : last;
    }

    /** Like {@link #lastEffective}, if the current cell is a plain write or is derived from one. */
    private int lastOverwritten(CasRound round) {
        PrepareResponses promised = round.promised();
        int silent = round.plan().all() & ~promised.reporting();
        // In another epoch, a majority consisted of other replicas.
        if (round.isMajority(silent)
                || proposals.getFirst().epoch() != round.plan().epoch()) {
            return UNKNOWN;
        }
        int atLeast = NONE;
        int atMost = NONE;
        for (Map.Entry<CellId, Integer> counted : promised.countedOn().entrySet()) {
            if (round.isMajority(counted.getValue() | silent)) {
                int last = lastAncestor(counted.getKey(), promised);
                atMost = Math.max(atMost, last == UNKNOWN ? proposals.size() - 1 : last);
                if (round.isMajority(promised.settledOn(counted.getKey()))) {
                    atLeast = Math.max(atLeast, last);
                }
            }
        }
        return atLeast == atMost ? atLeast : UNKNOWN;
    }

    private int lastAncestor(CellId cell, PrepareResponses promised) {
        int own = Iterables.indexOf(
                proposals, proposal -> CellId.of(proposal.version()).equals(cell));
        if (own >= 0) {
            return own;
        }
        ProposalRecord link = promised.linkOf(cell);
        if (link != null) {
            return lastAncestor(link.basis(), promised);
        }
        return promised.isPlainWrite(cell) ? PLAIN_WRITE : UNKNOWN;
    }

    /**
     * Searches a cell and its ancestors for an in-doubt proposal.
     *
     * @return the index of the proposal, {@link #NONE}, {@link #PLAIN_WRITE} or {@link #UNKNOWN}
     */
    private int lastAncestor(@Nullable Version cell, PrepareResponses promised) {
        Version at = cell;
        while (at != null && !proposals.getFirst().version().isAfter(at)) {
            for (int index = 0; index < proposals.size(); index++) {
                if (proposals.get(index).version().equals(at)) {
                    return index;
                }
            }
            ProposalRecord link = promised.linkOf(at);
            if (link == null) {
                return at.isSynthetic() || promised.isPlainWrite(CellId.of(at)) ? PLAIN_WRITE : UNKNOWN;
            }
            at = link.basis();
        }
        return NONE;
    }
}
