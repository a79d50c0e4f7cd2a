package io.murmur.engine.eviction;

import io.murmur.engine.size.SampledValue;
import io.murmur.engine.size.ShardSizes;
import io.murmur.engine.size.ValueMetadata;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.spi.Storage;
import io.murmur.spi.scan.SteppedScan;
import java.time.Duration;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the keys of {@link Victims} in one cache and shard, and evicts them one by one.
 *
 * <p>A sampled value is evicted directly only if it represents no other value, because evicting the sample would
 * distort the size estimate. The other keys come from the recent writes, and from a scan that cycles through the cache.
 * Eviction tombstones can make that scan arbitrarily slow. The oldest of the recent writes are then evicted instead of
 * the victims that were not found.
 *
 * <p>Confined to the shard's thread.
 */
final class IndividualEviction {

    private static final int MAX_BATCH_SIZE = 4096;

    /** A batch ends after this many failures, each of which may have been a timeout. */
    private static final int MAX_FAILURES = 64;

    /** The maximum number of scan steps for one batch. Each step reads about {@link #STEP_BYTES} at most. */
    private static final int MAX_STEPS = 64;

    private static final int STEP_BYTES = 512 << 10;

    /** A scan that reads at least this many cells for each evictable value counts as too slow. */
    private static final int MAX_CELLS_PER_CANDIDATE = 5;

    /** The pause after a scan as a multiple of its duration, unless eviction is behind. */
    private static final int PAUSE_FACTOR = 10;

    /** The memory for the recent writes of a cache on all shards together. */
    private static final int RECENT_BYTES = 1 << 20;

    private static final int RECENT_OVERHEAD_BYTES = 160;

    /** How long after the last batch writes are still added to {@link #recent}. */
    private static final long RECORDING_NANOS = Duration.ofSeconds(10).toNanos();

    private final QuorumEnvironment environment;
    private final ShardSizes sizes;
    private final Evictor evictor;
    private final int maxRecentBytes;

    /** The most recently written evictable values in the slots of the last batch, oldest first. */
    private final LinkedHashMap<Key, ValueMetadata> recent = new LinkedHashMap<>();

    private int recentBytes;
    private @Nullable Batch lastBatch;
    private boolean isRunning;
    private long endedNanos;
    private long nextScanNanos;

    /** The key after which the scan continues. */
    private @Nullable Key cursor;

    IndividualEviction(QuorumEnvironment environment, ShardSizes sizes, Evictor evictor, int shards) {
        this.environment = environment;
        this.sizes = sizes;
        this.evictor = evictor;
        this.maxRecentBytes = RECENT_BYTES / shards;
        this.nextScanNanos = nowNanos();
    }

    /** Records a write of this cache. */
    void onWritten(Key key, Cell cell) {
        if (lastBatch == null) {
            return;
        }
        forget(key);
        ValueMetadata value = lastBatch.slots.get(key.slot()) ? sizes.describe(key, cell) : null;
        if (value != null && lastBatch.mayEvict(value)) {
            recent.put(key, value);
            recentBytes += RECENT_OVERHEAD_BYTES + key.bytes().length;
            while (recentBytes > maxRecentBytes) {
                forget(recent.firstEntry().getKey());
            }
        }
    }

    private void forget(Key key) {
        if (recent.remove(key) != null) {
            recentBytes -= RECENT_OVERHEAD_BYTES + key.bytes().length;
        }
    }

    /** Stops recording writes if no batch has needed them for a while. */
    void releaseIfIdle() {
        if (lastBatch != null && !isRunning && nowNanos() - endedNanos > RECORDING_NANOS) {
            lastBatch = null;
            recent.clear();
            recentBytes = 0;
        }
    }

    /**
     * Evicts a batch of the victims in some slots, and renews those that have been used. Does nothing while a batch
     * runs.
     *
     * @param maxRenewals the maximum number of renewals among all victims in these slots; the most used values are
     *     renewed first
     * @param onEvicted receives each evicted value
     */
    void start(
            CacheSettings cache,
            Victims victims,
            LimitUsage usage,
            BitSet slots,
            int maxRenewals,
            Consumer<ValueMetadata> onEvicted) {
        if (!isRunning && !slots.isEmpty()) {
            isRunning = true;
            lastBatch = new Batch(cache, victims, usage, slots, maxRenewals, onEvicted);
            lastBatch.collect();
        }
    }

    private long nowNanos() {
        return environment.clock().monotonicNanos();
    }

    private final class Batch {
        private final CacheSettings cache;
        private final Victims victims;
        private final LimitUsage usage;
        private final BitSet slots;
        private final Consumer<ValueMetadata> onEvicted;
        private final double renewableShare;
        private final Map<Key, ValueMetadata> found = new LinkedHashMap<>();

        /** The fraction of the limit that the victims in {@link #slots} occupy. */
        private final double wantedShare;

        private double foundShare;
        private int steps;
        private int failures;
        private int scannedCells;
        private int scannedCandidates;
        private int renewals;

        Batch(
                CacheSettings cache,
                Victims victims,
                LimitUsage usage,
                BitSet slots,
                int maxRenewals,
                Consumer<ValueMetadata> onEvicted) {
            this.cache = cache;
            this.victims = victims;
            this.usage = usage;
            this.slots = slots;
            this.onEvicted = onEvicted;
            this.renewableShare = maxRenewals / Math.max(1, victims.countIn(slots));
            this.wantedShare = usage.shareOf(
                    victims.sample(), sampled -> slots.get(sampled.value().slot()));
        }

        void collect() {
            for (SampledValue sampled : victims.sample()) {
                if (sampled.isCertain() && sampled.key() != null) {
                    addIfVictim(sampled.key(), sampled.value());
                }
            }
            recent.forEach(this::addIfVictim);
            if (foundShare < wantedShare / 2 && (usage.isBehind() || nowNanos() - nextScanNanos >= 0)) {
                scan();
            } else {
                evictAll();
            }
        }

        boolean mayEvict(ValueMetadata value) {
            return slots.get(value.slot())
                    && value.kind().isEvictable()
                    && value.isEvictableBy(cache.sizeLimit().eviction());
        }

        private void addIfVictim(Key key, ValueMetadata value) {
            if (victims.isUpToCutoff(value)) {
                add(key, value);
            }
        }

        private void add(Key key, ValueMetadata value) {
            if (mayEvict(value) && isInQueue(key) && found.put(key, value) == null) {
                foundShare += usage.shareOf(value);
            }
        }

        private boolean isInQueue(Key key) {
            return !victims.isSmallQueue()
                    || environment.storage().uses().of(key).isOnProbation();
        }

        private void scan() {
            long startNanos = nowNanos();
            boolean isFromStart = cursor == null;
            Executor pause = nextStep -> {
                steps++;
                environment.timers().after(Duration.ZERO, nextStep);
            };
            new SteppedScan(environment.storage()::scan, pause, SteppedScan.MAX_ENTRIES, STEP_BYTES)
                    .runForCache(
                            environment.storage(), cache.name(), SlotSet.of(slots), cursor, this::visit, result -> {
                                nextScanNanos = nowNanos() + PAUSE_FACTOR * (nowNanos() - startNanos);
                                if (!(result instanceof SteppedScan.Result.Completed)) {
                                    addSubstitutes();
                                    evictAll();
                                } else if (isFromStart) {
                                    cursor = null;
                                    evictAll();
                                } else {
                                    cursor = null;
                                    scan();
                                }
                            });
        }

        private boolean visit(Storage.KeyedCell entry) {
            Key key = entry.key();
            cursor = key;
            ValueMetadata value = key.cache().equals(cache.name()) ? sizes.describe(key, entry.cell()) : null;
            scannedCells++;
            if (value != null && mayEvict(value)) {
                scannedCandidates++;
                addIfVictim(key, value);
            }
            return steps < MAX_STEPS && found.size() < MAX_BATCH_SIZE;
        }

        /**
         * If the scan is too slow, selects the oldest recent writes as victims, until the batch is large enough that
         * eviction is no longer {@linkplain LimitUsage#isBehind behind}.
         */
        private void addSubstitutes() {
            if (scannedCells >= MAX_CELLS_PER_CANDIDATE * scannedCandidates && usage.isBehind()) {
                double needed = wantedShare * usage.overdueFraction();
                recent.forEach((key, value) -> {
                    if (foundShare + usage.shareOf(value) <= needed
                            && !EvictionChoice.expiresSoon(
                                    value, environment.clock().wallMillis())) {
                        add(key, value);
                    }
                });
            }
        }

        private int usesOf(Key key) {
            return environment.storage().uses().of(key).uses();
        }

        private void evictAll() {
            List<Map.Entry<Key, ValueMetadata>> mostUsedFirst = found.entrySet().stream()
                    .sorted(Comparator.comparingInt(victim -> -usesOf(victim.getKey())))
                    .toList();
            new ThrottledBatch<>(
                            environment.timers(),
                            mostUsedFirst,
                            () -> failures < MAX_FAILURES ? Integer.MAX_VALUE : 0,
                            (victim, done) -> evict(victim.getKey(), victim.getValue(), result -> {
                                failures += result == EvictionResult.FAILED ? 1 : 0;
                                done.accept(result);
                            }),
                            changed -> {
                                found.clear();
                                isRunning = false;
                                endedNanos = nowNanos();
                            })
                    .start();
        }

        private void evict(Key key, ValueMetadata value, Consumer<EvictionResult> callback) {
            int uses = usesOf(key);
            forget(key);
            if (!isInQueue(key)) {
                callback.accept(EvictionResult.UNCHANGED);
            } else if (uses > 0 && renewals++ < renewableShare * found.size()) {
                // While eviction is behind, renew a value only once unless it is read again. This limits the cost to
                // one renewal per evicted value.
                evictor.renew(cache, key, value.timestamp(), usage.isBehind() ? 1 : uses, callback);
            } else {
                evictor.evict(key, value.timestamp(), result -> {
                    if (result == EvictionResult.CHANGED) {
                        onEvicted.accept(value);
                    }
                    callback.accept(result);
                });
            }
        }
    }
}
