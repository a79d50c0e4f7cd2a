package io.murmur.client.internal.telemetry;

import io.murmur.client.RequestObserver;
import org.jspecify.annotations.Nullable;

/** Implements {@link RequestObserver#andThen}. */
public record ObserverPair(RequestObserver first, RequestObserver second) implements RequestObserver {

    @Override
    public Observation onStart(String operation, String cache) {
        return both(first.onStart(operation, cache), second.onStart(operation, cache));
    }

    @Override
    public @Nullable String traceParent() {
        String own = first.traceParent();
        return own != null ? own : second.traceParent();
    }

    @Override
    public Observation onMessage(String cache, @Nullable String traceParent) {
        return both(first.onMessage(cache, traceParent), second.onMessage(cache, traceParent));
    }

    private static Observation both(Observation one, Observation other) {
        return failure -> {
            one.onComplete(failure);
            other.onComplete(failure);
        };
    }
}
