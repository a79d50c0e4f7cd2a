package io.murmur.benchmarks.hits;

/**
 * Outcome of one replay of a trace.
 *
 * @param bound that the cache had, in its own measure
 * @param heldBytes of keys and values, at the end
 * @param refused puts
 */
record Replay(int hits, long bound, long heldBytes, int refused) {}
