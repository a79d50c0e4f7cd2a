package io.murmur.quorum.paxos;

import com.google.common.collect.Iterables;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply.AppliedOperation;
import io.murmur.quorum.replica.OperationIds;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;

/** The result of searching the promises of a prepare phase for an earlier attempt of an operation that has an id. */
sealed interface EarlierAttempts {

    /** An attempt has taken effect, with this result. */
    record Found(AppliedOperation operation) implements EarlierAttempts {}

    /** No attempt has taken effect, or can take effect once the ballot's cell is accepted. */
    record None() implements EarlierAttempts {}

    /** The replicas do not remember enough of the key's history to decide. */
    record Unknown() implements EarlierAttempts {}

    /**
     * Evaluates the promises so far. Each replica has searched its own history of the key. If those searches are
     * inconclusive and the promises contain the histories, an {@link AncestrySearch} combines them.
     */
    static EarlierAttempts of(CasCall<?> call, PrepareRound round) {
        Version id = Objects.requireNonNull(call.origin()).version();
        PrepareResponses promised = round.promised();
        Cell current = promised.newest();
        if (current == null) {
            return new None();
        }
        AppliedOperation recorded = promised.recordedResult(current, id);
        if (recorded != null) {
            return new Found(recorded);
        }
        if (promised.isProvenNotApplied(current, id)) {
            return new None();
        }
        BlindWrite write = call.write();
        if (write != null && write.matches(current)) {
            // No client can distinguish whether the write took effect earlier or takes effect now.
            return new Found(new AppliedOperation(id, true, null));
        }
        Version lowest = lowestVersion(id);
        if (!round.hasRecordsSince(lowest)) {
            return new Unknown();
        }
        NavigableMap<Version, AppliedOperation> proposals = promised.proposalsWith(id);
        int last = new AncestrySearch(round, List.copyOf(proposals.keySet()), lowest, round.hasSameOwnersSince(lowest))
                .lastEffective();
        return switch (last) {
            case AncestrySearch.NONE -> new None();
            case AncestrySearch.UNKNOWN -> new Unknown();
            default -> new Found(Iterables.get(proposals.values(), last));
        };
    }

    /** Returns a version below all cells that can include the operation with this id. */
    static Version lowestVersion(Version id) {
        return new Version(OperationIds.lowestBallot(id), Version.ZERO.node());
    }
}
