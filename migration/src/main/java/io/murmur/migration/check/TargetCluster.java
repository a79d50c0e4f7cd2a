package io.murmur.migration.check;

import java.util.List;

/**
 * The description of a cluster from its HTTP API.
 *
 * @param id distinguishes it from other clusters with the same name
 * @param routesByPrefix the setting {@code resp.cache-by-prefix}
 */
public record TargetCluster(String id, boolean routesByPrefix, List<NodeResources> nodes) {
    /** Returns the largest fraction of a cache's keys that one member stores. */
    double maxFractionOfKeys(int replicas) {
        return nodes.stream()
                .mapToDouble(node -> node.fractionOfKeys(replicas))
                .max()
                .orElse(1);
    }

    /**
     * The resources of a member.
     *
     * @param share its fraction of the replicas in its region, from 0 to 1
     * @param freeDiskFloor the fraction of the disk that must stay free
     * @param metrics its metrics in Prometheus' text format; empty if it is unreachable
     */
    public record NodeResources(String id, String name, double share, double freeDiskFloor, String metrics) {
        /** Returns the sum of the samples of a metric, or 0 if there are none. The name may include all labels. */
        public long sum(String metric) {
            return metrics.lines()
                    .filter(line -> line.startsWith(metric + " ") || line.startsWith(metric + "{"))
                    .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                    .sum();
        }

        /** Returns the space for new data, or -1 if it is unknown. */
        public long freeDiskBytes() {
            long size = sum("murmur_disk_size_bytes");
            return size == 0 ? -1 : Math.max(0, sum("murmur_disk_free_bytes") - (long) (freeDiskFloor * size));
        }

        /** Returns the size limit of all caches together, or -1 if there is none or it is unknown. */
        public long maxBytes() {
            long limit = sum("murmur_max_bytes");
            return limit == 0 ? -1 : limit;
        }

        /** Returns the fraction of a cache's keys that this member stores. */
        double fractionOfKeys(int replicas) {
            return Math.min(1, share * replicas);
        }
    }
}
