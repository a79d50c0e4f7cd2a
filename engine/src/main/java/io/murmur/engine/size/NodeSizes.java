package io.murmur.engine.size;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Holds each shard's latest measurement of each cache. Thread-safe. All shards of a node share one instance. */
public final class NodeSizes {

    private final Map<Integer, Map<String, CacheSize>> byShard = new ConcurrentSkipListMap<>();
    private final AtomicLong totalBytes = new AtomicLong();

    /** Replaces a shard's measurement of a cache, or removes it if {@code size} is null. */
    void publish(int shard, String cache, @Nullable CacheSize size) {
        Map<String, CacheSize> caches = byShard.computeIfAbsent(shard, ignored -> new ConcurrentHashMap<>());
        CacheSize previous = size == null ? caches.remove(cache) : caches.put(cache, size);
        totalBytes.addAndGet(bytesOf(size) - bytesOf(previous));
    }

    private static long bytesOf(@Nullable CacheSize size) {
        return size == null ? 0 : Math.round(size.total().bytes());
    }

    /** Returns the size of all caches. */
    long totalBytes() {
        return totalBytes.get();
    }

    /** Returns the sum of a cache's measurements on the selected shards. */
    CacheSize sum(String cache, IntPredicate shards) {
        return byShard.entrySet().stream()
                .filter(shard -> shards.test(shard.getKey()))
                .map(shard -> shard.getValue().getOrDefault(cache, CacheSize.EMPTY))
                .reduce(CacheSize.EMPTY, CacheSize::plus);
    }
}
