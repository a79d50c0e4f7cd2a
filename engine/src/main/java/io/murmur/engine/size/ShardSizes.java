package io.murmur.engine.size;

import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.SampleRate;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.model.ring.Replication;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.AccessCounters;
import io.murmur.spi.CellObserver;
import io.murmur.spi.RangeTombstones;
import io.murmur.spi.Storage;
import io.murmur.spi.atomic.PinnedCells;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Measures one shard's part of each cache (docs/design/eviction.md#eviction). The first measurement starts a scan of
 * the storage, which fills a {@link ThresholdSample} of each cache. From then on, every write updates the sample.
 * Confined to the shard's thread.
 */
public final class ShardSizes implements CellObserver {

    /** The target size of a cache's samples on all shards together, which gives a standard error of at most 1.6 %. */
    private static final int SAMPLE_SIZE = 4096;

    /**
     * The number of sampled values that is divided equally among all caches. A cache without a size limit samples its
     * part of this number, or its share by bytes of {@link #SAMPLE_SIZE} if that is more.
     */
    private static final int SHARED_SAMPLE_SIZE = 16_384;

    private static final int MIN_SAMPLE_SIZE = 64;

    /** The {@linkplain ThresholdSample#sparseness sparseness} up to which the standard error is below 2 %. */
    private static final double ACCURATE_SPARSENESS = 1.5;

    /** The sparseness up to which a sample suffices for statistics. */
    private static final double MAX_SPARSENESS = 8;

    /**
     * Above this average size per cache, scanning the caches separately is cheaper than one scan of all data, because a
     * separate scan reads only the sampled keys.
     */
    private static final long SEPARATE_SCAN_BYTES = 256 << 20;

    /** A queue counts as evictable if it would be {@linkplain UnusedQueues unused} after this time without a write. */
    private static final long IDLE_MILLIS = Duration.ofHours(1).toMillis();

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final RangeTombstones rangeTombstones;
    private final UnusedQueues unusedQueues;
    private final NodeSizes node;

    private final Map<String, SampledCache> caches = new HashMap<>();

    /** The latest scan of all caches, or null before the first measurement. */
    private @Nullable SizeScan fullScan;

    public ShardSizes(
            QuorumEnvironment environment,
            QuorumSettings settings,
            RangeTombstones rangeTombstones,
            UnusedQueues unusedQueues,
            NodeSizes node) {
        this.environment = environment;
        this.settings = settings;
        this.rangeTombstones = rangeTombstones;
        this.unusedQueues = unusedQueues;
        this.node = node;
    }

    /** Forgets dropped caches, and scans again if this node has become a replica of more slots. */
    public void ringChanged() {
        List.copyOf(Sets.difference(caches.keySet(), settings.caches().names())).forEach(this::forget);
        if (fullScan != null) {
            boolean hasGainedSlots = false;
            for (CacheSettings cache : settings.caches().all()) {
                hasGainedSlots |= sampled(cache).setSlots(ownedSlots(ring().replication(cache)));
            }
            if (hasGainedSlots) {
                scanAll();
            }
        }
    }

    /** Measures this shard's part of a cache, and publishes the result for the other shards. Does no I/O. */
    public CacheSize measure(CacheSettings cache) {
        if (fullScan == null) {
            scanAll();
        }
        CacheSize size = sampled(cache).measure(cache);
        node.publish(settings.shard(), cache.name(), size);
        return size;
    }

    /** Returns the sum of the latest measurements of a cache on all shards. */
    public CacheSize ofNode(String cache) {
        return node.sum(cache, shard -> true);
    }

    /**
     * Starts a scan if a cache has shrunk since it was sampled, so that the sample is too sparse to enforce a limit.
     */
    public void refine(CacheSettings cache) {
        sampled(cache).refine(cache, ofNode(cache.name()).total(), ACCURATE_SPARSENESS);
    }

    /** Counts each cache's keys in some slots. During a long scan, the result is extrapolated from the scanned slots. */
    public CompletableFuture<Map<String, KeyCount>> count(IntPredicate slots) {
        Map<String, KeyCount> counts = new HashMap<>();
        return CompletableFuture.allOf(settings.caches().all().stream()
                        .map(cache -> count(cache, slots).thenAccept(count -> counts.put(cache.name(), count)))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> counts);
    }

    private CompletableFuture<KeyCount> count(CacheSettings cache, IntPredicate slots) {
        // The first measurement may start a scan.
        measure(cache);
        SizeScan scan = sampled(cache).scan();
        return scan.whenRepresentative()
                .thenApply(ignored -> KeyCount.of(
                        Iterables.filter(
                                measure(cache).sample(),
                                sampled -> slots.test(sampled.value().slot())),
                        scan.position(),
                        slots,
                        environment.clock().wallMillis()));
    }

    /** Describes the value in a cell, or returns null if it has none or the value has expired. */
    public @Nullable ValueMetadata describe(Key key, Cell cell) {
        Cell.Live value = Cell.visible(valueOf(cell), environment.clock().wallMillis());
        return value == null ? null : describe(key, cell, value);
    }

    private ValueMetadata describe(Key key, Cell cell, Cell.Live value) {
        boolean isPinned = PinnedCells.isPinned(cell)
                && !unusedQueues.contains(value, environment.clock().wallMillis() + IDLE_MILLIS);
        return new ValueMetadata(
                KeyHash.of(key),
                key.slot(),
                key.kind(),
                cell.version(),
                CacheSizeLimit.bytesOf(key, value),
                value.expiresAtMillis(),
                isPinned);
    }

    private static Cell.@Nullable Live valueOf(@Nullable Cell cell) {
        return cell instanceof Cell.Live live ? live : null;
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isVisible) {
        SampledCache cache = sampledCacheOf(key);
        if (cache == null) {
            return;
        }
        if (isVisible) {
            cache.update(key, written);
        } else if (cache.mayChange(key, written)) {
            environment.timers().after(Duration.ZERO, () -> cache.reread(key, () -> {}));
        }
    }

    /** Does nothing, because each measurement looks up the range tombstones. */
    @Override
    public void changed(int firstSlot, int lastSlot) {}

    @Override
    public void lost(int firstSlot, int lastSlot) {
        if (fullScan != null) {
            List.copyOf(caches.keySet()).forEach(this::forget);
            scanAll();
        }
    }

    private void forget(String cache) {
        Objects.requireNonNull(caches.get(cache)).stopRefinement();
        caches.remove(cache);
        node.publish(settings.shard(), cache, null);
    }

    private void scanAll() {
        SizeScan previous = fullScan;
        SizeScan scan = new SizeScan(environment, null, entry -> {
            SampledCache sampled = sampledCacheOf(entry.key());
            if (sampled != null) {
                sampled.update(entry.key(), entry.cell());
            }
        });
        fullScan = scan;
        settings.caches().all().forEach(this::sampled);
        if (environment.storage().bytesToScan(0, Slots.COUNT - 1) > caches.size() * SEPARATE_SCAN_BYTES) {
            scan.stop();
            List.copyOf(caches.values()).forEach(cache -> cache.startRefinement(true));
        } else {
            // Start in a new task, because the caller may be a storage observer, which must not read from the storage.
            environment.timers().after(Duration.ZERO, () -> scan.start(SlotSet.ALL));
        }
        if (previous != null) {
            previous.stop();
        }
    }

    /** Returns the samples of a key's cache, or null if the key does not count. */
    private @Nullable SampledCache sampledCacheOf(Key key) {
        SampledCache cache = fullScan == null ? null : sampled(key.cache());
        return cache != null && cache.slots.contains(key.slot()) ? cache : null;
    }

    private @Nullable SampledCache sampled(String name) {
        SampledCache known = caches.get(name);
        CacheSettings created = known == null ? settings.caches().getForClient(name) : null;
        return created == null ? known : sampled(created);
    }

    private SampledCache sampled(CacheSettings cache) {
        return caches.computeIfAbsent(
                cache.name(), name -> new SampledCache(name, ownedSlots(ring().replication(cache))));
    }

    private SlotSet ownedSlots(Replication replication) {
        Ring ring = ring();
        return ring.slotsOf(IntStream.range(0, ring.partitions())
                .filter(partition -> settings.handlesPartition(partition)
                        && ring.isOwner(environment.self(), partition, replication))
                .boxed()
                .toList());
    }

    private Ring ring() {
        return environment.ring().current();
    }

    /** The samples of one cache. */
    private final class SampledCache implements SizeScan.Target {
        private final String name;
        private final ThresholdSample values;
        private final ThresholdSample evictionTombstones;
        private SlotSet slots;
        private @Nullable SizeScan refinement;

        /** Whether {@link #refinement} runs instead of the scan of all caches. The next scan then needs no pause. */
        private boolean isFirstScan;

        /** The combined size of both samples above which they are thinned, even if no caller measures the cache. */
        private int thinningSize = MIN_SAMPLE_SIZE;

        SampledCache(String name, SlotSet slots) {
            this.name = name;
            this.slots = slots;
            this.values = new ThresholdSample(value -> hasExpired(value) || isHidden(value));
            this.evictionTombstones = new ThresholdSample(value -> mayBePurged(value) || isHidden(value));
        }

        private boolean hasExpired(ValueMetadata value) {
            return value.expiresAtMillis() != Cell.NEVER
                    && value.expiresAtMillis() <= environment.clock().wallMillis();
        }

        private boolean mayBePurged(ValueMetadata tombstone) {
            return tombstone.version().wallMillis() + settings.minPurgeAge().toMillis()
                    < environment.clock().wallMillis();
        }

        private boolean isHidden(ValueMetadata value) {
            Version cleared = rangeTombstones.clearedUpTo(name, value.slot());
            return !slots.contains(value.slot())
                    || (cleared != null && !value.version().isAfter(cleared));
        }

        /** Sets the slots of which this shard is a replica, and returns whether any is new. */
        boolean setSlots(SlotSet owned) {
            boolean hasGained = !owned.minus(slots).isEmpty();
            if (hasGained) {
                // Drop the old values of the gained slots. They are stale, because writes to unowned slots are ignored.
                values.prune();
            }
            slots = owned;
            return hasGained;
        }

        boolean mayChange(Key key, Cell written) {
            long hash = KeyHash.of(key);
            Cell.Live value = valueOf(written);
            return values.contains(hash) || (value != null && values.admits(hash, CacheSizeLimit.bytesOf(key, value)));
        }

        /**
         * Reads a key from the storage and updates its entry in the sample, without counting an access. The key is
         * omitted from the sample while it cannot be read.
         */
        void reread(Key key, Runnable onDone) {
            Storage storage = environment.storage();
            AccessCounters.AccessCount uses = storage.uses().of(key);
            storage.read(key, outcome -> {
                storage.uses().set(uses);
                update(key, outcome instanceof Storage.ReadOutcome.Found found ? found.cell() : null);
                if (outcome instanceof Storage.ReadOutcome.Refused refused
                        && refused.fault() == Storage.StorageFault.OVERLOADED) {
                    environment.timers().after(SizeScan.RETRY_DELAY, () -> reread(key, onDone));
                } else {
                    onDone.run();
                }
            });
        }

        void update(Key key, @Nullable Cell cell) {
            long hash = KeyHash.of(key);
            values.remove(hash);
            evictionTombstones.remove(hash);
            ThresholdSample sample = Cell.isEvictionTombstone(cell) ? evictionTombstones : values;
            Cell.Live value = valueOf(cell);
            if (cell != null && value != null && sample.admits(hash, CacheSizeLimit.bytesOf(key, value))) {
                sample.put(key, describe(key, cell, value));
                if (values.size() + evictionTombstones.size() > thinningSize) {
                    thinningSize = Integer.MAX_VALUE;
                    environment.timers().after(Duration.ZERO, this::thin);
                }
            }
        }

        private void thin() {
            CacheSettings cache = settings.caches().get(name);
            if (cache != null) {
                ShardSizes.this.measure(cache);
            }
        }

        CacheSize measure(CacheSettings cache) {
            if (!isRefining()) {
                values.countAdmitted();
            }
            CacheSizeLimit.Eviction policy = cache.sizeLimit().eviction();
            List<SampledValue> sample = values.values(
                    settings.caches().isBounded(cache) && policy.isAccessBased()
                            ? environment.storage().uses()
                            : AccessCounters.NONE);
            Amount total = Amount.of(sample, sampled -> true);
            Amount ofNode = total.plus(
                    node.sum(name, shard -> shard != settings.shard()).total());
            double sparseness = values.sparseness(ofNode, targetSize(cache, ofNode));
            double tombstones = countEvictionTombstones();
            thinningSize = MIN_SAMPLE_SIZE + (values.size() + evictionTombstones.size()) * 5 / 4;
            values.thin(ofNode, targetSize(cache, ofNode));
            if (!scan().isRunning() && (refinement == null || isFirstScan || refinement.mayBeRepeated())) {
                refine(cache, ofNode, MAX_SPARSENESS);
            }
            return new CacheSize(
                    sample,
                    total,
                    Amount.of(sample, sampled -> !sampled.value().isEvictableBy(policy)),
                    tombstones,
                    sparseness,
                    scan().isRunning(),
                    sample.isEmpty() ? Long.MAX_VALUE : environment.clock().monotonicNanos());
        }

        private double targetSize(CacheSettings cache, Amount ofNode) {
            double shared = Math.max(
                    (double) SHARED_SAMPLE_SIZE / caches.size(),
                    SAMPLE_SIZE * ofNode.bytes() / Math.max(1, node.totalBytes()));
            return cache.sizeLimit().isBounded() ? SAMPLE_SIZE : Math.clamp(shared, MIN_SAMPLE_SIZE, SAMPLE_SIZE);
        }

        /**
         * Estimates the number of eviction tombstones. Never starts a scan to refine their sample, because an estimate
         * that is too low only delays an eviction by age.
         */
        private double countEvictionTombstones() {
            Amount total = Amount.of(evictionTombstones.values(AccessCounters.NONE), sampled -> true);
            evictionTombstones.thin(total, MIN_SAMPLE_SIZE);
            if (evictionTombstones.sparseness(total, MIN_SAMPLE_SIZE) > MAX_SPARSENESS) {
                evictionTombstones.densify(total, MIN_SAMPLE_SIZE);
                evictionTombstones.countAdmitted();
            }
            return total.entries();
        }

        /** Makes the sample denser if its sparseness exceeds a maximum. */
        void refine(CacheSettings cache, Amount ofNode, double maxSparseness) {
            double sparseness = values.sparseness(ofNode, targetSize(cache, ofNode));
            if (sparseness > maxSparseness && !isRefining()) {
                values.densify(ofNode, targetSize(cache, ofNode));
                if (sparseness > CacheSize.RELIABLE_SPARSENESS) {
                    // Use the denser rate now. Until the scan ends the size is too low, which is safer than the
                    // estimate of a sparse sample, which may be far too high.
                    values.countAdmitted();
                }
                startRefinement(false);
            }
        }

        /** Starts a scan of only this cache. */
        void startRefinement(boolean isFirst) {
            SizeScan previous = refinement;
            SizeScan scan = new SizeScan(environment, this, entry -> {
                if (counts(entry.key())) {
                    update(entry.key(), entry.cell());
                }
            });
            refinement = scan;
            isFirstScan = isFirst;
            environment.timers().after(Duration.ZERO, () -> scan.start(slots));
            if (previous != null) {
                previous.stop();
            }
        }

        private boolean counts(Key key) {
            return key.cache().equals(name) && slots.contains(key.slot());
        }

        @Override
        public String name() {
            return name;
        }

        @Override
        public SampleRate rate() {
            return values.rate();
        }

        /**
         * Rereads a key that may belong in the sample. Skips eviction tombstones; see {@link #countEvictionTombstones}.
         */
        @Override
        public void readCandidate(Storage.KeyedCell entry, Runnable onDone) {
            Key key = entry.key();
            Cell.Live value = Cell.visible(entry.cell(), environment.clock().wallMillis());
            // An entry with an empty value does not show the size of the stored value, so always read its key.
            if (value != null && counts(key) && (value.valueLength() == 0 || mayChange(key, value))) {
                reread(key, onDone);
            } else {
                onDone.run();
            }
        }

        void stopRefinement() {
            if (refinement != null) {
                refinement.stop();
            }
        }

        private boolean isRefining() {
            return refinement != null && refinement.isRunning();
        }

        /** Returns the scan that determines up to which slot the sample is complete. */
        SizeScan scan() {
            return refinement != null && refinement.isRunning() ? refinement : Objects.requireNonNull(fullScan);
        }
    }
}
