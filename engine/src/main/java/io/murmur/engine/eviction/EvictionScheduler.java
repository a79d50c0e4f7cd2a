package io.murmur.engine.eviction;

import com.google.common.collect.Comparators;
import io.murmur.engine.size.CacheSize;
import io.murmur.engine.size.ShardSizes;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Measures the caches with a size limit, and lets each {@link BoundedCache} evict its excess. Confined to the shard's
 * thread.
 */
final class EvictionScheduler implements CellObserver {

    /** The interval between checks while values are written or evicted. */
    private static final Duration BUSY_INTERVAL = Duration.ofMillis(50);

    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(1);

    /** Minimum pause after a check, as a multiple of the time that it took. */
    private static final int PAUSE_FACTOR = 20;

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final Evictor evictor;
    private final QuorumShard quorum;
    private final HitCounters counters;
    private final ShardSizes sizes;
    private final FullCacheReporter reporter;
    private final Map<String, BoundedCache> caches = new LinkedHashMap<>();

    private Timers.@Nullable Timer timer;
    private boolean isBusy;
    private long lastCheckNanos;
    private Duration minPause = Duration.ZERO;

    /**
     * Until this time, checks use {@link #BUSY_INTERVAL} even if this shard has no writes, because writes to other
     * shards also cause evictions in this shard.
     */
    private long busyUntilNanos;

    EvictionScheduler(
            QuorumEnvironment environment,
            QuorumSettings settings,
            Evictor evictor,
            QuorumShard quorum,
            HitCounters counters,
            ShardSizes sizes) {
        this.environment = environment;
        this.settings = settings;
        this.evictor = evictor;
        this.quorum = quorum;
        this.counters = counters;
        this.sizes = sizes;
        this.reporter = new FullCacheReporter(environment);
        this.busyUntilNanos = environment.clock().monotonicNanos();
    }

    /** Applies the current size limits. */
    void sizeLimitsChanged() {
        for (CacheSettings cache : settings.caches().all()) {
            BoundedCache known = caches.get(cache.name());
            if (known == null && settings.caches().isBounded(cache)) {
                BoundedCache added = new BoundedCache(
                        cache,
                        environment,
                        evictor,
                        new RangeEviction(environment, evictor, new SafeCutoffs(environment, quorum)),
                        new IndividualEviction(environment, sizes, evictor, settings.shards()));
                caches.put(cache.name(), added);
                added.measure(sizes);
            } else if (known != null && !known.settings().equals(cache)) {
                known.updateSettings(cache);
                // Publish a new measurement, or the other shards would count values as unevictable by the old policy.
                known.measure(sizes);
                quorum.setFull(cache.name(), false);
            }
        }
        caches.keySet().removeIf(name -> {
            CacheSettings now = settings.caches().get(name);
            boolean isBounded = now != null && settings.caches().isBounded(now);
            if (!isBounded) {
                quorum.setFull(name, false);
            }
            return !isBounded;
        });
        counters.retain(settings.caches().names(), caches.keySet());
        schedule(true);
    }

    /** Returns the latest measurements of the caches that have a size limit. */
    Map<String, CacheUsage> usageByCache() {
        return caches.values().stream()
                .collect(Collectors.toMap(cache -> cache.settings().name(), BoundedCache::usage));
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isVisible) {
        BoundedCache cache = caches.get(key.cache());
        if (cache != null) {
            cache.onWritten(key, written);
            schedule(true);
        }
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {
        schedule(true);
    }

    /** Schedules the next check, unless one is already scheduled with {@link #BUSY_INTERVAL}. */
    private void schedule(boolean isSoon) {
        if (!isBusy && !caches.isEmpty()) {
            if (timer != null) {
                timer.cancel();
            }
            isBusy = isSoon;
            timer = environment
                    .timers()
                    .after(Comparators.max(minPause, isSoon ? BUSY_INTERVAL : IDLE_INTERVAL), this::check);
        }
    }

    private void check() {
        long startNanos = environment.clock().monotonicNanos();
        isBusy = false;
        if (enforceLimits()) {
            busyUntilNanos = startNanos + IDLE_INTERVAL.toNanos();
        }
        long tookNanos = environment.clock().monotonicNanos() - startNanos;
        // Use the shorter of the last two checks, so that one stall does not cause a long pause.
        minPause = Duration.ofNanos(PAUSE_FACTOR * Math.min(tookNanos, lastCheckNanos));
        lastCheckNanos = tookNanos;
        schedule(startNanos - busyUntilNanos < 0);
    }

    /** Measures all bounded caches and starts their evictions. Returns whether any cache has reached a limit. */
    private boolean enforceLimits() {
        Map<BoundedCache, CacheSize> measured = new LinkedHashMap<>();
        long measuredNanos = Long.MAX_VALUE;
        for (BoundedCache cache : caches.values()) {
            cache.measure(sizes);
            CacheSize size = sizes.ofNode(cache.settings().name());
            measured.put(cache, size);
            measuredNanos = Math.min(measuredNanos, size.measuredNanos());
        }
        NodeUsage node = NodeUsage.of(measured.values(), settings.caches().maxBytes());
        double readRatio = readRatio();
        boolean isAnyOverLimit = false;
        for (Map.Entry<BoundedCache, CacheSize> entry : measured.entrySet()) {
            BoundedCache cache = entry.getKey();
            CacheSize size = entry.getValue();
            double used = Math.max(size.total().shareOf(cache.settings().sizeLimit()), node.used());
            if (cache.entries() > 0) {
                counters.setCapacity(cache.settings().name(), cache.entries() / used * readRatio);
            }
            if (used >= BoundedCache.NEAR_LIMIT_USAGE) {
                sizes.refine(cache.settings());
            }
            if (cache.isConfirmed(used, measuredNanos) && (used < 1 || size.isReliable())) {
                cache.enforceLimit(size, node);
                quorum.setFull(cache.settings().name(), cache.isFull());
            }
            isAnyOverLimit |= used >= 1;
        }
        reporter.report(caches.values().stream()
                .filter(BoundedCache::isFull)
                .map(BoundedCache::settings)
                .toList());
        return isAnyOverLimit;
    }

    /**
     * Estimates the number of keys read through this shard for each key that the shard stores. The shard also
     * coordinates reads of partitions that this node does not own.
     */
    private double readRatio() {
        Ring ring = environment.ring().current();
        int coordinated = 0;
        int stored = 0;
        for (int partition = 0; partition < ring.partitions(); partition++) {
            if (settings.handlesPartition(partition)) {
                coordinated++;
                stored += ring.isOwner(environment.self(), partition, ring.replicas()) ? 1 : 0;
            }
        }
        return stored == 0 ? 1 : (double) coordinated / stored;
    }
}
