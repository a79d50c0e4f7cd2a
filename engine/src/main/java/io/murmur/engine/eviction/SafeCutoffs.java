package io.murmur.engine.eviction;

import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Failure;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.read.KeysOutcome;
import io.murmur.spi.scan.KeysCall;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the partitions of one cache in which a range tombstone hides no
 * {@linkplain io.murmur.spi.atomic.PinnedCells pinned} cell (docs/design/eviction.md#queues-and-eviction). It asks
 * the replicas to list their pinned cells, and to reject new ones up to a timestamp, the <em>fence</em>. If they list
 * none, any cutoff up to the fence is safe. Confined to the shard's thread.
 */
final class SafeCutoffs {

    private static final int PAGE_SIZE = 1024;
    private static final long PAGE_TIMEOUT_NANOS = Duration.ofSeconds(3).toNanos();

    /** The interval at which the partitions with pinned cells are listed again. */
    private static final long RELIST_NANOS = Duration.ofSeconds(10).toNanos();

    private final QuorumEnvironment environment;
    private final QuorumShard quorum;

    /**
     * For each partition, the fence of the last listing that found no pinned cell. It remains valid if a replica
     * restarts, because the replicas log their fences.
     */
    private final Map<Integer, Long> fences = new HashMap<>();

    private final BitSet partitionsWithPinnedCells = new BitSet();
    private long relistedNanos;

    SafeCutoffs(QuorumEnvironment environment, QuorumShard quorum) {
        this.environment = environment;
        this.quorum = quorum;
        this.relistedNanos = environment.clock().monotonicNanos();
    }

    boolean isSafe(int partition, long cutoff) {
        return cutoff <= fences.getOrDefault(partition, 0L);
    }

    /**
     * Tries to make a cutoff {@linkplain #isSafe safe} in some partitions. Only one call may run at a time.
     *
     * @param partitions in ascending order
     * @param fence the timestamp up to which the replicas will reject pinned cells, at least the cutoff
     * @param onEnd called once, also after a failure
     */
    void raise(CacheSettings cache, List<Integer> partitions, long cutoff, long fence, Runnable onEnd) {
        if (environment.clock().monotonicNanos() - relistedNanos > RELIST_NANOS) {
            relistedNanos = environment.clock().monotonicNanos();
            partitionsWithPinnedCells.clear();
        }
        List<Integer> due = partitions.stream()
                .filter(partition -> !isSafe(partition, cutoff)
                        && !partitionsWithPinnedCells.get(partition)
                        && canList(cache, partition))
                .toList();
        list(cache.name(), ring().slotsOf(due), null, fence, onEnd);
    }

    /** Returns whether enough replicas are alive to find all pinned cells of a partition. */
    private boolean canList(CacheSettings cache, int partition) {
        ReplicaPlan plan = quorum.plans().plan(ring().firstSlot(partition), cache);
        return QuorumRule.intersectingAllMajorities(plan).isMetBy(quorum.plans().alive(plan), plan);
    }

    private void list(String cache, SlotSet slots, @Nullable Key after, long fence, Runnable onEnd) {
        if (slots.isEmpty()) {
            onEnd.run();
            return;
        }
        int first = ring().partitionOf(slots.first());
        Runnable skipFirst = () -> list(cache, slots.from(ring().lastSlot(first) + 1), null, fence, onEnd);
        if (partitionsWithPinnedCells.get(first)) {
            skipFirst.run();
            return;
        }
        long deadlineNanos = environment.clock().monotonicNanos() + PAGE_TIMEOUT_NANOS;
        quorum.keys(KeysCall.ofPinned(cache, slots, after, PAGE_SIZE, deadlineNanos, fence), outcome -> {
            switch (outcome) {
                case KeysOutcome.ListedKeys page -> {
                    record(slots, page, fence);
                    list(cache, page.rest(), page.last(), fence, onEnd);
                }
                // Only the first partition of a request can cause this failure, so continue with the next partition.
                case KeysOutcome.Failed failed
                when failed.failure() instanceof Failure.StorageFailed -> skipFirst.run();
                case KeysOutcome.Failed ignored -> onEnd.run();
            }
        });
    }

    private void record(SlotSet slots, KeysOutcome.ListedKeys page, long fence) {
        Ring ring = ring();
        page.live().forEach(key -> partitionsWithPinnedCells.set(ring.partitionOf(key.slot())));
        for (int partition : ring.partitionsOf(slots, ring.partitions())) {
            if (partitionsWithPinnedCells.get(partition)) {
                // The pinned cell may be older than the previous fence, if its write did not wait for a majority.
                fences.remove(partition);
            } else if (ring.lastSlot(partition) < page.rest().first()) {
                fences.put(partition, fence);
            }
        }
    }

    private Ring ring() {
        return environment.ring().current();
    }
}
