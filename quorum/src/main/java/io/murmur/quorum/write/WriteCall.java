package io.murmur.quorum.write;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Trace;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallTimes;
import io.murmur.quorum.call.Caller;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.paxos.BlindWrite;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.Requester;
import org.jspecify.annotations.Nullable;

/**
 * A validated put or delete that has not been sent yet.
 *
 * @param startedNanos the start of its timeout, on the monotonic clock
 * @param clientOrigin the identity of the write across retries, or null if the client supplied none
 */
record WriteCall(
        Key key,
        Consistency level,
        ReplicaPlan plan,
        long startedNanos,
        long deadlineNanos,
        BlindWrite content,
        @Nullable IdempotencyKey clientOrigin,
        Requester requester,
        Caller caller) {

    /** Creates the cell for a version. Its expiry stays the same when a write is restamped. */
    Cell cell(Version version) {
        return content.withCollectionIdFor(version).cell(version);
    }

    /** Returns the identity that the client assigned to this write, or creates one with a new version. */
    IdempotencyKey origin(HybridClock clock) {
        return clientOrigin == null ? IdempotencyKey.ofNode(clock.stamp(), startedNanos) : clientOrigin;
    }

    /** Returns whether the write may get a new version from this node; see {@link CallTimes#mayStart}. */
    boolean mayStart(CallContext context, long nowNanos) {
        return context.times().mayStart(startedNanos, nowNanos, requester);
    }

    /** Starts a trace, which counts the write as in flight. */
    TraceRecorder startTrace(CallContext context) {
        Trace.Kind kind = content.isDeletion() || RangeTombstone.isKey(key) ? Trace.Kind.DELETE : Trace.Kind.PUT;
        return new TraceRecorder(context, kind, key, level, plan, startedNanos, deadlineNanos, caller);
    }
}
