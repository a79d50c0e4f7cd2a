/**
 * {@code bench cost} and {@code bench transactions}: the throughput and CPU time of Redis commands, compared with
 * Valkey and with another build of Murmur.
 */
@NullMarked
package io.murmur.benchmarks.cost;

import org.jspecify.annotations.NullMarked;
