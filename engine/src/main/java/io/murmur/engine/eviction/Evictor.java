package io.murmur.engine.eviction;

import io.murmur.engine.size.UnusedQueues;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SlotSet;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.AccessCounters;
import io.murmur.spi.Storage;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.PinnedCells;
import io.murmur.spi.atomic.UpdateFunction;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Evicts values from all their replicas, by age or individually.
 *
 * <p>Replicas cannot evict independently. A replica that missed an overwrite still stores the previous value, and would
 * serve it once the others had evicted the newer one.
 *
 * <p><b>By age.</b> The eviction writes a {@link RangeTombstone} with a past version, which acts as a tombstone for all
 * values of the partition that are not newer. It behaves like an unacknowledged deletion: a read finds the newest value
 * or none, never an older one, and replicas that miss the range tombstone get it from the others. Used values are first
 * renewed by an atomic operation that changes only their version, so they are newer than the range tombstone (CLOCK:
 * Corbató 1968). {@link SafeCutoffs} protects
 * {@linkplain PinnedCells pinned} cells.
 *
 * <p><b>Individually.</b> An atomic operation replaces the value with an {@linkplain Cell#evictionTombstoneExpiry
 * eviction tombstone}, unless the key has been overwritten.
 *
 * <p>Confined to the shard's thread.
 */
final class Evictor {

    /** The maximum number of used values that one eviction considers for renewal. Further used values are evicted. */
    private static final int MAX_RENEWAL_CANDIDATES = 150_000;

    /**
     * Highest use count that a renewed value keeps. It is below saturation, so that {@link AccessReporter} reports the
     * next read to the other replicas, whose counts the renewal has reset.
     */
    private static final int MAX_USES_AFTER_RENEWAL = AccessCounters.MAX_USES - 2;

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final QuorumShard quorum;
    private final UnusedQueues unusedQueues;

    Evictor(QuorumEnvironment environment, QuorumSettings settings, QuorumShard quorum, UnusedQueues unusedQueues) {
        this.unusedQueues = unusedQueues;
        this.environment = environment;
        this.settings = settings;
        this.quorum = quorum;
    }

    /**
     * Returns the slots in which this shard evicts.
     *
     * @param inAllPartitions whether to include all partitions that this node owns, not only those of which it is the
     *     first live replica
     */
    BitSet slots(CacheSettings cache, boolean inAllPartitions) {
        Ring ring = environment.ring().current();
        BitSet slots = new BitSet();
        for (int partition = 0; partition < ring.partitions(); partition++) {
            if (settings.handlesPartition(partition)) {
                int firstSlot = ring.firstSlot(partition);
                if (inAllPartitions
                        ? quorum.plans().plan(firstSlot, cache).self() >= 0
                        : isFirstReplica(cache, firstSlot)) {
                    slots.set(firstSlot, firstSlot + ring.slotsPerPartition());
                }
            }
        }
        return slots;
    }

    /** Returns whether this node is the first live replica of a slot, which may belong to any shard. */
    boolean isFirstReplica(CacheSettings cache, int slot) {
        ReplicaPlan plan = quorum.plans().plan(slot, cache);
        return Integer.numberOfTrailingZeros(quorum.plans().alive(plan)) == plan.self();
    }

    /**
     * Returns whether a value is {@linkplain PinnedCells pinned}, so that no policy may evict it. An unused queue is
     * not.
     */
    private boolean isPinned(Cell.Live value) {
        return PinnedCells.isPinned(value)
                && !unusedQueues.contains(value, environment.clock().wallMillis());
    }

    /**
     * Evicts all values up to a timestamp from the partitions of some slots, unless the cache's settings have changed.
     *
     * @return the slots of the partitions that got a range tombstone
     */
    BitSet writeRangeTombstones(CacheSettings cache, long upToTimestamp, BitSet slots) {
        Ring ring = environment.ring().current();
        BitSet evicted = new BitSet();
        for (int partition : ring.partitionsOf(SlotSet.of(slots), ring.partitions())) {
            if (cache.equals(settings.caches().get(cache.name()))) {
                int firstSlot = ring.firstSlot(partition);
                quorum.writeUnacknowledged(
                        RangeTombstone.key(cache.name(), firstSlot, ring.lastSlot(partition)),
                        RangeTombstone.evicting(upToTimestamp),
                        quorum.plans().plan(firstSlot, cache));
                addPartition(firstSlot, evicted);
            }
        }
        return evicted;
    }

    /** Evicts a key's value if its version still has the given timestamp. */
    void evict(Key key, long timestamp, Consumer<EvictionResult> callback) {
        CacheSettings cache = settings.caches().get(key.cache());
        if (cache == null) {
            callback.accept(EvictionResult.FAILED);
            return;
        }
        ReplicaPlan plan = quorum.plans().plan(key, cache.replicas());
        Consistency level = quorum.plans().rewriteLevel(plan);
        boolean seesAllRegions = levelOfAllRegions(plan) != null;
        if (!seesAllRegions && cache.sizeLimit().eviction().isForAllKeys() && plan.staysInRegion(cache.writeLevel())) {
            // Eviction by age needs all regions, so a region that accepts writes on its own must evict individually.
            // That can undo a change in another region, which a cache with global writes does not permit.
            level = quorum.plans().isAvailable(plan, level) ? level : Consistency.LOCAL_SERIAL;
        }
        update(
                key,
                level,
                (current, wallMillis) -> current != null
                                && current.version().timestamp() == timestamp
                                && mayEvict(key, current)
                                // An unreachable region may have added a message to a queue that seems unused here.
                                && (seesAllRegions ? !isPinned(current) : !PinnedCells.isPinned(current))
                        ? new UpdateFunction.Update.Put<>(
                                TypedValue.EVICTED,
                                Cell.evictionTombstoneExpiry(current.version()),
                                EvictionResult.CHANGED)
                        : new UpdateFunction.Update.Keep<>(EvictionResult.UNCHANGED),
                callback);
    }

    /** Returns whether the cache's settings, which may have changed since the value was selected, allow evicting it. */
    private boolean mayEvict(Key key, Cell.Live value) {
        CacheSettings cache = settings.caches().get(key.cache());
        return cache != null
                && settings.caches().isBounded(cache)
                && cache.sizeLimit().eviction().mayEvict(value.expiresAtMillis());
    }

    /**
     * Result of {@link #renewUsed}.
     *
     * @param renewed the number of values that got a new version
     * @param failedSlots all slots of the partitions in which a renewal failed; an eviction by age there would remove a
     *     used value
     */
    record Renewals(int renewed, BitSet failedSlots) {}

    /**
     * Protects recently used values from an eviction by age, by giving them a new version. Renews the values in
     * {@code slots} that are not newer than {@code upToTimestamp}, the most used first.
     *
     * @param isMainQueue whether the values are in S3-FIFO's main queue, where the use that promoted them no longer
     *     counts
     * @param limit the maximum number of renewals; may change while they run
     */
    void renewUsed(
            CacheSettings cache,
            long upToTimestamp,
            BitSet slots,
            boolean isMainQueue,
            IntSupplier limit,
            Consumer<Renewals> callback) {
        if (slots.isEmpty() || limit.getAsInt() == 0) {
            callback.accept(new Renewals(0, new BitSet()));
            return;
        }
        environment.storage().uses().find(cache.name(), upToTimestamp, MAX_RENEWAL_CANDIDATES, found -> {
            List<AccessCounters.AccessCount> candidates = found.stream()
                    .filter(used -> slots.get(used.key().slot()) && evictionsToSurvive(used, isMainQueue) > 0)
                    .sorted(Comparator.comparingInt(AccessCounters.AccessCount::uses)
                            .reversed())
                    .toList();
            BitSet failedSlots = new BitSet();
            BiConsumer<AccessCounters.AccessCount, Consumer<EvictionResult>> work = (used, done) ->
                    renew(cache, used.key(), upToTimestamp, evictionsToSurvive(used, isMainQueue), outcome -> {
                        if (outcome == EvictionResult.FAILED) {
                            addPartition(used.key().slot(), failedSlots);
                        }
                        done.accept(outcome);
                    });
            new ThrottledBatch<>(
                            environment.timers(),
                            candidates,
                            limit,
                            work,
                            renewed -> callback.accept(new Renewals(renewed, failedSlots)))
                    .start();
        });
    }

    private void addPartition(int slot, BitSet slots) {
        Ring ring = environment.ring().current();
        int firstSlot = ring.firstSlot(ring.partitionOf(slot));
        slots.set(firstSlot, firstSlot + ring.slotsPerPartition());
    }

    /**
     * Returns how many evictions a value may survive: one per use, except the use that promoted it from the small
     * queue.
     */
    private static int evictionsToSurvive(AccessCounters.AccessCount used, boolean isMainQueue) {
        return used.uses() - (isMainQueue && !used.isPromoted() ? 1 : 0);
    }

    /**
     * Renews a value unless it is newer than a timestamp. The renewal uses up one of the value's
     * {@code evictionsToSurvive}.
     */
    void renew(
            CacheSettings cache,
            Key key,
            long upToTimestamp,
            int evictionsToSurvive,
            Consumer<EvictionResult> callback) {
        // The local replica's write resets the use count, and may complete after the renewal. Reading the key waits for
        // that write, so the count that is set here remains.
        Consumer<EvictionResult> onDone = outcome -> environment.storage().read(key, ignored -> {
            int remaining = outcome == EvictionResult.FAILED
                    ? evictionsToSurvive
                    : Math.min(evictionsToSurvive - 1, MAX_USES_AFTER_RENEWAL);
            environment.storage().uses().set(new AccessCounters.AccessCount(key, remaining, true));
            callback.accept(outcome);
        });
        Consistency level = levelOfAllRegions(quorum.plans().plan(key, cache.replicas()));
        if (level == null) {
            // A renewal could undo a deletion in the unreachable region, so let the value be evicted.
            onDone.accept(EvictionResult.UNCHANGED);
        } else {
            update(key, level, new Renewal(upToTimestamp), onDone);
        }
    }

    /** Gives a value a new version, unless it is already newer than a timestamp. */
    private record Renewal(long upToTimestamp) implements UpdateFunction<EvictionResult> {

        @Override
        public Update<EvictionResult> apply(Cell.@Nullable Live current, long wallMillis) {
            return current != null && Long.compareUnsigned(current.version().timestamp(), upToTimestamp) <= 0
                    ? new Update.Put<>(current.value(), current.expiresAtMillis(), EvictionResult.CHANGED)
                    : new Update.Keep<>(EvictionResult.UNCHANGED);
        }

        @Override
        public boolean isRewrite() {
            return true;
        }
    }

    /** Returns the level at which an atomic operation sees the changes of every region, or null if one is unreachable. */
    private @Nullable Consistency levelOfAllRegions(ReplicaPlan plan) {
        Consistency level = quorum.plans().rewriteLevel(plan);
        return plan.isWithinLocalRegion() || level.equals(Consistency.EACH_QUORUM) ? level : null;
    }

    /** Changes a key atomically, unless its value is known to be gone. */
    private void update(
            Key key, Consistency level, UpdateFunction<EvictionResult> change, Consumer<EvictionResult> callback) {
        Storage.ReadOutcome.Found local = environment.storage().readFromMemory(key);
        if (local != null
                && local.cell() != null
                && Cell.visible(local.cell(), environment.clock().wallMillis()) == null) {
            callback.accept(EvictionResult.UNCHANGED);
            return;
        }
        quorum.updateInBackground(
                key,
                level,
                change,
                outcome -> callback.accept(
                        outcome instanceof CasOutcome.Done<EvictionResult> done
                                ? done.result()
                                : EvictionResult.FAILED));
    }
}
