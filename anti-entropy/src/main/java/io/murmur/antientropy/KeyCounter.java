package io.murmur.antientropy;

import io.murmur.model.SlotSet;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncRequest;
import io.murmur.spi.Storage.CountStep;
import io.murmur.spi.Storage.KeySetDigest;
import io.murmur.spi.scan.SteppedScan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Counts the live keys of partitions for one request (docs/design/reads.md#key-counts-and-scans). It stops after
 * {@link CacheScan#MAX_DURATION}, and the storage keeps its progress for the next request. Confined to the shard's
 * thread.
 */
final class KeyCounter {

    private final SyncEnvironment environment;
    private final SyncRequest.CountKeys request;
    private final BiConsumer<SteppedScan.Result, List<Optional<KeySetDigest>>> callback;
    private final int slotsPerPartition;
    private final List<Optional<KeySetDigest>> digests = new ArrayList<>();
    private final long endNanos;
    private SlotSet rest;

    /**
     * Creates a counter, which the caller must {@link #step start}.
     *
     * @param callback receives the results of the first partitions, which may be none
     */
    KeyCounter(
            SyncEnvironment environment,
            SyncRequest.CountKeys request,
            List<Integer> partitions,
            BiConsumer<SteppedScan.Result, List<Optional<KeySetDigest>>> callback) {
        Ring ring = environment.ring().current();
        this.environment = environment;
        this.request = request;
        this.callback = callback;
        this.slotsPerPartition = ring.slotsPerPartition();
        this.rest = ring.slotsOf(partitions);
        this.endNanos = environment.clock().monotonicNanos() + CacheScan.MAX_DURATION.toNanos();
    }

    void step() {
        environment.storage().countKeys(request.cache(), rest, slotsPerPartition, request.wallMillis(), outcome -> {
            switch (outcome) {
                case CountStep.Refused refused ->
                    callback.accept(new SteppedScan.Result.Refused(refused.fault(), refused.detail()), List.of());
                case CountStep.Counted counted -> onCounted(counted.partitions());
            }
        });
    }

    private void onCounted(List<Optional<KeySetDigest>> partitions) {
        for (Optional<KeySetDigest> digest : partitions) {
            digests.add(digest);
            rest = rest.from(rest.first() + slotsPerPartition);
        }
        if (rest.isEmpty() || environment.clock().monotonicNanos() - endNanos >= 0) {
            callback.accept(new SteppedScan.Result.Completed(), digests);
        } else {
            environment.timers().after(Duration.ZERO, this::step);
        }
    }
}
