package io.murmur.quorum.write;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Consistency;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.call.BatchedWrite;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;

/**
 * A plain write in a batch. It keeps its version when it continues as a {@link PendingWrite}, because a newer one could
 * overwrite later writes.
 */
record BatchedPlainWrite(CallContext context, WriteCall call, IdempotencyKey origin, TraceRecorder trace)
        implements BatchedWrite {
    @Override
    public ReplicaPlan plan() {
        return call.plan();
    }

    @Override
    public Consistency level() {
        return call.level();
    }

    @Override
    public PeerRequest.Store request(long id) {
        return new PeerRequest.Write(
                id,
                plan().epoch(),
                call.deadlineNanos(),
                call.key(),
                call.content().of(origin.version()),
                origin);
    }

    @Override
    public boolean mayStart(long nowNanos) {
        return call.mayStart(context, nowNanos);
    }

    @Override
    public void complete(int holders) {
        QuorumRule rule = plan().rule(level());
        context.counters().increment(QuorumCounter.WRITES);
        trace.end(new ClientReply.Written(
                origin.version(), rule.counted(holders, plan()), rule.required(holders, plan()), 0));
    }

    @Override
    public void resume(PeerRequest.Store request, int holders, long sentNanos) {
        toPendingWrite().resumeFromBatch(request.id(), holders, sentNanos);
    }

    @Override
    public void startAlone() {
        toPendingWrite().start();
    }

    private PendingWrite toPendingWrite() {
        return new PendingWrite(context, trace, call, origin, plan(), false);
    }
}
