/**
 * {@code bench cost}, {@code transactions} and {@code scans}: the throughput, CPU time and allocation of commands, compared with
 * Valkey and with another build of Murmur. To add a load, add a {@code Row} to the benchmark's list.
 */
@NullMarked
package io.murmur.benchmarks.cost;

import org.jspecify.annotations.NullMarked;
