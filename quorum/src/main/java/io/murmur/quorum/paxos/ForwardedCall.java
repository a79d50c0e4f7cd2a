package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.ForwardedResult;
import io.murmur.peer.PeerReply;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Failure;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import org.jspecify.annotations.Nullable;

/** Receives the outcome of an operation that another coordinator's {@link Forwarder} has sent, and replies to it. */
record ForwardedCall<R>(CallContext context, NodeId from, long id, TraceRecorder trace) implements CasCall.Callback<R> {

    /** Reads the key's value, in its stored form, or its tombstone. */
    static final UpdateFunction<Cell> READ = new UpdateFunction.OfCell<>() {
        @Override
        public Update<Cell> applyToCell(Cell current, long wallMillis) {
            return new Update.Keep<>(current);
        }

        @Override
        public boolean usesStoredForm() {
            return true;
        }

        @Override
        public boolean isRead() {
            return true;
        }
    };

    @Override
    public void onSuccess(R result, @Nullable Version version, int holders, int required) {
        trace.end(new ClientReply.Value(null, version, holders));
        Cell value = result instanceof Cell cell ? cell : null;
        context.channels()
                .sendAlone(from, new ForwardedResult(id, context.ring().epoch(), version, value, holders));
    }

    @Override
    public void onFailure(Failure failure) {
        trace.end(new ClientReply.Failed(failure));
        refuse(context, from, id, failure);
    }

    static void refuse(CallContext context, NodeId from, long id, Failure failure) {
        context.channels()
                .sendAlone(from, new PeerReply.Refused(id, context.ring().epoch(), failure));
    }
}
