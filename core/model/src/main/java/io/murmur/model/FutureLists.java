package io.murmur.model;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Combines futures. Thread-safe. */
public final class FutureLists {

    private FutureLists() {}

    /** Returns the results in the order of the futures, once all have completed. Fails if any of them has failed. */
    public static <T> CompletableFuture<List<T>> allAsList(List<CompletableFuture<T>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> futures.stream().map(CompletableFuture::join).toList());
    }
}
