package io.murmur.quorum.write;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.WritesStored;
import io.murmur.cluster.timing.WaitCause;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.BatchMasks;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.LateAcknowledgements;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.Replica;
import io.murmur.quorum.replica.WriteAcknowledgements;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends several writes in one message per replica (decision 0046). Normally all replicas acknowledge quickly, and each
 * write completes when its level is met, without its own timer or trace. Otherwise the write is detached and continues
 * as a {@link PendingWrite}, or in {@link LateAcknowledgements} if it has already completed. Sets of writes are bit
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
    private final Replica replica;
    private final long id;
    private final List<Write> writes = new ArrayList<>();
    private final List<Target> targets = new ArrayList<>();
    private int bytes;

    /** Writes that are neither detached nor acknowledged by all their replicas. */
    private long attached;

    /** Writes that this batch has completed. */
    private long completed;

    private long sentNanos;
    private @Nullable Timer timer;

    private static final class Write {
        final WriteCall call;
        final IdempotencyKey origin;
        final PeerRequest.Write request;

        /** The replicas that have acknowledged, as a bit mask of indexes in the write's plan. */
        int holders;

        Write(long id, WriteCall call, IdempotencyKey origin) {
            this.call = call;
            this.origin = origin;
            this.request = new PeerRequest.Write(
                    id,
                    call.plan().epoch(),
                    call.deadlineNanos(),
                    call.key(),
                    call.content().of(origin.version()),
                    origin);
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

    WriteBatch(CallContext context, Replica replica) {
        this.context = context;
        this.replica = replica;
        this.id = context.calls().nextId();
    }

    boolean isFull() {
        return writes.size() == PeerCalls.MAX_PARTS || bytes >= FULL_BYTES;
    }

    boolean contains(Key key) {
        for (Write write : writes) {
            if (write.call.key().equals(key)) {
                return true;
            }
        }
        return false;
    }

    void add(WriteCall call) {
        long bit = 1L << writes.size();
        Write write = new Write(PeerCalls.partId(id, writes.size()), call, call.origin(context.hybridClock()));
        context.requestStarted();
        writes.add(write);
        attached |= bit;
        bytes += call.bytes();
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
            long remainingNanos = write.call.mayStart(context, now) ? write.call.deadlineNanos() - now : 0;
            detachDelayNanos = Math.min(detachDelayNanos, remainingNanos);
            longestNanos = Math.max(longestNanos, remainingNanos);
        }
        if (detachDelayNanos <= 0) {
            // At least one write has expired or been abandoned, so each checks separately whether it may be sent.
            BatchMasks.forEach(attached, index -> {
                Write write = writes.get(index);
                toPendingWrite(write, write.call.startTrace(context)).start();
            });
            return;
        }
        sentNanos = now;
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
            StoreWrites request = requestFor(target, now + longestNanos);
            if (target.node.equals(self)) {
                WriteAcknowledgements.serve(
                        context.environment(),
                        replica,
                        self,
                        request,
                        reply -> context.calls().receive(self, reply));
            } else {
                context.environment().network().send(target.node, request);
            }
        }
    }

    private StoreWrites requestFor(Target target, long deadlineNanos) {
        List<PeerRequest.Write> requests = new ArrayList<>(Long.bitCount(target.writeMask));
        for (long left = target.writeMask; left != 0; left &= left - 1) {
            requests.add(writes.get(Long.numberOfTrailingZeros(left)).request);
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
        BatchMasks.forEach(reply.stored() & target.writeMask, index -> {
            long bit = 1L << index;
            Write write = writes.get(index);
            boolean isAwaited = (completed & bit) == 0;
            if (isAwaited && (attached & bit) != 0) {
                boolean awaitsDisk = (write.call.plan().localMask() & ~write.holders) != 0;
                write.call.caller().waits().addWait(awaitsDisk ? WaitCause.DISK : WaitCause.REPLICA, sentNanos, now);
            }
            // A slow write needs a trace for the slow log.
            boolean isSlow = isAwaited && context.isSlow(now - write.call.startedNanos());
            if ((attached & bit) == 0 || isSlow) {
                forward(target.node, index, reply.replyTo(index));
            } else {
                count(target, write, bit);
            }
        });
    }

    private void count(Target holder, Write write, long bit) {
        ReplicaPlan plan = write.call.plan();
        write.holders |= 1 << plan.indexOf(holder.node);
        if (write.holders == plan.all()) {
            attached &= ~bit;
        }
        if ((completed & bit) != 0) {
            return;
        }
        QuorumRule rule = plan.rule(write.call.level());
        if (rule.isMetBy(write.holders, plan)) {
            completed |= bit;
            context.times().recordRoundTrip(holder.repliedNanos - sentNanos);
            context.counters().increment(QuorumCounter.WRITES);
            context.requestEnded();
            Written written = new Written(
                    write.request.cell().version(),
                    rule.counted(write.holders, plan),
                    rule.required(write.holders, plan),
                    0);
            write.call.caller().complete(written, null);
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
        ReplicaPlan plan = write.call.plan();
        TraceRecorder trace = traceOf(write);
        if ((completed & bit) == 0) {
            toPendingWrite(write, trace).resumeFromBatch(write.request.id(), write.holders, sentNanos);
            return;
        }
        trace.endedInBatch();
        int unacknowledged = plan.all() & ~write.holders & ~plan.localMask();
        if (unacknowledged != 0) {
            context.lateAcknowledgements()
                    .await(write.request.id(), trace, plan, write.request.cell(), unacknowledged, null);
        }
    }

    /**
     * Converts a write to a {@link PendingWrite}. Keeps its version, because a newer one could overwrite later writes.
     */
    private PendingWrite toPendingWrite(Write write, TraceRecorder trace) {
        context.requestEnded();
        return new PendingWrite(context, trace, write.call, write.origin, write.call.plan(), false);
    }

    /** Builds a trace of a write's progress so far. Uses the time of each replica's latest reply to the batch. */
    private TraceRecorder traceOf(Write write) {
        TraceRecorder trace = write.call.startTrace(context);
        ReplicaPlan plan = write.call.plan();
        for (Target target : targets) {
            int index = plan.indexOf(target.node);
            if (index >= 0) {
                trace.writtenInBatch(target.node, (write.holders & 1 << index) != 0, target.repliedNanos);
            }
        }
        return trace;
    }
}
