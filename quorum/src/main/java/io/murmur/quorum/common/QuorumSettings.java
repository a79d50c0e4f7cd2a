package io.murmur.quorum.common;

import io.murmur.model.CacheSettings;
import io.murmur.model.Limits;
import io.murmur.model.ring.Caches;
import java.time.Duration;
import java.util.Map;

/**
 * Settings of a shard's coordinators and replica.
 *
 * @param caches that there are; a call that names another is refused
 * @param limits of keys and values
 * @param readTimeout the longest a read may take, whatever the caller allows
 * @param writeTimeout the longest a write may take, whatever the caller allows
 * @param maxClockDrift a version further ahead of a replica's clock is refused
 * @param maxPending calls that may be on their way at once; one more is refused as overloaded
 * @param maxReplyBytes values in the reply to one GetAll; the keys past it fail by name
 * @param hedgeShare extra requests for hedging, as a share of all reads, 0 to 1
 * @param backgroundRepairShare reads at ONE after whose answer the other owners are compared and mended, as a share of them, 0 to 1
 * @param forgottenAfter how old the dead are, at least, when owners forget them
 * @param slowThreshold of calls that take so long or longer the last are kept; with 0 of all
 * @param shard the index of this shard, 0 to 255: request ids carry it in their low 8 bits, so that replies find their way back
 * @param shards of this node: the partition p is the business of the shard p modulo this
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
        Duration forgottenAfter,
        Duration slowThreshold,
        int shard,
        int shards) {

    /** As {@link #of(Caches, int)}, for caches that stay as they are. */
    public static QuorumSettings of(Map<String, CacheSettings> caches, int shard) {
        return of(Caches.of(caches), shard);
    }

    /** The architecture's defaults for these caches, on a node of one shard. */
    public static QuorumSettings of(Caches caches, int shard) {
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
                Duration.ofMinutes(3 * 60 + 10),
                Duration.ofMillis(50),
                shard,
                1);
    }

    /** The same, with calls that may take so long. */
    public QuorumSettings withTimeouts(Duration longest) {
        return new QuorumSettings(
                caches,
                limits,
                longest,
                longest,
                maxClockDrift,
                maxPending,
                maxReplyBytes,
                hedgeShare,
                backgroundRepairShare,
                forgottenAfter,
                slowThreshold,
                shard,
                shards);
    }

    /** The same with another time. */
    public QuorumSettings withForgottenAfter(Duration age) {
        return new QuorumSettings(
                caches,
                limits,
                readTimeout,
                writeTimeout,
                maxClockDrift,
                maxPending,
                maxReplyBytes,
                hedgeShare,
                backgroundRepairShare,
                age,
                slowThreshold,
                shard,
                shards);
    }

    /** Returns the same for a shard of a node that has so many. */
    public QuorumSettings withShards(int count) {
        return new QuorumSettings(
                caches,
                limits,
                readTimeout,
                writeTimeout,
                maxClockDrift,
                maxPending,
                maxReplyBytes,
                hedgeShare,
                backgroundRepairShare,
                forgottenAfter,
                slowThreshold,
                shard,
                count);
    }

    /** Returns whether calls of this partition's keys are coordinated by this shard. */
    public boolean isOwn(int partition) {
        return partition % shards == shard % shards;
    }
}
