/**
 * Keeps caches within their size limits. {@link io.murmur.cache.eviction.ShardEviction} assembles the parts for one
 * shard. {@code EvictionScheduler} periodically takes a {@link io.murmur.cache.eviction.ShardSample},
 * {@code BoundedCache} decides whether a cache exceeds its share of a limit, {@code EvictionChoice} selects the values,
 * and {@code Evictor} removes them from all replicas. {@code PinnedRenewals} protects queues from an eviction by age.
 * {@code HitRatioForecast} estimates the hit ratio with other limits.
 */
@NullMarked
package io.murmur.cache.eviction;

import org.jspecify.annotations.NullMarked;
