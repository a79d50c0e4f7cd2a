package io.murmur.quorum.write;

import io.murmur.model.Counters;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.paxos.BlindWrite;
import io.murmur.quorum.paxos.CasCall;
import io.murmur.quorum.paxos.CasCoordinator;
import io.murmur.spi.Requester;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Runs a put or delete as an atomic operation, and reports its outcome. */
record SerialWrite(Counters<QuorumCounter> counters, TraceRecorder trace, Requester requester)
        implements CasCall.Callback<Boolean> {

    /** Submits a write to the coordinator of atomic operations. */
    static void start(CallContext context, CasCoordinator atomics, WriteCall call, @Nullable IdempotencyKey origin) {
        BlindWrite write = call.content();
        if (write.isPaged()) {
            write = write.withCollectionIdFor(
                    origin == null ? context.hybridClock().stamp() : origin.version());
        }
        TraceRecorder trace = call.startTrace(context);
        SerialWrite callback = new SerialWrite(context.counters(), trace, call.requester());
        atomics.update(trace, call.plan(), call.level(), write, callback, origin);
    }

    @Override
    public void onSuccess(Boolean result, @Nullable Version version, int holders, int required) {
        counters.increment(QuorumCounter.WRITES);
        trace.end(new Written(Objects.requireNonNull(version), holders, required, 0));
    }

    @Override
    public void onFailure(Failure failure) {
        counters.increment(QuorumCounter.WRITES_FAILED);
        trace.end(new Failed(failure));
    }
}
