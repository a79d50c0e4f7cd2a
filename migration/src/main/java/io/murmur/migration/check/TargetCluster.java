package io.murmur.migration.check;

import java.util.List;

/**
 * The description of a cluster from its HTTP API.
 *
 * @param id distinguishes it from other clusters with the same name
 * @param routesByPrefix the setting {@code resp.cache-by-prefix}
 */
public record TargetCluster(String id, boolean routesByPrefix, List<NodeResources> nodes) {
    /**
     * The resources of a member.
     *
     * @param share its fraction of the replicas in its region, from 0 to 1
     * @param freeDiskBytes negative if unknown
     * @param heapBytes the maximum heap size; negative if unknown
     */
    public record NodeResources(String name, double share, long freeDiskBytes, long heapBytes) {
        /** Returns the fraction of a cache's keys that this member stores. */
        double fractionOfKeys(int replicas) {
            return Math.min(1, share * replicas);
        }
    }
}
