package io.murmur.benchmarks.hitratio;

/**
 * The result of one replay of a trace.
 *
 * @param bound the size limit of the cache, in the cache's own unit
 * @param heldBytes the total size of the keys and values that the cache held
 */
record Replay(int hits, long bound, long heldBytes) {}
