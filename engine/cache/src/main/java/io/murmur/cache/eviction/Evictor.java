package io.murmur.cache.eviction;

import io.murmur.cache.eviction.ShardSample.Value;
import io.murmur.cluster.AccessCounters;
import io.murmur.cluster.Storage;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.ListIterator;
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
 * Corbató 1968).
 *
 * <p><b>Individually.</b> An atomic operation replaces the value with an {@linkplain Cell#evictionTombstoneExpiry
 * eviction tombstone}, unless the key has been overwritten.
 *
 * <p>Confined to the shard's thread.
 */
final class Evictor {

    /** Maximum concurrent atomic operations per eviction. */
    private static final int MAX_IN_FLIGHT = 32;

    /** Maximum used values considered for renewal per eviction. Any further ones are evicted. */
    private static final int MAX_RENEWAL_CANDIDATES = 150_000;

    /**
     * Highest use count that a renewed value keeps. It is below saturation, so that {@link AccessReporter} reports the
     * next read to the other replicas, whose counts the renewal has reset.
     */
    private static final int MAX_USES_AFTER_RENEWAL = AccessCounters.MAX_USES - 2;

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final QuorumShard quorum;

    Evictor(QuorumEnvironment environment, QuorumSettings settings, QuorumShard quorum) {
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

    /**
     * Evicts all values up to a timestamp from the partitions that contain any of the slots. Does not wait for replies.
     */
    void evictByAge(CacheSettings cache, long upToTimestamp, BitSet slots) {
        Ring ring = environment.ring().current();
        slots.stream()
                .map(ring::partitionOf)
                .distinct()
                .filter(partition -> mayEvictIn(ring, partition))
                .forEach(partition -> {
                    int firstSlot = ring.firstSlot(partition);
                    quorum.writeUnacknowledged(
                            RangeTombstone.key(cache.name(), firstSlot, firstSlot + ring.slotsPerPartition() - 1),
                            RangeTombstone.evicting(upToTimestamp),
                            quorum.plans().plan(firstSlot, cache));
                });
    }

    /**
     * Evicts individual values.
     *
     * @param isStillChosen checked just before each eviction, which may be long after the value was chosen
     * @param callback receives the number of evicted values
     */
    void evictEach(List<Value> values, Predicate<Value> isStillChosen, IntConsumer callback) {
        new ThrottledBatch<>(
                        values,
                        () -> Integer.MAX_VALUE,
                        (value, done) -> {
                            if (isStillChosen.test(value)) {
                                evict(value, done);
                            } else {
                                done.accept(EvictionResult.UNCHANGED);
                            }
                        },
                        callback)
                .start();
    }

    private void evict(Value value, Consumer<EvictionResult> callback) {
        update(
                value.key(),
                (current, wallMillis) -> current != null
                                && current.version().timestamp() == value.timestamp()
                                && mayEvict(value.key(), current)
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
            BiConsumer<AccessCounters.AccessCount, Consumer<EvictionResult>> work =
                    (used, done) -> renew(used.key(), upToTimestamp, evictionsToSurvive(used, isMainQueue), outcome -> {
                        if (outcome == EvictionResult.FAILED) {
                            addPartition(used.key(), failedSlots);
                        }
                        done.accept(outcome);
                    });
            new ThrottledBatch<>(
                            candidates, limit, work, renewed -> callback.accept(new Renewals(renewed, failedSlots)))
                    .start();
        });
    }

    private void addPartition(Key key, BitSet slots) {
        Ring ring = environment.ring().current();
        int firstSlot = ring.firstSlot(ring.partitionOf(key.slot()));
        slots.set(firstSlot, firstSlot + ring.slotsPerPartition());
    }

    /**
     * Returns how many evictions a value may survive: one per use, except the use that promoted it from the small
     * queue.
     */
    private static int evictionsToSurvive(AccessCounters.AccessCount used, boolean isMainQueue) {
        return used.uses() - (isMainQueue && !used.isPromoted() ? 1 : 0);
    }

    private void renew(Key key, long upToTimestamp, int evictionsToSurvive, Consumer<EvictionResult> callback) {
        update(
                key,
                new Renewal(upToTimestamp),
                // Other replicas may have replied first. The read waits for the local write, which resets the use
                // count.
                outcome -> environment.storage().read(key, ignored -> {
                    int remaining = outcome == EvictionResult.FAILED
                            ? evictionsToSurvive
                            : Math.min(evictionsToSurvive - 1, MAX_USES_AFTER_RENEWAL);
                    environment.storage().uses().set(new AccessCounters.AccessCount(key, remaining, true));
                    callback.accept(outcome);
                }));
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

    private enum EvictionResult {
        CHANGED,
        UNCHANGED,
        FAILED
    }

    /** Changes a key atomically, unless its value is known to be gone. */
    private void update(Key key, UpdateFunction<EvictionResult> change, Consumer<EvictionResult> callback) {
        Storage.ReadOutcome.Found local = environment.storage().readFromMemory(key);
        if (local != null
                && local.cell() != null
                && Cell.visible(local.cell(), environment.clock().wallMillis()) == null) {
            callback.accept(EvictionResult.UNCHANGED);
            return;
        }
        CacheSettings cache = settings.caches().get(key.cache());
        if (cache == null) {
            callback.accept(EvictionResult.FAILED);
            return;
        }
        ReplicaPlan plan = quorum.plans().plan(key, cache.replicas());
        Consistency level = quorum.plans().rewriteLevel(plan);
        if (change.isRewrite() && !plan.isWithinLocalRegion() && !level.equals(Consistency.EACH_QUORUM)) {
            // A renewal could undo a deletion in the unreachable region, so let the value be evicted.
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

    /** Runs an operation on each item with bounded concurrency, yielding to the event loop between items. */
    private final class ThrottledBatch<T> {

        private final ListIterator<T> remaining;
        private final IntSupplier limit;
        private final BiConsumer<T, Consumer<EvictionResult>> work;
        private final IntConsumer callback;
        private int workers = MAX_IN_FLIGHT;
        private int changed;

        ThrottledBatch(
                List<T> all, IntSupplier limit, BiConsumer<T, Consumer<EvictionResult>> work, IntConsumer callback) {
            this.remaining = all.listIterator();
            this.limit = limit;
            this.work = work;
            this.callback = callback;
        }

        void start() {
            for (int worker = 0; worker < MAX_IN_FLIGHT; worker++) {
                next();
            }
        }

        private void next() {
            if (remaining.hasNext() && remaining.nextIndex() < limit.getAsInt()) {
                work.accept(remaining.next(), outcome -> {
                    changed += outcome == EvictionResult.CHANGED ? 1 : 0;
                    environment.timers().after(Duration.ZERO, this::next);
                });
            } else if (--workers == 0) {
                callback.accept(changed);
            }
        }
    }
}
