/**
 * What callers notice when nodes die, freeze, are cut off or come back elsewhere: {@code ./murmur bench callers}. In reading order:
 *
 * <ul>
 *   <li>{@link io.murmur.benchmarks.callers.CallersCommand}: the command; {@link io.murmur.benchmarks.callers.FaultyNodes}: the nodes that are
 *       called; {@link io.murmur.benchmarks.callers.Fault}: what happens to them, in {@link io.murmur.benchmarks.callers.Networks}.
 *   <li>{@link io.murmur.benchmarks.callers.Caller}: a client with its default settings; {@link io.murmur.benchmarks.callers.Worker}: who
 *       calls by it, and knows what the answers should be; {@link io.murmur.benchmarks.callers.Tally}: what became of the calls.
 *   <li>{@link io.murmur.benchmarks.callers.Probe}, {@link io.murmur.benchmarks.callers.DiskWatch}: how long a key takes no write.
 * </ul>
 */
@NullMarked
package io.murmur.benchmarks.callers;

import org.jspecify.annotations.NullMarked;
