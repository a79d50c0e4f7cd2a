/**
 * Request statistics that nodes and clients share.
 *
 * <ul>
 *   <li>{@link DurationHistogram}: durations for metrics.
 *   <li>{@link DecayingHistogram}, with {@link LogBuckets}: recent latencies, which determine when to retry.
 *   <li>{@link RetryBudget}: limits the share of retries.
 * </ul>
 */
@NullMarked
package io.murmur.model.stats;

import org.jspecify.annotations.NullMarked;
