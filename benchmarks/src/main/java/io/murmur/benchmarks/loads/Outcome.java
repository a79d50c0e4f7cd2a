package io.murmur.benchmarks.loads;

/**
 * What the client has measured in one turn.
 *
 * @param p99Millis the latency of an operation or a whole pipeline; 0 if not measured
 */
public record Outcome(long calls, long nanos, double p99Millis) {}
