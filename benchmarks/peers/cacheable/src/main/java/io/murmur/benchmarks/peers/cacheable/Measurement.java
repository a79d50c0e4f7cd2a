package io.murmur.benchmarks.peers.cacheable;

/**
 * The result of running one operation for a few seconds.
 *
 * @param cpuNanos the application's CPU time per operation, including the cache client but not the servers
 * @param serverCpuNanos the CPU time of all servers per operation
 * @param misses how often a {@code @Cacheable} method was executed, which should be 0
 */
record Measurement(
        long count,
        double perSecond,
        double cpuNanos,
        double serverCpuNanos,
        long p50Nanos,
        long p99Nanos,
        long misses) {
    /** Returns a copy with the servers' total CPU time, which the application cannot measure. */
    Measurement withServerCpu(long totalNanos) {
        return new Measurement(count, perSecond, cpuNanos, (double) totalNanos / count, p50Nanos, p99Nanos, misses);
    }
}
