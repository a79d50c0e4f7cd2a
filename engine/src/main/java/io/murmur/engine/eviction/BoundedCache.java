package io.murmur.engine.eviction;

import io.murmur.engine.size.Amount;
import io.murmur.engine.size.CacheSize;
import io.murmur.engine.size.SampledValue;
import io.murmur.engine.size.ShardSizes;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.quorum.common.QuorumEnvironment;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;

/**
 * Decides when, where and how one shard evicts from a cache, and when the cache rejects writes. The decisions depend on
 * the size of the cache on the whole node, so keys may be spread over the shards in any way. Confined to the shard's
 * thread.
 */
final class BoundedCache {

    /** Below this fraction of its limit, a cache must not evict or reject anything. */
    static final double NEAR_LIMIT_USAGE = 0.9;

    /**
     * A node also evicts in the other replicas' partitions if it is the first replica of less than this fraction of its
     * victims.
     */
    private static final double MIN_OWN_SHARE = 0.1;

    /**
     * The usage above which a node with less than {@link #MIN_OWN_SHARE} takes over the other replicas' evictions
     * immediately, instead of after {@link #GRACE_NANOS}.
     */
    private static final double TAKEOVER_USAGE = 1.1;

    private static final long GRACE_NANOS = Duration.ofSeconds(3).toNanos();

    /** After {@link #GRACE_NANOS} above this usage, eviction is urgent and renews only the most used values. */
    private static final double URGENT_USAGE = 1.15;

    /** An urgent eviction may renew this many values, or {@link #URGENT_RENEWAL_SHARE} of the capacity if that is more. */
    private static final int URGENT_RENEWALS = 1024;

    private static final double URGENT_RENEWAL_SHARE = 0.1;

    /** An urgent eviction never renews more than this fraction of the limit. */
    private static final double MAX_RENEWAL_SHARE = 0.5;

    /**
     * An eviction that has been urgent for this long stops renewing values if renewals fail. A cache rejects writes if
     * individual evictions have left it above {@link #MAX_USAGE} for this long.
     */
    private static final long STUCK_NANOS = Duration.ofSeconds(30).toNanos();

    /** The fraction of the limit above which individual evictions are considered to be failing or too slow. */
    private static final double MAX_USAGE = 1.5;

    /** Factor by which a cache may still grow while it is being evicted down to a lowered size limit. */
    private static final double MAX_GROWTH = 1.1;

    /**
     * The minimum interval between two evictions by age, each of which may write to all partitions. It is
     * {@link #SHORT_PAUSE_NANOS} while eviction {@linkplain LimitUsage#isBehind is behind}.
     */
    private static final long PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

    private static final long SHORT_PAUSE_NANOS = Duration.ofMillis(200).toNanos();

    private final QuorumEnvironment environment;
    private final Evictor evictor;
    private final RangeEviction byRange;
    private final IndividualEviction individually;

    private final Period nearLimit = new Period();
    private final Period leftToOthers = new Period();
    private final Period urgent = new Period();
    private final Period overflowing = new Period();

    private CacheSettings settings;
    private Amount ofShard = Amount.ZERO;
    private double evicted;
    private long evictedAgeMillis;
    private long lastRangeEvictionNanos;
    private int maxRenewals;
    private boolean hasFailedRenewal;
    private boolean isFull;

    /** Lowest fraction of the size limit used since the last scan or change of the settings. */
    private double minUsage = Double.POSITIVE_INFINITY;

    /** Whether the last victims had to be evicted individually. */
    private boolean needsIndividualEviction;

    BoundedCache(
            CacheSettings settings,
            QuorumEnvironment environment,
            Evictor evictor,
            RangeEviction byRange,
            IndividualEviction individually) {
        this.settings = settings;
        this.environment = environment;
        this.evictor = evictor;
        this.byRange = byRange;
        this.individually = individually;
        this.lastRangeEvictionNanos = nowNanos() - PAUSE_NANOS;
    }

    CacheSettings settings() {
        return settings;
    }

    void updateSettings(CacheSettings changed) {
        settings = changed;
        isFull = false;
        nearLimit.update(false);
        minUsage = Double.POSITIVE_INFINITY;
    }

    void measure(ShardSizes sizes) {
        ofShard = sizes.measure(settings).total();
    }

    /** Returns the number of values on this shard. */
    double entries() {
        return ofShard.entries();
    }

    CacheUsage usage() {
        return new CacheUsage(
                0,
                0,
                0,
                Math.round(ofShard.entries()),
                Math.round(ofShard.bytes()),
                Math.round(evicted),
                evictedAgeMillis,
                CacheUsage.Forecast.NONE);
    }

    void onWritten(Key key, Cell cell) {
        individually.onWritten(key, cell);
    }

    /**
     * Returns whether the measured usage is reliable enough to evict values or reject writes. The shards measure at
     * different times, so their sum may count a deleted value together with its replacement. A cache that has just
     * reached its limit therefore waits until all shards have measured again.
     */
    boolean isConfirmed(double used, long measuredNanos) {
        nearLimit.update(used >= NEAR_LIMIT_USAGE);
        return used < 1 || nearLimit.hasStartedBy(measuredNanos);
    }

    /**
     * Returns whether writes must be rejected, because unevictable values fill the size limit, or individual evictions
     * have long been failing or too slow.
     */
    boolean isFull() {
        return isFull;
    }

    private boolean isFull(CacheSize size, NodeUsage node) {
        boolean canEvictAll = settings.sizeLimit().eviction().isForAllKeys()
                && size.unevictable().entries() == 0;
        return size.unevictable().shareOf(settings.sizeLimit()) >= 1
                || (node.isFull() && !canEvictAll)
                || overflowing.isLongerThan(STUCK_NANOS);
    }

    /**
     * Starts evictions if the cache exceeds a limit, and determines whether it {@link #isFull()}.
     *
     * @param size the size of the cache on the whole node
     */
    void enforceLimit(CacheSize size, NodeUsage node) {
        CacheSizeLimit limit = settings.sizeLimit();
        LimitUsage usage = LimitUsage.of(size, limit, node);
        minUsage = size.isScanning() ? Double.POSITIVE_INFINITY : Math.min(minUsage, usage.used());
        overflowing.update(needsIndividualEviction && usage.used() > Math.max(MAX_USAGE, MAX_GROWTH * minUsage));
        isFull = isFull(size, node);
        urgent.update(usage.used() > URGENT_USAGE);

        individually.releaseIfIdle();
        if (usage.used() <= 1) {
            leftToOthers.update(false);
            return;
        }
        EvictionChoice choice = new EvictionChoice(
                limit.eviction(), size, usage, environment.clock().wallMillis());
        Victims victims = choice.victims();
        if (victims.isEmpty()) {
            return;
        }
        BitSet slots = evictor.slots(settings, takesOver(victims, usage));
        maxRenewals = maxRenewals(size, usage);
        if (usage.isBehind() && choice.areMostValuesUsed()) {
            // Renewing all used victims would free almost nothing.
            maxRenewals = Math.min(maxRenewals, (int) (victims.countIn(slots) / 2));
        }
        if (choice.allowsRangeTombstone(victims)) {
            evictByRange(size, victims, usage, slots, choice.areInMainQueue(victims));
            slots = byRange.unsafeOf(slots);
        }
        needsIndividualEviction = !slots.isEmpty();
        individually.start(settings, victims, usage, slots, maxRenewals, value -> onEvicted(1, value.timestamp()));
    }

    /**
     * Returns whether this node also evicts in partitions of which it is not the first replica. Their first replicas
     * may be within their own limits, and so evict nothing.
     */
    private boolean takesOver(Victims victims, LimitUsage usage) {
        double own = usage.shareOf(
                victims.sample(),
                sampled -> evictor.isFirstReplica(settings, sampled.value().slot()));
        boolean isLeftToOthers = own < MIN_OWN_SHARE * usage.shareOf(victims.sample(), sampled -> true);
        leftToOthers.update(isLeftToOthers);
        return (isLeftToOthers && usage.used() > TAKEOVER_USAGE)
                || leftToOthers.isLongerThan(GRACE_NANOS)
                || urgent.isLongerThan(STUCK_NANOS);
    }

    /** Returns how many used values an eviction may renew. The limit keeps an urgent eviction short. */
    private int maxRenewals(CacheSize size, LimitUsage usage) {
        if (!settings.sizeLimit().eviction().isAccessBased()
                || (urgent.isLongerThan(STUCK_NANOS) && hasFailedRenewal)) {
            return 0;
        }
        if (!urgent.isLongerThan(GRACE_NANOS)) {
            return Integer.MAX_VALUE;
        }
        double capacity = ofShard.entries() / usage.used();
        Amount used = Amount.of(size.sample(), SampledValue::isUsed);
        double relativeSize = used.entries() == 0
                ? 1
                : usage.shareOf(size.sample(), SampledValue::isUsed)
                        / used.entries()
                        / (usage.used() / size.total().entries());
        return (int) Math.min(
                MAX_RENEWAL_SHARE * capacity / relativeSize,
                Math.max(URGENT_RENEWALS, URGENT_RENEWAL_SHARE * capacity));
    }

    private void evictByRange(CacheSize size, Victims victims, LimitUsage usage, BitSet slots, boolean isMainQueue) {
        if (byRange.isRunning()
                || nowNanos() - lastRangeEvictionNanos < (usage.isBehind() ? SHORT_PAUSE_NANOS : PAUSE_NANOS)) {
            return;
        }
        long cutoff = Math.min(victims.cutoff().timestamp(), byRange.maxCutoff());
        List<SampledValue> due = victims.sample().stream()
                .filter(sampled -> sampled.value().timestamp() <= cutoff
                        && slots.get(sampled.value().slot()))
                .toList();
        if (due.isEmpty()) {
            return;
        }
        BitSet slotsOfVictims = new BitSet();
        due.forEach(sampled -> slotsOfVictims.set(sampled.value().slot()));
        // A small cache has victims in only a few partitions, but may have eviction tombstones in any partition.
        boolean areFew =
                size.isExact() && size.evictionTombstones() <= size.total().entries();
        lastRangeEvictionNanos = nowNanos();
        byRange.start(settings, cutoff, areFew ? slotsOfVictims : slots, isMainQueue, () -> maxRenewals, result -> {
            hasFailedRenewal = !result.renewals().failedSlots().isEmpty();
            onEvicted(
                    Amount.of(due, sampled -> result.slots().get(sampled.value().slot()))
                                    .entries()
                            - result.renewals().renewed(),
                    cutoff);
        });
    }

    private void onEvicted(double count, long timestamp) {
        if (count > 0) {
            evicted += count;
            evictedAgeMillis = Math.max(
                    1, environment.clock().wallMillis() - new Version(timestamp, environment.self()).wallMillis());
        }
    }

    private long nowNanos() {
        return environment.clock().monotonicNanos();
    }

    /** Measures for how long a condition has held without interruption. */
    private final class Period {
        private boolean holds;
        private long startNanos;

        void update(boolean condition) {
            startNanos = holds ? startNanos : nowNanos();
            holds = condition;
        }

        boolean hasStartedBy(long nanos) {
            return holds && startNanos <= nanos;
        }

        boolean isLongerThan(long nanos) {
            return holds && nowNanos() - startNanos > nanos;
        }
    }
}
