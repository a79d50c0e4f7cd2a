package io.murmur.quorum.call;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The slow request log of one shard: a ring buffer of the most recent slow traces. */
public final class SlowCalls {

    static final int CAPACITY = 100;

    private final @Nullable TraceRecorder[] traces = new TraceRecorder[CAPACITY];
    private int next;

    private final long thresholdNanos;

    /**
     * Creates an empty slow request log.
     *
     * @param thresholdNanos the minimum duration of a slow request
     */
    SlowCalls(long thresholdNanos) {
        this.thresholdNanos = thresholdNanos;
    }

    public boolean isSlow(long elapsedNanos) {
        return elapsedNanos >= thresholdNanos;
    }

    public void addIfSlow(@Nullable TraceRecorder trace) {
        if (trace != null && isSlow(trace.elapsedNanos())) {
            add(trace);
        }
    }

    void add(TraceRecorder trace) {
        traces[next] = trace;
        next = (next + 1) % CAPACITY;
    }

    public List<TraceRecorder> latestFirst() {
        List<TraceRecorder> all = new ArrayList<>();
        for (int back = 1; back <= CAPACITY; back++) {
            TraceRecorder trace = traces[Math.floorMod(next - back, CAPACITY)];
            if (trace != null) {
                all.add(trace);
            }
        }
        return all;
    }
}
