package io.murmur.quorum.paxos;

import com.google.common.collect.Iterables;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.peer.CellId;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.peer.PeerRequest;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Determines from the promises of a prepare phase which of several proposals has taken effect. A proposal has taken
 * effect if the majority's newest cell is the proposed cell or is derived from it. A missing link never counts as "not
 * applied".
 *
 * <p>A plain write has no parent, so it ends the ancestry. A proposal older than that write has taken effect if the
 * proposed cell, or one cell derived from it, was settled on a majority. If no such cell was acknowledged by a
 * majority, no client has seen the result, and the new promises prevent any later acknowledgement. Replicas report
 * these cells with their promises ({@link PeerReply.AcknowledgedCells}).
 *
 * @param proposals the versions of the proposals, in ascending order
 * @param lowest the version below which the search ends; not below {@link PeerRequest.Prepare#since}
 * @param isSameEpoch whether the partition has had the same owners since {@code lowest}
 */
record AncestrySearch(PrepareRound round, List<Version> proposals, Version lowest, boolean isSameEpoch) {

    /** A result: no proposal has taken effect. */
    static final int NONE = -1;

    /** A result: the promises are insufficient. */
    static final int UNKNOWN = -2;

    /** An intermediate result: the ancestry ends at a plain write above {@link #lowest}. */
    private static final int PLAIN_WRITE = -3;

    /** Returns the index of the last proposal that has taken effect, {@link #NONE} or {@link #UNKNOWN}. */
    int lastEffective() {
        Cell current = round.promised().newest();
        int last = lastAncestor(current == null ? null : current.version());
        return last == PLAIN_WRITE ? lastOverwritten() : last;
    }

    private int lastOverwritten() {
        PrepareResponses promised = round.promised();
        int silent = round.plan().all() & ~promised.reporting();
        // The outcome is unknown if a majority of the replicas did not report their acknowledged cells, or if the
        // partition's owners may have changed since the proposals were sent.
        if (round.isMajority(silent) || !isSameEpoch) {
            return UNKNOWN;
        }
        int atLeast = NONE;
        int atMost = NONE;
        for (Map.Entry<CellId, Integer> counted : promised.countedOn().entrySet()) {
            if (counted.getKey().timestamp() >= lowest.timestamp() && round.isMajority(counted.getValue() | silent)) {
                int last = lastAncestor(counted.getKey());
                atMost = Math.max(atMost, last == UNKNOWN ? Math.max(0, proposals.size() - 1) : last);
                if (round.isMajority(promised.settledOn(counted.getKey()))) {
                    atLeast = Math.max(atLeast, last);
                }
            }
        }
        return atLeast == atMost ? atLeast : UNKNOWN;
    }

    private int lastAncestor(CellId cell) {
        int index = Iterables.indexOf(proposals, proposal -> CellId.of(proposal).equals(cell));
        if (index >= 0) {
            return index;
        }
        AncestryLink link = round.promised().linkOf(cell);
        if (link != null) {
            return lastAncestor(link.parent());
        }
        return round.promised().isPlainWrite(cell) ? PLAIN_WRITE : UNKNOWN;
    }

    private int lastAncestor(@Nullable Version cell) {
        Version at = cell;
        while (at != null && !lowest.isAfter(at)) {
            if (proposals.contains(at)) {
                return proposals.indexOf(at);
            }
            AncestryLink link = round.promised().linkOf(at);
            if (link == null) {
                return at.isSynthetic() || round.promised().isPlainWrite(CellId.of(at)) ? PLAIN_WRITE : UNKNOWN;
            }
            at = link.parent();
        }
        return NONE;
    }
}
