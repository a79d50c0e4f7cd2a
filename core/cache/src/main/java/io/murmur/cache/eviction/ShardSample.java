package io.murmur.cache.eviction;

import io.murmur.cluster.Storage;
import io.murmur.model.CacheBudget;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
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
 * Sample of the values that a shard holds: those of some slots, whose keys are spread by a hash. Of few values it has all. Where hash tags crowd a cache into
 * few slots, it goes on for more of them ({@link CacheSample}). On the shard's thread.
 */
public final class ShardSample {

    private static final int LONGEST_PAGE = 256;

    /** Of the cells of a page, as far as those before tell: values may have megabytes. */
    private static final int PAGE_BYTES = 1 << 20;

    private static final int FIRST_PAGE = 4;

    /** So many bytes are enough in any case, and so many times as many cells as are wanted, where most are of other caches. */
    private static final long MAX_BYTES = 32 << 20;

    private static final int MAX_TIMES = 16;

    /** So many cells of one slot count towards giving up on a crowded cache: who has passed a very full slot is to see others yet. */
    private static final int COUNTED_OF_SLOT = 256;

    /** Of more than so many times as many values as are wanted, not all are kept. */
    private static final int KEPT_TIMES = 8;

    private final Storage storage;
    private final Clock clock;
    private final Executor loop;
    private final IntPredicate owned;
    private final Predicate<String> wanted;
    private final int firstSlot;
    private final int enough;
    private final long most;
    private final Consumer<@Nullable Found> then;
    private final Map<String, CacheSample> caches = new TreeMap<>();
    private final Map<String, Integer> ghosts = new HashMap<>();
    private boolean hasWrapped;
    private @Nullable Key last;
    private int limit = FIRST_PAGE;
    private long seen;
    private long seenOfAll;
    private long bytes;
    private long inSlot;

    /** Cells that count towards giving up; long ones several times. */
    private double effort;

    private long added;
    private int stride = 1;

    /**
     * Where to look, and for how long.
     *
     * @param firstSlot where to begin
     * @param enough so many cells of the wanted caches, and then to the end of a slot
     * @param most so many cells in any case; the rest of a slot that has more is not counted
     */
    public record Extent(int firstSlot, int enough, long most) {}

    /**
     * Value of a key.
     *
     * @param timestamp of its version
     * @param bytes as of {@link CacheBudget#bytesOf}
     * @param expiresAtMillis as of {@link Cell.Live}
     */
    public record Value(Key key, long timestamp, long bytes, long expiresAtMillis) {}

    /**
     * What was found.
     *
     * @param byCache values by the names of their caches
     * @param ghosts how many {@linkplain Cell#ghostExpiry ghosts} each cache has
     * @param times how often as many the whole shard holds
     * @param crowdedSlot of a sample of all slots, one that hash tags have crowded: a sample that begins elsewhere may miss it
     */
    public record Found(
            Map<String, List<Value>> byCache, Map<String, Integer> ghosts, double times, OptionalInt crowdedSlot) {

        /** Returns whether these are all values of the shard. */
        boolean isWhole() {
            return times == 1;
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
            Extent extent,
            Consumer<@Nullable Found> then) {
        this.storage = storage;
        this.clock = clock;
        this.loop = loop;
        this.owned = owned;
        this.wanted = wanted;
        this.firstSlot = extent.firstSlot();
        this.enough = extent.enough();
        this.most = extent.most();
        this.then = then;
    }

    /**
     * Takes a sample.
     *
     * @param loop the shard's, which gets its turn between the pages
     * @param owned which partitions are the shard's, and owned by this node
     * @param wanted caches that are of interest
     * @param then told once; null when the storage could not be read
     */
    public static void take(
            Storage storage,
            Clock clock,
            Executor loop,
            Ring ring,
            IntPredicate owned,
            Predicate<String> wanted,
            Extent extent,
            Consumer<@Nullable Found> then) {
        new ShardSample(storage, clock, loop, slot -> owned.test(ring.partitionOf(slot)), wanted, extent, then).step();
    }

    private void step() {
        storage.scan(hasWrapped ? 0 : firstSlot, hasWrapped ? firstSlot - 1 : Slots.COUNT - 1, last, limit, outcome -> {
            switch (outcome) {
                case Storage.ScanOutcome.Page page -> take(page);
                // What is damaged is told elsewhere.
                case Storage.ScanOutcome.Refused ignored -> then.accept(null);
            }
        });
    }

    private void take(Storage.ScanOutcome.Page page) {
        long now = clock.wallMillis();
        int largest = 1;
        for (Storage.Entry entry : page.entries()) {
            int slot = entry.key().slot();
            boolean isNextSlot = last != null && last.slot() != slot;
            if ((isNextSlot && isEnough()) || seenOfAll > most) {
                end(times(slot));
                return;
            }
            last = entry.key();
            seenOfAll++;
            bytes += entry.cell().weightBytes();
            inSlot = isNextSlot ? 1 : inSlot + 1;
            if (inSlot <= COUNTED_OF_SLOT) {
                effort += Math.max(1, (double) entry.cell().weightBytes() * enough / MAX_BYTES);
            }
            boolean isWanted = wanted.test(entry.key().cache());
            if (Cell.isGhost(entry.cell())) {
                ghosts.merge(entry.key().cache(), 1, Integer::sum);
            } else if (isWanted) {
                seen++;
            }
            Cell.Live live = Cell.visible(entry.cell(), now);
            largest = Math.max(largest, live == null ? 0 : live.value().length);
            if (live != null && isWanted && owned.test(slot)) {
                add(new Value(
                        entry.key(),
                        live.version().timestamp(),
                        CacheBudget.bytesOf(entry.key(), live),
                        live.expiresAtMillis()));
            }
        }
        boolean isMore = page.more() && !page.entries().isEmpty();
        if (!isMore && (hasWrapped || firstSlot == 0)) {
            end(1);
            return;
        }
        if (!isMore) {
            hasWrapped = true;
            last = null;
        }
        limit = Math.clamp(PAGE_BYTES / largest, 1, LONGEST_PAGE);
        loop.execute(this::step);
    }

    private void add(Value value) {
        caches.computeIfAbsent(value.key().cache(), name -> new CacheSample()).add(value, stride);
        if (++added > (long) KEPT_TIMES * enough * stride) {
            stride *= 2;
            caches.values().forEach(CacheSample::halve);
        }
    }

    private boolean isEnough() {
        return (seen >= enough || seenOfAll >= (long) MAX_TIMES * enough || bytes >= MAX_BYTES)
                && (effort >= (double) MAX_TIMES * enough || crowded().isEmpty());
    }

    private OptionalInt crowded() {
        return caches.values().stream()
                .filter(CacheSample::hasCrowdedSlot)
                .mapToInt(CacheSample::fullestSlot)
                .findFirst();
    }

    /** @param times how many slots there are for each that was looked at */
    private void end(double times) {
        Map<String, List<Value>> values = new HashMap<>();
        caches.forEach((name, cache) -> values.put(name, cache.values(stride, times)));
        ghosts.replaceAll((name, count) -> count / stride);
        then.accept(new Found(values, ghosts, times * stride, times == 1 ? crowded() : OptionalInt.empty()));
    }

    /** @param end the first slot that was not looked at */
    private double times(int end) {
        int all = 0;
        int lookedAt = 0;
        for (int slot = 0; slot < Slots.COUNT; slot++) {
            boolean isBefore = slot < end;
            if (owned.test(slot)) {
                all++;
                lookedAt += (hasWrapped ? slot >= firstSlot || isBefore : slot >= firstSlot && isBefore) ? 1 : 0;
            }
        }
        return all / Math.max(1.0, lookedAt);
    }
}
