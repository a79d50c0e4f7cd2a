package io.murmur.datatypes.page;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Ends a run of a change without an effect, because other work must be done first. Has no stack trace. */
final class Postponed extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Supplier<CompletableFuture<?>> work;

    Postponed(Supplier<CompletableFuture<?>> work) {
        super(null, null, false, false);
        this.work = work;
    }

    /** Starts the work. Call it on the operation's event loop, once the values that the run has seen are committed. */
    CompletableFuture<?> startWork() {
        return work.get();
    }
}
