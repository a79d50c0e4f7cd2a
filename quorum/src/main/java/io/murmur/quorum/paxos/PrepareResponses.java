package io.murmur.quorum.paxos;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerReply.ProposalRecord;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the promises of one prepare phase: each replica's cell and its ancestry. Sets of replicas are bit masks of
 * indexes in the plan.
 */
final class PrepareResponses {

    private final @Nullable Cell[] cells;
    private final List<PeerReply.Promised> promises = new ArrayList<>();
    private int settled;

    /** Creates an empty collector for the promises of {@code size} replicas. */
    PrepareResponses(int size) {
        this.cells = new Cell[size];
    }

    void add(int index, PeerReply.Promised promise) {
        cells[index] = promise.cell();
        settled |= promise.settled() ? 1 << index : 0;
        promises.add(promise);
    }

    /** Returns the newest reported cell, or null if no replica has one. */
    @Nullable
    Cell newest() {
        Cell newest = null;
        for (Cell cell : cells) {
            newest = Cell.merge(newest, cell);
        }
        return newest;
    }

    /** Returns the replicas whose cell is settled, that is, visible to every operation with a higher ballot. */
    int settled() {
        return settled;
    }

    /** Returns the replicas that hold exactly this cell. For null, includes the replicas that have not replied. */
    int holdersOf(@Nullable Cell current) {
        int holders = 0;
        for (int index = 0; index < cells.length; index++) {
            Cell cell = cells[index];
            boolean isSame = current == null ? cell == null : cell != null && Cell.compare(cell, current) == 0;
            holders |= isSame ? 1 << index : 0;
        }
        return holders;
    }

    /** Returns the link from a cell to its parent, or null if no replica reported it. */
    @Nullable
    ProposalRecord linkOf(Version version) {
        for (PeerReply.Promised promised : promises) {
            for (ProposalRecord link : promised.links()) {
                if (link.version().equals(version)) {
                    return link;
                }
            }
        }
        return null;
    }

    /** Returns the recorded result of an operation that {@code current} includes, or null if no replica reported it. */
    PeerReply.@Nullable AppliedOperation recordedResult(Cell current, Version operationId) {
        PeerReply.AppliedOperation recorded = null;
        for (PeerReply.Promised promised : promises) {
            if (holds(promised, current)) {
                for (PeerReply.AppliedOperation done : promised.applied()) {
                    // One replica may still have a large result that another has evicted.
                    if (done.name().equals(operationId) && (recorded == null || !recorded.hasFullResult())) {
                        recorded = done;
                    }
                }
            }
        }
        return recorded;
    }

    /** Returns whether any replica reported the operation as applied or as possibly applied. */
    boolean isMentioned(Version operationId) {
        return promises.stream()
                .anyMatch(promised -> promised.forgotten().contains(operationId)
                        || promised.applied().stream()
                                .anyMatch(done -> done.name().equals(operationId)));
    }

    /**
     * Returns whether the promises prove that an operation has not taken effect, neither in {@code current} nor in a
     * cell that a plain write replaced.
     */
    boolean isProvenNotApplied(Cell current, Version operationId) {
        return promises.stream()
                .anyMatch(promised -> holds(promised, current)
                        && (!promised.forgotten().contains(operationId)
                                || isNotAppliedBelow(promised.history().lastPlainWrite(), operationId))
                        && promised.applied().stream()
                                .noneMatch(done -> done.name().equals(operationId)));
    }

    /**
     * Returns whether every promise confirms that the operation was not applied before {@code plainWrite}. All must
     * confirm it, because possibly only one replica of this majority has received the operation's result.
     */
    private boolean isNotAppliedBelow(@Nullable Version plainWrite, Version operationId) {
        return plainWrite != null
                && promises.stream()
                        .allMatch(promised -> promised.history().notApplied().stream()
                                .anyMatch(evidence ->
                                        evidence.name().equals(operationId) && !plainWrite.isAfter(evidence.below())));
    }

    private static boolean holds(PeerReply.Promised promised, Cell current) {
        return promised.cell() != null && Cell.compare(promised.cell(), current) == 0;
    }
}
