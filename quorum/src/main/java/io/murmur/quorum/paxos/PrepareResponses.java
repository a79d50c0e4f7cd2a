package io.murmur.quorum.paxos;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import io.murmur.model.Cell;
import io.murmur.model.Conflicts;
import io.murmur.model.Version;
import io.murmur.peer.CellId;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.quorum.replica.OperationIds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Collects the promises of one prepare phase: each replica's cell and its ancestry. Sets of replicas are bit masks of
 * indexes in the plan.
 */
public final class PrepareResponses {

    private static final int ALL = -1;

    private final PeerReply.@Nullable Promised[] byReplica;
    private List<AncestryLink> links = List.of();
    private int settled;
    private boolean hasConflict;

    /** The replicas that lack the newest value although it is older than their purge boundary. */
    private int lacking;

    private final IntPredicate isMajority;

    /** Creates an empty collector for the promises of {@code size} replicas. */
    public PrepareResponses(int size, IntPredicate isMajority) {
        this.isMajority = isMajority;
        this.byReplica = new PeerReply.Promised[size];
    }

    public void add(int index, PeerReply.Promised promise) {
        Cell cell = promise.cell();
        for (int other = 0; cell != null && other < byReplica.length; other++) {
            Cell known = cellOf(other);
            hasConflict |= known != null && Conflicts.exists(cell, known);
        }
        byReplica[index] = promise;
        settled |= promise.settled() ? 1 << index : 0;
        addLinks(promise.links());
        Cell newest = merge(ALL);
        lacking = 0;
        for (int other = 0; newest instanceof Cell.Live && other < byReplica.length; other++) {
            PeerReply.Promised known = byReplica[other];
            boolean lacks = known != null && Conflicts.existsWithAbsence(newest, known.purgeBoundaryMillis());
            lacking |= lacks ? 1 << other : 0;
        }
    }

    List<PeerReply.Promised> promises() {
        List<PeerReply.Promised> all = new ArrayList<>(byReplica.length);
        for (PeerReply.Promised promise : byReplica) {
            if (promise != null) {
                all.add(promise);
            }
        }
        return all;
    }

    private @Nullable Cell cellOf(int index) {
        PeerReply.Promised promise = byReplica[index];
        return promise == null ? null : promise.cell();
    }

    private PeerReply.@Nullable AcknowledgedCells reportOf(int index) {
        PeerReply.Promised promise = byReplica[index];
        return promise == null ? null : promise.history().acknowledged();
    }

    /** Returns the replicas that have reported their acknowledged cells, and whose report passes a test. */
    private int reporting(Predicate<PeerReply.AcknowledgedCells> test) {
        int replicas = 0;
        for (int index = 0; index < byReplica.length; index++) {
            PeerReply.AcknowledgedCells report = reportOf(index);
            replicas |= report != null && test.test(report) ? 1 << index : 0;
        }
        return replicas;
    }

    /** Adds links from any node. A cell's link never changes, and does not imply that the cell was accepted. */
    void addLinks(List<AncestryLink> reported) {
        links = links.isEmpty() ? reported : ImmutableList.copyOf(Iterables.concat(links, reported));
    }

    /**
     * Returns the replicas that have reported all cells that they have acknowledged since the oldest in-doubt proposal.
     */
    int reporting() {
        return reporting(report -> true);
    }

    /** Returns the reported cells, each with the replicas that may have counted towards a majority for it. */
    Map<CellId, Integer> countedOn() {
        Map<CellId, Integer> countedOn = new HashMap<>();
        for (int index = 0; index < byReplica.length; index++) {
            PeerReply.AcknowledgedCells report = reportOf(index);
            if (report != null) {
                for (CellId cell : Iterables.concat(report.settled(), report.uncertain())) {
                    countedOn.merge(cell, 1 << index, (one, other) -> one | other);
                }
            }
        }
        return countedOn;
    }

    /** Returns the replicas that report having stored a cell before they promised a higher ballot. */
    int settledOn(CellId cell) {
        return reporting(report -> report.settled().contains(cell));
    }

    /** Returns whether a cell is known to be a plain write or a clear, and thus has no parent. */
    boolean isPlainWrite(CellId cell) {
        return reporting(report -> report.plainWrites().contains(cell)) != 0;
    }

    /** Returns whether the promises {@linkplain Conflicts conflict}, so that some replica has a wrong cell or none. */
    boolean hasConflict() {
        return hasConflict || lacking != 0;
    }

    /** Returns why the promises do not show which side of a conflict is right, or null if they do or there is none. */
    public @Nullable String whyUndecided() {
        if (isDeleted()) {
            return null;
        }
        if (hasConflict && newest() == null) {
            return Conflicts.UNRESOLVED;
        }
        return lacking == 0 || isMajority.test(holdersOf(newest())) ? null : Conflicts.LOST_OR_DELETED;
    }

    /** Returns the replicas on which a cell is settled, or none if another replica has a conflicting one. */
    public int settledHoldersOf(@Nullable Cell cell, int replied) {
        return hasConflict() ? 0 : settled & holdersOf(cell) & replied;
    }

    /** Returns whether a majority shows that the newest value was deleted long ago. */
    private boolean isDeleted() {
        return lacking != 0 && isMajority.test(lacking);
    }

    /** Returns the newest intact cell, or null if no replica has one. Valid unless {@linkplain #whyUndecided undecided}. */
    public @Nullable Cell newest() {
        if (isDeleted()) {
            return merge(lacking);
        }
        if (hasConflict) {
            return Conflicts.resolve(promises().stream()
                    .map(PeerReply.Promised::cell)
                    .filter(Objects::nonNull)
                    .toList());
        }
        return merge(ALL);
    }

    private @Nullable Cell merge(int replicas) {
        Cell newest = null;
        for (int index = 0; index < byReplica.length; index++) {
            newest = (replicas & (1 << index)) == 0 ? newest : Cell.merge(newest, cellOf(index));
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
        for (int index = 0; index < byReplica.length; index++) {
            Cell cell = cellOf(index);
            boolean isSame = current == null ? cell == null : cell != null && Cell.compare(cell, current) == 0;
            holders |= isSame ? 1 << index : 0;
        }
        return holders;
    }

    /** Returns the link from a cell to its parent, or null if no replica reported it. */
    @Nullable
    AncestryLink linkOf(Version version) {
        return findLink(link -> link.version().equals(version));
    }

    /** Returns the link from a cell to its parent, or null if no replica reported it. */
    @Nullable
    AncestryLink linkOf(CellId cell) {
        return findLink(link -> CellId.of(link.version()).equals(cell));
    }

    private @Nullable AncestryLink findLink(Predicate<AncestryLink> isWanted) {
        return links.stream()
                .filter(isWanted.and(AncestryLink::isValid))
                .findFirst()
                .orElse(null);
    }

    /** Returns the recorded result of an operation that {@code current} includes, or null if no replica reported it. */
    PeerReply.@Nullable AppliedOperation recordedResult(Cell current, Version operationId) {
        PeerReply.AppliedOperation recorded = null;
        for (PeerReply.Promised promised : promises()) {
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

    /**
     * Returns whether the promises prove that an operation has not taken effect, neither in {@code current} nor in a
     * cell that a plain write replaced.
     */
    boolean isProvenNotApplied(Cell current, Version operationId) {
        return promises().stream()
                .anyMatch(promised -> holds(promised, current)
                        && (!promised.forgotten().contains(operationId)
                                || isNotAppliedBelow(promised.history().lastPlainWrite(), operationId))
                        && promised.applied().stream()
                                .noneMatch(done -> done.name().equals(operationId)));
    }

    /** Returns whether a replica has searched the ancestry of {@code current} completely, without finding this id. */
    boolean isMissingFromAncestry(Cell current, Version id) {
        return recordedResult(current, id) == null
                && Iterables.any(
                        promises(),
                        promised -> holds(promised, current)
                                && !promised.forgotten().contains(id));
    }

    /** Returns the record of an operation in each reported proposal that contains it, by the proposal's version. */
    NavigableMap<Version, PeerReply.AppliedOperation> proposalsWith(Version operationId) {
        NavigableMap<Version, PeerReply.AppliedOperation> found = new TreeMap<>();
        for (AncestryLink link : links) {
            PeerReply.AppliedOperation applied = OperationIds.find(operationId, link);
            if (applied != null) {
                found.put(link.version(), applied);
            }
        }
        return found;
    }

    /**
     * Returns whether every promise confirms that the operation was not applied before {@code plainWrite}. All must
     * confirm it, because possibly only one replica of this majority has received the operation's result.
     */
    private boolean isNotAppliedBelow(@Nullable Version plainWrite, Version operationId) {
        return plainWrite != null
                && promises().stream()
                        .allMatch(promised -> promised.history().notApplied().stream()
                                .anyMatch(evidence ->
                                        evidence.name().equals(operationId) && !plainWrite.isAfter(evidence.below())));
    }

    private static boolean holds(PeerReply.Promised promised, Cell current) {
        return promised.cell() != null && Cell.compare(promised.cell(), current) == 0;
    }
}
