package io.murmur.benchmarks.peers.cacheable;

/**
 * The result of running one operation for a few seconds.
 *
 * @param cpuNanos the application's CPU time per operation, including the cache client but not the servers
 * @param misses how often a {@code @Cacheable} method was executed, which should be 0
 */
record Measurement(double perSecond, double cpuNanos, long p50Nanos, long p99Nanos, long misses) {}
