package io.murmur.scenarios;

import io.murmur.engine.CleanupSteps;
import io.murmur.model.CacheRange;
import io.murmur.model.ring.Ring;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/** Forwards the steps of a cleanup, so that a mutant can override one of them. */
abstract class AlteredCleanup implements CleanupSteps {

    private final CleanupSteps delegate;

    AlteredCleanup(CleanupSteps delegate) {
        this.delegate = delegate;
    }

    @Override
    public void findStored(Function<String, List<CacheRange>> candidates, Consumer<List<CacheRange>> callback) {
        delegate.findStored(candidates, callback);
    }

    @Override
    public void handOver(Ring ring, CacheRange range, Duration hintWindow, Consumer<Boolean> callback) {
        delegate.handOver(ring, range, hintWindow, callback);
    }

    @Override
    public Runnable remove(List<CacheRange> ranges, LongConsumer callback) {
        return delegate.remove(ranges, callback);
    }
}
