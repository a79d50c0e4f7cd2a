package io.murmur.engine.eviction;

import io.murmur.engine.size.ShardSizes;
import io.murmur.engine.size.UnusedQueues;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.call.AccessListener;
import io.murmur.quorum.call.ExpiryRule;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.CellObserver;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the caches of one shard within their size limits, and counts their hits and misses. Use it only on the shard's
 * thread.
 */
public final class ShardEviction implements AccessListener {

    private final HitCounters counters = new HitCounters();
    private final AccessReporter accessReporter;
    private final EvictionScheduler scheduler;
    private final ExpiryRule expiry;

    /**
     * Creates the eviction components of a shard. Eviction starts with {@link #cachesChanged}.
     */
    public ShardEviction(
            QuorumEnvironment environment,
            QuorumSettings settings,
            QuorumShard quorum,
            ShardSizes sizes,
            UnusedQueues unusedQueues) {
        this.expiry = quorum.context().expiry();
        this.accessReporter = new AccessReporter(environment, settings, quorum.plans());
        this.scheduler = new EvictionScheduler(
                environment,
                settings,
                new Evictor(environment, settings, quorum, unusedQueues),
                quorum,
                counters,
                sizes);
    }

    /** Switches to the current cache definitions and their size limits. */
    public void cachesChanged() {
        scheduler.sizeLimitsChanged();
    }

    /** Returns the observer that must be registered with the shard's storage. */
    public CellObserver observer() {
        return scheduler;
    }

    /** Returns the usage of each cache that has been accessed or has a size limit. */
    public Map<String, CacheUsage> usageByCache() {
        Map<String, CacheUsage> usageByCache = new HashMap<>(counters.hits());
        scheduler.usageByCache().forEach((cache, use) -> usageByCache.merge(cache, use, CacheUsage::plus));
        return usageByCache;
    }

    @Override
    public void onRead(Key key, boolean isFound) {
        counters.recordRead(key, isFound);
    }

    @Override
    public void onMiss(Key key, @Nullable Cell found) {
        counters.missed(key, found);
        if (Cell.hasExpired(found, Cell.LATEST_EXPIRY) && !expiry.hasEvent(key)) {
            counters.recordExpiry(key);
        }
    }

    @Override
    public void onExpired(Key key) {
        counters.recordExpiry(key);
    }

    @Override
    public void onReplicasRead(Key key, @Nullable Cell found, ReplicaPlan plan, int queried) {
        accessReporter.report(key, found, plan, queried);
    }

    @Override
    public void onPut(Key key) {
        counters.recordWrite(key);
    }
}
