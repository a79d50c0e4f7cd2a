package io.murmur.quorum;

import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.call.TraceRecorder.Caller;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Results of a call of several keys, gathered in the order of its keys. */
final class MultiKeyReply {

    private final Result[] results;
    private final BiConsumer<List<Result>, @Nullable TraceRecorder> then;

    private @Nullable TraceRecorder slowest;
    private long bytesLeft;
    private int missing;

    /**
     * @param maxBytes of all values; those past it fail
     * @param then told all results, and the call that took longest
     */
    MultiKeyReply(int size, long maxBytes, BiConsumer<List<Result>, @Nullable TraceRecorder> then) {
        this.results = new Result[size];
        this.bytesLeft = maxBytes;
        this.then = then;
        this.missing = size;
        if (size == 0) {
            end();
        }
    }

    /** Returns who waits for the result of the key at an index. */
    Caller entry(int index) {
        return (result, track) -> {
            if (track != null && (slowest == null || track.tookNanos() > slowest.tookNanos())) {
                slowest = track;
            }
            results[index] = bounded(result);
            if (--missing == 0) {
                end();
            }
        };
    }

    private Result bounded(Result result) {
        if (result instanceof ClientReply.Value value && value.cell() != null) {
            bytesLeft -= value.cell().value().length;
            if (bytesLeft < 0) {
                return Failed.REPLY_FULL;
            }
        }
        return result;
    }

    private void end() {
        then.accept(Arrays.asList(results), slowest);
    }
}
