package io.murmur.quorum.call;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.protocol.Trace.Action;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.FallbackNodes;
import io.murmur.spi.HeapShare;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the replicas that had not replied when a write completed, and stores hints for those that miss the write's
 * deadline (Dynamo section 4.6). A slow replica thus costs no hint, and a lost message is not left to anti-entropy.
 *
 * <p>Nearly every quorum write has one late replica, which usually replies a moment later. A write therefore costs one
 * small object and no timer: writes form a queue in completion order, and a single timer waits for the deadline of the
 * head. A write can wait past its deadline behind one with a later deadline.
 *
 * <p>The queue is bounded by count and by the size of its keys and values. Beyond a limit, the oldest write gets its
 * hints early. An acknowledged write releases its value, but stays in the queue, and counts towards the limits, until
 * all earlier writes have ended.
 */
public final class LateAcknowledgements {

    private static final Cell NO_CELL = new Cell.Tombstone(Version.ZERO);

    private final QuorumEnvironment environment;
    private final int maxWrites;
    private final long maxBytes;

    private final Queue<LateWrite> writes = new ArrayDeque<>();
    private long bytes;
    private boolean isTimerScheduled;

    LateAcknowledgements(QuorumEnvironment environment, QuorumSettings settings) {
        this.environment = environment;
        this.maxWrites = settings.maxPending();
        this.maxBytes = settings.bytes(HeapShare.LATE_WRITES);
    }

    /**
     * Takes over the remaining replies to the last round of a completed write.
     *
     * @param cell the cell that the round sent
     * @param unacknowledged the replicas for which no acknowledgement has arrived, as a non-empty bit mask
     * @param fallbackNodes the fallback nodes that may still acknowledge for these replicas, or null
     */
    public void await(QuorumRound round, Cell cell, int unacknowledged, @Nullable FallbackNodes fallbackNodes) {
        LateWrite late = new LateWrite(round, cell, unacknowledged, fallbackNodes);
        late.open();
        writes.add(late);
        bytes += late.bytes();
        while (writes.size() > 1 && (writes.size() > maxWrites || bytes > maxBytes)) {
            writes.element().end();
        }
        scheduleTimer();
    }

    /** Stops waiting, and stores hints for all replicas that have not replied. */
    public void hintAll() {
        while (!writes.isEmpty()) {
            writes.element().end();
        }
    }

    private void scheduleTimer() {
        if (writes.isEmpty() || isTimerScheduled) {
            return;
        }
        isTimerScheduled = true;
        long remainingNanos =
                writes.element().trace.deadlineNanos() - environment.clock().monotonicNanos();
        environment.timers().after(remainingNanos, this::expire);
    }

    private void expire() {
        isTimerScheduled = false;
        long now = environment.clock().monotonicNanos();
        while (!writes.isEmpty() && writes.element().trace.deadlineNanos() - now <= 0) {
            writes.element().trace.timedOut(Action.WRITE, Action.HINT, Action.ACCEPT);
            writes.element().end();
        }
        scheduleTimer();
    }

    /** Receives the remaining replies to the last round of a write. Does not keep a reference to the operation. */
    private final class LateWrite extends QuorumRound {
        private final TraceRecorder trace;
        private final @Nullable FallbackNodes fallbackNodes;
        private Cell cell;

        LateWrite(QuorumRound round, Cell cell, int unacknowledged, @Nullable FallbackNodes fallbackNodes) {
            super(round.context(), round.plan(), Consistency.ALL, unacknowledged, round.id());
            this.trace = round.trace();
            this.cell = cell;
            this.fallbackNodes = fallbackNodes;
            markContacted(unacknowledged);
        }

        long bytes() {
            return (long) trace.key().bytes().length + cell.weightBytes();
        }

        @Override
        protected TraceRecorder trace() {
            return trace;
        }

        @Override
        protected void receive(int index, PeerReply reply) {
            int replica = awaited() & (1 << index);
            switch (reply) {
                // The cell is committed, so send it whole now. Otherwise the replica would lack the parent of each
                // further delta until a hint arrived.
                case PeerReply.ParentMissing ignored ->
                    repair(replica, id(), cell, trace.deadlineNanos(), trace.reason());
                case PeerReply.Refused refused -> count(replica, QuorumFailures.shouldHint(refused.failure()));
                case PeerReply.BallotRejected rejected -> count(replica, rejected.isBelow(cell));
                // The replica holds this cell or a newer one.
                default -> count(replica, false);
            }
        }

        @Override
        protected void receiveFromNonReplica(NodeId fallbackNode, PeerReply reply) {
            int index = fallbackNodes == null ? -1 : fallbackNodes.indexOf(fallbackNode);
            if (index >= 0) {
                count(awaited() & (1 << index), !(reply instanceof PeerReply.HintStored));
            }
        }

        private void count(int replica, boolean needsHint) {
            acknowledge(replica);
            storeHints(needsHint ? replica : 0, cell);
            if (awaited() == 0) {
                end();
            }
        }

        /**
         * Stores hints for the replicas that have not replied. The write leaves the queue once all earlier writes have
         * ended.
         */
        void end() {
            close();
            storeHints(awaited(), cell);
            bytes -= cell.weightBytes() - NO_CELL.weightBytes();
            cell = NO_CELL;
            while (!writes.isEmpty() && writes.element().isClosed()) {
                bytes -= writes.remove().bytes();
            }
        }
    }
}
