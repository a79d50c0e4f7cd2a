package io.murmur.engine;

import io.murmur.model.CacheRange;
import io.murmur.model.ring.Ring;
import io.murmur.storage.ReplicaStore;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/** Runs the steps of a cleanup on this node's shards and storage. */
record ShardCleanupSteps(List<EngineShard> shards, ReplicaStore store) implements CleanupSteps {

    @Override
    public void findStored(Function<String, List<CacheRange>> candidates, Consumer<List<CacheRange>> callback) {
        store.remover().findStored(candidates, callback);
    }

    @Override
    public void handOver(Ring ring, CacheRange range, Duration hintWindow, Consumer<Boolean> callback) {
        EngineShard shard = shards.get(ring.partitionOf(range.firstSlot()) % shards.size());
        shard.loop().execute(() -> shard.sync().handOver(ring, range, hintWindow, callback));
    }

    @Override
    public Runnable remove(List<CacheRange> ranges, LongConsumer callback) {
        return store.remover().remove(ranges, callback);
    }
}
