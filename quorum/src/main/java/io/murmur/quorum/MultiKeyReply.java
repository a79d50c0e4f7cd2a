package io.murmur.quorum;

import io.murmur.model.Invariants;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.quorum.call.Caller;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.spi.atomic.SnapshotRead;
import io.murmur.spi.timing.WaitRecorder;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Collects the per-key results of a multi-key request, in request order. */
final class MultiKeyReply {

    private final Result[] results;
    private final WaitRecorder waits;
    private final Consumer<List<Result>> callback;
    private long bytesLeft;
    private int pendingResults;

    /**
     * Creates a collector for {@code size} results. Runs the callback immediately if {@code size} is 0.
     *
     * @param maxBytes the maximum total size of the values; keys beyond this limit fail
     */
    MultiKeyReply(int size, long maxBytes, WaitRecorder waits, Consumer<List<Result>> callback) {
        this.waits = waits;
        this.results = new Result[size];
        this.bytesLeft = maxBytes;
        this.callback = callback;
        this.pendingResults = size;
        if (size == 0) {
            complete();
        }
    }

    /** Returns the callback for the result of the key at {@code index}. */
    Caller entry(int index) {
        return entry(index, null);
    }

    /**
     * Like {@link #entry(int)}, but also notifies {@code snapshot} if the result is not known to have been current when
     * the snapshot started.
     */
    Caller entry(int index, @Nullable SnapshotRead snapshot) {
        // Caller.of would allocate two objects for each key.
        return new Caller() {
            private boolean wasCurrentAtStart;

            @Override
            public void complete(Result result, @Nullable TraceRecorder trace) {
                if (snapshot != null && !wasCurrentAtStart) {
                    snapshot.onUnprovenResult();
                }
                add(index, result);
            }

            @Override
            public @Nullable SnapshotRead snapshot() {
                return snapshot;
            }

            @Override
            public void onCurrentAtStart() {
                wasCurrentAtStart = true;
            }

            @Override
            public WaitRecorder waits() {
                return waits;
            }
        };
    }

    private void add(int index, Result result) {
        Invariants.check(results[index] == null, "a key of a request completed twice");
        results[index] = enforceSizeLimit(result);
        if (--pendingResults == 0) {
            complete();
        }
    }

    private Result enforceSizeLimit(Result result) {
        if (result instanceof ClientReply.Value value && value.cell() != null) {
            bytesLeft -= value.cell().value().length();
            if (bytesLeft < 0) {
                return Failed.REPLY_FULL;
            }
        }
        return result;
    }

    private void complete() {
        callback.accept(Arrays.asList(results));
    }
}
