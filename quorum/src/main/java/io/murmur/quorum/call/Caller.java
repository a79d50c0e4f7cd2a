package io.murmur.quorum.call;

import io.murmur.model.Key;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.spi.atomic.SnapshotRead;
import io.murmur.spi.timing.WaitRecorder;
import org.jspecify.annotations.Nullable;

/** Receives the result for one key, exactly once. */
public interface Caller {
    /**
     * Receives the result of a request and its trace.
     *
     * @param trace the trace, or null if the request was rejected before it started or was a read that needed none
     */
    void complete(Result result, @Nullable TraceRecorder trace);

    /**
     * Fails a request that is rejected before it starts.
     *
     * @param rejection the reason, or null if the key's cache does not exist
     */
    default void reject(Key key, @Nullable Failure rejection) {
        complete(new Failed(rejection == null ? QuorumFailures.unknownCache(key.cache()) : rejection), null);
    }

    /** Returns the recorder of the request's waits. */
    default WaitRecorder waits() {
        return WaitRecorder.NONE;
    }

    /** Returns whether the client has asked for the trace. */
    default boolean isTraced() {
        return false;
    }

    /** Returns the multi-key read that this key is a part of, or null if it is read on its own. */
    default @Nullable SnapshotRead snapshot() {
        return null;
    }

    /** Reports, before {@link #complete}, that a majority has held the result since the {@link #snapshot} started. */
    default void onCurrentAtStart() {}

    /** Returns a caller that passes the result to {@code callback}, and records the waits in {@code waits}. */
    static Caller of(WaitRecorder waits, Caller callback) {
        return new Caller() {
            @Override
            public void complete(Result result, @Nullable TraceRecorder trace) {
                callback.complete(result, trace);
            }

            @Override
            public WaitRecorder waits() {
                return waits;
            }
        };
    }
}
