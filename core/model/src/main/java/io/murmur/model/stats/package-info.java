/**
 * Request statistics that nodes and clients share.
 *
 * <ul>
 *   <li>{@link DurationHistogram}, with {@link DurationBuckets}: latencies for metrics, hedges and retries.
 *   <li>{@link RetryBudget}: limits the share of retries.
 * </ul>
 */
@NullMarked
package io.murmur.model.stats;

import org.jspecify.annotations.NullMarked;
