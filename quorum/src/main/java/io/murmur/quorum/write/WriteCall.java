package io.murmur.quorum.write;

import io.murmur.model.Cell;
import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.Version;
import io.murmur.protocol.Origin;
import io.murmur.protocol.Trace;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.call.TraceRecorder.Caller;
import io.murmur.quorum.plan.ReplicaPlan;
import org.jspecify.annotations.Nullable;

/**
 * A put or a delete that has been checked and has yet to be sent.
 *
 * @param startedNanos from when its time counts, on the monotonic clock
 * @param given by a client that may send the write again; null when nobody will
 */
record WriteCall(
        Trace.Kind kind,
        Key key,
        Level level,
        ReplicaPlan placement,
        long startedNanos,
        long deadlineNanos,
        Content content,
        @Nullable Origin given,
        Caller caller) {

    /** The cell to be written, of any version; what was decided once, as the expiry, stays. */
    @FunctionalInterface
    interface Content {
        Cell of(Version version);
    }

    /** The content of a put. */
    record Value(byte[] bytes, long expiresAtMillis) implements Content {
        @Override
        public Cell of(Version version) {
            return new Cell.Live(version, expiresAtMillis, bytes);
        }
    }

    /** Returns the bytes of its key and its value. */
    int bytes() {
        return key.bytes().length + (content instanceof Value value ? value.bytes().length : 0);
    }

    /** Returns its client's origin, or a new one. */
    Origin origin(HybridClock clock) {
        return given == null ? new Origin(clock.stamp(), startedNanos, false) : given;
    }

    /** Returns a new track of it, by which it is pending. */
    TraceRecorder track(CallContext context) {
        return new TraceRecorder(context, kind, key, level, placement, startedNanos, deadlineNanos, caller);
    }

    /** Sends it by itself. */
    void start(CallContext context, boolean isSloppy) {
        new PendingWrite(context, track(context), this, origin(context.hybridClock()), placement, isSloppy).start();
    }
}
