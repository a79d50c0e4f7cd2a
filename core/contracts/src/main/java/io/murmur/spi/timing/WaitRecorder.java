package io.murmur.spi.timing;

import io.murmur.protocol.Trace;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Receives the waits of a client's request, or of the requests that share an operation. */
@FunctionalInterface
public interface WaitRecorder {

    /** Discards the waits of work for which no client waits. */
    WaitRecorder NONE = (cause, fromNanos, toNanos) -> {};

    /**
     * Records a wait that has just ended. Time up to the end of an earlier recorded wait does not count again, so a
     * caller may pass the same start time repeatedly. Both times are on the node's monotonic clock.
     */
    void addWait(WaitCause cause, long fromNanos, long toNanos);

    /** Records the trace of a slow operation on one key. The supplier is thread-safe, and also shows later replies. */
    default void addTrace(Supplier<Trace> trace) {}

    /** Starts a wait, and returns a task that ends it and then runs {@code task}. */
    default Runnable afterWait(WaitCause cause, LongSupplier clock, Runnable task) {
        long fromNanos = clock.getAsLong();
        return () -> {
            addWait(cause, fromNanos, clock.getAsLong());
            task.run();
        };
    }

    /** Returns an executor that records the time for which its tasks are queued. */
    default Executor queueingIn(Executor executor, LongSupplier clock) {
        return task -> executor.execute(afterWait(WaitCause.QUEUE, clock, task));
    }

    /** Returns a recorder that passes everything to each of these. */
    static WaitRecorder all(List<? extends WaitRecorder> recorders) {
        if (recorders.size() == 1) {
            return recorders.getFirst();
        }
        List<WaitRecorder> copy = List.copyOf(recorders);
        return new WaitRecorder() {
            @Override
            public void addWait(WaitCause cause, long fromNanos, long toNanos) {
                copy.forEach(each -> each.addWait(cause, fromNanos, toNanos));
            }

            @Override
            public void addTrace(Supplier<Trace> trace) {
                copy.forEach(each -> each.addTrace(trace));
            }
        };
    }
}
