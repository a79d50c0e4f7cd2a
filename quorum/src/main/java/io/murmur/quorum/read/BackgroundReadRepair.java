package io.murmur.quorum.read;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerReply;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.protocol.Trace.Action;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.PendingOperation;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.ReplicaPlan;
import org.jspecify.annotations.Nullable;

/**
 * Repairs stale replicas in the background, based on replies that arrive after a read has completed and before its
 * deadline (Dynamo section 5, read repair).
 *
 * <p>After a hedged read, the slow replica's reply is used without further requests. A sampled read at ONE
 * ({@link QuorumSettings#backgroundRepairShare}) requests digests from all other live replicas, and the cell wherever
 * it may be newer. Hot keys are thus repaired quickly, although a read at ONE cannot detect a mismatch by itself.
 */
final class BackgroundReadRepair implements PendingOperation {

    private final ReadCall call;
    private final long id;
    private @Nullable Cell newest;
    /** Replicas that hold the newest cell or have been sent it. */
    private int holders;

    private int outstanding;
    private @Nullable Timer deadline;

    /**
     * Creates the background repair for a completed read.
     *
     * @param id the request id of the completed read
     * @param result the cell that the read returned
     * @param holders the replicas that hold this cell or have been sent it
     * @param outstanding the replicas that have not replied yet
     */
    BackgroundReadRepair(ReadCall call, long id, @Nullable Cell result, int holders, int outstanding) {
        this.call = call;
        this.id = id;
        this.newest = result;
        this.holders = holders;
        this.outstanding = outstanding;
    }

    /** Starts waiting for late replies, and requests digests from the replicas in {@code others}. */
    void await(int others) {
        call.context().calls().register(id, this);
        deadline = call.atDeadline(this::expire);
        outstanding |= others;
        for (int index = 0; index < call.plan().size(); index++) {
            if ((others & (1 << index)) != 0) {
                call.context().requests().send(call.trace(), call.plan(), index, call.readDigest(id), Reason.SAMPLE);
            }
        }
    }

    @Override
    public TraceRecorder trace() {
        return call.trace();
    }

    @Override
    public ReplicaPlan plan() {
        return call.plan();
    }

    @Override
    public void receive(long replyId, int index, PeerReply reply) {
        int bit = 1 << index;
        if (replyId != id || (outstanding & bit) == 0) {
            return;
        }
        outstanding &= ~bit;
        switch (reply) {
            case PeerReply.ReadReply late -> reconcile(bit, late.cell());
            case PeerReply.DigestReply late -> reconcile(index, late.digest());
            case PeerReply.Refused ignored -> {}
            case PeerReply.WriteReply ignored -> {}
            case PeerReply.HintStored ignored -> {}
            case PeerReply.Promised ignored -> {}
            case PeerReply.Accepted ignored -> {}
            case PeerReply.ParentMissing ignored -> {}
            case PeerReply.BallotRejected ignored -> {}
            case PeerReply.DuplicateWrite ignored -> {}
        }
        if (outstanding == 0) {
            end();
        }
    }

    private void reconcile(int bit, @Nullable Cell cell) {
        Cell merged = Cell.merge(cell, newest);
        if (merged == null) {
            return;
        }
        if (isOlder(cell, merged)) {
            repair(bit, merged);
            return;
        }
        if (isOlder(newest, merged)) {
            int stale = holders;
            newest = merged;
            holders = 0;
            repair(stale, merged);
        }
        holders |= bit;
    }

    private void reconcile(int index, @Nullable Digest digest) {
        int bit = 1 << index;
        Cell known = newest;
        if (known != null && ReadResponses.isOlder(digest, known)) {
            repair(bit, known);
        } else if (digest == null || (known != null && digest.equals(Digest.of(known)))) {
            holders |= bit;
        } else if (call.isSampled()) {
            outstanding |= bit;
            call.context().requests().send(call.trace(), call.plan(), index, call.read(id), Reason.DISAGREEMENT);
        }
    }

    /** Does nothing: the read has completed, and it is harmless if replicas reject repairs of a previous ring. */
    @Override
    public void ringChanged() {}

    private static boolean isOlder(@Nullable Cell cell, Cell than) {
        return cell == null || Cell.compare(cell, than) < 0;
    }

    private void repair(int stale, Cell cell) {
        holders |= stale;
        if (call.isSampled()) {
            call.context().counters().add(QuorumCounter.BACKGROUND_REPAIRS, Integer.bitCount(stale));
        }
        call.repair(stale, call.context().calls().nextId(), cell, Reason.DISAGREEMENT);
    }

    private void expire() {
        call.trace().timedOut(Action.CELL, Action.DIGEST);
        end();
    }

    private void end() {
        call.context().calls().close(id);
        if (deadline != null) {
            deadline.cancel();
        }
    }
}
