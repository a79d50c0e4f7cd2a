package io.murmur.node.http.endpoints;

import java.util.List;
import java.util.function.ToLongFunction;

/** Sums a counter over several statistics objects, usually one per shard. */
record Sums<T>(List<T> parts) {

    long of(ToLongFunction<T> count) {
        return parts.stream().mapToLong(count).sum();
    }
}
