package io.murmur.cache.eviction;

import io.murmur.cluster.Storage;
import io.murmur.cluster.scan.SteppedScan;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Samples a shard's values by scanning a range of slots, which is representative because keys are hashed to slots. A
 * small shard is scanned completely. If hash tags crowd a cache into few slots, the scan covers more slots
 * ({@link CacheSample}). Confined to the shard's thread.
 */
public final class ShardSample {

    private static final int MAX_PAGE_SIZE = 256;

    /** Target size of a scan page, estimated from the previous page. Single values may be megabytes. */
    private static final int PAGE_BYTES = 1 << 20;

    /**
     * Sampling also stops after this many bytes, or after a multiple of the target cell count if most cells belong to
     * other caches.
     */
    private static final long MAX_BYTES = 32 << 20;

    private static final int MAX_SCAN_FACTOR = 16;

    /** Maximum cells per slot that count towards the effort limit, so that one very full slot does not end the scan. */
    private static final int MAX_COUNTED_PER_SLOT = 256;

    /** The sample is thinned once it exceeds this multiple of the target cell count. */
    private static final int MAX_RETAINED_FACTOR = 8;

    private final SteppedScan steps;
    private final Clock clock;
    private final IntPredicate owned;
    private final Predicate<String> wanted;
    private final Predicate<Cell.Live> isPinned;
    private final int firstSlot;
    private final int targetCells;
    private final long maxCells;
    private final Consumer<@Nullable Result> callback;
    private final Map<String, CacheSample> caches = new TreeMap<>();
    private final Map<String, Integer> evictionTombstones = new HashMap<>();
    private final List<Value> largeRoots = new ArrayList<>();
    private boolean hasWrapped;

    /** The slot of the most recent cell, or -1 before the first cell of a range. */
    private int currentSlot;

    private long matchingCells;
    private long scannedCells;
    private long bytes;
    private long inSlot;

    /** Cells counted towards the limit for scanning a crowded cache. Large cells count several times. */
    private double effort;

    private long added;
    private int stride = 1;

    /**
     * The start and size of a sample.
     *
     * @param firstSlot slot at which the scan starts
     * @param targetCells target number of cells of the wanted caches; the scan then finishes the current slot
     * @param maxCells hard limit on scanned cells, which may end the scan within a slot
     */
    public record Extent(int firstSlot, int targetCells, long maxCells) {}

    /**
     * Describes a sampled value.
     *
     * @param timestamp timestamp of its version
     * @param bytes its size according to {@link CacheSizeLimit#bytesOf}, plus the pages of a collection
     * @param expiresAtMillis its expiry time, as in {@link Cell.Live}
     * @param isPinned whether no policy may evict it
     */
    public record Value(Key key, long timestamp, long bytes, long expiresAtMillis, boolean isPinned) {
        static Value of(Key key, Cell.Live cell, Predicate<Cell.Live> isPinned) {
            long pageBytes =
                    Math.max(0, LargeRoots.collectionBytes(cell) - cell.value().length());
            return new Value(
                    key,
                    cell.version().timestamp(),
                    CacheSizeLimit.bytesOf(key, cell) + pageBytes,
                    cell.expiresAtMillis(),
                    isPinned.test(cell));
        }
    }

    /**
     * A completed sample.
     *
     * @param byCache sampled values by cache name
     * @param evictionTombstones number of sampled {@linkplain Cell#evictionTombstoneExpiry eviction tombstones} by
     *     cache name
     * @param scale factor that extrapolates the sample to the whole shard
     * @param crowdedSlot a slot crowded by hash tags, which a sample that starts elsewhere might miss; present only if
     *     all slots were scanned
     * @param largeRoots the scanned collections that are too large to extrapolate; {@code byCache} includes them
     */
    public record Result(
            Map<String, List<Value>> byCache,
            Map<String, Integer> evictionTombstones,
            double scale,
            OptionalInt crowdedSlot,
            List<Value> largeRoots) {

        /** Returns whether the sample contains all values of the shard. */
        boolean isComplete() {
            return scale == 1;
        }

        /** Returns the values of one cache. */
        public List<Value> of(String cache) {
            return byCache.getOrDefault(cache, List.of());
        }
    }

    private ShardSample(
            Storage storage,
            Clock clock,
            Executor loop,
            IntPredicate owned,
            Predicate<String> wanted,
            Predicate<Cell.Live> isPinned,
            Extent extent,
            Consumer<@Nullable Result> callback) {
        this.isPinned = isPinned;
        this.steps = new SteppedScan(storage::scan, loop, MAX_PAGE_SIZE, PAGE_BYTES);
        this.clock = clock;
        this.owned = owned;
        this.wanted = wanted;
        this.firstSlot = extent.firstSlot();
        this.targetCells = extent.targetCells();
        this.maxCells = extent.maxCells();
        this.callback = callback;
    }

    /**
     * Takes a sample asynchronously.
     *
     * @param loop the shard's event loop, which runs other tasks between pages
     * @param owned selects the partitions of this shard that this node owns
     * @param wanted selects the caches to sample
     * @param isPinned selects the values that no policy may evict
     * @param callback called once, with null if the storage could not be read
     */
    public static void take(
            Storage storage,
            Clock clock,
            Executor loop,
            Ring ring,
            IntPredicate owned,
            Predicate<String> wanted,
            Predicate<Cell.Live> isPinned,
            Extent extent,
            Consumer<@Nullable Result> callback) {
        new ShardSample(
                        storage,
                        clock,
                        loop,
                        slot -> owned.test(ring.partitionOf(slot)),
                        wanted,
                        isPinned,
                        extent,
                        callback)
                .scan(extent.firstSlot(), Slots.COUNT - 1);
    }

    private void scan(int first, int last) {
        currentSlot = -1;
        steps.runForUserCaches(first, last, this::visit, result -> {
            if (result instanceof SteppedScan.Result.Refused) {
                // The storage reports damage itself.
                callback.accept(null);
            } else if (result instanceof SteppedScan.Result.Stopped) {
                end(scale(currentSlot));
            } else if (first == 0) {
                end(1);
            } else {
                hasWrapped = true;
                scan(0, first - 1);
            }
        });
    }

    /** Samples a cell, or returns false if the sample is large enough without it. */
    private boolean visit(Storage.KeyedCell entry) {
        boolean isNextSlot = currentSlot >= 0 && currentSlot != entry.key().slot();
        currentSlot = entry.key().slot();
        if ((isNextSlot && isEnough()) || scannedCells > maxCells) {
            return false;
        }
        scannedCells++;
        bytes += entry.cell().weightBytes();
        inSlot = isNextSlot ? 1 : inSlot + 1;
        if (inSlot <= MAX_COUNTED_PER_SLOT) {
            effort += Math.max(1, (double) entry.cell().weightBytes() * targetCells / MAX_BYTES);
        }
        boolean isWanted = wanted.test(entry.key().cache());
        if (Cell.isEvictionTombstone(entry.cell())) {
            evictionTombstones.merge(entry.key().cache(), 1, Integer::sum);
        } else if (isWanted) {
            matchingCells++;
        }
        Cell.Live live = Cell.visible(entry.cell(), clock.wallMillis());
        if (live != null && isWanted && owned.test(currentSlot)) {
            Value value = Value.of(entry.key(), live, isPinned);
            add(value);
            if (value.bytes() >= LargeRoots.MIN_BYTES && live.value().isPaged()) {
                largeRoots.add(value);
            }
        }
        return true;
    }

    private void add(Value value) {
        caches.computeIfAbsent(value.key().cache(), name -> new CacheSample()).add(value, stride);
        if (++added > (long) MAX_RETAINED_FACTOR * targetCells * stride) {
            stride *= 2;
            caches.values().forEach(CacheSample::halve);
        }
    }

    private boolean isEnough() {
        return (matchingCells >= targetCells
                        || scannedCells >= (long) MAX_SCAN_FACTOR * targetCells
                        || bytes >= MAX_BYTES)
                && (effort >= (double) MAX_SCAN_FACTOR * targetCells
                        || crowded().isEmpty());
    }

    private OptionalInt crowded() {
        return caches.values().stream()
                .filter(CacheSample::hasCrowdedSlot)
                .mapToInt(CacheSample::fullestSlot)
                .findFirst();
    }

    /**
     * Completes the sample.
     *
     * @param scale ratio of all slots to scanned slots
     */
    private void end(double scale) {
        Map<String, List<Value>> values = new HashMap<>();
        caches.forEach((name, cache) -> values.put(name, cache.values(stride, scale)));
        evictionTombstones.replaceAll((name, count) -> count / stride);
        callback.accept(new Result(
                values, evictionTombstones, scale * stride, scale == 1 ? crowded() : OptionalInt.empty(), largeRoots));
    }

    /** Returns the ratio of all local slots to those scanned before slot {@code end}. */
    private double scale(int end) {
        int all = 0;
        int scanned = 0;
        for (int slot = 0; slot < Slots.COUNT; slot++) {
            boolean isBefore = slot < end;
            if (owned.test(slot)) {
                all++;
                scanned += (hasWrapped ? slot >= firstSlot || isBefore : slot >= firstSlot && isBefore) ? 1 : 0;
            }
        }
        return all / Math.max(1.0, scanned);
    }
}
