package io.murmur.engine.eviction;

import io.murmur.model.CacheSettings;
import io.murmur.model.SlotSet;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/**
 * Evicts the oldest values of one cache and shard with range tombstones, after renewing the used ones. Confined to the
 * shard's thread.
 */
final class RangeEviction {

    /** The minimum age of the values that a range tombstone evicts. Younger ones may be in flight to other replicas. */
    private static final long MIN_AGE_MILLIS = 500;

    /**
     * The time after which {@link SafeCutoffs} counts as slow, and values are evicted individually until it has listed
     * the pinned cells. A listing takes this long if a replica has just failed, or must first scan a large cache.
     */
    private static final Duration SLOW_LISTING = Duration.ofMillis(500);

    private final QuorumEnvironment environment;
    private final Evictor evictor;
    private final SafeCutoffs safeCutoffs;
    private final BitSet unsafeSlots = new BitSet();
    private boolean isRunning;
    private boolean isListingSlow;

    RangeEviction(QuorumEnvironment environment, Evictor evictor, SafeCutoffs safeCutoffs) {
        this.environment = environment;
        this.evictor = evictor;
        this.safeCutoffs = safeCutoffs;
    }

    /**
     * The result of an eviction.
     *
     * @param slots the slots that got a range tombstone
     */
    record Result(BitSet slots, Evictor.Renewals renewals) {}

    boolean isRunning() {
        return isRunning;
    }

    /**
     * Returns the subset of the slots that needs individual evictions, because their partitions may have a pinned cell.
     */
    BitSet unsafeOf(BitSet slots) {
        BitSet unsafe = (BitSet) slots.clone();
        if (!isListingSlow) {
            unsafe.and(unsafeSlots);
        }
        return unsafe;
    }

    /** Returns the highest timestamp that a range tombstone may hide now. */
    long maxCutoff() {
        return Version.before(environment.clock().wallMillis() - MIN_AGE_MILLIS).timestamp();
    }

    /**
     * Evicts the values up to a timestamp from the partitions of some slots. Skips a partition if it may have a pinned
     * cell, or if a renewal fails.
     *
     * @see Evictor#renewUsed
     */
    void start(
            CacheSettings cache,
            long cutoff,
            BitSet slots,
            boolean isMainQueue,
            IntSupplier maxRenewals,
            Consumer<Result> callback) {
        Ring ring = environment.ring().current();
        List<Integer> partitions = ring.partitionsOf(SlotSet.of(slots), ring.partitions());
        // Put the fence halfway between the cutoff and the present, so that the next evictions need not list the pinned
        // cells again.
        long fence = cutoff + Math.max(0, maxCutoff() - cutoff) / 2;
        isRunning = true;
        Timers.Timer slow = environment.timers().after(SLOW_LISTING, () -> isListingSlow = true);
        safeCutoffs.raise(cache, partitions, cutoff, fence, () -> {
            slow.cancel();
            isListingSlow = false;
            BitSet safe = new BitSet();
            for (int partition : partitions) {
                boolean isSafe = safeCutoffs.isSafe(partition, cutoff);
                safe.set(ring.firstSlot(partition), ring.lastSlot(partition) + 1, isSafe);
                unsafeSlots.set(ring.firstSlot(partition), ring.lastSlot(partition) + 1, !isSafe);
            }
            evictor.renewUsed(cache, cutoff, safe, isMainQueue, maxRenewals, renewals -> {
                safe.andNot(renewals.failedSlots());
                isRunning = false;
                callback.accept(new Result(evictor.writeRangeTombstones(cache, cutoff, safe), renewals));
            });
        });
    }
}
