package io.murmur.quorum.paxos;

import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.ReplicaPlan;
import org.jspecify.annotations.Nullable;

/**
 * Finds the cell to which a replica applies operations without a prepare phase (decision 0058). With up to three
 * replicas, the local replica and any peer form a majority, so one round trip can check that this cell was current.
 *
 * <p>Puts and deletes need only an upper bound of its version, so no replica reads an old cell from disk. A bound ends
 * the ancestry like a plain write. That is safe at any age, and the ages below only keep outcomes from being unknown.
 */
final class FastPath {

    /** Age beyond which no operation is likely to search for a cell, because it has timed out. */
    private static final long MAX_NAMED_AGE_MILLIS = 10_000;

    /** Age below which a cell is worth reading from disk, because an operation may still search for it. */
    private static final long MAX_READ_AGE_MILLIS = 2_000;

    private FastPath() {}

    /** Returns whether this node is an acceptor that forms a majority alone or with any other acceptor. */
    static boolean isPossible(ReplicaPlan plan, Consistency level) {
        return plan.self() >= 0 && isPossibleOnReplicas(plan, level);
    }

    static boolean isPossibleOnReplicas(ReplicaPlan plan, Consistency level) {
        return !plan.isJoint()
                && (plan.size() == 1 || plan.rule(plan.paxosLevel(level)).requiredInCurrentList() == 2);
    }

    /**
     * Returns a tombstone that stands for the local cell before a blind write, or null if the key must be read first.
     */
    static ReadOutcome.@Nullable Found basisOfWrite(CallContext context, Key key) {
        Version highest = context.replica().highestVersion(key);
        if (highest == null) {
            return null;
        }
        Version bound = Version.before(Math.max(
                1, context.wallMillis() - (highest.isSynthetic() ? MAX_READ_AGE_MILLIS : MAX_NAMED_AGE_MILLIS)));
        if (!highest.isAfter(bound)) {
            return new ReadOutcome.Found(new Cell.Tombstone(bound));
        }
        return highest.isSynthetic()
                ? context.replica().readFromMemory(key, false)
                : new ReadOutcome.Found(new Cell.Tombstone(highest));
    }
}
