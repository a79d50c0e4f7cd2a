package io.murmur.quorum.paxos;

import static io.murmur.quorum.paxos.AncestrySearch.NONE;
import static io.murmur.quorum.paxos.AncestrySearch.UNKNOWN;

import com.google.common.collect.Lists;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.quorum.common.SmallLists;
import io.murmur.quorum.paxos.CasCall.Applied;
import io.murmur.spi.atomic.UpdateFunction;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks in-doubt proposals: cells that some replicas may have accepted, without confirmation from a majority.
 *
 * <p>The next prepare phase, which this shard starts with a higher ballot, decides whether such a proposal takes effect
 * ({@link AncestrySearch}). If it does not, its operations are applied again.
 */
final class InDoubtProposals {

    /** A proposed cell's link, the partition's epoch at the time, and the operations that produced the cell. */
    private record Proposal(AncestryLink link, long epoch, List<Applied<?>> applied) {}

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
    private List<Proposal> proposals = List.of();

    boolean isEmpty() {
        return proposals.isEmpty();
    }

    void add(AncestryLink link, long epoch, List<Applied<?>> applied) {
        proposals = SmallLists.add(proposals, new Proposal(link, epoch, applied));
    }

    void clear() {
        proposals = List.of();
    }

    /** Returns the versions of the proposals, in ascending order. */
    List<Version> versions() {
        return Lists.transform(proposals, proposal -> proposal.link().version());
    }

    /**
     * Returns a function from an ancestor's version to the link that the next proposal must carry. The function returns
     * null if the link is unknown or the replicas already have it.
     */
    Function<Version, @Nullable AncestryLink> ancestorsToSend(PrepareRound round) {
        Cell current = round.promised().newest();
        // A new owner receives cells without their links, even if they are settled.
        boolean areLinksKnown =
                current == null || (round.isSettled(current) && !round.plan().isJoint());
        return version -> {
            int index = versions().indexOf(version);
            if (index >= 0) {
                return proposals.get(index).link();
            }
            return areLinksKnown ? null : round.promised().linkOf(version);
        };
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
    boolean needsMorePromises(PrepareRound round) {
        return !isEmpty()
                && lastEffective(round) == UNKNOWN
                && calls().stream().anyMatch(call -> needsOutcome(call) && !call.isCompleted());
    }

    /** Decides the outcome from the promises of a prepare phase. */
    Resolution resolve(PrepareRound round) {
        int last = isEmpty() ? NONE : lastEffective(round);
        if (last != UNKNOWN) {
            return last == NONE
                    ? new Resolution.NotDone()
                    : new Resolution.Done(proposals.get(last).applied());
        }
        Set<CasCall<?>> inDoubt = calls();
        clear();
        inDoubt.forEach(CasCall::markPossiblyApplied);
        inDoubt.removeIf(call -> !needsOutcome(call));
        return new Resolution.Unknown(inDoubt);
    }

    /**
     * Returns whether an operation must fail if the outcome of its proposal is unknown. An operation with an id need
     * not, because replicas report directly whether it was applied. Nor need a transaction step, which can be repeated.
     */
    private static boolean needsOutcome(CasCall<?> call) {
        return call.origin() == null && !call.isTransactionStep();
    }

    /** Returns the result of an {@link AncestrySearch} for these proposals. */
    private int lastEffective(PrepareRound round) {
        List<Version> versions = versions();
        int last = new AncestrySearch(
                        round,
                        versions,
                        versions.getFirst(),
                        proposals.getFirst().epoch() == round.plan().epoch())
                .lastEffective();
        Cell current = round.promised().newest();
        if (last != UNKNOWN || current == null || !versions.stream().allMatch(round::hasSearchedFor)) {
            return last;
        }
        // The ancestry of a busy key does not fit in a promise, so use the results of the replicas' own searches.
        for (int index = versions.size() - 1; index >= 0; index--) {
            if (round.promised().recordedResult(current, versions.get(index)) != null) {
                return index;
            }
            if (!round.promised().isMissingFromAncestry(current, versions.get(index))) {
                return UNKNOWN;
            }
        }
        return NONE;
    }
}
