package io.murmur.quorum.read;

import io.murmur.model.Cell;
import io.murmur.model.Conflicts;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.peer.PeerReply;
import io.murmur.protocol.Trace.Action;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.QuorumRound;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import org.jspecify.annotations.Nullable;

/**
 * Repairs stale replicas in the background, based on replies that arrive after a read has completed and before its
 * deadline (Dynamo section 5, read repair).
 *
 * <p>After a hedged read, the slow replica's reply is used without further requests. A sampled read at ONE
 * ({@link QuorumSettings#backgroundRepairShare}) requests digests from all other live replicas, and the cell wherever
 * it may be newer. Hot keys are thus repaired quickly, although a read at ONE cannot detect a mismatch by itself.
 */
final class BackgroundReadRepair extends QuorumRound {

    private final ReadCall call;
    private final TraceRecorder trace;
    private @Nullable Cell newest;
    /** Replicas that hold the newest cell or have been sent it. */
    private int holders;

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
        super(call.context(), call.plan(), Consistency.ALL, call.plan().all(), id);
        this.call = call;
        this.trace = call.trace();
        this.newest = result;
        this.holders = holders;
        markContacted(outstanding);
    }

    /** Starts waiting for late replies, and requests digests from the replicas in {@code others}. */
    void await(int others) {
        open();
        deadline = context().timers().after(call.deadlineNanos() - context().now(), this::expire);
        send(others, call.request(id(), true, false), Reason.SAMPLE);
    }

    @Override
    protected TraceRecorder trace() {
        return trace;
    }

    @Override
    protected void receive(int index, PeerReply reply) {
        int bit = 1 << index;
        if ((awaited() & bit) == 0) {
            return;
        }
        acknowledge(bit);
        switch (reply) {
            case PeerReply.ReadReply late -> reconcile(bit, late.cell());
            case PeerReply.DigestReply late -> reconcile(index, late.digest());
            default -> {}
        }
        if (awaited() == 0) {
            end();
        }
    }

    private void reconcile(int bit, @Nullable Cell cell) {
        if (cell != null && newest != null && Conflicts.exists(cell, newest)) {
            end();
            call.rewriteInBackground();
            return;
        }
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
        } else if (digest == null || Digest.matches(digest, known)) {
            holders |= bit;
        } else if (call.isSampled()) {
            reset(bit);
            send(bit, call.request(id(), false, false), Reason.DISAGREEMENT);
        }
    }

    private static boolean isOlder(@Nullable Cell cell, Cell than) {
        return cell == null || Cell.compare(cell, than) < 0;
    }

    private void repair(int stale, Cell cell) {
        holders |= stale;
        if (call.isSampled()) {
            call.context().counters().add(QuorumCounter.BACKGROUND_REPAIRS, Integer.bitCount(stale));
        }
        acknowledge(stale & ~contacted());
        repair(stale, context().calls().nextId(), cell, call.deadlineNanos(), Reason.DISAGREEMENT);
    }

    private void expire() {
        trace.timedOut(Action.CELL, Action.DIGEST);
        end();
    }

    private void end() {
        close();
        Timers.cancel(deadline);
    }
}
