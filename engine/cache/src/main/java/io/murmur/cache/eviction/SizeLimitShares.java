package io.murmur.cache.eviction;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Divides a node's size limits among its shards, in proportion to their partitions. Hash tags may concentrate a cache
 * in one shard, so a shard may borrow capacity that others leave unused.
 *
 * <p>Thread-safe. All shards of a node share one instance.
 */
public final class SizeLimitShares {

    /** Used instead of a cache name for the node-wide limit on all caches. */
    static final String NODE_LIMIT = "";

    /** A shard that uses this fraction of its share lends none of it. Lower than the usage at which eviction starts. */
    private static final double BUSY_THRESHOLD = 0.9;

    /** Minimum share of a shard. Not zero, because usage is divided by it. */
    private static final double MIN_SHARE = 1e-12;

    /** Latest claims, by cache name and shard. */
    private final Map<String, Map<Integer, Claim>> claims = new ConcurrentHashMap<>();

    /**
     * One shard's usage of a size limit, in fractions of the whole limit.
     *
     * @param partitionShare the shard's fraction of the node's partitions
     * @param pinned usage by unevictable values, which the shard cannot give back
     */
    record Claim(double partitionShare, double used, double pinned) {

        private double reserved() {
            return Math.max(pinned, Math.min(partitionShare, used / BUSY_THRESHOLD));
        }

        /** Returns whether the shard borrows unused capacity, and can evict to give it back. */
        private boolean isBorrower() {
            return partitionShare > 0 && used >= BUSY_THRESHOLD * partitionShare && pinned <= partitionShare;
        }
    }

    /**
     * Records a shard's usage of a size limit, and returns the fraction of the limit that it may use. Shards that have
     * not reported yet count as empty.
     */
    double claim(String limitName, int shard, Claim claim) {
        Map<Integer, Claim> all = claims.computeIfAbsent(limitName, ignored -> new ConcurrentHashMap<>());
        all.put(shard, claim);
        double spare = 1 - claim.partitionShare;
        int borrowers = 1;
        for (Map.Entry<Integer, Claim> other : all.entrySet()) {
            if (other.getKey() != shard) {
                spare -= other.getValue().reserved();
                borrowers += other.getValue().isBorrower() ? 1 : 0;
            }
        }
        // A shard without partitions stores nothing, so any share works.
        return claim.partitionShare == 0 ? 1 : Math.max(MIN_SHARE, claim.partitionShare + spare / borrowers);
    }

    /** Returns the fraction of a size limit that all shards together last reported using. */
    double used(String limitName) {
        return claims.getOrDefault(limitName, Map.of()).values().stream()
                .mapToDouble(Claim::used)
                .sum();
    }

    /** Discards the claims of all caches except the given ones. */
    void retain(Set<String> caches) {
        claims.keySet().removeIf(limitName -> !limitName.equals(NODE_LIMIT) && !caches.contains(limitName));
    }
}
