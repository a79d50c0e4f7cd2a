package io.murmur.cache.eviction;

import io.murmur.model.CacheSettings;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Takes a {@link ShardSample} about once per second, and lets each {@link BoundedCache} evict its excess.
 * {@link SizeLimitShares} determines this shard's part of each size limit. Confined to the shard's thread.
 */
final class EvictionScheduler {

    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(1);

    /**
     * Sampling interval while values are evicted individually. It is shorter because only sampled values can be evicted
     * that way.
     */
    private static final Duration SHORT_SAMPLE_INTERVAL = Duration.ofMillis(200);

    /** Minimum pause after a sample, as a multiple of the time that sampling took. */
    private static final int PAUSE_FACTOR = 20;

    /** Pause factor while a cache is {@linkplain BoundedCache#isBehind behind}. */
    private static final int SHORT_PAUSE_FACTOR = 4;

    /** Target number of cells per sample. */
    private static final int SAMPLE_SIZE = 4096;

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final Evictor evictor;
    private final QuorumShard quorum;
    private final HitCounters counters;
    private final SizeLimitShares shares;
    private final Map<String, BoundedCache> caches = new TreeMap<>();
    private final LargeRoots largeRoots;
    private boolean isRunning;
    private long lastSampleNanos;

    /** Slot at which the next sample starts, or empty for a random slot. */
    private OptionalInt crowdedSlot = OptionalInt.empty();

    EvictionScheduler(
            QuorumEnvironment environment,
            QuorumSettings settings,
            Evictor evictor,
            QuorumShard quorum,
            HitCounters counters,
            SizeLimitShares shares) {
        this.environment = environment;
        this.settings = settings;
        this.evictor = evictor;
        this.quorum = quorum;
        this.counters = counters;
        this.shares = shares;
        this.largeRoots =
                new LargeRoots(environment.storage(), environment.clock(), caches::containsKey, evictor::isPinned);
    }

    LargeRoots largeRoots() {
        return largeRoots;
    }

    /** Applies the current size limits, and starts sampling if any cache has one. */
    void sizeLimitsChanged() {
        for (CacheSettings cache : settings.caches().all()) {
            BoundedCache known = caches.get(cache.name());
            if (known == null && settings.caches().isBounded(cache)) {
                caches.put(cache.name(), new BoundedCache(cache, environment, evictor));
            } else if (known != null && !known.settings().equals(cache)) {
                known.updateSettings(cache);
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
        shares.retain(caches.keySet());
        counters.retain(settings.caches().names(), caches.keySet());
        if (!isRunning && !caches.isEmpty()) {
            isRunning = true;
            environment.timers().after(SAMPLE_INTERVAL, this::sample);
        }
    }

    /** Returns the latest estimates for the caches that have a size limit. */
    Map<String, CacheUsage> usageByCache() {
        return caches.values().stream()
                .collect(Collectors.toMap(cache -> cache.settings().name(), BoundedCache::usage));
    }

    private void sample() {
        if (caches.isEmpty()) {
            isRunning = false;
            return;
        }
        Ring ring = environment.ring().current();
        long startNanos = environment.clock().monotonicNanos();
        ShardSample.take(
                environment.storage(),
                environment.clock(),
                task -> environment.timers().after(Duration.ZERO, task),
                ring,
                partition -> isLocal(ring, partition),
                caches::containsKey,
                evictor::isPinned,
                new ShardSample.Extent(
                        crowdedSlot.orElseGet(() -> environment.random().nextInt(Slots.COUNT)),
                        SAMPLE_SIZE,
                        Long.MAX_VALUE),
                found -> {
                    crowdedSlot = found == null ? OptionalInt.empty() : found.crowdedSlot();
                    if (found != null) {
                        largeRoots.measure(found, large -> enforceLimits(found, large, startNanos, partitions(ring)));
                    }
                    long tookNanos = environment.clock().monotonicNanos() - startNanos;
                    // Use the shorter of the last two sampling times, so that one stalled sample does not cause a long
                    // pause.
                    environment.timers().after(pause(Math.min(tookNanos, lastSampleNanos)), this::sample);
                    lastSampleNanos = tookNanos;
                });
    }

    private Duration pause(long tookNanos) {
        int pauseFactor = caches.values().stream().anyMatch(BoundedCache::isBehind) ? SHORT_PAUSE_FACTOR : PAUSE_FACTOR;
        Duration minPause = caches.values().stream().anyMatch(BoundedCache::isEvictingIndividually)
                ? SHORT_SAMPLE_INTERVAL
                : SAMPLE_INTERVAL;
        return Duration.ofNanos(Math.max(pauseFactor * tookNanos, minPause.toNanos()));
    }

    private boolean isLocal(Ring ring, int partition) {
        return settings.handlesPartition(partition) && ring.isOwner(environment.self(), partition, ring.replicas());
    }

    /**
     * Partition counts.
     *
     * @param local partitions that this shard coordinates and this node owns
     * @param ofNode partitions that this node owns
     * @param ofShard partitions that this shard coordinates
     */
    private record Partitions(int local, int ofNode, int ofShard) {

        /** Returns this shard's fraction of the node's partitions. */
        double part() {
            return local == 0 ? 0 : (double) local / ofNode;
        }

        /** Returns the ratio of keys read through this shard to keys stored by it. */
        double readRatio() {
            return local == 0 ? 1 : (double) ofShard / local;
        }
    }

    private Partitions partitions(Ring ring) {
        int local = 0;
        int ofNode = 0;
        int ofShard = 0;
        for (int partition = 0; partition < ring.partitions(); partition++) {
            local += isLocal(ring, partition) ? 1 : 0;
            ofNode += ring.isOwner(environment.self(), partition, ring.replicas()) ? 1 : 0;
            ofShard += settings.handlesPartition(partition) ? 1 : 0;
        }
        return new Partitions(local, ofNode, ofShard);
    }

    private void enforceLimits(
            ShardSample.Result found, List<ShardSample.Value> large, long sampledNanos, Partitions partitions) {
        caches.values().forEach(cache -> cache.measure(found, large));
        double pinned =
                caches.values().stream().mapToDouble(BoundedCache::pinnedBytes).sum();
        double all = caches.values().stream().mapToDouble(BoundedCache::bytes).sum();
        long maxBytes = settings.caches().maxBytes();
        SizeLimitShares.Claim ofNode = new SizeLimitShares.Claim(partitions.part(), all / maxBytes, pinned / maxBytes);
        double capacity = maxBytes * shares.claim(SizeLimitShares.NODE_LIMIT, settings.shard(), ofNode);
        // Unevictable values count against the node's limit first. Evictable values share the remainder.
        double rest = Math.max(1, capacity - pinned);
        caches.forEach((name, cache) -> {
            double share = shares.claim(name, settings.shard(), cache.claim(partitions.part()));
            BoundedCache.NodeUsage node =
                    new BoundedCache.NodeUsage(share, pinned / capacity, rest, (all - pinned) / rest);
            if (cache.entries() > 0) {
                double usedByAll = Math.max(shares.used(name), shares.used(SizeLimitShares.NODE_LIMIT));
                counters.setCapacity(name, cache.entries() / usedByAll * partitions.readRatio());
            }
            quorum.setFull(name, cache.isFull(node));
            cache.evict(found, sampledNanos, node);
        });
    }
}
