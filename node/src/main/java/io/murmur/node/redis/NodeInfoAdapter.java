package io.murmur.node.redis;

import com.google.common.collect.Maps;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineShard;
import io.murmur.engine.size.KeyCount;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.model.sketch.HotKeySketch;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.config.Release;
import io.murmur.node.control.CpuStats;
import io.murmur.node.memory.MachineMemory;
import io.murmur.redis.backend.CacheCounts;
import io.murmur.redis.backend.NodeInfo;
import io.murmur.redis.backend.RedisTopology;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Gives the Redis server this node's configuration and statistics. */
public record NodeInfoAdapter(
        Profile profile,
        Clock clock,
        Caches caches,
        Engine engine,
        BooleanSupplier readiness,
        BooleanSupplier isDiskStalled)
        implements NodeInfo {

    /** Returns the properties of a node that do not change while it runs. */
    public static Profile profile(NodeId self, NodeConfiguration configuration) {
        return new Profile(
                self,
                configuration.name(),
                configuration.cluster(),
                Release.VERSION,
                configuration.host(),
                configuration.data(),
                configuration.shards(),
                configuration.limits(),
                configuration.readTimeout(),
                configuration.writeTimeout());
    }

    @Override
    public String serverId(boolean ofCluster) {
        Ring ring = ofCluster ? engine.ring() : null;
        return RedisTopology.id(
                ring == null
                        ? profile.id()
                        : new NodeId(ring.cluster().high(), ring.cluster().low()));
    }

    @Override
    public boolean isReady() {
        return readiness.getAsBoolean();
    }

    @Override
    public boolean isDiskWritable() {
        return !isDiskStalled.getAsBoolean() && engine.store().diskSpace().isWritable();
    }

    @Override
    public OptionalLong residentBytes() {
        return MachineMemory.readProcStatus("VmRSS");
    }

    @Override
    public OptionalLong peakResidentBytes() {
        return MachineMemory.readProcStatus("VmHWM");
    }

    @Override
    public Optional<CpuTime> cpuTime() {
        return CpuStats.THIS_PROCESS.used();
    }

    @Override
    public HotKeySketch hotKeysOfThisLoop() {
        return engine.hotKeysOfThisLoop();
    }

    @Override
    public long storedBytes() {
        StoreCounters stored = engine.store().counters();
        return stored.tableBytes() + stored.memtableBytes();
    }

    @Override
    public long memoryHits() {
        StoreCounters stored = engine.store().counters();
        return stored.get(StoreCounter.ROW_CACHE_HITS) + stored.get(StoreCounter.MEMTABLE_HITS);
    }

    @Override
    public long memoryMisses() {
        return engine.store().counters().get(StoreCounter.SSTABLE_READS);
    }

    @Override
    public CompletableFuture<Map<String, StoredKeys>> keys() {
        return mapValues(engine.keyCounts(), NodeInfoAdapter::storedKeys);
    }

    @Override
    public CompletableFuture<Map<String, StoredKeys>> keys(BitSet slots) {
        return mapValues(engine.keyCounts(slots), NodeInfoAdapter::storedKeys);
    }

    private static StoredKeys storedKeys(KeyCount count) {
        return new StoredKeys(count.keys(), count.bytes(), count.expiring(), count.meanTtlMillis());
    }

    @Override
    public CompletableFuture<Map<String, Usage>> cacheUsage() {
        return mapValues(
                EngineShard.cacheUsage(engine.shards()),
                use -> new Usage(new CacheCounts(use.hits(), use.misses(), use.expired(), use.evicted()), use.bytes()));
    }

    private static <A, B> CompletableFuture<Map<String, B>> mapValues(
            CompletableFuture<Map<String, A>> byCache, Function<A, B> convert) {
        return byCache.thenApply(all -> new HashMap<>(Maps.transformValues(all, convert::apply)));
    }

    @Override
    public CompletableFuture<Long> pendingRequests() {
        return EngineShard.queryAll(
                        engine.shards(), shard -> (long) shard.quorum().pendingCalls())
                .thenApply(counts -> counts.stream().mapToLong(Long::longValue).sum());
    }
}
