package io.murmur.antientropy;

import static io.murmur.model.Checks.checkArgument;

import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Settings of a shard's anti-entropy.
 *
 * @param shard the shard index, 0 to 255; stored in the low 8 bits of request ids to route replies
 * @param shards the number of shards; partition p belongs to shard p mod shards
 * @param bytesPerSecond the shard's transfer rate limit across all partitions, at least 1
 * @param pageBytes target reply size, 1 KiB to 8 MiB; a single entry may exceed it
 * @param requestTimeout timeout of the first attempt; doubles on retries
 * @param minBackoff initial retry backoff
 * @param maxBackoff maximum retry backoff
 * @param maxServed maximum number of requests served concurrently; more are rejected as overloaded
 * @param maxParked maximum number of requests waiting for a newer ring; more are rejected as overloaded
 * @param roundInterval maximum interval between repairs of a partition
 * @param purgeAfter how far the purge boundary lies before the start of a completed repair: the hint window plus a
 *     margin for clock skew and hints in flight
 * @param replicas supplies the current replication factor for each cache name
 */
public record SyncSettings(
        int shard,
        int shards,
        long bytesPerSecond,
        int pageBytes,
        Duration requestTimeout,
        Duration minBackoff,
        Duration maxBackoff,
        int maxServed,
        int maxParked,
        Duration roundInterval,
        Duration purgeAfter,
        Supplier<Map<String, Integer>> replicas) {

    public SyncSettings {
        checkArgument(
                shard >= 0 && shard <= 255 && shards > shard,
                "shard must be 0 to 255 and less than the shard count: shard=%s, shards=%s",
                shard,
                shards);
        checkArgument(bytesPerSecond >= 1, "bytes per second must be at least 1: %s", bytesPerSecond);
        checkArgument(
                roundInterval.isPositive() && purgeAfter.isPositive(),
                "durations must be positive: roundInterval=%s, purgeAfter=%s",
                roundInterval,
                purgeAfter);
    }

    /** Returns the given settings, with defaults for those that cannot be configured. */
    public static SyncSettings of(
            int shard,
            int shards,
            long bytesPerSecond,
            Duration roundInterval,
            Duration purgeAfter,
            Supplier<Map<String, Integer>> replicas) {
        return new SyncSettings(
                shard,
                shards,
                bytesPerSecond,
                256 << 10,
                Duration.ofSeconds(10),
                Duration.ofMillis(100),
                Duration.ofSeconds(10),
                16,
                64,
                roundInterval,
                purgeAfter,
                replicas);
    }
}
