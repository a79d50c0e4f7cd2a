package io.murmur.node.inspect;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Shares one asynchronous computation among all callers while it runs, and for a fixed time after it has completed.
 * Call {@link #get} on one thread only.
 */
final class SharedResult<T> {

    private final long lifetimeNanos;
    private final LongSupplier nanos;
    private final Supplier<CompletableFuture<T>> computation;
    private @Nullable CompletableFuture<T> latest;
    private volatile long completedNanos;

    SharedResult(Duration lifetime, LongSupplier nanos, Supplier<CompletableFuture<T>> computation) {
        this.lifetimeNanos = lifetime.toNanos();
        this.nanos = nanos;
        this.computation = computation;
    }

    CompletableFuture<T> get() {
        if (latest == null || (latest.isDone() && nanos.getAsLong() - completedNanos >= lifetimeNanos)) {
            latest = computation.get().whenComplete((result, failure) -> completedNanos = nanos.getAsLong());
        }
        return latest;
    }
}
