package io.murmur.benchmarks.loads;

/**
 * The client's measurements of one turn.
 *
 * @param p99Millis the latency of an operation or a whole pipeline; 0 if not measured
 */
public record Outcome(long calls, long nanos, double p99Millis) {}
