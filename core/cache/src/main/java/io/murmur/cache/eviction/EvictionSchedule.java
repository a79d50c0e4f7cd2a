package io.murmur.cache.eviction;

import io.murmur.model.CacheSettings;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Schedule of a shard's evictions: looks every second, by a {@link ShardSample}, how much the shard holds of each {@link BoundedCache}, and has it evict what is too much. Which part
 * of a budget is this shard's, {@link BudgetShares} says. On the shard's thread.
 */
final class EvictionSchedule {

    private static final Duration LOOK_EVERY = Duration.ofSeconds(1);

    /** While values go one by one: only those go that a look has found. */
    private static final Duration LOOK_SOON = Duration.ofMillis(200);

    /** So many times as long as a look took, none follows. */
    private static final int REST = 20;

    /** The same while a cache is {@linkplain BoundedCache#isBehind behind}. */
    private static final int SHORT_REST = 4;

    /** Cells that are looked at. */
    private static final int ENOUGH = 4096;

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final Evictions evictions;
    private final QuorumShard quorum;
    private final HitCounters counters;
    private final BudgetShares shares;
    private final Map<String, BoundedCache> caches = new TreeMap<>();
    private boolean hasBegun;
    private long lastSampleNanos;

    /** Where the next look begins, if not anywhere. */
    private OptionalInt crowdedSlot = OptionalInt.empty();

    EvictionSchedule(
            QuorumEnvironment environment,
            QuorumSettings settings,
            Evictions evictions,
            QuorumShard quorum,
            HitCounters counters,
            BudgetShares shares) {
        this.environment = environment;
        this.settings = settings;
        this.evictions = evictions;
        this.quorum = quorum;
        this.counters = counters;
        this.shares = shares;
    }

    /** Goes by the budgets that there are now, if any. */
    void budgetsChanged() {
        for (CacheSettings cache : settings.caches().all()) {
            BoundedCache known = caches.get(cache.name());
            if (known == null && settings.caches().isBounded(cache)) {
                caches.put(cache.name(), new BoundedCache(cache, environment, evictions));
            } else if (known != null && !known.settings().equals(cache)) {
                known.adopt(cache);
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
        if (!hasBegun && !caches.isEmpty()) {
            hasBegun = true;
            environment.timers().after(LOOK_EVERY, this::look);
        }
    }

    /** Returns by name what the shard held when it looked last, of caches with a budget. */
    Map<String, CacheUse> uses() {
        return caches.values().stream()
                .collect(Collectors.toMap(one -> one.settings().name(), BoundedCache::use));
    }

    private void look() {
        if (caches.isEmpty()) {
            hasBegun = false;
            return;
        }
        Ring ring = environment.ring().current();
        long startNanos = environment.clock().monotonicNanos();
        ShardSample.take(
                environment.storage(),
                environment.clock(),
                task -> environment.timers().after(Duration.ZERO, task),
                ring,
                partition -> isOwn(ring, partition),
                caches::containsKey,
                new ShardSample.Extent(
                        crowdedSlot.orElseGet(() -> environment.random().nextInt(Slots.COUNT)), ENOUGH, Long.MAX_VALUE),
                found -> {
                    crowdedSlot = found == null ? OptionalInt.empty() : found.crowdedSlot();
                    if (found != null) {
                        check(found, startNanos, partitions(ring));
                    }
                    long tookNanos = environment.clock().monotonicNanos() - startNanos;
                    // The shorter of two durations, so that a stall during one sample does not multiply into a long
                    // pause.
                    environment.timers().after(pause(Math.min(tookNanos, lastSampleNanos)), this::look);
                    lastSampleNanos = tookNanos;
                });
    }

    private Duration pause(long tookNanos) {
        int rest = caches.values().stream().anyMatch(BoundedCache::isBehind) ? SHORT_REST : REST;
        Duration least = caches.values().stream().anyMatch(BoundedCache::isEvictedSingly) ? LOOK_SOON : LOOK_EVERY;
        return Duration.ofNanos(Math.max(rest * tookNanos, least.toNanos()));
    }

    private boolean isOwn(Ring ring, int partition) {
        return settings.isOwn(partition) && ring.isOwner(environment.self(), partition, ring.replicas());
    }

    /**
     * Numbers of partitions.
     *
     * @param here those that this shard coordinates and this node owns
     * @param ofNode those that this node owns
     * @param ofShard those that this shard coordinates
     */
    private record Partitions(int here, int ofNode, int ofShard) {

        /** Returns which part of the node's partitions is this shard's. */
        double part() {
            return here == 0 ? 0 : (double) here / ofNode;
        }

        /** Returns how many times as many keys are read through this shard as it holds. */
        double timesRead() {
            return here == 0 ? 1 : (double) ofShard / here;
        }
    }

    private Partitions partitions(Ring ring) {
        int here = 0;
        int ofNode = 0;
        int ofShard = 0;
        for (int partition = 0; partition < ring.partitions(); partition++) {
            here += isOwn(ring, partition) ? 1 : 0;
            ofNode += ring.isOwner(environment.self(), partition, ring.replicas()) ? 1 : 0;
            ofShard += settings.isOwn(partition) ? 1 : 0;
        }
        return new Partitions(here, ofNode, ofShard);
    }

    private void check(ShardSample.Found found, long sampledNanos, Partitions partitions) {
        caches.values().forEach(one -> one.measure(found));
        double fixed =
                caches.values().stream().mapToDouble(BoundedCache::fixedBytes).sum();
        double all = caches.values().stream().mapToDouble(BoundedCache::bytes).sum();
        long maxBytes = settings.caches().maxBytes();
        BudgetShares.Claim ofNode = new BudgetShares.Claim(partitions.part(), all / maxBytes, fixed / maxBytes);
        double room = maxBytes * shares.claim(BudgetShares.OF_NODE, settings.shard(), ofNode);
        // What never goes takes its part of the node's budget first, and leaves the others the rest.
        double rest = Math.max(1, room - fixed);
        caches.forEach((name, one) -> {
            double share = shares.claim(name, settings.shard(), one.claim(partitions.part()));
            BoundedCache.NodeUse node = new BoundedCache.NodeUse(share, fixed / room, rest, (all - fixed) / rest);
            if (one.entries() > 0) {
                double usedByAll = Math.max(shares.used(name), shares.used(BudgetShares.OF_NODE));
                counters.budget(name, one.entries() / usedByAll * partitions.timesRead());
            }
            quorum.setFull(name, one.isFull(node));
            one.evict(found, sampledNanos, node);
        });
    }
}
