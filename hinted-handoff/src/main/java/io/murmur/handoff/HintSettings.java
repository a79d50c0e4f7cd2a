package io.murmur.handoff;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.model.Units;
import io.murmur.spi.HeapShare;
import java.time.Duration;

/**
 * Settings of a shard's hinted handoff.
 *
 * @param shard the shard index, 0 to 255; stored in the low 8 bits of request ids to route replies
 * @param shards the number of shards; a shard replays the files whose shard index equals its own modulo this number
 * @param window the age, by cell version, at which a hint expires; purge boundaries rely on it (invariant 5)
 * @param segmentBytes the target size of a hint file
 * @param liveTargetHintsPerSecond the rate limit for storing hints for a live node, so that a slow node is not
 *     overloaded further
 * @param liveTargetBytesPerSecond the same limit in bytes
 */
public record HintSettings(
        int shard,
        int shards,
        Duration window,
        int segmentBytes,
        int liveTargetHintsPerSecond,
        long liveTargetBytesPerSecond,
        HintLimits bounds,
        HintDeliverySettings delivery) {

    public HintSettings {
        checkArgument(
                shard >= 0 && shard <= 255 && shards > shard,
                "shard must be 0 to 255 and less than the shard count: shard=%s, shards=%s",
                shard,
                shards);
        if (window.compareTo(delivery.requestTimeout()) <= 0) {
            throw new IllegalArgumentException(
                    "the hint window must exceed the request timeout: " + Units.duration(window));
        }
    }

    /** Returns the defaults for a node's heap, with the per-node limits divided among the shards. */
    public static HintSettings of(int shard, int shards, long heapBytes, Duration window) {
        return new HintSettings(
                shard,
                shards,
                window,
                4 << 20,
                Math.max(1, 1_000 / shards),
                Math.max(1, (1L << 20) / shards),
                new HintLimits(
                        (1L << 30) / shards,
                        (4L << 30) / shards,
                        HeapShare.HINT_INDEX.of(heapBytes) / shards,
                        // A waiting hint is in memory both as a cell and encoded.
                        HeapShare.HINT_WRITES.of(heapBytes) / 2 / shards,
                        0.10),
                new HintDeliverySettings(
                        Math.max(1, (1L << 20) / shards),
                        Math.max(1, (64L << 10) / shards),
                        Math.max(1, (16L << 20) / shards),
                        64,
                        256 << 10,
                        Duration.ofSeconds(2),
                        Duration.ofSeconds(2),
                        Duration.ofMillis(500),
                        Duration.ofSeconds(30),
                        5));
    }
}
