package io.murmur.quorum.paxos;

import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.message.PeerReply.ProposalRecord;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.quorum.paxos.CasCall.Applied;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks in-doubt proposals: cells that some replicas may have accepted, without confirmation from a majority.
 *
 * <p>The next prepare phase, which this shard starts with a higher ballot, decides whether such a proposal takes
 * effect. It does if the majority's newest cell is the proposed cell or is derived from it. Otherwise its operations
 * are applied again. Replicas record each cell's parent ({@link ProposalRecord}); if they no longer have that ancestry,
 * the outcome is unknown.
 */
final class InDoubtProposals {

    /** A proposed cell's version, and the operations that produced it. */
    private record Proposal(Version version, List<Applied<?>> applied) {}

    /** The resolved outcome of the in-doubt proposals. */
    sealed interface Resolution {
        /** No proposal has taken effect or ever will. */
        record NotDone() implements Resolution {}

        /** The current cell is one of the proposals, or is derived from one. */
        record Done(List<Applied<?>> applied) implements Resolution {}

        /** The ancestry is lost, so these operations may or may not have taken effect. */
        record Unknown(Set<CasCall<?>> calls) implements Resolution {}
    }

    /** The proposals with an unknown outcome, in ascending version order. */
    private final List<Proposal> proposals = new ArrayList<>();

    boolean isEmpty() {
        return proposals.isEmpty();
    }

    void add(Version version, List<Applied<?>> applied) {
        proposals.add(new Proposal(version, applied));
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

    /** Searches the ancestry of the current cell for an in-doubt proposal. */
    Resolution resolve(@Nullable Cell current, PrepareResponses promised) {
        Version lowest = lowestVersion();
        Version at = current == null ? null : current.version();
        while (at != null && lowest != null && !lowest.isAfter(at)) {
            for (Proposal proposal : proposals) {
                if (proposal.version().equals(at)) {
                    return new Resolution.Done(proposal.applied());
                }
            }
            ProposalRecord link = promised.linkOf(at);
            if (link == null) {
                Set<CasCall<?>> inDoubt = calls();
                clear();
                // For operations with an id, the replicas report directly whether they were applied.
                inDoubt.removeIf(call -> call.origin() != null);
                return new Resolution.Unknown(inDoubt);
            }
            at = link.basis();
        }
        return new Resolution.NotDone();
    }
}
