package io.murmur.cache.eviction;

import io.murmur.cache.eviction.ShardSample.Value;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.common.QuorumEnvironment;
import java.time.Duration;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.DoubleBinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Estimates the size of one shard's part of a cache, and starts evictions when it exceeds the cache's or the node's
 * size limit. Before an eviction by age, recently used values are renewed: they get a new version, so that they survive
 * ({@link Evictor}). Confined to the shard's thread.
 */
final class BoundedCache {

    /** Number of sampled values that gives a reliable estimate. Smaller samples are averaged with earlier ones. */
    private static final int RELIABLE_SAMPLE_SIZE = 1000;

    /** Maximum fraction of a cache that one eviction by age removes. */
    private static final double MAX_SHARE = 0.5;

    /** After this time over its limit, a node also evicts in partitions of which it is not the first replica. */
    private static final long GRACE_NANOS = Duration.ofSeconds(3).toNanos();

    /** Above this multiple of the limit, eviction is urgent and renews only the most used values. */
    private static final double URGENT_USAGE = 1.5;

    /**
     * An urgent eviction may renew this many values, or {@link #URGENT_RENEWAL_SHARE} of the capacity if that is more.
     */
    private static final int URGENT_RENEWALS = 1024;

    private static final double URGENT_RENEWAL_SHARE = 0.1;

    /** If no urgent eviction completes for this time, for example without a quorum, one runs without renewals. */
    private static final long STUCK_NANOS = Duration.ofSeconds(30).toNanos();

    /** Factor by which a cache may still grow while it is being evicted down to a lowered size limit. */
    private static final double MAX_GROWTH = 1.1;

    /** Minimum interval between evictions by age, each of which writes to all partitions. */
    private static final long PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

    /** Interval at which a cache without pinned cells is {@linkplain Evictor#fenceInAdvance fenced in advance}. */
    private static final long FENCE_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

    /** Upper bound on the estimated fraction of eviction candidates that are renewed. */
    private static final double MAX_RENEWED_SHARE = 0.8;

    /** Pinned values must fill this many samples in a row, because one sample can overestimate a few large queues. */
    private static final int FULL_SAMPLES = 3;

    private final QuorumEnvironment environment;
    private final Evictor evictor;
    private final SafeCutoffs safeCutoffs = new SafeCutoffs();
    private CacheSettings settings;

    private double entries;
    private double bytes;

    /** Estimated number of entries that must not be evicted. */
    private double pinnedEntries;

    private double pinnedBytes;

    /** The {@link LargeRoots} of this cache, which the estimates include exactly. */
    private Map<Key, Value> large = Map.of();

    private long evicted;
    private long evictedAgeMillis;

    /** When the cache was last within its limit, over it, evicted by age, and evicted value by value. */
    private long withinLimitNanos;

    private long overLimitNanos;
    private long lastAgeEvictionNanos;
    private long lastSingleEvictionNanos;

    /** Lowest fraction of the size limit used since the settings last changed. */
    private double minUsage = Double.POSITIVE_INFINITY;

    /** Moving average of the fraction of eviction candidates that were renewed because of recent use. */
    private double renewedShare;

    /** Number of running evictions. A sample that started before the last one ended may contain evicted values. */
    private int runningEvictions;

    private long endedNanos;

    private boolean isUrgent;
    private boolean isRenewing;
    private int maxRenewals;

    /** Number of evictions by age that are renewing pinned cells. */
    private int pinnedRenewals;

    private boolean isFencing;
    private long lastFenceNanos;

    /** Whether the last eviction by age had to skip a partition, because its pinned cells could not be renewed. */
    private boolean isBlocked;

    /** Number of consecutive samples in which the cache had values that must not be evicted, and no room for more. */
    private long fullSamples;

    /** When eviction became urgent, or an eviction by age last completed in all its partitions. */
    private long progressNanos;

    BoundedCache(CacheSettings settings, QuorumEnvironment environment, Evictor evictor) {
        this.settings = settings;
        this.environment = environment;
        this.evictor = evictor;
        this.withinLimitNanos = nowNanos();
        this.endedNanos = withinLimitNanos;
        this.lastAgeEvictionNanos = withinLimitNanos - PAUSE_NANOS;
        this.lastSingleEvictionNanos = withinLimitNanos - GRACE_NANOS;
        this.overLimitNanos = lastSingleEvictionNanos;
        this.lastFenceNanos = withinLimitNanos - FENCE_INTERVAL_NANOS;
    }

    CacheSettings settings() {
        return settings;
    }

    void updateSettings(CacheSettings changed) {
        addLarge(-1);
        settings = changed;
        addLarge(1);
        minUsage = Double.POSITIVE_INFINITY;
        fullSamples = 0;
    }

    double entries() {
        return entries;
    }

    double bytes() {
        return bytes;
    }

    double pinnedBytes() {
        return pinnedBytes;
    }

    CacheUsage usage() {
        return new CacheUsage(
                0, 0, 0, Math.round(entries), Math.round(bytes), evicted, evictedAgeMillis, CacheUsage.Forecast.NONE);
    }

    /** Returns whether individual values have been evicted recently. */
    boolean isEvictingIndividually() {
        return nowNanos() - lastSingleEvictionNanos < GRACE_NANOS;
    }

    /**
     * Returns whether eviction cannot keep up with writes: the cache is far over its size limit, or has recently
     * exceeded it although individual values were being evicted.
     */
    boolean isBehind() {
        return isUrgent || (isEvictingIndividually() && nowNanos() - overLimitNanos < GRACE_NANOS);
    }

    void measure(ShardSample.Result found, List<Value> largeRoots) {
        addLarge(-1);
        large = new LinkedHashMap<>();
        largeRoots.stream()
                .filter(value -> value.key().cache().equals(settings.name()) && isReplicaOf(value))
                .forEach(value -> large.put(value.key(), value));
        measureSampled(found);
        addLarge(1);
    }

    private void addLarge(int sign) {
        for (Value value : large.values()) {
            entries = Math.max(0, entries + sign);
            bytes = Math.max(0, bytes + sign * value.bytes());
            if (!mayEvict(value)) {
                pinnedEntries = Math.max(0, pinnedEntries + sign);
                pinnedBytes = Math.max(0, pinnedBytes + sign * value.bytes());
            }
        }
    }

    private void measureSampled(ShardSample.Result found) {
        List<Value> values = values(found);
        List<Value> pinned = values.stream().filter(value -> !mayEvict(value)).toList();
        // A small sample gets full weight if a large one was expected, because the cache has been cleared.
        double expected = Math.max(values.size(), entries / found.scale());
        double weight = found.isComplete() ? 1 : Math.min(1, expected / RELIABLE_SAMPLE_SIZE);
        DoubleBinaryOperator blend = (previous, now) -> weight * found.scale() * now + (1 - weight) * previous;
        entries = blend.applyAsDouble(entries, values.size());
        bytes = blend.applyAsDouble(
                bytes, values.stream().mapToDouble(Value::bytes).sum());
        pinnedEntries = blend.applyAsDouble(pinnedEntries, pinned.size());
        pinnedBytes = blend.applyAsDouble(
                pinnedBytes, pinned.stream().mapToDouble(Value::bytes).sum());
    }

    /** Returns the sampled values that are extrapolated. */
    private List<Value> values(ShardSample.Result found) {
        return found.of(settings.name()).stream()
                .filter(value -> isReplicaOf(value) && !large.containsKey(value.key()))
                .toList();
    }

    /** Returns false for a value that a cache with fewer replicas than the ring has left on this node. */
    private boolean isReplicaOf(Value value) {
        Ring ring = environment.ring().current();
        return ring.isOwner(environment.self(), ring.partitionOf(value.key().slot()), ring.replication(settings));
    }

    /**
     * Describes a shard's usage of the node-wide size limit.
     *
     * @param share this shard's fraction of the cache's own size limit
     * @param pinned fraction of the shard's capacity taken by values that must not be evicted
     * @param remainingBytes capacity left for evictable values
     * @param evictable fraction of that remaining capacity in use
     */
    record NodeUsage(double share, double pinned, double remainingBytes, double evictable) {}

    /** Returns the used fraction of the cache's size limit or of the node's, whichever is higher. */
    double used(NodeUsage node) {
        boolean keepsAll = settings.sizeLimit().eviction() == CacheSizeLimit.Eviction.NONE;
        return Math.max(shareOfShardLimit(entries, bytes, node), keepsAll ? node.pinned : node.evictable);
    }

    /** Returns this shard's usage of the cache's size limit, given its fraction of the node's partitions. */
    SizeLimitShares.Claim claim(double part) {
        return new SizeLimitShares.Claim(
                part, shareOfCacheLimit(entries, bytes), shareOfCacheLimit(pinnedEntries, pinnedBytes));
    }

    private double shareOfCacheLimit(double entryCount, double byteCount) {
        CacheSizeLimit sizeLimit = settings.sizeLimit();
        return Math.max(entryCount / sizeLimit.maxEntries(), byteCount / sizeLimit.maxBytes());
    }

    private double shareOfShardLimit(double entryCount, double byteCount, NodeUsage node) {
        return shareOfCacheLimit(entryCount, byteCount) / node.share;
    }

    /**
     * Returns whether writes must be rejected, because unevictable values fill the size limit, values arrive faster
     * than they can be evicted individually, or too few replicas are available to evict them.
     */
    boolean isFull(NodeUsage node) {
        if (settings.sizeLimit().eviction().isAccessBased()) {
            return (fullSamples >= FULL_SAMPLES && isFilledByPinned(node)) || (isBlocked && isUrgent && isStuck());
        }
        return isFilledByPinned(node) || usageIgnoringOtherCaches(node) > Math.max(URGENT_USAGE, MAX_GROWTH * minUsage);
    }

    private boolean isFilledByPinned(NodeUsage node) {
        return Math.max(shareOfShardLimit(pinnedEntries, pinnedBytes, node), node.pinned) >= 1;
    }

    /**
     * Returns the used fraction of the size limit like {@link #used}, but ignores the evictable values of other caches.
     */
    private double usageIgnoringOtherCaches(NodeUsage node) {
        return Math.max(shareOfShardLimit(entries, bytes, node), (bytes - pinnedBytes) / node.remainingBytes);
    }

    /**
     * Starts an eviction if the cache is near or over its size limit.
     *
     * @param sampledNanos when sampling started
     */
    void evict(ShardSample.Result found, long sampledNanos, NodeUsage node) {
        fenceIfDue();
        double used = used(node);
        minUsage = Math.min(minUsage, usageIgnoringOtherCaches(node));
        fullSamples = Math.round(pinnedEntries) > 0 && isFilledByPinned(node) ? fullSamples + 1 : 0;
        if (used <= 1) {
            withinLimitNanos = nowNanos();
        } else {
            overLimitNanos = nowNanos();
        }
        boolean inAllPartitions = nowNanos() - withinLimitNanos > GRACE_NANOS;
        if (!isUrgent) {
            progressNanos = nowNanos();
        }
        isUrgent = inAllPartitions && used > URGENT_USAGE;
        boolean isBusy = runningEvictions > 0 || endedNanos - sampledNanos > 0;
        if (used <= EvictionChoice.HIGH_WATERMARK || (isBusy && !isUrgent)) {
            return;
        }
        EvictionChoice.Sample sample = sample(
                found, node, found.isComplete() ? !inAllPartitions : nowNanos() - withinLimitNanos < PAUSE_NANOS);
        maxRenewals = isUrgent ? maxUrgentRenewals(sample, used) : Integer.MAX_VALUE;
        EvictionChoice choice = EvictionChoice.of(settings.sizeLimit().eviction(), sample, used, this::isOnProbation);
        BitSet slots = evictor.slots(settings, inAllPartitions);
        if (!isBusy && !choice.singles().isEmpty()) {
            evictEach(
                    choice.singles().stream()
                            .filter(value -> slots.get(value.key().slot()))
                            .toList(),
                    value -> !settings.sizeLimit().eviction().isAccessBased() || isOnProbation(value));
        }
        if (choice.shareByAge() > 0
                && nowNanos() - lastAgeEvictionNanos >= PAUSE_NANOS
                && pinnedRenewals == 0
                && (!isRenewing || isStuck())) {
            // Used values are renewed, so select more values than must be evicted.
            double share = Math.min(MAX_SHARE, choice.shareByAge() / (1 - renewedShare));
            List<Value> victims = oldest(sample, share);
            evictByAge(victims, slots, found, sample);
            if (!found.isComplete() && sample.values().size() < RELIABLE_SAMPLE_SIZE) {
                // Small samples would reflect this eviction only slowly, and each of them would trigger another.
                double left = 1 - Math.min(sample.shareOf(victims), choice.shareByAge());
                entries *= left;
                bytes *= left;
            }
        }
    }

    /** Prepares a cache that evicts by age and has no pinned cells for an outage of other replicas. */
    private void fenceIfDue() {
        boolean isWorthwhile = evicted > 0
                && settings.sizeLimit().eviction().isAccessBased()
                && Math.round(pinnedEntries) == 0
                && !safeCutoffs.hasFoundPinnedCell();
        if (isWorthwhile && !isFencing && nowNanos() - lastFenceNanos >= FENCE_INTERVAL_NANOS) {
            isFencing = true;
            evictor.fenceInAdvance(settings, safeCutoffs, () -> {
                isFencing = false;
                lastFenceNanos = nowNanos();
            });
        }
    }

    /** Returns the oldest values that make up a fraction of the sample, without those that are too young to evict. */
    private List<Value> oldest(EvictionChoice.Sample sample, double share) {
        long youngest = evictor.maxCutoff();
        return sample.oldest(share).stream()
                .filter(value -> Long.compareUnsigned(value.timestamp(), youngest) <= 0)
                .toList();
    }

    private boolean isStuck() {
        return nowNanos() - progressNanos > STUCK_NANOS;
    }

    /**
     * Returns how many recently used values an urgent eviction may renew instead of evicting them. The limit keeps the
     * eviction short, and the renewed values smaller than the amount by which the cache exceeds its size limit.
     */
    private int maxUrgentRenewals(EvictionChoice.Sample sample, double used) {
        List<Value> hot = sample.values().stream()
                .filter(value -> environment.storage().uses().of(value.key()).uses() > 0)
                .toList();
        double relativeSize =
                hot.isEmpty() ? 1 : sample.shareOf(hot) * sample.values().size() / hot.size();
        double capacity = entries / used;
        return (int) Math.min(
                (URGENT_USAGE - 1) * capacity / relativeSize,
                Math.max(URGENT_RENEWALS, URGENT_RENEWAL_SHARE * capacity));
    }

    private EvictionChoice.Sample sample(ShardSample.Result found, NodeUsage node, boolean isEnough) {
        // Usage of the node-wide limit counts only evictable values.
        boolean isCacheLimit = shareOfShardLimit(entries, bytes, node) >= used(node);
        boolean isByEntries = shareOfShardLimit(entries, 0, node) >= used(node);
        return new EvictionChoice.Sample(
                Stream.concat(values(found).stream(), large.values().stream())
                        .filter(value -> isCacheLimit || mayEvict(value))
                        .toList(),
                found.evictionTombstones().getOrDefault(settings.name(), 0),
                isEnough,
                environment.clock().wallMillis(),
                isByEntries
                        ? value -> 1
                        : value -> large.containsKey(value.key())
                                ? Math.round(value.bytes() / found.scale())
                                : value.bytes());
    }

    private boolean mayEvict(Value value) {
        return !value.isPinned() && settings.sizeLimit().eviction().mayEvict(value.expiresAtMillis());
    }

    private boolean isOnProbation(Value value) {
        return environment.storage().uses().of(value.key()).isOnProbation();
    }

    private void evictEach(List<Value> values, Predicate<Value> isStillChosen) {
        lastSingleEvictionNanos = nowNanos();
        if (!values.isEmpty()) {
            runningEvictions++;
            evictor.evictEach(
                    values,
                    isStillChosen,
                    evictedCount ->
                            onEvictionDone(evictedCount, values.getLast().timestamp()));
        }
    }

    private void evictByAge(
            List<Value> victims, BitSet localSlots, ShardSample.Result found, EvictionChoice.Sample sample) {
        int[] localVictimSlots = victims.stream()
                .mapToInt(value -> value.key().slot())
                .filter(localSlots::get)
                .toArray();
        // Extrapolate, because the sample of a large cache may lie in one partition in which another node evicts.
        double chosen = found.isComplete()
                ? localVictimSlots.length
                : found.scale()
                        * victims.size()
                        * localSlots.cardinality()
                        / Math.max(1, evictor.slots(settings, true).cardinality());
        if (chosen == 0) {
            return;
        }
        long upTo = victims.getLast().timestamp();
        // A small cache has values in only a few partitions, but its eviction tombstones may be in any.
        boolean areFew = found.isComplete() && found.evictionTombstones().getOrDefault(settings.name(), 0) <= entries;
        BitSet slots = areFew ? evictor.wholePartitionsOf(localVictimSlots) : localSlots;
        boolean isCheaperIndividually =
                sample.isEnough() && pinnedUpTo(upTo, found) > victims.size() + sample.evictionTombstones();
        CacheSettings settingsAtStart = settings;
        Consumer<Evictor.Renewals> evictTheRest = renewals -> {
            renewedShare = (renewedShare + Math.min(MAX_RENEWED_SHARE, renewals.renewed() / chosen)) / 2;
            BitSet individually =
                    isCheaperIndividually ? slots : evictor.unavailableSlots(settings, safeCutoffs, upTo, slots);
            if (!individually.isEmpty()) {
                evictOldestIndividually(victims, without(individually, renewals.failedSlots()), found, sample);
            }
            BitSet byAge = without(without(slots, individually), renewals.failedSlots());
            pinnedRenewals++;
            evictor.evictByAge(settingsAtStart, safeCutoffs, upTo, byAge, done -> {
                pinnedRenewals--;
                isBlocked = !isCheaperIndividually && !(individually.isEmpty() && done.equals(byAge));
                if (done.equals(slots)) {
                    progressNanos = nowNanos();
                }
                onEvictionDone(
                        Math.round(chosen * done.cardinality() / slots.cardinality()) - renewals.renewed(), upTo);
            });
        };
        lastAgeEvictionNanos = nowNanos();
        runningEvictions++;
        if (isStuck()) {
            evictTheRest.accept(new Evictor.Renewals(0, new BitSet()));
        } else {
            boolean isMainQueue = settings.sizeLimit().eviction() == CacheSizeLimit.Eviction.LFU
                    && EvictionChoice.areInMainQueue(victims, this::isOnProbation);
            isRenewing = true;
            evictor.renewUsed(settings, upTo, slots, isMainQueue, () -> maxRenewals, renewals -> {
                isRenewing = false;
                evictTheRest.accept(renewals);
            });
        }
    }

    /** Returns the number of sampled values that an eviction by age would have to renew because they are pinned. */
    private long pinnedUpTo(long timestamp, ShardSample.Result found) {
        return values(found).stream()
                .filter(value -> value.isPinned() && value.timestamp() <= timestamp)
                .count();
    }

    /** Replaces an eviction by age in some slots. The victims that were used have already been renewed. */
    private void evictOldestIndividually(
            List<Value> victims, BitSet slots, ShardSample.Result found, EvictionChoice.Sample sample) {
        // Only sampled values can be evicted, so they must make up for the others.
        double share = Math.min(MAX_SHARE, sample.shareOf(victims) * found.scale());
        long upTo = victims.getLast().timestamp();
        evictEach(
                (found.isComplete() ? victims : oldest(sample, share))
                        .stream().filter(value -> slots.get(value.key().slot())).toList(),
                value -> value.timestamp() <= upTo
                        || environment.storage().uses().of(value.key()).uses() == 0);
    }

    private static BitSet without(BitSet slots, BitSet removed) {
        BitSet rest = (BitSet) slots.clone();
        rest.andNot(removed);
        return rest;
    }

    private void onEvictionDone(long evictedCount, long timestamp) {
        runningEvictions--;
        endedNanos = nowNanos();
        if (evictedCount > 0) {
            evicted += evictedCount;
            evictedAgeMillis = Math.max(
                    1, environment.clock().wallMillis() - new Version(timestamp, environment.self()).wallMillis());
        }
    }

    private long nowNanos() {
        return environment.clock().monotonicNanos();
    }
}
