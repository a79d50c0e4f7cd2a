/**
 * The load generator for all compared caches. It depends on no cache, so that each client process contains only one
 * client library. {@code DriverProcess} is the main loop. It runs a {@code ClosedLoop}, which sends the operations of a
 * {@code Workload} to a {@code Target} and records {@code LoadStatistics}.
 */
@NullMarked
package io.murmur.benchmarks.driver;

import org.jspecify.annotations.NullMarked;
