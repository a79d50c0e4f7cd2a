package io.murmur.quorum.transaction;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.VoteWait;
import io.murmur.peer.SyncReply.Shard;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.TransactionMessage.Outcome;
import io.murmur.peer.WireBytes;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.SmallLists;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.IntUnaryOperator;

/**
 * Sends the outcome of a {@link Transaction} to its replicas. Those that have not voted yes get the committed cells as
 * plain writes, and those that acknowledge nothing get hints.
 *
 * <p>The transaction is <i>finished</i> when a majority has acknowledged the outcome for each key. Only then may its
 * decision record be reused, and an implicit commit be forgotten: a late recovery then drops only a redundant copy.
 */
final class ReleasePhase {

    /** The number of {@link Releases#SWEEP_INTERVAL}s after which the outcome is sent again. */
    private static final int RESEND_SWEEPS = 8;

    /** After this many sweeps, the replicas recover the transaction by themselves. */
    private static final int MAX_SWEEPS = 40;

    private final TransactionCoordinator coordinator;
    private final CallContext context;
    private final Participants participants;
    private final List<KeyState> keys;
    private final DecisionRecords.Lease record;
    private final Outcome outcome;

    /**
     * For each key, the replicas whose acknowledgement counts. A yes that arrives later does not, because the outcome may
     * have overtaken that vote.
     */
    private final int[] voters;

    /** For each key, the replicas that have the outcome, or the cell of a plain write. */
    private final int[] done;

    private List<Long> writeIds = List.of();
    private int sweeps;

    /**
     * Creates an idle release.
     *
     * @param yes returns the replicas that have voted yes for the key with an index
     */
    ReleasePhase(
            TransactionCoordinator coordinator,
            Participants participants,
            List<KeyState> keys,
            IntUnaryOperator yes,
            DecisionRecords.Lease record,
            Outcome outcome) {
        this.coordinator = coordinator;
        this.context = coordinator.context();
        this.participants = participants;
        this.keys = keys;
        this.record = record;
        this.outcome = outcome;
        this.voters = new int[keys.size()];
        this.done = new int[keys.size()];
        Arrays.setAll(
                voters,
                index -> isCommit() ? yes.applyAsInt(index) : keys.get(index).acceptors());
    }

    Version id() {
        return record.transactionId();
    }

    private boolean isCommit() {
        return outcome != Outcome.ABORTED;
    }

    /** Returns the number of replicas that durably have each key's cell or vote. */
    int holders() {
        int holders = Integer.SIZE;
        for (int replicas : voters) {
            holders = Math.min(holders, Integer.bitCount(replicas));
        }
        return holders;
    }

    /** Sends the outcome, whose acknowledgements get the id {@code replyId}. */
    void start(long replyId) {
        participants.resolve(replyId, outcome);
        long bytes = 0;
        for (int index = 0; index < keys.size() && isCommit(); index++) {
            KeyState key = keys.get(index);
            Cell cell = key.written();
            if (cell == null) {
                continue;
            }
            context.tags().extendRecords(key.key(), cell instanceof Cell.Live live ? live : null);
            int others = key.plan().all() & ~voters[index];
            // The rest of a large transaction is left to hints, which do not fill the queues of the connections.
            if (others != 0 && bytes < TransactionMessage.FULL_BYTES) {
                bytes += WireBytes.of(key.key(), cell);
                write(index, cell, others & context.plans().alive(key.plan()));
            }
        }
    }

    private void write(int index, Cell cell, int replicas) {
        KeyState key = keys.get(index);
        long id = context.calls().open((from, reply) -> {
            int replica = key.plan().indexOf(from);
            if (replica >= 0 && (reply instanceof PeerReply.WriteReply || reply instanceof PeerReply.BallotRejected)) {
                done[index] |= 1 << replica;
            }
        });
        writeIds = SmallLists.add(writeIds, id);
        PeerRequest write = new PeerRequest.Write(
                id, key.plan().epoch(), participants.nextDeadline(), key.key(), cell, null, VoteWait.NONE);
        for (int left = replicas; left != 0; left &= left - 1) {
            int replica = Integer.numberOfTrailingZeros(left);
            if (replica == key.plan().self()) {
                // The key may belong to another shard.
                context.channels().sendAlone(key.plan().node(replica), write);
            } else {
                context.channels().send(key.plan().node(replica), write);
            }
        }
    }

    void onResolved(NodeId from, Shard shard) {
        for (int index = 0; index < keys.size(); index++) {
            ReplicaPlan plan = keys.get(index).plan();
            int replica = shard.has(plan.partition()) ? plan.indexOf(from) : -1;
            done[index] |= replica < 0 ? 0 : voters[index] & (1 << replica);
        }
    }

    /** Returns whether nothing more is to be awaited. Call it once for each sweep. */
    boolean onSweep(long replyId) {
        boolean isAwaited = false;
        for (int index = 0; index < keys.size() && !isAwaited; index++) {
            int missing = recipients(index) & ~done[index];
            isAwaited = missing != 0
                    && (missing & context.plans().alive(keys.get(index).plan())) != 0;
        }
        if (!isAwaited || ++sweeps >= MAX_SWEEPS) {
            return true;
        }
        if (sweeps % RESEND_SWEEPS == 0) {
            participants.resolve(replyId, outcome);
        }
        return false;
    }

    private int recipients(int index) {
        KeyState key = keys.get(index);
        return isCommit() && key.written() != null ? key.plan().all() : voters[index];
    }

    /**
     * Stores hints for the replicas that may lack a cell, and frees the record of a finished transaction.
     *
     * @return the replicas that may now forget an implicit commit
     */
    Collection<NodeId> end() {
        writeIds.forEach(context.calls()::close);
        boolean isFinished = true;
        for (int index = 0; index < keys.size(); index++) {
            KeyState key = keys.get(index);
            isFinished &= key.isMajority(done[index] & voters[index]);
            Cell cell = isCommit() ? key.written() : null;
            int missing = key.plan().all() & ~done[index] & ~key.plan().localMask();
            for (int left = missing; left != 0 && cell != null; left &= left - 1) {
                coordinator.router().storeHint(key.plan().node(Integer.numberOfTrailingZeros(left)), key.key(), cell);
            }
        }
        if (isFinished) {
            coordinator.decisions().free(record);
        } else {
            coordinator.decisions().abandon(record);
        }
        return isFinished && outcome == Outcome.COMMITTED_IMPLICITLY ? participants.nodes() : List.of();
    }
}
