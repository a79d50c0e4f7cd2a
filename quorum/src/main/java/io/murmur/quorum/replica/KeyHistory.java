package io.murmur.quorum.replica;

import com.google.common.collect.Iterables;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.CellId;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.AncestryLink;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Determines which of the cells that a replica has recently received for a key may contain a retried atomic operation.
 *
 * <p>The ancestry of a cell ends at the last plain write, so it does not show whether an operation was applied before
 * that write. However, no client can observe a result until a majority of the replicas has received it, or a cell
 * derived from that result. If no replica of a majority has received such a cell below the plain write, the operation
 * has not taken effect and can be applied now. The promise of that majority prevents a late cell from counting.
 *
 * <p>An instance answers one prepare request. Not thread-safe.
 */
final class KeyHistory {

    private final Set<CellId> plainWrites;
    private final Map<CellId, AncestryLink> links = new HashMap<>();
    private final Set<CellId> visited = new HashSet<>();

    /** For each operation id, the lowest cell that resulted from the operation. */
    private final Map<Version, Version> firstResults = new HashMap<>();

    /** Cells of unknown origin, which may contain any operation. */
    private final NavigableSet<Version> untraced = new TreeSet<>();

    private final @Nullable Version lastPlainWrite;

    /**
     * Builds a key's history by following each recently received cell back through its ancestors.
     *
     * @param held the version of the cell that the replica holds, or null if it holds none
     * @param ancestry the atomic operations on the key that the replica knows, whether or not it accepted them
     */
    KeyHistory(@Nullable Version held, RecentWrites.Arrivals arrivals, List<AncestryLink> ancestry) {
        plainWrites = arrivals.plainWrites();
        ancestry.forEach(link -> links.put(CellId.of(link.version()), link));
        lastPlainWrite = trace(held);
        for (CellId cell : arrivals.others()) {
            AncestryLink link = links.get(cell);
            if (link != null) {
                trace(link.version());
            }
        }
        for (CellId cell : arrivals.others()) {
            if (!visited.contains(cell) && !plainWrites.contains(cell)) {
                untraced.add(lowestVersion(cell.timestamp()));
            }
        }
    }

    /** Records a cell and its ancestors, and returns the plain write at which they end, or null if none is reached. */
    private @Nullable Version trace(@Nullable Version start) {
        Version cell = start;
        while (cell != null && visited.add(CellId.of(cell))) {
            AncestryLink link = links.get(CellId.of(cell));
            if (link == null) {
                if (cell.isSynthetic() || plainWrites.contains(CellId.of(cell))) {
                    return cell;
                }
                untraced.add(cell);
                return null;
            }
            for (PeerReply.AppliedOperation operation : link.operations()) {
                firstResults.merge(operation.name(), cell, KeyHistory::lower);
            }
            Version parent = link.parent();
            if (parent != null && parent.isSynthetic() && cell.node().isTransaction()) {
                // A blind vote may have overwritten transactions above its bound.
                return cell;
            }
            cell = parent;
        }
        return null;
    }

    /**
     * Returns the replica's evidence that operations were not applied.
     *
     * @param operations the ids of operations for which the arrivals and the ancestry reach back far enough
     * @param ballot the ballot that is being promised
     * @param acknowledged the evidence on in-doubt proposals, which is included unchanged
     */
    PeerReply.History report(
            List<Version> operations, Version ballot, PeerReply.@Nullable AcknowledgedCells acknowledged) {
        List<PeerReply.NotApplied> notApplied = new ArrayList<>();
        for (Version operationId : operations) {
            Version firstUntraced = untraced.ceiling(lowestVersion(OperationIds.lowestBallot(operationId)));
            // An attempt of a write at LOCAL_QUORUM was a plain write if the cluster had another region at that time.
            if (!Iterables.any(plainWrites, write -> write.timestamp() == operationId.timestamp())) {
                notApplied.add(new PeerReply.NotApplied(
                        operationId, lower(lower(ballot, firstResults.get(operationId)), firstUntraced)));
            }
        }
        return new PeerReply.History(lastPlainWrite, notApplied, acknowledged);
    }

    private static Version lowestVersion(long timestamp) {
        return new Version(timestamp, new NodeId(0, 0));
    }

    private static Version lower(Version one, @Nullable Version other) {
        return other != null && one.isAfter(other) ? other : one;
    }
}
