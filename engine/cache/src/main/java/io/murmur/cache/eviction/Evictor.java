package io.murmur.cache.eviction;

import io.murmur.cache.eviction.ShardSample.Value;
import io.murmur.cluster.AccessCounters;
import io.murmur.cluster.Storage;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.PinnedCells;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SlotSet;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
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
 * Corbató 1968). So are {@linkplain PinnedCells pinned} cells, without exception ({@link PinnedRenewals}).
 *
 * <p><b>Individually.</b> An atomic operation replaces the value with an {@linkplain Cell#evictionTombstoneExpiry
 * eviction tombstone}, unless the key has been overwritten.
 *
 * <p>Confined to the shard's thread.
 */
final class Evictor {

    /** Maximum used values considered for renewal per eviction. Any further ones are evicted. */
    private static final int MAX_RENEWAL_CANDIDATES = 150_000;

    /**
     * Highest use count that a renewed value keeps. It is below saturation, so that {@link AccessReporter} reports the
     * next read to the other replicas, whose counts the renewal has reset.
     */
    private static final int MAX_USES_AFTER_RENEWAL = AccessCounters.MAX_USES - 2;

    /** Younger values are not evicted by age, because they may still be in flight to other replicas. */
    private static final long MIN_AGE_MILLIS = 2_000;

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
     * Returns the slots in which this shard evicts. Partitions that a membership change moves are skipped.
     *
     * @param inAllPartitions whether to include all partitions that this node owns, not only those of which it is the
     *     first live replica
     */
    BitSet slots(CacheSettings cache, boolean inAllPartitions) {
        Ring ring = environment.ring().current();
        BitSet slots = new BitSet();
        for (int partition = 0; partition < ring.partitions(); partition++) {
            if (settings.handlesPartition(partition) && mayEvictIn(ring, partition)) {
                int firstSlot = ring.firstSlot(partition);
                ReplicaPlan plan = quorum.plans().plan(firstSlot, cache);
                if (plan.self() >= 0
                        && (inAllPartitions
                                || Integer.numberOfTrailingZeros(quorum.plans().alive(plan)) == plan.self())) {
                    slots.set(firstSlot, firstSlot + ring.slotsPerPartition());
                }
            }
        }
        return slots;
    }

    /** Eviction continues while a replication factor changes, because that moves every partition. */
    private static boolean mayEvictIn(Ring ring, int partition) {
        return !ring.isMoving(partition) || ring.replicationChange() != null;
    }

    /** Returns whether no policy may evict a value. */
    boolean isPinned(Cell.Live value) {
        return PinnedCells.isPinned(value)
                && !unusedQueues.contains(value, environment.clock().wallMillis());
    }

    /** Returns the slots of those partitions in which an eviction by age needs a listing that too few replicas can serve. */
    BitSet unavailableSlots(CacheSettings cache, SafeCutoffs safeCutoffs, long upToTimestamp, BitSet slots) {
        BitSet unavailable = new BitSet();
        for (int partition : partitionsOf(slots)) {
            if (needsListing(partition, safeCutoffs, upToTimestamp) && !canList(cache, partition)) {
                addPartition(environment.ring().current().firstSlot(partition), unavailable);
            }
        }

        return unavailable;
    }

    private static boolean needsListing(int partition, SafeCutoffs safeCutoffs, long upToTimestamp) {
        return !safeCutoffs.isSafe(partition, upToTimestamp);
    }

    /** Returns whether enough replicas are alive to find all pinned cells of a partition. */
    private boolean canList(CacheSettings cache, int partition) {
        ReplicaPlan plan = quorum.plans().plan(environment.ring().current().firstSlot(partition), cache);
        return QuorumRule.intersectingAllMajorities(plan).isMetBy(quorum.plans().alive(plan), plan);
    }

    /** Returns the highest timestamp that an eviction by age may hide now. */
    long maxCutoff() {
        return Version.before(environment.clock().wallMillis() - MIN_AGE_MILLIS).timestamp();
    }

    private List<Integer> partitionsOf(BitSet slots) {
        Ring ring = environment.ring().current();
        return ring.partitionsOf(SlotSet.of(slots), ring.partitions());
    }

    /**
     * Evicts all values up to a timestamp, except pinned ones, from the partitions that contain any of the slots. Skips a
     * partition if its pinned cells cannot be renewed, or the cache's settings have changed.
     *
     * @param callback receives the slots of the partitions that were not skipped
     */
    void evictByAge(
            CacheSettings cache, SafeCutoffs safeCutoffs, long upToTimestamp, BitSet slots, Consumer<BitSet> callback) {
        BitSet evicted = new BitSet();
        IntConsumer evictPartition = partition -> {
            Ring ring = environment.ring().current();
            if (mayEvictIn(ring, partition) && cache.equals(settings.caches().get(cache.name()))) {
                int firstSlot = ring.firstSlot(partition);
                quorum.writeUnacknowledged(
                        RangeTombstone.key(cache.name(), firstSlot, ring.lastSlot(partition)),
                        RangeTombstone.evicting(upToTimestamp),
                        quorum.plans().plan(firstSlot, cache));
                addPartition(firstSlot, evicted);
            }
        };
        List<Integer> unsafe = new ArrayList<>();
        for (int partition : partitionsOf(slots)) {
            if (needsListing(partition, safeCutoffs, upToTimestamp)) {
                unsafe.add(partition);
            } else {
                evictPartition.accept(partition);
            }
        }

        // One listing serves all evictions until the cutoff has moved halfway to the present.
        long fence = upToTimestamp + Math.max(0, maxCutoff() - upToTimestamp) / 2;
        new PinnedRenewals(
                        environment,
                        quorum,
                        cache.name(),
                        safeCutoffs,
                        fence,
                        (key, done) -> renewPinned(cache, key, fence, done),
                        evictPartition,
                        () -> callback.accept(evicted))
                .start(unsafe);
    }

    /**
     * Raises the safe cutoffs almost to the present, in all owned partitions without pinned cells. If replicas then become
     * unreachable, eviction by age can continue until all present values are gone.
     */
    void fenceInAdvance(CacheSettings cache, SafeCutoffs safeCutoffs, Runnable onEnd) {
        long fence = maxCutoff();
        new PinnedRenewals(
                        environment,
                        quorum,
                        cache.name(),
                        safeCutoffs,
                        fence,
                        (key, done) -> done.accept(EvictionResult.FAILED),
                        partition -> {},
                        onEnd)
                .start(partitionsOf(slots(cache, true)).stream()
                        .filter(partition -> needsListing(partition, safeCutoffs, fence) && canList(cache, partition))
                        .toList());
    }

    /**
     * Evicts individual values.
     *
     * @param isStillChosen checked just before each eviction, which may be long after the value was chosen
     * @param callback receives the number of evicted values
     */
    void evictEach(List<Value> values, Predicate<Value> isStillChosen, IntConsumer callback) {
        new ThrottledBatch<>(
                        environment.timers(),
                        values,
                        () -> Integer.MAX_VALUE,
                        (value, done) -> {
                            if (isStillChosen.test(value)) {
                                evict(value.key(), value.timestamp(), done);
                            } else {
                                done.accept(EvictionResult.UNCHANGED);
                            }
                        },
                        callback)
                .start();
    }

    /** Evicts a key's value if its version still has the given timestamp. */
    private void evict(Key key, long timestamp, Consumer<EvictionResult> callback) {
        CacheSettings cache = settings.caches().get(key.cache());
        if (cache == null) {
            callback.accept(EvictionResult.FAILED);
            return;
        }
        ReplicaPlan plan = quorum.plans().plan(key, cache.replicas());
        Consistency level = quorum.plans().rewriteLevel(plan);
        boolean seesAllRegions = levelOfAllRegions(plan) != null;
        if (!seesAllRegions && cache.sizeLimit().eviction().isAccessBased()) {
            // Eviction by age is impossible now, so each region must be able to evict on its own.
            level = quorum.plans().isAvailable(plan, level) ? level : Consistency.LOCAL_SERIAL;
        }
        update(
                key,
                level,
                (current, wallMillis) -> current != null
                                && current.version().timestamp() == timestamp
                                && mayEvict(key, current)
                                // Another region may have sent a message to a queue that is unused here.
                                && (seesAllRegions ? !isPinned(current) : !PinnedCells.isPinned(current))
                        ? new UpdateFunction.Update.Put<>(
                                TypedValue.EVICTED,
                                Cell.evictionTombstoneExpiry(current.version()),
                                EvictionResult.CHANGED)
                        : new UpdateFunction.Update.Keep<>(EvictionResult.UNCHANGED),
                callback);
    }

    /**
     * Returns whether the cache's settings still allow evicting the value. They may have changed since it was selected.
     */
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

    /** Returns all slots of the partitions that contain the given ones, because a range tombstone covers them all. */
    BitSet wholePartitionsOf(int[] slots) {
        BitSet whole = new BitSet();
        for (int slot : slots) {
            addPartition(slot, whole);
        }
        return whole;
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

    private void renew(
            CacheSettings cache,
            Key key,
            long upToTimestamp,
            int evictionsToSurvive,
            Consumer<EvictionResult> callback) {
        // Other replicas may have replied first. The read waits for the local write, which resets the use count.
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

    /** Rewrites a key whatever it holds, which supersedes any write in flight. Returns whether it is an unused queue. */
    private record PinnedRenewal(UnusedQueues unusedQueues) implements UpdateFunction<Boolean> {

        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            return current == null
                    ? new Update.Keep<>(false)
                    : new Update.Put<>(
                            current.value(), current.expiresAtMillis(), unusedQueues.contains(current, wallMillis));
        }

        @Override
        public boolean isRewrite() {
            return true;
        }

        @Override
        public boolean isFence() {
            return true;
        }
    }

    /** Gives a key a version above {@code cutoff}, and then evicts it if it is an unused queue. */
    private void renewPinned(CacheSettings cache, Key key, long cutoff, Consumer<EvictionResult> callback) {
        Consistency level = levelOfAllRegions(quorum.plans().plan(key, cache.replicas()));
        if (level == null) {
            callback.accept(EvictionResult.FAILED);
            return;
        }
        quorum.updateInBackground(key, level, new PinnedRenewal(unusedQueues), outcome -> {
            // The renewal may have joined a batch whose ballot was prepared long ago.
            if (!(outcome instanceof CasOutcome.Done<Boolean> done)
                    || done.version() == null
                    || done.version().timestamp() <= cutoff) {
                callback.accept(EvictionResult.FAILED);
            } else if (done.result()) {
                evict(key, done.version().timestamp(), ignored -> callback.accept(EvictionResult.CHANGED));
            } else {
                callback.accept(EvictionResult.CHANGED);
            }
        });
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
