/**
 * Threads and metrics that all parts of the store share. The store starts no thread of its own, so the simulator can
 * run it.
 *
 * <ul>
 *   <li>{@code StoreThreads} holds the executors, and {@code BackgroundJobs} counts the jobs that closing must wait
 *       for.
 *   <li>{@code StoreCounters} holds the metrics.
 * </ul>
 */
@NullMarked
package io.murmur.storage.runtime;

import org.jspecify.annotations.NullMarked;
