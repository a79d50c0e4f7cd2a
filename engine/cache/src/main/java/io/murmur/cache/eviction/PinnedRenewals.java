package io.murmur.cache.eviction;

import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Failure;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.read.KeysCall;
import io.murmur.quorum.read.KeysOutcome;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Fences some partitions of a cache up to a cutoff, renews their {@linkplain io.murmur.cluster.atomic.PinnedCells pinned}
 * cells a page of keys at a time, and raises their {@link SafeCutoffs} (decision 0073). Confined to the shard's thread.
 */
final class PinnedRenewals {

    private static final int PAGE_SIZE = 1024;
    private static final long PAGE_TIMEOUT_NANOS = Duration.ofSeconds(3).toNanos();

    private final QuorumEnvironment environment;
    private final QuorumShard quorum;
    private final String cache;
    private final SafeCutoffs safeCutoffs;
    private final long cutoff;
    private final BiConsumer<Key, Consumer<EvictionResult>> renewal;
    private final Deque<Integer> unfinishedPartitions = new ArrayDeque<>();
    private final BitSet failedPartitions = new BitSet();
    private final IntConsumer onRenewed;
    private final Runnable onEnd;

    /**
     * Creates the renewals for evictions up to the timestamp {@code cutoff}. The caller must {@link #start} them.
     *
     * @param renewal stores a cell above the cutoff on a majority, or fails
     * @param onRenewed receives each partition in which such an eviction can no longer hide an acknowledged pinned cell
     * @param onEnd called once, even if some partitions have failed
     */
    PinnedRenewals(
            QuorumEnvironment environment,
            QuorumShard quorum,
            String cache,
            SafeCutoffs safeCutoffs,
            long cutoff,
            BiConsumer<Key, Consumer<EvictionResult>> renewal,
            IntConsumer onRenewed,
            Runnable onEnd) {
        this.environment = environment;
        this.quorum = quorum;
        this.cache = cache;
        this.safeCutoffs = safeCutoffs;
        this.cutoff = cutoff;
        this.renewal = renewal;
        this.onRenewed = onRenewed;
        this.onEnd = onEnd;
    }

    /** Starts with the first of the partitions, which must be in ascending order. */
    void start(List<Integer> partitions) {
        unfinishedPartitions.addAll(partitions);
        resume(ring().slotsOf(partitions), null);
    }

    /** Finishes the partitions before the remaining slots, and lists the next page. */
    private void resume(SlotSet rest, @Nullable Key after) {
        while (!unfinishedPartitions.isEmpty() && ring().lastSlot(unfinishedPartitions.getFirst()) < rest.first()) {
            int partition = unfinishedPartitions.removeFirst();
            if (!failedPartitions.get(partition)) {
                safeCutoffs.raise(partition, cutoff);
                onRenewed.accept(partition);
            }
        }
        if (rest.isEmpty()) {
            onEnd.run();
            return;
        }
        long deadlineNanos = environment.clock().monotonicNanos() + PAGE_TIMEOUT_NANOS;
        quorum.keys(KeysCall.ofPinned(cache, rest, after, PAGE_SIZE, deadlineNanos, cutoff), outcome -> {
            switch (outcome) {
                case KeysOutcome.ListedKeys page -> renewAll(page);
                case KeysOutcome.Failed failed
                when failed.failure() instanceof Failure.StorageFailed -> {
                    // A page fails in this way only because of its first partition.
                    int damaged = unfinishedPartitions.removeFirst();
                    resume(rest.from(ring().lastSlot(damaged) + 1), null);
                }
                case KeysOutcome.Failed ignored -> onEnd.run();
            }
        });
    }

    private void renewAll(KeysOutcome.ListedKeys page) {
        new ThrottledBatch<>(
                        environment.timers(),
                        page.live(),
                        page.live()::size,
                        this::renew,
                        renewed -> resume(page.rest(), page.last()))
                .start();
    }

    private void renew(Key key, Consumer<EvictionResult> callback) {
        int partition = ring().partitionOf(key.slot());
        safeCutoffs.onPinnedCellFound(partition);
        if (failedPartitions.get(partition)) {
            callback.accept(EvictionResult.FAILED);
            return;
        }
        renewal.accept(key, result -> {
            if (result == EvictionResult.FAILED) {
                failedPartitions.set(partition);
            }
            callback.accept(result);
        });
    }

    private Ring ring() {
        return environment.ring().current();
    }
}
