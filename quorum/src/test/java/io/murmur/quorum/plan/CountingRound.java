package io.murmur.quorum.plan;

import io.murmur.model.Consistency;
import io.murmur.peer.PeerReply;
import io.murmur.protocol.Failure;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.QuorumRound;
import io.murmur.quorum.call.TraceRecorder;

/** A round that only counts, and sends nothing. */
final class CountingRound extends QuorumRound {

    private static final CallContext CONTEXT = new ShardTestBench().shard.context();

    CountingRound(ReplicaPlan plan, Consistency level, int alive) {
        super(CONTEXT, plan, level, alive, 0);
    }

    void onSuccess(int index) {
        acknowledge(1 << index);
    }

    void onFailure(int index) {
        markFailed(1 << index);
    }

    int counted() {
        return ((Failure.Timeout) timeout(Failure.Effect.NONE)).acknowledged();
    }

    int required() {
        return ((Failure.Timeout) timeout(Failure.Effect.NONE)).required();
    }

    @Override
    protected TraceRecorder trace() {
        throw new UnsupportedOperationException();
    }

    @Override
    protected void receive(int index, PeerReply reply) {
        throw new UnsupportedOperationException();
    }
}
