package io.murmur.quorum;

import io.murmur.kernel.CacheBudget;
import io.murmur.kernel.Clock;
import io.murmur.kernel.Storage;
import io.murmur.kernel.data.Cell;
import io.murmur.kernel.data.Key;
import io.murmur.kernel.ring.Ring;
import io.murmur.kernel.ring.Slots;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sample of the values that a shard holds: those of some slots, whose keys are spread by a hash. Of few values it has all. On the shard's thread.
 */
public final class ShardSample {

    private static final int LONGEST_PAGE = 256;

    /** Of the cells of a page, as far as those before tell: values may have megabytes. */
    private static final int PAGE_BYTES = 1 << 20;

    private static final int FIRST_PAGE = 4;

    /** So many bytes are enough in any case, and so many times as many cells as are wanted, where most are of other caches. */
    private static final long MAX_BYTES = 32 << 20;

    private static final int MAX_TIMES = 16;

    private final Storage storage;
    private final Clock clock;
    private final Executor loop;
    private final IntPredicate owned;
    private final Predicate<String> wanted;
    private final int firstSlot;
    private final int enough;
    private final Consumer<@Nullable Found> then;
    private final Map<String, List<Value>> values = new HashMap<>();
    private final Map<String, Integer> ghosts = new HashMap<>();
    private boolean hasWrapped;
    private @Nullable Key last;
    private int limit = FIRST_PAGE;
    private int seen;
    private int seenOfAll;
    private long bytes;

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
     */
    public record Found(Map<String, List<Value>> byCache, Map<String, Integer> ghosts, double times) {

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
            int firstSlot,
            int enough,
            Consumer<@Nullable Found> then) {
        this.storage = storage;
        this.clock = clock;
        this.loop = loop;
        this.owned = owned;
        this.wanted = wanted;
        this.firstSlot = firstSlot;
        this.enough = enough;
        this.then = then;
    }

    /**
     * Takes a sample.
     *
     * @param loop the shard's, which gets its turn between the pages
     * @param owned which partitions are the shard's, and owned by this node
     * @param wanted caches that are of interest
     * @param firstSlot where to begin
     * @param enough so many cells of these caches, and then to the end of a slot
     * @param then told once; null when the storage could not be read
     */
    public static void take(
            Storage storage,
            Clock clock,
            Executor loop,
            Ring ring,
            IntPredicate owned,
            Predicate<String> wanted,
            int firstSlot,
            int enough,
            Consumer<@Nullable Found> then) {
        new ShardSample(
                        storage,
                        clock,
                        loop,
                        slot -> owned.test(ring.partitionOf(slot)),
                        wanted,
                        firstSlot,
                        enough,
                        then)
                .step();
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
            if (isEnough() && last != null && (last.slot() != slot || seenOfAll > 2 * MAX_TIMES * enough)) {
                then.accept(new Found(values, ghosts, times(slot)));
                return;
            }
            last = entry.key();
            seenOfAll++;
            bytes += entry.cell().weightBytes();
            boolean isWanted = wanted.test(entry.key().cache());
            if (Cell.isGhost(entry.cell())) {
                ghosts.merge(entry.key().cache(), 1, Integer::sum);
            } else if (isWanted) {
                seen++;
            }
            Cell.Live live = Cell.visible(entry.cell(), now);
            largest = Math.max(largest, live == null ? 0 : live.value().length);
            if (live != null && isWanted && owned.test(slot)) {
                values.computeIfAbsent(entry.key().cache(), name -> new ArrayList<>())
                        .add(new Value(
                                entry.key(),
                                live.version().timestamp(),
                                CacheBudget.bytesOf(entry.key(), live),
                                live.expiresAtMillis()));
            }
        }
        boolean isMore = page.more() && !page.entries().isEmpty();
        if (!isMore && (hasWrapped || firstSlot == 0)) {
            then.accept(new Found(values, ghosts, 1));
            return;
        }
        if (!isMore) {
            hasWrapped = true;
            last = null;
        }
        limit = Math.clamp(PAGE_BYTES / largest, 1, LONGEST_PAGE);
        loop.execute(this::step);
    }

    private boolean isEnough() {
        return seen >= enough || seenOfAll >= MAX_TIMES * enough || bytes >= MAX_BYTES;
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
