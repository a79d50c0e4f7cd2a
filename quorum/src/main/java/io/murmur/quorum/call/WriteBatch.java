package io.murmur.quorum.call;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.WritesStored;
import io.murmur.cluster.timing.WaitCause;
import io.murmur.cluster.timing.WaitRecorder;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.Message;
import io.murmur.quorum.common.Deltas;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.WriteAcknowledgements;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends several writes in one message per replica (decision 0046). Normally all replicas acknowledge quickly, and each
 * write completes when its level is met, without its own timer. Otherwise the write is detached and continues
 * individually, or in {@link LateAcknowledgements} if it has already completed. Sets of writes are bit
 * masks of their indexes in the batch.
 */
final class WriteBatch implements PeerCalls.ReplyHandler {
    /** Maximum time that a write stays in a batch. */
    static final long MAX_NANOS = Duration.ofMillis(50).toNanos();

    /**
     * Size at which a batch is full. Even with one more write and all overhead, it stays a small message, which others
     * cannot overtake.
     */
    private static final int FULL_BYTES = 40 << 10;

    private final CallContext context;

    private final long id;
    private final List<Write> writes = new ArrayList<>();
    private final List<Target> targets = new ArrayList<>();
    private int bytes;

    /** Writes that are neither detached nor acknowledged by all their replicas. */
    private long attached;

    /** Writes that this batch has completed. */
    private long completed;

    /** Conditional proposals that no peer has accepted yet, so that the local replica must not store them. */
    private long unconfirmed;

    private long sentNanos;
    private long deadlineNanos;
    private @Nullable Timer timer;

    private static final class Write {
        final BatchedWrite call;
        final PeerRequest.Store request;

        /** The request as other nodes receive it, which may have a delta. */
        final PeerRequest.Store remoteRequest;

        // Copied from the call, whose objects have left the CPU cache when the replies arrive.
        final ReplicaPlan plan;
        final QuorumRule rule;
        final WaitRecorder waits;
        final long startedNanos;

        /** The replicas that have acknowledged, as a bit mask of indexes in the write's plan. */
        int holders;

        Write(long id, BatchedWrite call) {
            this.call = call;
            this.request = call.request(id);
            this.plan = call.plan();
            this.remoteRequest =
                    request instanceof PeerRequest.Accept accept ? Deltas.encode(accept, call.parent()) : request;
            this.rule = plan.rule(call.level());
            this.waits = call.trace().callerWaits();
            this.startedNanos = call.trace().startedNanos();
        }
    }

    private static final class Target {
        final NodeId node;

        /** The writes addressed to this replica. */
        long writeMask;

        long repliedNanos;

        Target(NodeId node) {
            this.node = node;
        }
    }

    WriteBatch(CallContext context) {
        this.context = context;

        this.id = context.calls().nextId();
    }

    boolean isFull() {
        return writes.size() == PeerCalls.MAX_PARTS || bytes >= FULL_BYTES;
    }

    boolean contains(Key key) {
        for (Write write : writes) {
            if (write.request.key().equals(key)) {
                return true;
            }
        }
        return false;
    }

    void add(BatchedWrite call, int writeBytes) {
        long bit = 1L << writes.size();
        Write write = new Write(PeerCalls.partId(id, writes.size()), call);
        writes.add(write);
        attached |= bit;
        unconfirmed |= write.request instanceof PeerRequest.Accept accept && accept.basis() != null ? bit : 0;
        bytes += writeBytes;
        for (NodeId node : call.plan().owners()) {
            Target target = target(node);
            if (target == null) {
                target = new Target(node);
                targets.add(target);
            }
            target.writeMask |= bit;
        }
    }

    private @Nullable Target target(NodeId node) {
        for (Target target : targets) {
            if (target.node.equals(node)) {
                return target;
            }
        }
        return null;
    }

    // ---- sending

    void send() {
        long now = context.now();
        long detachDelayNanos = MAX_NANOS;
        long longestNanos = 0;
        for (Write write : writes) {
            long remainingNanos = write.call.mayStart(now) ? write.request.deadlineNanos() - now : 0;
            detachDelayNanos = Math.min(detachDelayNanos, remainingNanos);
            longestNanos = Math.max(longestNanos, remainingNanos);
        }
        if (detachDelayNanos <= 0) {
            // At least one write has expired or been abandoned, so each checks separately whether it may be sent.
            writes.forEach(write -> write.call.startAlone());
            return;
        }
        sentNanos = now;
        deadlineNanos = now + longestNanos;
        context.calls().register(id, this);
        timer = context.timers().after(Duration.ofNanos(detachDelayNanos), this::detachAll);
        NodeId self = context.environment().self();
        // The local replica comes last: it may reply synchronously, which may start a write's next round.
        Target local = target(self);
        if (local != null) {
            targets.remove(local);
            targets.add(local);
        }
        for (Target target : targets) {
            if (target.node.equals(self)) {
                sendToSelf(target.writeMask & ~unconfirmed);
            } else {
                context.environment().network().send(target.node, request(target.writeMask, false));
            }
        }
    }

    private void sendToSelf(long writeMask) {
        NodeId self = context.environment().self();
        if (writeMask != 0) {
            WriteAcknowledgements.serve(
                    context.environment(),
                    context.replica(),
                    self,
                    request(writeMask, true),
                    reply -> context.calls().receive(self, reply));
        }
    }

    private StoreWrites request(long writeMask, boolean isLocal) {
        List<PeerRequest.Store> requests = new ArrayList<>(Long.bitCount(writeMask));
        for (long left = writeMask; left != 0; left &= left - 1) {
            Write write = writes.get(Long.numberOfTrailingZeros(left));
            PeerRequest.Store request = isLocal ? write.request : write.remoteRequest;
            requests.add(isLocal && request instanceof PeerRequest.Accept accept ? accept.unconditional() : request);
        }
        return new StoreWrites(id, context.environment().ring().current().epoch(), deadlineNanos, requests);
    }

    // ---- replies

    @Override
    public void onReply(NodeId from, Message.Reply reply) {
        Target target = target(from);
        if (target == null) {
            return;
        }
        if (reply instanceof WritesStored all) {
            acknowledge(target, all);
        } else if (reply instanceof PeerReply.Refused all && all.id() == id) {
            BatchMasks.forEach(
                    target.writeMask,
                    index -> forward(
                            from,
                            index,
                            new PeerReply.Refused(PeerCalls.partId(id, index), all.epoch(), all.failure())));
        } else if (reply.id() != id) {
            BatchMasks.forEach(
                    target.writeMask & attached & 1L << PeerCalls.partOf(reply.id()),
                    index -> forward(from, index, reply));
        }
        closeIfEmpty();
    }

    private void acknowledge(Target target, WritesStored reply) {
        long now = context.now();
        target.repliedNanos = now;
        long unconfirmedBefore = unconfirmed;
        BatchMasks.forEach(reply.stored() & target.writeMask, index -> {
            long bit = 1L << index;
            Write write = writes.get(index);
            boolean isAwaited = (completed & bit) == 0;
            if (isAwaited && (attached & bit) != 0) {
                boolean awaitsDisk = (unconfirmed & bit) == 0 && (write.plan.localMask() & ~write.holders) != 0;
                write.waits.addWait(awaitsDisk ? WaitCause.DISK : WaitCause.REPLICA, sentNanos, now);
            }
            // A slow write needs a trace for the slow log.
            boolean isSlow = isAwaited && context.isSlow(now - write.startedNanos);
            if ((attached & bit) == 0 || isSlow) {
                forward(target.node, index, reply.replyTo(index));
            } else {
                count(target, write, bit);
            }
        });
        sendToSelf(unconfirmedBefore & ~unconfirmed);
    }

    private void count(Target holder, Write write, long bit) {
        ReplicaPlan plan = write.plan;
        write.holders |= 1 << plan.indexOf(holder.node);
        unconfirmed &= ~bit;
        if (write.holders == plan.all()) {
            attached &= ~bit;
        }
        if ((completed & bit) == 0 && write.rule.isMetBy(write.holders, plan)) {
            completed |= bit;
            context.times().recordRoundTrip(holder.repliedNanos - sentNanos);
            write.call.complete(write.holders);
        }
    }

    private void closeIfEmpty() {
        if (attached == 0 && timer != null) {
            timer.cancel();
            context.calls().close(id);
        }
    }

    // ---- detaching writes

    /** Removes a write from this batch so that it continues individually, and forwards a reply to it. */
    private void forward(NodeId from, int index, Message.Reply reply) {
        detach(index);
        context.calls().receive(from, reply);
    }

    /**
     * Continues each write of this batch individually. {@link PeerCalls} forwards later replies for the batch to the
     * individual writes.
     */
    void detachAll() {
        BatchMasks.forEach(attached, this::detach);
        closeIfEmpty();
    }

    private void detach(int index) {
        long bit = 1L << index;
        if ((attached & bit) == 0) {
            return;
        }
        attached &= ~bit;
        Write write = writes.get(index);
        ReplicaPlan plan = write.plan;
        TraceRecorder trace = traceOf(write, (unconfirmed & bit) == 0);
        if ((completed & bit) == 0) {
            write.call.resume(write.request, write.holders, sentNanos);
            return;
        }

        int unacknowledged = plan.all() & ~write.holders & ~plan.localMask();
        if (unacknowledged != 0) {
            context.lateAcknowledgements()
                    .await(write.request.id(), trace, plan, write.request.cell(), unacknowledged, null);
        }
    }

    /** Builds a trace of a write's progress so far. Uses the time of each replica's latest reply to the batch. */
    private TraceRecorder traceOf(Write write, boolean isSentToSelf) {
        TraceRecorder trace = write.call.trace();
        ReplicaPlan plan = write.plan;
        for (Target target : targets) {
            int index = plan.indexOf(target.node);
            if (index >= 0 && (isSentToSelf || index != plan.self())) {
                trace.writtenInBatch(
                        target.node, write.request, (write.holders & 1 << index) != 0, target.repliedNanos);
            }
        }
        return trace;
    }
}
