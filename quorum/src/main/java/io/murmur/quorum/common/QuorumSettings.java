package io.murmur.quorum.common;

import io.murmur.model.CacheSettings;
import io.murmur.model.Limits;
import io.murmur.model.ring.Caches;
import io.murmur.spi.HeapShare;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Settings of a shard's coordinators and replica.
 *
 * @param caches the existing caches; requests for other caches are rejected
 * @param limits the size limits of keys and values
 * @param readTimeout the maximum duration of a read, even if the caller's deadline is later
 * @param writeTimeout the maximum duration of a write, even if the caller's deadline is later
 * @param maxClockDrift how far a version may be ahead of a replica's clock before it is rejected
 * @param maxPending the maximum number of requests in flight; further requests are rejected as overloaded
 * @param maxReplyBytes the maximum total value size in one GetAll reply; keys beyond it fail with a specific error
 * @param hedgeShare the maximum number of hedged requests, as a fraction of all reads, 0 to 1
 * @param backgroundRepairShare the fraction of reads at ONE that trigger a background read repair, 0 to 1
 * @param minPurgeAge the minimum age at which replicas purge tombstones and expired cells
 * @param slowThresholdNanos supplies the duration from which an operation reports its trace to the node's slow log;
 *     thread-safe
 * @param shard the index of this shard, 0 to 255; request ids carry it in their low 8 bits to route replies
 * @param shards the number of shards of this node; partition p belongs to shard {@code p % shards}
 * @param heapBytes the size of the node's heap, from which each {@link HeapShare} is computed
 */
public record QuorumSettings(
        Caches caches,
        Limits limits,
        Duration readTimeout,
        Duration writeTimeout,
        Duration maxClockDrift,
        int maxPending,
        long maxReplyBytes,
        double hedgeShare,
        double backgroundRepairShare,
        Duration minPurgeAge,
        LongSupplier slowThresholdNanos,
        int shard,
        int shards,
        long heapBytes) {

    /** Returns the default settings for a fixed set of caches; see {@link #of(Caches, int)}. */
    public static QuorumSettings of(Map<String, CacheSettings> caches, int shard) {
        return of(Caches.of(caches), shard);
    }

    /** Returns the default settings for these caches on a node with one shard. */
    public static QuorumSettings of(Caches caches, int shard) {
        return of(caches, shard, 1, Duration.ofMinutes(3 * 60 + 10));
    }

    /** Returns the default settings for one of several shards, with the given minimum purge age. */
    public static QuorumSettings of(Caches caches, int shard, int shards, Duration minPurgeAge) {
        return new QuorumSettings(
                caches,
                Limits.DEFAULT,
                Duration.ofMillis(500),
                Duration.ofSeconds(1),
                Duration.ofMillis(500),
                16_384,
                8 << 20,
                0.05,
                0.01,
                minPurgeAge,
                () -> TimeUnit.MILLISECONDS.toNanos(50),
                shard,
                shards,
                HeapShare.AMPLE_HEAP_BYTES);
    }

    /** Returns whether this shard coordinates the requests for a partition. */
    public boolean handlesPartition(int partition) {
        return partition % shards == shard % shards;
    }

    /** Returns the number of bytes of a {@link HeapShare} that this shard may use. */
    public long bytes(HeapShare share) {
        return share.of(heapBytes) / shards;
    }
}
