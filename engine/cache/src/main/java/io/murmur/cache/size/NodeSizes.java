package io.murmur.cache.size;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.IntPredicate;

/** Holds each shard's latest measurement of each cache. Thread-safe. All shards of a node share one instance. */
public final class NodeSizes {

    private final Map<Integer, Map<String, CacheSize>> byShard = new ConcurrentSkipListMap<>();

    /** Returns the map in which a shard publishes its measurements, by cache name. */
    Map<String, CacheSize> ofShard(int shard) {
        return byShard.computeIfAbsent(shard, ignored -> new ConcurrentHashMap<>());
    }

    /** Returns the sum of a cache's measurements on the selected shards. */
    CacheSize sum(String cache, IntPredicate shards) {
        return byShard.entrySet().stream()
                .filter(shard -> shards.test(shard.getKey()))
                .map(shard -> shard.getValue().getOrDefault(cache, CacheSize.EMPTY))
                .reduce(CacheSize.EMPTY, CacheSize::plus);
    }
}
