package io.murmur.quorum.call;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The last calls of a shard that took long; the oldest makes room. */
public final class SlowCalls {

    static final int MOST = 100;

    private final @Nullable TraceRecorder[] kept = new TraceRecorder[MOST];
    private int next;

    private final long thresholdNanos;

    /** @param thresholdNanos calls that took so long are slow */
    SlowCalls(long thresholdNanos) {
        this.thresholdNanos = thresholdNanos;
    }

    public boolean isSlow(long tookNanos) {
        return tookNanos >= thresholdNanos;
    }

    public void addIfSlow(@Nullable TraceRecorder call) {
        if (call != null && isSlow(call.tookNanos())) {
            add(call);
        }
    }

    void add(TraceRecorder call) {
        kept[next] = call;
        next = (next + 1) % MOST;
    }

    /** The latest first. */
    public List<TraceRecorder> latestFirst() {
        List<TraceRecorder> all = new ArrayList<>();
        for (int back = 1; back <= MOST; back++) {
            TraceRecorder call = kept[Math.floorMod(next - back, MOST)];
            if (call != null) {
                all.add(call);
            }
        }
        return all;
    }
}
