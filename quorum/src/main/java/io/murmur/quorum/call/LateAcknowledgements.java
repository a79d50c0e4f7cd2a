package io.murmur.quorum.call;

import io.murmur.cluster.HeapShare;
import io.murmur.cluster.message.PeerReply;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.protocol.Trace.Action;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.FallbackNodes;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the replicas that had not replied when a write completed, and stores hints for those that miss the write's
 * deadline (Dynamo section 4.6). A slow replica thus costs no hint, and a lost message is not left to anti-entropy.
 *
 * <p>Nearly every quorum write has one late replica, which usually replies a moment later. A write therefore costs one
 * small object and no timer: writes form a linked list in completion order, and a single timer waits for the deadline
 * of the head. A write can wait past its deadline behind one with a later deadline.
 *
 * <p>The list is bounded by count and by the size of its keys and values. Beyond a limit, the oldest write gets its hints early.
 */
public final class LateAcknowledgements {

    private final QuorumEnvironment environment;
    private final ReplicaRequests requests;
    private final int maxWrites;
    private final long maxBytes;

    private @Nullable LateWrite first;
    private @Nullable LateWrite last;
    private int size;
    private long bytes;
    private boolean isTimerScheduled;

    LateAcknowledgements(QuorumEnvironment environment, ReplicaRequests requests, QuorumSettings settings) {
        this.environment = environment;
        this.requests = requests;
        this.maxWrites = settings.maxPending();
        this.maxBytes = settings.bytes(HeapShare.LATE_WRITES);
    }

    /**
     * Takes over the remaining replies to the last round of a completed write.
     *
     * @param id the request id of the round
     * @param cell the cell that the round sent
     * @param unacknowledged the replicas for which no acknowledgement has arrived, as a non-empty bit mask
     * @param fallbackNodes the fallback nodes that may still acknowledge for these replicas, or null
     */
    public void await(
            long id,
            TraceRecorder trace,
            ReplicaPlan plan,
            Cell cell,
            int unacknowledged,
            @Nullable FallbackNodes fallbackNodes) {
        append(new LateWrite(id, trace, plan, cell, unacknowledged, fallbackNodes));
        while (first != null && first != last && (size > maxWrites || bytes > maxBytes)) {
            removeAndHint(first);
        }
        scheduleTimer();
    }

    /** Stops waiting, and stores hints for all replicas that have not replied. */
    public void hintAll() {
        while (first != null) {
            removeAndHint(first);
        }
    }

    private void scheduleTimer() {
        if (first == null || isTimerScheduled) {
            return;
        }
        isTimerScheduled = true;
        long remainingNanos = first.trace.deadlineNanos() - environment.clock().monotonicNanos();
        environment.timers().after(Duration.ofNanos(Math.max(0, remainingNanos)), this::expire);
    }

    private void expire() {
        isTimerScheduled = false;
        long now = environment.clock().monotonicNanos();
        while (first != null && first.trace.deadlineNanos() - now <= 0) {
            first.trace.timedOut(Action.WRITE, Action.HINT, Action.ACCEPT);
            removeAndHint(first);
        }
        scheduleTimer();
    }

    private void removeAndHint(LateWrite late) {
        remove(late);
        requests.storeHint(late.trace, late.plan, late.unacknowledged, late.cell);
    }

    private void append(LateWrite late) {
        environment.calls().register(late.id, late);
        late.previous = last;
        if (last == null) {
            first = late;
        } else {
            last.next = late;
        }
        last = late;
        size++;
        bytes += late.bytes();
    }

    private void remove(LateWrite late) {
        environment.calls().close(late.id);
        LateWrite previous = late.previous;
        LateWrite next = late.next;
        if (previous == null) {
            first = next;
        } else {
            previous.next = next;
        }
        if (next == null) {
            last = previous;
        } else {
            next.previous = previous;
        }
        // A dead node in the old generation would otherwise keep all later ones alive.
        late.previous = null;
        late.next = null;
        size--;
        bytes -= late.bytes();
    }

    /** The outstanding acknowledgements of one write. */
    private final class LateWrite implements PendingOperation {
        private final long id;
        private final TraceRecorder trace;
        private final ReplicaPlan plan;
        private final Cell cell;
        private final @Nullable FallbackNodes fallbackNodes;
        private int unacknowledged;
        private @Nullable LateWrite previous;
        private @Nullable LateWrite next;

        private LateWrite(
                long id,
                TraceRecorder trace,
                ReplicaPlan plan,
                Cell cell,
                int unacknowledged,
                @Nullable FallbackNodes fallbackNodes) {
            this.id = id;
            this.trace = trace;
            this.plan = plan;
            this.cell = cell;
            this.unacknowledged = unacknowledged;
            this.fallbackNodes = fallbackNodes;
        }

        private long bytes() {
            return (long) trace.key().bytes().length + cell.weightBytes();
        }

        @Override
        public TraceRecorder trace() {
            return trace;
        }

        @Override
        public ReplicaPlan plan() {
            return plan;
        }

        @Override
        public void receive(long replyId, int index, PeerReply reply) {
            int bit = 1 << index;
            if (replyId != id || (unacknowledged & bit) == 0) {
                return;
            }
            if (!(reply instanceof PeerReply.ParentMissing)) {
                markReplied(bit);
            }
            switch (reply) {
                // The cell is committed. Until a hint arrived, the replica would miss the parent of each further delta.
                case PeerReply.ParentMissing ignored -> requests.repair(trace, plan, bit, id, cell, trace.reason());
                case PeerReply.Refused refused -> {
                    if (QuorumFailures.shouldHint(refused.failure())) {
                        requests.storeHint(trace, plan, bit, cell);
                    }
                }
                case PeerReply.BallotRejected rejected -> {
                    if (rejected.isBelow(cell)) {
                        requests.storeHint(trace, plan, bit, cell);
                    }
                }
                // The replica holds this cell or a newer one, so it needs no hint.
                case PeerReply.WriteReply ignored -> {}
                case PeerReply.ReadReply ignored -> {}
                case PeerReply.DigestReply ignored -> {}
                case PeerReply.HintStored ignored -> {}
                case PeerReply.Accepted ignored -> {}

                case PeerReply.DuplicateWrite ignored -> {}
                case PeerReply.Promised ignored -> {}
            }
        }

        @Override
        public void receiveFromNonReplica(long replyId, NodeId fallbackNode, PeerReply reply) {
            int index = fallbackNodes == null ? -1 : fallbackNodes.indexOf(fallbackNode);
            if (replyId != id || index < 0 || (unacknowledged & (1 << index)) == 0) {
                return;
            }
            markReplied(1 << index);
            if (!(reply instanceof PeerReply.HintStored)) {
                requests.storeHint(trace, plan, 1 << index, cell);
            }
        }

        private void markReplied(int bit) {
            unacknowledged &= ~bit;
            if (unacknowledged == 0) {
                remove(this);
            }
        }

        /** Does nothing: hints target the replicas that were contacted, and hint delivery checks ownership. */
        @Override
        public void ringChanged() {}
    }
}
