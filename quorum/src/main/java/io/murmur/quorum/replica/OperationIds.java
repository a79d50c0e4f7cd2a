package io.murmur.quorum.replica;

import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.peer.PeerReply.AppliedOperation;
import io.murmur.protocol.IdempotencyKey;
import org.jspecify.annotations.Nullable;

/**
 * Defines how the ids of operations relate to ballots and to each other
 * (docs/design/replication.md#exactly-once-writes).
 */
public final class OperationIds {

    /**
     * Maximum time by which a ballot that was promised in advance may precede the id of an operation that uses it. A
     * search for the id goes back this much further, so any value is safe.
     */
    public static final long MAX_BALLOT_LAG_MILLIS = 50;

    /** The second half of the node id in the id of a put or delete. The first half identifies the client. */
    private static final long WRITE_MARKER = 0x5752495445L;

    private OperationIds() {}

    /**
     * Returns the idempotency key with which a put or delete runs through Paxos. Its version includes the client id, so
     * no other client uses that version.
     */
    public static IdempotencyKey ofWrite(IdempotencyKey origin) {
        Version id = new Version(origin.version().timestamp(), new NodeId(origin.clientId(), WRITE_MARKER));
        return new IdempotencyKey(id, origin.sinceNanos(), origin.isRetry(), origin.clientId());
    }

    /**
     * Returns whether the operation {@code id} must not run after the operation {@code applied}: they are the same, or
     * {@code applied} is a later write of the same client. The operation {@code id} then counts as applied and
     * immediately overwritten, so a retry does not reorder a client's asynchronous writes.
     */
    public static boolean isCompletedBy(Version id, Version applied) {
        return (applied.timestamp() == id.timestamp()
                        || (applied.timestamp() > id.timestamp() && id.node().low() == WRITE_MARKER))
                && applied.node().equals(id.node());
    }

    /** Returns the record in a proposal that {@linkplain #isCompletedBy completes} an operation, or null. */
    public static @Nullable AppliedOperation find(Version id, AncestryLink proposal) {
        for (AppliedOperation applied : proposal.operations()) {
            if (isCompletedBy(id, applied.name())) {
                return new AppliedOperation(id, applied.hasFullResult(), applied.value());
            }
        }
        return null;
    }

    /** Returns whether a ballot is high enough for its cell to include the operation with this id. */
    public static boolean canInclude(Version id, Version ballot) {
        return ballot.timestamp() >= lowestBallot(id);
    }

    /** Returns the lowest timestamp of a ballot under which the operation with this id can be applied. */
    public static long lowestBallot(Version id) {
        return Version.before(Math.max(1, id.wallMillis() - MAX_BALLOT_LAG_MILLIS))
                        .timestamp()
                + 1;
    }
}
