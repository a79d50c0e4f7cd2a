package io.murmur.engine;

import io.murmur.model.CacheRange;
import io.murmur.model.ring.Ring;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/** The operations that {@link Cleanup} performs on the shards and the storage. Callbacks may run on any thread. */
public interface CleanupSteps {

    /** See {@link io.murmur.storage.RangeRemover#findStored}. */
    void findStored(Function<String, List<CacheRange>> candidates, Consumer<List<CacheRange>> callback);

    /** See {@link io.murmur.antientropy.SyncShard#handOver}. */
    void handOver(Ring ring, CacheRange range, Duration hintWindow, Consumer<Boolean> callback);

    /** See {@link io.murmur.storage.RangeRemover#remove}. */
    Runnable remove(List<CacheRange> ranges, LongConsumer callback);
}
